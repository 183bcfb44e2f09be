//go:build linux

// Replicated: the Raft state machine of a multi-host service, with its hosts and records.

package records

import (
	"encoding/json"
	"errors"
	"maps"

	"github.com/cachesrv/cachesrv/engine/group"
	quorum "github.com/cachesrv/cachesrv/engine/group/member"
)

// Replicated is immutable: applying a log entry returns a new value. It implements quorum.Agreement.
type Replicated struct {
	Hosts           *group.State // the Raft members
	Term            uint64       `json:"Reign"` // incremented by each new leader
	ConfirmedLeases bool         `json:"Sure"`  // the leader grants leases only under confirmed leadership; see package hosts
	Rows            map[string]map[string]json.RawMessage
}

// Entry is a log entry that changes records. It applies only in the current term, which fences a deposed leader.
type Entry struct {
	Term            uint64 `json:"Reign"`            // of the leader that wrote it
	NewTerm         bool   `json:"Begins,omitempty"` // the entry starts that term
	ConfirmedLeases bool   `json:"Sure,omitempty"`   // see Replicated
	Rows            []Row  `json:",omitempty"`
}

// Row creates, replaces or deletes a record. A row without an ID only creates its table.
type Row struct {
	Table string
	ID    string          `json:",omitempty"`
	Text  json.RawMessage `json:",omitempty"` // nil deletes the record
}

var ErrDeposed = errors.New("another host has taken over the service")

func NewReplicated() *Replicated { return &Replicated{Hosts: &group.State{}} }

// Change implements quorum.Agreement.
func (a *Replicated) Change(text []byte) (quorum.Agreement, error) {
	var c group.Change
	if err := json.Unmarshal(text, &c); err != nil {
		return a, err
	}
	next := *a
	if c.Action != "" {
		hosts, err := a.Hosts.Apply(&c)
		next.Hosts = hosts
		return &next, err
	}
	var e Entry
	if err := json.Unmarshal(text, &e); err != nil {
		return a, err
	}
	if e.NewTerm && e.Term != a.Term+1 || !e.NewTerm && e.Term != a.Term {
		return a, ErrDeposed
	}
	if e.NewTerm {
		next.ConfirmedLeases = e.ConfirmedLeases
	}
	next.Term, next.Rows = e.Term, maps.Clone(a.Rows)
	if next.Rows == nil {
		next.Rows = map[string]map[string]json.RawMessage{}
	}
	own := map[string]bool{} // tables that are copied already
	for _, r := range e.Rows {
		if !own[r.Table] {
			own[r.Table] = true
			if next.Rows[r.Table] = maps.Clone(a.Rows[r.Table]); next.Rows[r.Table] == nil {
				next.Rows[r.Table] = map[string]json.RawMessage{}
			}
		}
		switch {
		case r.ID == "":
		case r.Text == nil:
			delete(next.Rows[r.Table], r.ID)
		default:
			next.Rows[r.Table][r.ID] = r.Text
		}
	}
	return &next, nil
}

// Read implements quorum.Agreement.
func (a *Replicated) Read(text []byte) (quorum.Agreement, error) {
	next := NewReplicated()
	return next, json.Unmarshal(text, next)
}

// Group implements quorum.Agreement.
func (a *Replicated) Group(string) (string, *group.State) { return "", a.Hosts }

// Members implements quorum.Agreement.
func (a *Replicated) Members() []group.Member { return a.Hosts.Members }
