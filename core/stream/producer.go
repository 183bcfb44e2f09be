// Idempotent producers: each one's recent messages, so that a retried message is not added twice.

package stream

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/dict"
	"github.com/cachesrv/cachesrv/core/rank"
)

// Producers are stored in the tree of consumer groups, after the groups, by a higher score. The last member has no name
// and holds the Window; it exists once a producer has sent a message or a window is set. A stream without producers
// thus keeps its earlier layout, also in memory files.
const (
	groupScore    = 0
	producerScore = 1
	windowScore   = 2
)

// After the name, a producer's block holds, little endian, the time of its newest entry (64 bits) and the dict of its
// messages. A message's value is its entry ID, and its expiry is its sequence number in the stream, by which the dict
// finds the oldest.
const (
	producerSentAt = 8
	producerBytes  = producerSentAt + dict.RootBytes
)

// The window's block holds, little endian: seconds and messages (32 bits each); the number of messages recorded, the
// number of duplicates, and the next producer to prune (64 bits each).
const (
	windowMessagesAt = 4
	windowAddedAt    = 8
	windowAgainAt    = 16
	windowNextAt     = 24
	windowBytes      = 32
)

// Window is the retention of messages: for how long, and how many per producer.
type Window struct{ Seconds, Messages uint32 }

// past reports whether an entry of that time is outside the window.
func (w Window) past(ms, now uint64) bool { return ms < now && now-ms > uint64(w.Seconds)*1000 }

// Producer is a handle to a stream's producer, valid until its messages are dropped.
type Producer struct {
	s   *Stream
	ref arena.Ref
}

// Message maps a producer's message ID to the entry that it created.
type Message struct {
	Name []byte
	ID   ID
}

func (s *Stream) windowBlock() []byte {
	if s.groups.Len() == 0 {
		return nil
	}
	if _, m := s.groups.RankOf(windowScore, nil); m != 0 {
		return rank.Extra(s.a, m, windowBytes)
	}
	return nil
}

// Window returns the stream's own window, or usual if it has none.
func (s *Stream) Window(usual Window) Window {
	if b := s.windowBlock(); b != nil {
		return Window{binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[windowMessagesAt:])}
	}
	return usual
}

// HasWindow reports whether the stream has its own window, as every stream with producers does.
func (s *Stream) HasWindow() bool { return s.windowBlock() != nil }

// SetWindow sets the stream's own window. It returns false if the arena is full.
func (s *Stream) SetWindow(w Window) bool {
	b := s.windowBlock()
	if b == nil {
		m := s.newNamed(windowScore, nil, windowBytes)
		if m == 0 {
			return false
		}
		if !s.insert(&s.groups, m) {
			s.freeNamed(m, windowBytes)
			return false
		}
		b = rank.Extra(s.a, m, windowBytes)
	}
	binary.LittleEndian.PutUint32(b, w.Seconds)
	binary.LittleEndian.PutUint32(b[windowMessagesAt:], w.Messages)
	return true
}

func (s *Stream) dropWindow() {
	if s.groups.Len() == 0 {
		return
	}
	if _, m := s.groups.RankOf(windowScore, nil); m != 0 {
		s.remove(&s.groups, m)
		s.freeNamed(m, windowBytes)
	}
}

// Sent returns the number of messages recorded so far, and the number of duplicates.
func (s *Stream) Sent() (added, again uint64) {
	if b := s.windowBlock(); b != nil {
		added, again = binary.LittleEndian.Uint64(b[windowAddedAt:]), binary.LittleEndian.Uint64(b[windowAgainAt:])
	}
	return added, again
}

// SetSent sets those counters. The stream must have its own window.
func (s *Stream) SetSent(added, again uint64) {
	b := s.windowBlock()
	binary.LittleEndian.PutUint64(b[windowAddedAt:], added)
	binary.LittleEndian.PutUint64(b[windowAgainAt:], again)
}

