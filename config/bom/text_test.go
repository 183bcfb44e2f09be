package bom

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func fileWith(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "table")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestText(t *testing.T) {
	for content, want := range map[string]string{
		"\ufeffa\n\ufeff\ufeffb\n": "a\nb\n", "# a\rb\r": "# a\nb\n", "a\r\nb\r\n": "a\r\nb\r\n",
		"pass \"a\rb\"\n": "pass \"a\rb\"\n", "pass a\ufeffb\xe4": "pass a\ufeffb\xe4",
	} {
		if got, err := Text([]byte(content)); err != nil || string(got) != want {
			t.Errorf("%q: %q, %v", content, got, err)
		}
	}
}

func TestReadLines(t *testing.T) {
	want := []Line{{2, "a b"}, {4, "c"}}
	for _, content := range []string{"# x\na b\n\nc", "\ufeff# x\r\n a b \r\n\r\nc\r\n", "# x\ra b\r\rc\r", "# x\ra b\r\rc\n", "# \xe4\na b\n \ufeff# y\n\ufeffc"} {
		if got, err := ReadLines(fileWith(t, content)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %v, %v", content, got, err)
		}
	}
}

func TestErrorsNameTheFileAndTheEncoding(t *testing.T) {
	path := fileWith(t, "\xff\xfea\x00")
	if _, err := ReadLines(path); !errors.Is(err, ErrUTF16) || !strings.Contains(err.Error(), path) {
		t.Errorf("UTF-16: %v", err)
	}
	if _, err := ReadLines(path + ".missing"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing file: %v", err)
	}
	path = fileWith(t, "a\ncaf\xe9")
	if _, err := ReadUTF8(path); err == nil || !strings.Contains(err.Error(), path+":2: this is not UTF-8") {
		t.Errorf("Windows-1252: %v", err)
	}
}

func FuzzText(f *testing.F) {
	f.Add([]byte("\ufeff# a\r\ufeffb c\r"))
	f.Fuzz(func(t *testing.T, content []byte) {
		before := bytes.Clone(content)
		text, _ := Text(content)
		if !bytes.Equal(content, before) {
			t.Fatal("the argument was modified")
		}
		for line := range bytes.Lines(text) {
			if bytes.HasPrefix(line, mark) {
				t.Fatalf("line %q starts with a byte order mark", line)
			}
		}
	})
}
