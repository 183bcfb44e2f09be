// Turning the removals of keys into events.

package keyevents

import (
	"bytes"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// maxValue is the size of the largest item whose value an event carries. It is copied while the key's shard is locked.
const maxValue = 1 << 20

// removal is the removal of one key, with an event for each rule that matches. It owns its bytes.
type removal struct {
	db     int
	key    []byte
	kind   int
	ahead  bool // its record stands for the deletion too: see core.Change.Ahead
	value  oldValue
	events []event
}

// oldValue is a field of a stream entry. Without a name there is none.
type oldValue struct{ field, bytes []byte }

type event struct {
	*removal
	id        int64
	stream    string
	maxLen    int64
	withValue bool
	counted   int64 // bytes that it has added to the used memory
}

// record returns: key db kind ahead field value, then stream maxlen withvalue id for each of the events.
func (r *removal) record(events ...event) [][]byte {
	args := [][]byte{r.key, command.Number(r.db), []byte(kinds[r.kind]), command.Number(command.FlagOf(r.ahead)), r.value.field, r.value.bytes}
	for _, e := range events {
		args = append(args, []byte(e.stream), command.Number(e.maxLen), command.Number(command.FlagOf(e.withValue)), command.Number(e.id))
	}
	return command.Private("event-added", args...)
}

func parseRemoval(server *command.Server, args [][]byte) (*removal, error) {
	if len(args) < 10 || (len(args)-6)%4 != 0 || !slices.Contains(kinds, string(args[2])) {
		return nil, command.ErrSyntax
	}
	db, err := server.Database(args[1])
	if err != nil {
		return nil, err
	}
	r := &removal{db: db, key: bytes.Clone(args[0]), kind: slices.Index(kinds, string(args[2])), ahead: string(args[3]) == "1",
		value: oldValue{bytes.Clone(args[4]), bytes.Clone(args[5])}}
	var s command.Scanner
	for rest := args[6:]; len(rest) > 0; rest = rest[4:] {
		r.events = append(r.events, event{removal: r, stream: string(rest[0]), maxLen: s.Integer(rest[1], command.ErrNotInt),
			withValue: string(rest[2]) == "1", id: s.Integer(rest[3], command.ErrNotInt)})
	}
	return r, s.Err
}

// matches reports whether the rule covers a key. Its own streams are exempt, or their removal would recreate them.
func (r *rule) matches(db int, name []byte) bool {
	if r.db != db || !bytes.HasPrefix(name, r.prefix) {
		return false
	}
	n := len(r.stream)
	return len(name) < n || string(name[:n]) != r.stream || len(name) > n && !bytes.HasPrefix(name[n:], []byte(shardMark))
}

func (s *state) Observes(db int, name []byte) bool {
	return slices.ContainsFunc(s.current(), func(r *rule) bool { return r.matches(db, name) })
}

// Prefixes implements core.PrefixObserver.
func (s *state) Prefixes() (list []string) {
	for _, r := range s.current() {
		list = append(list, string(r.prefix))
	}
	return list
}

// Flushing a database causes no events, and rules stay with the number of their database.
func (*state) Flushed(int, *core.Slots) {}
func (*state) Swapped(int, int)         {}

// kindOf returns the event that a change causes if it removes its key. Replayed changes come with their own records.
func (s *state) kindOf(c core.Change) (kind int, ok bool) {
	switch c.Cause {
	case core.CauseExpiry:
		kind = expired
	case core.CauseEviction:
		kind = evicted
	case core.CauseWrite:
		kind = deleted
	default:
		return 0, false
	}
	return kind, c.Existed && !c.Replayed && !s.isCopy(c.Key) && !s.server.Background.IsReplica()
}

// isCopy reports whether another shard reports the removal of a key. A replica that is promoted after a migration has
// such keys before it hides them.
func (s *state) isCopy(k core.Key) bool {
	return s.server.Store.Hidden(k) || s.server.Shards != nil && s.server.Shards.Foreign(k.Slot())
}

// AcceptsColdItems implements core.ColdObserver: only a rule with values reads the disk.
func (*state) AcceptsColdItems() {}

// ReadsRemoved implements core.RemovalReader.
func (s *state) ReadsRemoved(db int, it core.Item) bool {
	return it.Bytes() <= maxValue && s.wantsValue(deleted, db, it.Name())
}

func (s *state) wantsValue(kind, db int, name []byte) bool {
	return slices.ContainsFunc(s.current(), func(r *rule) bool { return r.withValue && r.on&(1<<kind) != 0 && r.matches(db, name) })
}

// BeforeChange keeps the value of a key that may be removed as a whole.
func (s *state) BeforeChange(c core.Change, old core.Item) {
	if !old.Ok() || c.Effect&core.Replaced == 0 || c.Overwrite {
		return
	}
	if kind, ok := s.kindOf(c); ok && s.wantsValue(kind, c.DB, c.Key.Name) {
		s.values.Store(target{c.DB, string(c.Key.Name)}, s.valueOf(c, old))
		s.kept.Add(1)
	}
}

// valueOf omits a value that is too large, or that cannot be read from the disk tier.
func (s *state) valueOf(c core.Change, it core.Item) oldValue {
	size := it.Bytes()
	var err error
	if size <= maxValue {
		it, err = c.ReadCold(it)
	}
	switch {
	case size > maxValue || err != nil:
		return oldValue{[]byte("omitted"), command.Number(size)}
	case it.Type() == core.String:
		return oldValue{[]byte("value"), bytes.Clone(it.Value())}
	}
	reader := command.Context{Server: s.server, DB: c.DB, Tx: c.View, W: &engine.Worker{}}
	return oldValue{[]byte("dump"), reader.PayloadOf(it)}
}

func (s *state) AfterChange(c core.Change, now core.Item) {
	var value oldValue
	if s.kept.Load() > 0 {
		var found bool
		if value, found = s.values.LoadAndDelete(target{c.DB, string(c.Key.Name)}); found {
			s.kept.Add(-1)
		}
	}
	if now.Ok() || c.Moved {
		return
	}
	kind, ok := s.kindOf(c)
	if !ok {
		return
	}
	r := &removal{db: c.DB, key: bytes.Clone(c.Key.Name), kind: kind, ahead: c.Ahead(), value: value}
	for _, rule := range s.current() {
		if rule.on&(1<<kind) != 0 && rule.matches(c.DB, r.key) {
			r.events = append(r.events, event{removal: r, id: s.lastID.Add(1), stream: rule.stream, maxLen: rule.maxLen, withValue: rule.withValue})
		}
	}
	if len(r.events) == 0 {
		return
	}
	if c.View.Journalling() {
		c.Record(r.record(r.events...))
	}
	s.enqueue(r)
}
