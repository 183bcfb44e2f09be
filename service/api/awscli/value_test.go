package awscli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFilesAsEditorsSaveThem(t *testing.T) {
	path := filepath.Join(t.TempDir(), "input")
	write := func(content string) {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("\ufeff[\"café\"]")
	if got, err := fileOf("file://" + path); err != nil || got != `["café"]` {
		t.Errorf("byte order mark: %q, %v", got, err)
	}
	for content, want := range map[string]string{"[\"caf\xe9\"]": "Windows-1252", "\xff\xfe[\x00]\x00": "UTF-16"} {
		write(content)
		if _, err := fileOf("file://" + path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	write("\ufeff[default]\raws_access_key_id = A\raws_secret_access_key = b\r")
	if keys, err := readKeys(path); err != nil || keys["default"].Secret != "b" {
		t.Errorf("credentials: %v, %v", keys, err)
	}
}
