//go:build linux

package service

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
	"github.com/cachesrv/cachesrv/service/subscriber"
)

func TestOperatorFilesAsEditorsSaveThem(t *testing.T) {
	s := statetest.New(t)
	write := func(name, content string) {
		if err := os.WriteFile(filepath.Join(s.Options.Dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, head := range []string{"\ufeff# ops\r\n", "# ops\r", "# first part\n\ufeff# ops\n", "\ufeff"} {
		write(accessFile, head+"AKID secret")
		if keys, err := Keys(s.Options.Dir); err != nil || !maps.Equal(keys, map[string]string{"AKID": "secret"}) {
			t.Errorf("access keys after %q: %q, %v", head, keys, err)
		}

		write(state.SubscribersFile, head+"http://127.0.0.1:9/hook")
		allowed, err := s.AllowedSubscribers()
		if err == nil {
			err = allowed.Check(subscriber.Endpoint{Protocol: "http", Address: "http://127.0.0.1:9/hook"})
		}
		if err != nil {
			t.Errorf("subscribers after %q: %v", head, err)
		}
	}

	write(accessFile, "\xff\xfeA\x00 \x00b\x00")
	if _, err := Keys(s.Options.Dir); !errors.Is(err, bom.ErrUTF16) {
		t.Errorf("access keys in UTF-16: %v", err)
	}
}
