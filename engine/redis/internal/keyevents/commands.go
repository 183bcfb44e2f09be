// Package keyevents implements CACHESRV EVENTS, which appends the expiry, eviction and deletion of keys to streams.
//
// A removal holds the lock of its key's shard, and so cannot lock the stream. It puts its event into an outbox instead,
// which is replicated state:
//
//  1. The primary journals the event atomically with the removal (observer.go). Replicas and the AOF thus have both or
//     neither, and snapshots include the outbox.
//  2. A worker on the primary appends events to their stream, and journals the XADDs in one transaction with their removal
//     from the outbox (outbox.go).
//
// At every position of the journal, the event of a removed key is therefore either in the outbox or in the stream.
package keyevents

import (
	"bytes"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Subcommands returns the rows that belong to CACHESRV.
func Subcommands() []*command.Row {
	return []*command.Row{
		{Name: "events", Arity: -3, Flags: command.Write | command.NoScript | command.Callable, Runs: command.Coordinator, Cats: command.CatKeyspace | command.CatDangerous, Run: cmdEVENTS,
			Since: "7.2.0", Cost: "O(N), N being the number of rules", Sum: "Sets, deletes or lists the rules that append key events to streams.",
			Syntax: `action:<SET | DEL | LIST> [stream] ["PREFIX" prefix] ["ON" event...] [WITHVALUE] ["MAXLEN" length:int]`},
		{Name: "event-added", Arity: -12, Flags: command.Write | command.System, Keys: command.KeyAt(2, command.RW|command.Deletes), Run: cmdEVENTADDED,
			Since: "7.2.0", Syntax: "key:key0 argument...", Cost: "O(1)", Sum: "Replicates a key event that is not in its stream yet."},
		{Name: "event-done", Arity: -5, Flags: command.Write | command.System, Run: cmdEVENTDONE,
			Since: "7.2.0", Syntax: "db:int stream id:int...", Cost: "O(1) for each event", Sum: "Replicates that key events are in their stream."},
	}
}

const maxRules = 64

var (
	errDenied    error = command.ReplyError("NOPERM CACHESRV EVENTS needs read and write permissions for all keys")
	errTooMany   error = command.ReplyError("ERR there can be at most 64 event rules")
	errBraces    error = command.ReplyError("ERR in cluster mode the name of an event stream cannot contain braces")
	errMaxLen    error = command.ReplyError("ERR MAXLEN must be positive")
	errEventName error = command.ReplyError("ERR ON takes expired, evicted or deleted")
)

// The kinds of events are the bits of a rule's mask, in the order of their names.
const (
	expired = iota
	evicted
	deleted
)

var kinds = []string{"expired", "evicted", "deleted"}

// target identifies a rule and its queue.
type target struct {
	db     int
	stream string
}

// rule is immutable.
type rule struct {
	target
	prefix    []byte
	on        uint8
	withValue bool
	maxLen    int64 // 0: no limit
}

// parseRule reads the arguments of SET.
func parseRule(db int, args [][]byte) (*rule, error) {
	if len(args) == 0 {
		return nil, command.ErrSyntax
	}
	r, s := &rule{target: target{db, string(args[0])}}, command.Scanner{Args: args[1:]}
	for s.More() {
		if v, ok := s.Option("prefix"); ok {
			r.prefix = bytes.Clone(v)
		} else if v, ok := s.Option("maxlen"); ok {
			if r.maxLen = s.Integer(v, command.ErrNotInt); s.Err == nil && r.maxLen <= 0 {
				s.Fail(errMaxLen)
			}
		} else if s.Word("withvalue") {
			r.withValue = true
		} else if s.Word("on") {
			r.on |= parseKinds(&s)
		} else {
			s.Fail(command.ErrSyntax)
		}
	}
	if r.on == 0 {
		r.on = 1<<len(kinds) - 1
	}
	return r, s.Err
}

func parseKinds(s *command.Scanner) (on uint8) {
	for s.More() {
		i := slices.IndexFunc(kinds, s.Word)
		if i < 0 {
			break
		}
		on |= 1 << i
	}
	if on == 0 {
		s.Fail(errEventName)
	}
	return on
}

func (r *rule) kindNames() (names [][]byte) {
	for i, name := range kinds {
		if r.on&(1<<i) != 0 {
			names = append(names, []byte(name))
		}
	}
	return names
}

// record returns the command that sets the rule.
func (r *rule) record() [][]byte { return command.Scope("events", r.db, r.arguments()...) }

// arguments returns those of CACHESRV EVENTS that set the rule.
func (r *rule) arguments() [][]byte {
	args := append([][]byte{[]byte("SET"), []byte(r.stream), []byte("PREFIX"), r.prefix, []byte("ON")}, r.kindNames()...)
	if r.withValue {
		args = append(args, []byte("WITHVALUE"))
	}
	if r.maxLen > 0 {
		args = append(args, []byte("MAXLEN"), command.Number(r.maxLen))
	}
	return args
}

// CACHESRV EVENTS SET stream [PREFIX prefix] [ON event [event …]] [WITHVALUE] [MAXLEN length] | DEL stream | LIST
func cmdEVENTS(c *command.Context) error {
	db, args, err := c.Scoped()
	s := command.StateOf[*state](c.Server)
	switch {
	case err != nil:
		return err
	case !c.Host.ReadsAnything() || !c.Host.(command.KeyWriter).MayWriteAll(nil):
		return errDenied
	case len(args) == 1 && command.EqualFold(args[0], "list"):
		s.list(c, db)
		return nil
	case len(args) == 2 && command.EqualFold(args[0], "del"):
		found, err := s.change(c, target{db, string(args[1])}, nil, command.Scope("events", db, args...))
		c.Flag(found)
		return err
	case len(args) == 0 || !command.EqualFold(args[0], "set"):
		return command.ErrSyntax
	}
	r, err := parseRule(db, args[1:])
	if err == nil && !c.Tx.Replays() {
		err = s.check(c, r)
	}
	if err != nil {
		return err
	}
	_, err = s.change(c, r.target, r, r.record())
	c.OK()
	return err
}

// check refuses a rule whose events could not be appended.
func (s *state) check(c *command.Context, r *rule) error {
	if rules := s.current(); len(rules) >= maxRules && !slices.ContainsFunc(rules, func(o *rule) bool { return o.target == r.target }) {
		return errTooMany
	}
	if c.Server.Cluster && bytes.ContainsAny([]byte(r.stream), "{}") {
		return errBraces
	}
	name, ok := s.streamKey(r.stream)
	if !ok {
		return nil
	}
	k := c.Server.Store.Key(name)
	if !c.Tx.Alone() {
		c.Tx.Lock1(k)
		defer c.Tx.Unlock()
	}
	if it := c.Tx.Peek(r.db, k); it.Ok() && it.Type() != core.Stream {
		return command.ErrWrongType
	}
	return nil
}

// change replaces the rule of a target on all shards, or deletes it if r is nil.
func (s *state) change(c *command.Context, t target, r *rule, record [][]byte) (found bool, err error) {
	_, err = c.Broadcast(command.ShardCall{Words: record}, func() error {
		return c.Host.RunAlone(func() {
			if found = s.replace(c.Tx, t, r); found || r != nil {
				c.Changed(1)
				c.Tell(record...)
			}
			if found && r == nil {
				c.Server.NoteDropped(c.Tx, rulesState, t.db, t.stream)
			}
		})
	})
	return found, err
}

func (s *state) list(c *command.Context, db int) {
	rules := slices.DeleteFunc(slices.Clone(s.current()), func(r *rule) bool { return r.db != db })
	c.Array(len(rules))
	for _, r := range rules {
		c.Mapping(7)
		c.BulkString("name")
		c.BulkString(r.stream)
		c.BulkString("key")
		if key, ok := s.streamKey(r.stream); ok {
			c.Bulk(key)
		} else {
			c.Null()
		}
		c.BulkString("prefix")
		c.Bulk(r.prefix)
		c.BulkString("on")
		c.Bulk(bytes.Join(r.kindNames(), []byte(" ")))
		c.BulkString("withvalue")
		c.Flag(r.withValue)
		c.BulkString("maxlen")
		c.Integer(r.maxLen)
		c.BulkString("pending")
		c.Integer(int64(s.outbox.pending(r.target)))
	}
}

// CACHESRV EVENT-ADDED: see removal.record.
func cmdEVENTADDED(c *command.Context) error {
	if !c.Tx.Replays() {
		return command.ErrPrivate
	}
	r, err := parseRemoval(c.Server, c.Args[2:])
	if err != nil {
		return err
	}
	c.OK()
	if c.Tx.Cause == core.CauseMigration { // the event stays with the source, and the deletion follows
		return nil
	}
	if r.ahead && c.Tx.Delete(r.db, c.Keys[0]) {
		c.EventIn(r.db, command.ClassGeneric, "del", c.Keys[0])
	}
	command.StateOf[*state](c.Server).enqueue(r)
	c.Changed(1)
	return nil
}

// CACHESRV EVENT-DONE db stream id [id …]
func cmdEVENTDONE(c *command.Context) error {
	if !c.Tx.Replays() {
		return command.ErrPrivate
	}
	db, args, err := c.Scoped()
	if err != nil {
		return err
	}
	ids := make([]int64, len(args)-1)
	for i := range ids {
		if ids[i], err = command.Integer(args[1+i]); err != nil {
			return err
		}
	}
	command.StateOf[*state](c.Server).outbox.remove(target{db, string(args[0])}, ids)
	c.Changed(1)
	c.OK()
	return nil
}
