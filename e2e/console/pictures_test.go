//go:build linux

// Pictures of all pages, for people to look at.

package console

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }

// photograph takes pictures of the pages of a running server, for whoever changes how they look:
//
//	CONSOLE=http://127.0.0.1:9121/console/ PICTURES=/tmp/pictures go test ./e2e/console -run Console
//
// PAGES names some pages alone, and with WHOLE=1 the pictures show what is below the window too.
func photograph(b *browser, at, dir string) {
	pages := strings.Fields(os.Getenv("PAGES"))
	if len(pages) == 0 {
		b.open(at)
		pages = strings.Fields(b.eval("[...document.querySelectorAll('header nav a')].map(a => a.href).join(' ')"))
	}
	for _, page := range pages {
		if !strings.Contains(page, "://") {
			page = at + page
		}
		b.open(page)
		name := strings.NewReplacer("/", "-", "?", "-", "&", "-", "=", "-", ":", "-", "%", "").Replace(strings.TrimPrefix(page, at))
		for _, look := range []struct {
			name          string
			width, height int
			dark          bool
		}{{"wide", 1280, 800, false}, {"wide-dark", 1280, 800, true}, {"narrow", 390, 800, false}, {"narrow-dark", 390, 800, true}} {
			b.size(look.width, look.height, look.dark)
			b.picture(filepath.Join(dir, "page-"+name+"-"+look.name+".png"), os.Getenv("WHOLE") != "")
		}
	}
}
