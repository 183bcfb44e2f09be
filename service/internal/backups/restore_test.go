//go:build linux

package backups

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestSnapshotOfTheSameName: a host that missed the deletion of a snapshot does not mistake its files for those of a
// new one with the same name and size.
func TestSnapshotOfTheSameName(t *testing.T) {
	s := statetest.New(t)
	r := &records.Snapshot{Name: "latest", Sizes: map[string]int64{"0001": 20}, Ends: map[string]string{}}
	path := snapshotPath(s, r.Name, "0001")
	for _, text := range []string{"20 letters of monday", "20 letters of friday"} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		if r.Ends["0001"] != "" && r.IsComplete(filepath.Dir(path)) {
			t.Error("the old snapshot counts as the new one")
		}
		if r.Ends["0001"] = datadir.EndOfFile(path); !r.IsComplete(filepath.Dir(path)) {
			t.Errorf("%+v is not whole", r)
		}
	}
}
