// The state of one engine: its background scan, and what snapshots keep.

package tags

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/invalidation"
	"github.com/cachesrv/cachesrv/engine/internal/worker"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Family returns the state behind Subcommands. Snapshots write the tags of a key next to the key.
func Family() command.Family {
	record := &command.Record{SaveFields: save, LoadFields: load,
		Clear: func(s *command.Server, _ *core.Tx) { command.StateOf[*state](s).prefixes.Clear() }}
	return command.Family{Start: start, Aux: []*command.Aux{{
		Name: "tags", Scope: command.PerKey, OfKey: tagCommand,
		InUse:    func(s *command.Server, db int) bool { return s.Tags.View()[db] != nil },
		Record:   record,
		Field:    command.TagsField,
		Journal:  []string{"cachesrv|tag", "cachesrv|tags-dropped"},
		NewShard: command.WithKeys,
		Copy:     command.AfterKeys, Probe: []string{"CACHESRV", "TAGS"},
		Digest: digestOfTags,
	}, {
		Name: "prefix-invalidations", Scope: command.OneShard, Entries: jobEntries,
		Record:   record,
		Field:    command.PrefixesField,
		Journal:  []string{"cachesrv|invalidate-prefix", "cachesrv|prefix-done"},
		NewShard: command.Streamed, Deletes: isInvalidated,
		Copy:        command.AfterKeys,
		NotCompared: "each server finishes them on its own, and then has the same keys",
	}}}
}

// tagCommand returns the command that gives a key its tags.
func tagCommand(s *command.Server, db int, k core.Key) [][]byte {
	tags := s.Tags.View().Of(db, k)
	if tags == nil {
		return nil
	}
	return slices.Concat(command.Words("CACHESRV", "TAG"), [][]byte{k.Name}, tags)
}

// digestOfTags ignores the order in which the tags were added.
func digestOfTags(e command.Entry) string {
	e.Create = slices.SortedFunc(slices.Values(e.Create[3:]), bytes.Compare)
	return command.DigestOfCreate(e)
}

func isInvalidated(s *command.Server, db int, key []byte) bool {
	return slices.ContainsFunc(command.StateOf[*state](s).prefixes.Jobs(), func(j *invalidation.Job) bool {
		return j.DB == db && bytes.HasPrefix(key, j.Prefix)
	})
}

func jobEntries(s *command.Server) (list []command.Entry) {
	for _, j := range command.StateOf[*state](s).prefixes.Jobs() {
		list = append(list, command.Entry{DB: j.DB, Name: string(j.Prefix),
			Create: command.Words("CACHESRV", "INVALIDATE-PREFIX", string(j.Prefix)), CreateRecord: command.Scope("invalidate-prefix", j.DB, j.Prefix)})
	}
	return list
}

type state struct {
	server   *command.Server
	prefixes invalidation.Prefixes
	worker   *worker.Worker
	observe  sync.Once
	closed   atomic.Bool

	// These belong to the worker.
	writer *command.Context
	slots  core.Slots // that the node served at the previous step
}

func start(server *command.Server) (command.State, error) {
	server.Tags = invalidation.NewTags(server.Store, &server.Quotas, func(n int64) { server.CountIndexMemory(n, n) }, func(c core.Change) [][]byte {
		return command.Private("tags-dropped", append([]byte(nil), c.Key.Name...), command.Number(c.DB))
	})
	s := &state{server: server}
	s.worker = worker.New("invalidation by prefix", server.Log, s.step)
	return s, nil
}

func (s *state) Close() {
	s.worker.Close()
	s.closed.Store(true)
}

func (s *state) start(db int, prefix []byte, limited bool, record func()) error {
	s.observe.Do(func() { s.server.Store.JoinObserver(s) })
	defer s.worker.Wake()
	return s.prefixes.Start(db, prefix, limited, record)
}

// The methods of core.PrefixObserver, which make a job follow SWAPDB.

func (*state) Observes(int, []byte) bool           { return false }
func (*state) Prefixes() []string                  { return nil }
func (*state) BeforeChange(core.Change, core.Item) {}
func (*state) AfterChange(core.Change, core.Item)  {}
func (*state) Flushed(int, *core.Slots)            {}

