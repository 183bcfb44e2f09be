//go:build linux

package service

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/service/internal/access"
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
		write(access.FileName, head+"AKID secret")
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

	write(access.FileName, "\xff\xfeA\x00 \x00b\x00")
	if _, err := Keys(s.Options.Dir); !errors.Is(err, bom.ErrUTF16) {
		t.Errorf("access keys in UTF-16: %v", err)
	}
}

func TestReadOnlyKeys(t *testing.T) {
	for content, valid := range map[string]bool{
		"A one\nB two read-only": true, "B two readonly": false, "B read-only": false, "B": false, "B two\nB two read-only": false,
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, access.FileName), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		full, err := Keys(dir)
		readOnly, other := ReadOnlyKeys(dir)
		if (err == nil) != valid || (other == nil) != valid {
			t.Errorf("%q: %v, %v", content, err, other)
		}
		if valid && (!maps.Equal(full, map[string]string{"A": "one"}) || !maps.Equal(readOnly, map[string]string{"B": "two"})) {
			t.Errorf("%q: %q and %q", content, full, readOnly)
		}
	}
}
