//go:build linux

// agreed: the state that the hosts of a service replicate by a log: who they are, and the records.

package records

import (
	"encoding/json"
	"errors"
	"maps"

	"github.com/cachesrv/cachesrv/engine/group"
	quorum "github.com/cachesrv/cachesrv/engine/group/member"
)

// Replicated never changes: an entry of the log gives another one. It is a quorum.Agreement.
type Replicated struct {
	Hosts           *group.State // as members; there is no primary among them
	Term            uint64       `json:"Reign"` // how many services there have been
	ConfirmedLeases bool         `json:"Sure"`  // the last one gives leases only while its host is sure to lead: see Hosts.grant
	Rows            map[string]map[string]json.RawMessage
}

// Entry changes records. Only the last service may: one that does not know yet that it is over must not undo what the next one has done.
type Entry struct {
	Term            uint64 `json:"Reign"`            // whose it is
	NewTerm         bool   `json:"Begins,omitempty"` // with it this service begins
	ConfirmedLeases bool   `json:"Sure,omitempty"`   // see agreed
	Rows            []Row  `json:",omitempty"`
}

// Row is a record that is new, has changed or is gone. One without an id only has its table known.
type Row struct {
	Table string
	ID    string          `json:",omitempty"`
	Text  json.RawMessage `json:",omitempty"` // none: it is gone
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
