package member

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Each page of the file is overwritten in turn. The start must then either fail with an explanation or, if the page was
// unused, find the same id and log.
func TestADamagedStoreStopsTheStart(t *testing.T) {
	const entries = 100
	open := func(dir string) (*files, error) {
		store, snapshots, err := boltDisk{log: hclog.NewNullLogger()}.OpenStore(dir)
		return &files{Store: store, snapshots: snapshots}, err
	}
	dir := t.TempDir()
	f, err := open(dir)
	if err != nil {
		t.Fatal(err)
	}
	var log []*raft.Log
	for i := range uint64(entries) {
		log = append(log, &raft.Log{Index: i + 1, Term: 1, Data: bytes.Repeat([]byte{'x'}, 100)})
	}
	for _, err := range []error{f.Store.StoreLogs(log), f.Store.Set([]byte(keyID), []byte("id")), f.Store.SetUint64([]byte("CurrentTerm"), 1), f.Close()} {
		if err != nil {
			t.Fatal(err)
		}
	}
	whole, err := os.ReadFile(filepath.Join(dir, consensusFile))
	if err != nil {
		t.Fatal(err)
	}
	refused := 0
	for page := os.Getpagesize(); page*2 < len(whole); page += os.Getpagesize() {
		dir, damaged := t.TempDir(), bytes.Clone(whole)
		copy(damaged[page+os.Getpagesize():], bytes.Repeat([]byte{0xa5}, os.Getpagesize()))
		if err := os.WriteFile(filepath.Join(dir, consensusFile), damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := open(dir)
		if err != nil {
			if refused++; !strings.Contains(err.Error(), "damaged") || !strings.Contains(err.Error(), dir) {
				t.Errorf("offset %d: %v", page, err)
			}
			continue
		}
		id, _ := f.Get([]byte(keyID))
		if last, _ := f.LastIndex(); string(id) != "id" || last != entries {
			t.Errorf("offset %d: opened with id %q and %d entries", page, id, last)
		}
		f.Close()
	}
	if refused < 3 {
		t.Errorf("only %d damaged files were refused", refused)
	}
}
