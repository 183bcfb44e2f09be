// The outbox, and the delivery of its events to their streams.

package keyevents

import (
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/internal/worker"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

const (
	eventBytes = 256 // heap bytes of an event, besides its key and value

	// Up to this size of the outbox, the events of evictions do not count as used memory. If they did, evicting a small
	// key would free nothing, and one write would empty the cache.
	uncountedBytes = 16 << 20

	// Limits of one delivery, which is one transaction in the journal.
	batchEvents = 256
	batchBytes  = 1 << 20

	// shardMark follows the name of a stream in cluster mode, before a number that selects the slot.
	shardMark = ":{"
)

// outbox holds the events that are not in their streams yet.
type outbox struct {
	count func(bytes int64)

	mu     sync.Mutex // guards the fields below; a leaf
	queues map[target][]*event
	bytes  int64
}

func (e *event) size() int64 { return int64(eventBytes + len(e.key) + len(e.value.bytes)) }

func (s *state) enqueue(r *removal) {
	o := &s.outbox
	o.mu.Lock()
	for i := range r.events {
		e := &r.events[i]
		for last := s.lastID.Load(); last < e.id && !s.lastID.CompareAndSwap(last, e.id); { // a primary's ID
			last = s.lastID.Load()
		}
		if o.bytes += e.size(); r.kind != evicted || o.bytes > uncountedBytes {
			e.counted = e.size()
			o.count(e.counted)
		}
		t := target{r.db, e.stream}
		o.queues[t] = append(o.queues[t], e)
	}
	o.mu.Unlock()
	s.worker.Wake()
}

// remove drops delivered events. They are at or near the head: a replica may have queued the events of different keys in
// another order.
func (o *outbox) remove(t target, ids []int64) {
	slices.Sort(ids)
	o.mu.Lock()
	defer o.mu.Unlock()
	q, end, left := o.queues[t], 0, len(ids)
	var skipped []*event
	for ; end < len(q) && left > 0; end++ {
		if _, found := slices.BinarySearch(ids, q[end].id); found {
			o.release(q[end])
			left--
		} else {
			skipped = append(skipped, q[end])
		}
	}
	clear(q[:end])
	q = q[end-len(skipped):]
	copy(q, skipped)
	if o.queues[t] = q; len(q) == 0 {
		delete(o.queues, t)
	}
}

func (o *outbox) release(e *event) {
	o.bytes -= e.size()
	o.count(-e.counted)
}

func (o *outbox) clear() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, q := range o.queues {
		for _, e := range q {
			o.release(e)
		}
	}
	clear(o.queues)
}

func (o *outbox) pending(t target) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.queues[t])
}

func (o *outbox) all() []*event {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(o.queues))...)
}

func (o *outbox) targets() []target {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Collect(maps.Keys(o.queues))
}

// head returns the next batch of a queue.
func (o *outbox) head(t target) (batch []*event) {
	o.mu.Lock()
	defer o.mu.Unlock()
	size := int64(0)
	for _, e := range o.queues[t] {
		batch = append(batch, e)
		if size += e.size(); len(batch) == batchEvents || size >= batchBytes {
			break
		}
	}
	return batch
}

// streamKey returns the key of a rule's stream on this shard. In cluster mode that is name:{n} with the lowest n whose slot
// the shard serves, so that all its nodes agree; false if there is none.
func (s *state) streamKey(name string) ([]byte, bool) {
	slots := s.server.Background.StableSlots()
	if slots == nil {
		return []byte(name), true
	}
	if *slots == (core.Slots{}) {
		return nil, false
	}
	var digits []byte
	for n := int64(0); ; n++ { // the numbers below 110,000 reach every slot
		if digits = strconv.AppendInt(digits[:0], n, 10); slots.Has(core.Slot(digits)) {
			return []byte(name + shardMark + string(digits) + "}"), true
		}
	}
}

