//go:build linux

// The Raft state machine and the lease file.

package records

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/lease"
)

// enter returns the state after applying an entry.
func enter(t *testing.T, a *Replicated, e *Entry) (*Replicated, error) {
	t.Helper()
	text, err := json.Marshal(e)
	if err != nil {
		t.Fatal(err)
	}
	next, err := a.Change(text)
	return next.(*Replicated), err
}

func TestOnlyTheCurrentTermWrites(t *testing.T) {
	text := json.RawMessage(`{"ID":"shop"}`)
	none := NewReplicated()
	first, err := enter(t, none, &Entry{Term: 1, NewTerm: true})
	if err != nil {
		t.Fatal(err)
	}
	one, err := enter(t, first, &Entry{Term: 1, Rows: []Row{{TableGroups, "shop", text}, {TableGroups, "other", text}, {Table: TableClusters}}})
	if err != nil || len(one.Rows[TableGroups]) != 2 || one.Rows[TableClusters] == nil || len(first.Rows) != 0 {
		t.Fatalf("%+v, before %+v, %v", one, first, err)
	}
	second, err := enter(t, one, &Entry{Term: 2, NewTerm: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, late := range []*Entry{{Term: 1, Rows: []Row{{TableGroups, "shop", nil}}}, {Term: 2, NewTerm: true}} {
		if same, err := enter(t, second, late); !errors.Is(err, ErrDeposed) || same != second {
			t.Errorf("%+v: %v", late, err)
		}
	}
	two, err := enter(t, second, &Entry{Term: 2, Rows: []Row{{TableGroups, "shop", nil}}})
	if err != nil || len(two.Rows[TableGroups]) != 1 || len(one.Rows[TableGroups]) != 2 {
		t.Errorf("%+v, before %+v, %v", two, one, err)
	}
	snapshot, err := json.Marshal(two)
	if err != nil {
		t.Fatal(err)
	}
	again, err := none.Read(snapshot)
	if err != nil || again.(*Replicated).Term != 2 || string(again.(*Replicated).Rows[TableGroups]["other"]) != string(text) {
		t.Errorf("%+v, %v", again, err)
	}
}

func TestLease(t *testing.T) {
	path := t.TempDir() + "/lease"
	if left := lease.Read(path); left != 0 {
		t.Error(left)
	}
	if err := lease.Write(path, lease.Now()+time.Hour); err != nil {
		t.Fatal(err)
	}
	if left := lease.Read(path); left <= 0 || left > time.Hour {
		t.Error(left)
	}
	if err := lease.Write(path, lease.Now()); err != nil || lease.Read(path) != 0 {
		t.Error(err)
	}
}