// Producers returns the number of producers. ProducerAt returns the i-th in order of name.
func (s *Stream) Producers() int { return max(s.groups.Len()-s.Groups()-1, 0) }
func (s *Stream) ProducerAt(i int) Producer {
	c := s.groups.Seek(s.Groups() + i)
	m, _, _ := s.groups.Ascend(&c)
	return Producer{s, m}
}

func (p Producer) extra() []byte       { return rank.Extra(p.s.a, p.ref, producerBytes) }
func (p Producer) messages() dict.Dict { return dict.Open(p.s.a, p.extra()[producerSentAt:], dict.Map) }

// keep stores the dict of messages, given its previous size in bytes.
func (p Producer) keep(d *dict.Dict, before int64) {
	d.Encode(p.extra()[producerSentAt:])
	p.s.count(int(d.Bytes() - before))
}

// Name aliases the block.
func (p Producer) Name() []byte { return rank.Name(p.s.a, p.ref) }

// Len returns the number of recorded messages, or 0 if all are outside the window.
func (p Producer) Len(now int64, w Window) int {
	if w.past(binary.LittleEndian.Uint64(p.extra()), uint64(now)) {
		return 0
	}
	d := p.messages()
	return d.Len()
}

// Messages returns the messages within the window, oldest first.
func (p Producer) Messages(now int64, w Window) []Message {
	type numbered struct {
		Message
		number int64
	}
	d := p.messages()
	list := make([]numbered, 0, d.Len())
	for i := d.Iter(); ; {
		e, ok := i.Next()
		if !ok {
			break
		}
		if id := idOf(e.Value()); !w.past(id.Ms, uint64(now)) {
			list = append(list, numbered{Message{e.Name(), id}, e.ExpireAt()})
		}
	}
	slices.SortFunc(list, func(x, y numbered) int { return cmp.Compare(x.number, y.number) })
	out := make([]Message, len(list))
	for i := range list {
		out[i] = list[i].Message
	}
	return out
}

// Hash is the owner's hash function, which must not change for a stream.
type Hash func(name []byte) uint64

// Find returns the entry that a message created, or false if the message is unknown or outside the window.
func (s *Stream) Find(producer, message []byte, now int64, w Window, hash Hash) (id ID, ok bool) {
	if s.groups.Len() == 0 {
		return id, false
	}
	_, m := s.groups.RankOf(producerScore, producer)
	if m == 0 {
		return id, false
	}
	d := Producer{s, m}.messages()
	e := d.Find(hash(message), message)
	if !e.Ok() {
		return id, false
	}
	id = idOf(e.Value())
	return id, !w.past(id.Ms, uint64(now))
}

// Again counts a duplicate that Find has detected.
func (s *Stream) Again() {
	added, again := s.Sent()
	s.SetSent(added, again+1)
}

// Remember records the entry of a message, replacing any earlier record, and prunes messages outside the window. It
// returns false, without recording the message, if the arena is full.
func (s *Stream) Remember(producer []byte, m Message, now int64, w Window, hash Hash) bool {
	if s.windowBlock() == nil && !s.SetWindow(w) {
		return false
	}
	p, ok := s.openProducer(producer)
	if !ok {
		return false
	}
	added, again := s.Sent()
	name, d := m.ID.name(), p.messages()
	before, h := d.Bytes(), hash(m.Name)
	if e := d.Find(h, m.Name); e.Ok() {
		d.Remove(&e)
	}
	ok = d.Insert(h, m.Name, name[:], int64(added+1))
	p.keep(&d, before)
	if !ok {
		p.prune(now, w, hash)
		return false
	}
	s.SetSent(added+1, again)
	binary.LittleEndian.PutUint64(p.extra(), m.ID.Ms)
	p.prune(now, w, hash)
	s.pruneOthers(now, w, hash)
	return true
}

