// Both checks, on small modules with known faults.

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeModule(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	files["go.mod"] = "module example.com/m\n\ngo 1.26.0\n"
	for name, text := range files {
		name = filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// expect requires exactly one problem for each wanted text.
func expect(t *testing.T, problems []string, err error, want ...string) {
	t.Helper()
	all := strings.Join(problems, "\n")
	if err != nil || len(problems) != len(want) {
		t.Fatalf("want %d problems, got error %v and:\n%s", len(want), err, all)
	}
	for _, w := range want {
		if !strings.Contains(all, w) {
			t.Errorf("%q is missing from:\n%s", w, all)
		}
	}
}

func TestIncompatibleChanges(t *testing.T) {
	before := writeModule(t, map[string]string{
		"a/a.go":          "package a\nfunc Removed() {}\nfunc Changed(int) {}\ntype Renamed struct{}\ntype I interface{ M() }",
		"a/internal/i.go": "package internal\nfunc Removed() {}",
		"b/b.go":          "package b",
		"cmd/main.go":     "package main\nfunc Removed() {}",
	})
	after := writeModule(t, map[string]string{
		"a/a.go": "package a\nfunc Added() {}\nfunc Changed(string) {}\ntype New struct{}\ntype Renamed = New\ntype I interface{ M(); N() }",
	})
	changes, err := incompatibleChanges(before, after)
	expect(t, changes, err, "m/a: Removed: removed", "m/a: Changed: changed", "m/a: I.N: added", "m/b: package removed")
}

func TestPlatformErrors(t *testing.T) {
	root := writeModule(t, map[string]string{
		"a.go":         "package a\nfunc fast()",
		"a_amd64.s":    "TEXT ·fast(SB),4,$0\n\tRET\n",
		"a_windows.go": "package a\nfunc f() { undefinedOnWindows() }",
		"b/b.go":       "package b",
		"b/b_arm64.s":  "TEXT ·g(SB),4,$0\n\tNOSUCHINSTRUCTION\n",
		"tagged.go":    "//go:build unlisted\n\npackage a",
	})
	problems, err := checkPlatforms(root, []target{
		{goos: "windows", goarch: "amd64", patterns: []string{"./..."}},
		{goos: "linux", goarch: "arm64", patterns: []string{"./..."}},
	})
	expect(t, problems, err, "undefinedOnWindows (windows/amd64)", "missing function body (linux/arm64)",
		"NOSUCHINSTRUCTION", "tagged.go: no target includes")
}
