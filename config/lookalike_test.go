package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestLookalikes: what was copied from a web page fails, and the message says by which character.
func TestLookalikes(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct{ file, text, want string }{
		{"a.conf", "port\u00a06390\n", "a.conf:1: port\u00a06390: unknown setting; it contains a non-standard space (U+00A0)"},
		{"b.conf", "max\u200bmemory 1gb\n", "unknown setting; it contains an invisible character (U+200B)"},
		{"c.yaml", "port: 1\nbind:\u00a0[127.0.0.1]\ntimeout: 1\n", "contains a non-standard space (U+00A0)"},
		{"d.toml", "port = 1\nunixsocket = “x”\n", "contains a typographic quotation mark (U+201C)"},
		{"e.conf", "requirepass “two words”\n", "wrong number of arguments"},
	} {
		file := filepath.Join(dir, c.file)
		if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := (&Plan{File: file}).Load(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, not %s", c.file, err, c.want)
		}
	}
}

// TestLookalikesOfPasswords: a password may hold anything, but hardly anybody means these quotation marks.
func TestLookalikesOfPasswords(t *testing.T) {
	for password, warned := range map[string]bool{"“sesame”": true, "sesame\u00a0": true, "sés-ame": false, "se–same": false, "\"sesame\"": false} {
		s, err := (&Plan{Env: []string{"CACHESRV_REQUIREPASS=" + password}}).Load()
		if err != nil || s.Get("requirepass") != password {
			t.Fatalf("%q: %v", password, err)
		}
		warnings := strings.Join(s.Warnings(), "\n")
		if strings.Contains(warnings, "requirepass begins or ends with") != warned || strings.Contains(warnings, "same") {
			t.Errorf("%q: %q", password, warnings)
		}
	}
}
