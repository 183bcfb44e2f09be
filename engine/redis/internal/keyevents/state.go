// The state of one engine, and what snapshots keep of it.

package keyevents

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/puzpuzpuz/xsync/v3"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/worker"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Family returns the state behind Subcommands.
func Family() command.Family {
	record := &command.Record{SaveFields: save, LoadFields: load, Clear: clearAll}
	const delivered = "their server appends them to a stream, which is a key"
	return command.Family{Start: start, Aux: []*command.Aux{{
		Name: rulesState, Scope: command.EveryShard, Entries: ruleEntries,
		Record:   record,
		Field:    command.EventsField,
		Journal:  []string{"cachesrv|events"},
		NewShard: command.Adopted,
		Copy:     command.AfterKeys,
		Digest:   command.DigestOfCreate,
	}, {
		Name: "pending-events", Scope: command.OneShard, Entries: queueEntries,
		Record: record, Field: command.PendingField, Rewrite: pendingRecords,
		Journal:  []string{"cachesrv|event-added", "cachesrv|event-done"},
		NewShard: command.Drained, Backlog: backlog,
		NotCopied:   delivered,
		NotCompared: delivered,
	}}}
}

const rulesState = "event-rules"

func ruleEntries(server *command.Server) (list []command.Entry) {
	for _, r := range command.StateOf[*state](server).current() {
		list = append(list, command.Entry{DB: r.db, Name: r.stream,
			Create: append(command.Words("CACHESRV", "EVENTS"), r.arguments()...), CreateRecord: r.record(),
			Remove:       command.Words("CACHESRV", "EVENTS", "DEL", r.stream),
			RemoveRecord: command.Scope("events", r.db, command.Words("DEL", r.stream)...)})
	}
	return list
}

// queueEntries has one entry for each stream with pending events.
func queueEntries(server *command.Server) (list []command.Entry) {
	for _, t := range command.StateOf[*state](server).outbox.targets() {
		list = append(list, command.Entry{DB: t.db, Name: t.stream})
	}
	return list
}

type state struct {
	server *command.Server
	rules  atomic.Pointer[[]*rule] // replaced while the store is held exclusively
	lastID atomic.Int64
	outbox outbox
	worker *worker.Worker

	// values holds old values between BeforeChange and AfterChange, by database and key. kept is its size.
	values *xsync.MapOf[target, oldValue]
	kept   atomic.Int64

	// These belong to the worker.
	writer *command.Context
	warned time.Time
}

func start(server *command.Server) (command.State, error) {
	s := &state{server: server, values: xsync.NewMapOf[target, oldValue]()}
	s.outbox.queues, s.outbox.count = map[target][]*event{}, server.Store.AddForeign
	s.worker = worker.New("key events", server.Log, s.step)
	return s, nil
}

func (s *state) Close() { s.worker.Close() }

func (s *state) current() []*rule {
	if rules := s.rules.Load(); rules != nil {
		return *rules
	}
	return nil
}

// replace sets the rule of a target, or deletes it if r is nil. Its pending events are still delivered. tx holds the store
// exclusively.
func (s *state) replace(tx *core.Tx, t target, r *rule) (found bool) {
	tx.EndChanges()
	old := s.current()
	rules := slices.DeleteFunc(slices.Clone(old), func(o *rule) bool { return o.target == t })
	found = len(rules) < len(old)
	if r != nil {
		rules = append(rules, r)
	}
	s.rules.Store(&rules)
	if len(rules) == 0 {
		tx.RemoveObserver(s)
	} else if len(old) == 0 {
		s.server.Store.ExpectAttachments()
		tx.AddObserver(s, core.FromNow)
	} else {
		tx.RefreshObservers()
	}
	return found
}

func clearAll(server *command.Server, tx *core.Tx) {
	s := command.StateOf[*state](server)
	for _, r := range s.current() {
		s.replace(tx, r.target, nil)
	}
	s.outbox.clear()
}

func ruleRecords(server *command.Server) (list [][][]byte) {
	for _, r := range command.StateOf[*state](server).current() {
		list = append(list, r.record())
	}
	return list
}

func backlog(server *command.Server) (writes int, inUse bool) {
	s := command.StateOf[*state](server)
	for _, t := range s.outbox.targets() {
		writes += s.outbox.pending(t)
	}
	return writes, writes > 0 || len(s.current()) > 0
}

// saved returns the record of a pending event for a snapshot, in which its key may exist again.
func (e *event) saved() [][]byte {
	r := *e.removal
	r.ahead = false
	return r.record(*e)
}

func pendingRecords(server *command.Server) (list [][][]byte) {
	for _, e := range command.StateOf[*state](server).outbox.all() {
		list = append(list, e.saved())
	}
	return list
}

func save(server *command.Server) func(afterKeys bool, put func(name, value string)) {
	rules, pending := ruleRecords(server), command.StateOf[*state](server).outbox.all()
	if len(rules)+len(pending) == 0 {
		return nil
	}
	return func(afterKeys bool, put func(name, value string)) {
		if afterKeys {
			for _, e := range pending {
				put(command.PendingField, command.FieldOf(e.saved()))
			}
		} else if len(rules) > 0 {
			put(command.EventsField, command.FieldOf(rules...))
		}
	}
}

func load(server *command.Server) (read func(name, value string) error, install func(*core.Tx)) {
	var rules []*rule
	var pending []*removal
	readRule := func(args [][]byte) error {
		if len(args) < 2 {
			return command.ErrSyntax
		}
		db, err := server.Database(args[0])
		if err != nil {
			return err
		}
		r, err := parseRule(db, args[2:])
		rules = append(rules, r)
		return err
	}
	read = func(name, value string) error {
		switch name {
		case command.EventsField:
			return command.EachInField(value, readRule)
		case command.PendingField:
			return command.EachInField(value, func(args [][]byte) error {
				r, err := parseRemoval(server, args)
				pending = append(pending, r)
				return err
			})
		}
		return nil
	}
	return read, func(tx *core.Tx) {
		s := command.StateOf[*state](server)
		for _, r := range rules {
			s.replace(tx, r.target, r)
		}
		if len(pending) > 0 {
			s.outbox.clear() // DEBUG RELOAD NOFLUSH would double them
		}
		for _, r := range pending {
			s.enqueue(r)
		}
	}
}