// Forget undoes the last Remember.
func (s *Stream) Forget(producer, message []byte, hash Hash) {
	_, m := s.groups.RankOf(producerScore, producer)
	if m == 0 {
		return
	}
	p := Producer{s, m}
	d := p.messages()
	before := d.Bytes()
	if e := d.Find(hash(message), message); e.Ok() {
		d.Remove(&e)
		added, again := s.Sent()
		s.SetSent(added-1, again)
	}
	if p.keep(&d, before); d.Len() == 0 {
		p.drop()
	}
}

// ForgetAll drops all producers.
func (s *Stream) ForgetAll() {
	for n := s.Producers(); n > 0; n-- {
		s.ProducerAt(n - 1).drop()
	}
}

// openProducer finds or creates a producer. It returns false if the arena is full.
func (s *Stream) openProducer(name []byte) (Producer, bool) {
	if _, m := s.groups.RankOf(producerScore, name); m != 0 {
		return Producer{s, m}, true
	}
	d, ok := dict.New(s.a, dict.Map)
	if !ok {
		return Producer{}, false
	}
	return s.addProducer(name, d)
}

// addProducer creates a producer with its messages. If the arena is full, it frees them and returns false.
func (s *Stream) addProducer(name []byte, d dict.Dict) (Producer, bool) {
	p := Producer{s, s.newNamed(producerScore, name, producerBytes)}
	if p.ref != 0 {
		if p.keep(&d, 0); s.insert(&s.groups, p.ref) {
			return p, true
		}
		s.count(-int(d.Bytes()))
		s.freeNamed(p.ref, producerBytes)
	}
	for !d.FreeStep(1 << 30) {
	}
	return Producer{}, false
}

// prune drops the oldest messages that exceed the window. It removes a producer that has none left, and then returns
// false.
func (p Producer) prune(now int64, w Window, hash Hash) bool {
	d := p.messages()
	before, some := d.Bytes(), false
	for d.Len() > 0 {
		e := d.First(hash)
		if d.Len() <= int(w.Messages) && !w.past(idOf(e.Value()).Ms, uint64(now)) {
			break
		}
		d.Remove(&e)
		some = true
	}
	if some {
		p.keep(&d, before)
	}
	if d.Len() == 0 {
		p.drop()
		return false
	}
	return true
}

// pruneOthers prunes two producers per message, so that idle producers are removed faster than new ones appear.
func (s *Stream) pruneOthers(now int64, w Window, hash Hash) {
	next := binary.LittleEndian.Uint64(s.windowBlock()[windowNextAt:])
	for range 2 {
		n := uint64(s.Producers())
		if n == 0 {
			break
		}
		if next %= n; s.ProducerAt(int(next)).prune(now, w, hash) {
			next++
		}
	}
	binary.LittleEndian.PutUint64(s.windowBlock()[windowNextAt:], next)
}

func (p Producer) drop() {
	for p.free(1<<30) <= 0 {
	}
}

// free frees about budget messages, and the producer once it has none. Budget is left over only in that case.
func (p Producer) free(budget int) (left int) {
	s, d := p.s, p.messages()
	before, n := d.Bytes(), d.Len()
	done := d.FreeStep(budget)
	if p.keep(&d, before); !done {
		return 0
	}
	s.remove(&s.groups, p.ref)
	s.freeNamed(p.ref, producerBytes)
	return max(budget-n, 1)
}

// copyProducers copies the window and the producers. It returns false if the arena is full.
func (s *Stream) copyProducers(from *Stream) bool {
	if from.windowBlock() == nil {
		return true
	}
	if !s.SetWindow(from.Window(Window{})) {
		return false
	}
	copy(s.windowBlock(), from.windowBlock())
	for i := range from.Producers() {
		old := from.ProducerAt(i)
		d := old.messages()
		all, ok := d.Clone()
		if !ok {
			return false
		}
		p, ok := s.addProducer(old.Name(), all)
		if !ok {
			return false
		}
		copy(p.extra()[:producerSentAt], old.extra())
	}
	return true
}
