//go:build linux

// The secret of the hosts.

package hosts

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSecretWithByteOrderMark(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, secretFile), []byte("\ufeffa-secret-of-16-letters\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if secret, err := hostSecret(dir, false); err != nil || secret != "a-secret-of-16-letters" {
		t.Errorf("secret of the hosts: %q, %v", secret, err)
	}
}
