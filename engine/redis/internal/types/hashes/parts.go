// parts: what the store has to know about values of which parts expire: the fields of hashes.

package hashes

import (
	"slices"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// parts implements core.Parts.
type parts struct {
	mem    *arena.Arena
	limits *value.Limits
	events *command.Events
	gone   *atomic.Int64 // counts fields that were removed since they were due
}

// start has the store expire fields.
func start(s *command.Server) (command.State, error) {
	p := &parts{s.Store.NewTx().Arena(), s.Limits, &s.Events, &s.ExpiredFields}
	s.Store.SetParts(p)
	return p, nil
}

// Close implements command.State. The store's sweeper uses p until the store is closed.
func (p *parts) Close() {}

// NextDue is when the first field expires.
func (p *parts) NextDue(it core.Item) int64 { return value.NextDue(p.mem, it) }

// Expire removes fields that are due. The journal gets them as HDEL.
func (p *parts) Expire(t *core.Tx, db int, k core.Key, it core.Item) {
	h := value.OpenHash(value.At(t, p.limits, db, k, it))
	gone := 0
	keep := t.Journalling() || p.events.Wants(command.SubkeyChannels)
	var names []byte // holds the bytes of fields
	var fields [][]byte
	h.Expire(func(field []byte) {
		gone++
		if keep {
			names = append(names, field...)
			fields = append(fields, slices.Clip(names[len(names)-len(field):]))
		}
	})
	if gone > 0 {
		if t.Journalling() {
			recordExpiry(t, db, k, fields)
		}
		p.gone.Add(int64(gone))
		p.tell(t, db, k, fields)
	}
}

// recordExpiry journals the removal of fields, in one transaction with the records that observers attach to it.
func recordExpiry(t *core.Tx, db int, k core.Key, fields [][]byte) {
	t.EndChanges()
	attached := t.TakeAttached()
	if len(attached) > 0 {
		t.BeginGroup()
		t.Record(db, [][]byte{[]byte("MULTI")})
	}
	words := [3][]byte{[]byte("HDEL"), k.Name}
	for _, field := range fields {
		words[2] = field
		t.Record(db, words[:])
	}
	if len(attached) > 0 {
		for _, r := range attached {
			t.Record(r.DB, r.Words)
		}
		t.Record(db, [][]byte{[]byte("EXEC")})
		t.EndGroup()
	}
}

// tell says that fields have expired, and that the key has gone if they were the last.
func (p *parts) tell(t *core.Tx, db int, k core.Key, fields [][]byte) {
	t.Announce(db, k)
	if p.events.Wants(command.ClassHash) {
		p.events.Add(db, "hexpired", k.Name)
		p.events.AddFields(db, "hexpired", k.Name, fields)
	}
	if p.events.Wants(command.ClassGeneric) && !t.Find(db, k).Ok() {
		p.events.Add(db, "del", k.Name)
	}
}