// step delivers one batch of each queue.
func (s *state) step() worker.Next {
	targets := s.outbox.targets()
	if len(targets) == 0 {
		return worker.Idle
	}
	if s.writer == nil {
		s.writer = s.server.Background.NewWriter()
	}
	next := worker.Retry
	for _, t := range targets {
		if s.server.Background.RunWrites(s.writer, func() error { return s.deliver(t) }) == nil {
			next = worker.Again
		}
	}
	return next
}

func (s *state) deliver(t target) error {
	c, store := s.writer, s.server.Store
	name, ok := s.streamKey(t.stream)
	if !ok {
		s.warn(t.stream, errNoSlot)
		return errNoSlot
	}
	batch := s.outbox.head(t)
	for _, e := range batch { // once the shard has been unlocked, the journal has the event, and its delivery may follow
		c.Tx.Lock1(store.Key(e.key))
		c.Tx.Unlock()
	}
	k := store.Key(name)
	c.DB = t.db
	return c.Host.(command.KeyWriter).WriteKey(k, func() error {
		err := s.appendAll(t, k, batch)
		if err != nil {
			s.warn(string(name), err)
		}
		return err
	})
}

// warn logs a failed delivery, at most once a minute.
func (s *state) warn(name string, err error) {
	if time.Since(s.warned) > time.Minute {
		s.warned = time.Now()
		s.server.Log.Warn("Cannot append key events to their stream; they stay pending", "stream", name, "error", err)
	}
}

// appendAll appends as many of the events as it can to the locked stream.
func (s *state) appendAll(t target, k core.Key, batch []*event) (err error) {
	c := s.writer
	var records [][][]byte
	var ids []int64
	done := [][]byte{[]byte(t.stream)}
	for _, e := range batch {
		var record [][]byte
		if record, err = e.appendTo(c, k); err != nil {
			break
		}
		records, ids, done = append(records, record), append(ids, e.id), append(done, command.Number(e.id))
	}
	if len(ids) == 0 {
		return err
	}
	s.outbox.remove(t, ids)
	c.Changed(len(ids))
	c.Event(command.ClassStream, "xadd", k)
	if c.Tx.Journalling() {
		c.Host.TellAtOnce(append(records, command.Scope("event-done", t.db, done...)))
	}
	return err
}

var (
	errStreamFull error = command.ReplyError("the stream has used its last ID")
	errNoSlot     error = command.ReplyError("this node serves no slot for the stream")

	wordXADD, wordMAXLEN = []byte("XADD"), []byte("MAXLEN")
	wordEvent, wordKey   = []byte("event"), []byte("key")
)

// appendTo adds the event's entry, and returns the XADD that has the same effect.
func (e *event) appendTo(c *command.Context, k core.Key) ([][]byte, error) {
	it := c.Tx.Read(c.DB, k)
	if it.Ok() && it.Type() != core.Stream {
		return nil, command.ErrWrongType
	}
	var s value.Stream
	if s.Open(value.At(c.Tx, c.Server.Limits, c.DB, k, it)); s.Last == stream.MaxID {
		return nil, errStreamFull
	}
	id := stream.ID{Ms: uint64(c.Tx.Now())}
	if id.Ms <= s.Last.Ms {
		id, _ = s.Last.Next()
	}
	fields := [][]byte{wordEvent, []byte(kinds[e.kind]), wordKey, e.key}
	if e.withValue && len(e.value.field) > 0 {
		fields = append(fields, e.value.field, e.value.bytes)
	}
	record := [][]byte{wordXADD, k.Name}
	s.Edit()
	err := s.Append(id, fields)
	if err == nil && e.maxLen > 0 {
		s.Trim(stream.Trim{Length: uint64(e.maxLen)})
		record = append(record, wordMAXLEN, command.Number(e.maxLen))
	}
	text := strconv.AppendUint(append(strconv.AppendUint(nil, id.Ms, 10), '-'), id.Seq, 10)
	return append(append(record, text), fields...), s.Done(err)
}
