//go:build linux

package records

import (
	"os"
	"path/filepath"
	"testing"
)

// TestIncompleteSnapshot: the files of an interrupted snapshot do not count as complete.
func TestIncompleteSnapshot(t *testing.T) {
	dir, r := filepath.Join(t.TempDir(), "monday"), &Snapshot{Sizes: map[string]int64{"0001": 4, "0002": 4}}
	if (&Snapshot{}).IsComplete(dir) {
		t.Error("nothing is a whole snapshot")
	}
	for i, write := range []struct {
		name, text string
		whole      bool
	}{{"0001.rdb", "data", false}, {"0002.rdb", "dat", false}, {"0002.rdb", "data", true}} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, write.name), []byte(write.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if r.IsComplete(dir) != write.whole {
			t.Errorf("after %d files: %t", i+1, !write.whole)
		}
	}
}