func (s *state) Swapped(a, b int) {
	if max(a, b) < s.server.Store.Databases() { // a full sync replaces the jobs
		s.prefixes.Swapped(a, b)
	}
}

var errSlotsHidden = errors.New("slots are being imported or cleaned up")

func (s *state) step() worker.Next {
	if len(s.prefixes.Jobs()) == 0 {
		s.prefixes.Rewind()
		return worker.Idle
	}
	if s.writer == nil {
		s.writer = s.server.Background.NewWriter()
	}
	if s.server.Background.RunWrites(s.writer, s.scan) != nil {
		if s.server.Background.IsReplica() {
			s.prefixes.Rewind()
		}
		return worker.Retry
	}
	return worker.Again
}

func (s *state) scan() error {
	c, store := s.writer, s.server.Store
	if store.HasHidden() { // the scan would skip keys that are about to be served
		s.prefixes.Rewind()
		return errSlotsHidden
	}
	if slots := s.server.Background.StableSlots(); slots != nil && *slots != s.slots {
		s.slots = *slots
		s.prefixes.Rewind()
	}
	return s.prefixes.Step(store, c.Tx, func(db int, k core.Key) error {
		c.DB = db
		return c.Host.(command.KeyWriter).WriteKey(k, func() error {
			remove(c, k)
			return nil
		})
	}, func(j *invalidation.Job) { c.Tell(command.Scope("prefix-done", j.DB, j.Prefix)...) })
}

// unfinished returns the records that start the current jobs.
func unfinished(server *command.Server) (list [][][]byte) {
	for _, e := range jobEntries(server) {
		list = append(list, e.Creation())
	}
	return list
}

func save(server *command.Server) func(afterKeys bool, put func(name, value string)) {
	jobs := unfinished(server)
	var tagged invalidation.View
	if command.StateOf[*state](server).closed.Load() { // the memory file has its keys without their tags
		tagged = server.Tags.View()
	}
	if len(jobs)+len(tagged) == 0 {
		return nil
	}
	return func(afterKeys bool, put func(name, value string)) {
		if afterKeys {
			tagged.Each(func(db int, key []byte, tags [][]byte) { put(command.TagsField, command.TagsOf(db, key, tags)) })
		} else if len(jobs) > 0 {
			put(command.PrefixesField, command.FieldOf(jobs...))
		}
	}
}

func load(server *command.Server) (read func(name, value string) error, install func(*core.Tx)) {
	var jobs []invalidation.Job
	var tagged []string // kept encoded, which is the most compact form
	read = func(name, value string) error {
		if name != command.TagsField && name != command.PrefixesField {
			return nil
		}
		if name == command.TagsField && server != nil {
			tagged = append(tagged, value)
		}
		return command.EachInField(value, func(args [][]byte) error {
			if len(args) < 2 {
				return command.ErrSyntax
			}
			db, err := server.Database(args[0])
			if name == command.PrefixesField {
				jobs = append(jobs, invalidation.Job{DB: db, Prefix: args[1]})
			}
			return err
		})
	}
	return read, func(tx *core.Tx) {
		tx.SeeDue() // a lookup must not expire keys before all state is in place
		for _, value := range tagged {
			server.Store.ExpectAttachments()
			if err := command.EachInField(value, func(args [][]byte) error { return restore(server, tx, args) }); err != nil {
				server.Log.Warn("Cannot restore the tags of a key", "error", err)
			}
		}
		for _, j := range jobs {
			_ = command.StateOf[*state](server).start(j.DB, j.Prefix, false, func() {}) // fails only if limited
		}
	}
}

// restore tags a key, unless it had expired and was not loaded.
func restore(server *command.Server, tx *core.Tx, args [][]byte) error {
	db, err := server.Database(args[0])
	if k := server.Store.Key(args[1]); err == nil && tx.Peek(db, k).Ok() {
		_, err = server.Tags.Add(db, k, args[2:])
	}
	return err
}
