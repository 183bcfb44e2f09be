//go:build linux

package service

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/service/subscriber"
)

func TestOperatorFilesAsEditorsSaveThem(t *testing.T) {
	s := &Service{options: Options{Dir: t.TempDir()}}
	write := func(name, content string) {
		if err := os.WriteFile(filepath.Join(s.options.Dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, head := range []string{"\ufeff# ops\r\n", "# ops\r", "# first part\n\ufeff# ops\n", "\ufeff"} {
		write(accessFile, head+"AKID secret")
		if keys, err := Keys(s.options.Dir); err != nil || !maps.Equal(keys, map[string]string{"AKID": "secret"}) {
			t.Errorf("access keys after %q: %q, %v", head, keys, err)
		}
		write(nodeTypesFile, head+"cache.own 64mb # small")
		if size, err := s.memoryOf("cache.own"); err != nil || size != 64<<20 {
			t.Errorf("node types after %q: %d, %v", head, size, err)
		}
		write(subscribersFile, head+"http://127.0.0.1:9/hook")
		allowed, err := s.allowed()
		if err == nil {
			err = allowed.Check(subscriber.Endpoint{Protocol: "http", Address: "http://127.0.0.1:9/hook"})
		}
		if err != nil {
			t.Errorf("subscribers after %q: %v", head, err)
		}
	}
	write(secretFile, "\ufeffa-secret-of-16-letters\r\n")
	if secret, err := hostSecret(s.options.Dir, false); err != nil || secret != "a-secret-of-16-letters" {
		t.Errorf("secret of the hosts: %q, %v", secret, err)
	}
	write(accessFile, "\xff\xfeA\x00 \x00b\x00")
	if _, err := Keys(s.options.Dir); !errors.Is(err, bom.ErrUTF16) {
		t.Errorf("access keys in UTF-16: %v", err)
	}
}
