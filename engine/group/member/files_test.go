// Tests of files.go.

package member

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// While the file does not grow, entries can be stored on a full disk.
func TestRaftLogUsesReservedSpace(t *testing.T) {
	dir := t.TempDir()
	f, err := openFiles(boltDisk{log: hclog.NewNullLogger()}, dir, "", hclog.NewNullLogger(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	size := func() int64 {
		s, err := os.Stat(filepath.Join(dir, "consensus.db"))
		if err != nil {
			t.Fatal(err)
		}
		return s.Size()
	}
	before := size()
	for i := range uint64(200) {
		if err := f.StoreLogs([]*raft.Log{{Index: i + 1, Data: make([]byte, 500)}}); err != nil {
			t.Fatal(err)
		}
	}
	if after := size(); before < reserved || after != before {
		t.Errorf("the file has grown from %d to %d bytes", before, after)
	}
}

// The directory is renamed only if it cannot belong to another member.
func TestDirectoryIsRenamedWhenThePortChanges(t *testing.T) {
	above := t.TempDir()
	open := func(port string) *files {
		t.Helper()
		dir := filepath.Join(above, "group-"+port)
		f, err := openFiles(boltDisk{FormerDir(dir), hclog.NewNullLogger()}, dir, "", hclog.NewNullLogger(), nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
	for _, name := range []string{"group-7000", "group-empty", "cluster-7000"} { // no member's directories
		if err := os.Mkdir(filepath.Join(above, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	first := open("7001")
	if f := open("7002"); f.id == first.id {
		t.Error("a second member takes the directory of a first that uses it")
	} else if err := errors.Join(f.Close(), os.RemoveAll(filepath.Join(above, "group-7002"))); err != nil {
		t.Fatal(err)
	}
	_ = first.Close()
	moved := open("7003")
	if moved.id != first.id {
		t.Error("a member is another one at another port")
	}
	_ = moved.Close()
	if back := open("7001"); back.id != first.id {
		t.Error("it is another one when it comes back")
	} else {
		_ = back.Close()
	}
	second := open("7002") // renames it again
	third := open("7004")
	_, _ = second.Close(), third.Close()
	if f := open("7005"); f.id == second.id || f.id == third.id {
		t.Error("one of two members' directories is taken by a third")
	}
}
