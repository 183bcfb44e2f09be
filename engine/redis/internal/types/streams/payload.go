// Streams as serialized values.

package streams

import (
	"slices"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// streamKind is the oldest kind that holds all of a stream. Before Redis 8.6 nobody reads KindStream4, before 8.8 nobody KindStream5, so they are only for streams with
// what those versions brought.
func streamKind(c *command.Context, s *value.Stream) rdb.Kind {
	for i := range s.Groups() {
		if s.GroupAt(i).CountReleased() > 0 {
			return rdb.KindStream5
		}
	}
	w := window(c, s)
	if w != c.Server.Limits.Window() {
		return rdb.KindStream4
	}
	for i := range s.Producers() {
		if s.ProducerAt(i).Len(c.Tx.Now(), w) > 0 {
			return rdb.KindStream4
		}
	}
	return rdb.KindStream2
}

func save(c *command.Context, w *rdb.Writer, it core.Item) {
	s := value.OpenStream(c.Placed(it))
	kind := rdb.KindStream2
	if !w.Valkey && !w.OldStreams { // Valkey has none of the later kinds, and not what they hold
		kind = streamKind(c, &s)
	}
	w.Kind(kind)
	w.Length(uint64(s.Nodes()))
	cur := s.SeekNode(0)
	for id, lp, ok := s.NextNode(&cur); ok; id, lp, ok = s.NextNode(&cur) {
		w.StreamNode(rdb.ID(id), lp)
	}
	w.StreamHead(int(s.Length), rdb.StreamHead{Last: rdb.ID(s.Last), First: rdb.ID(s.First), MaxDeleted: rdb.ID(s.MaxDeleted), Added: s.Added})
	w.Length(uint64(s.Groups()))
	for i := range s.Groups() {
		writeGroup(w, s.GroupAt(i), kind)
	}
	if kind != rdb.KindStream2 {
		writeProducers(c, w, &s)
	}
}

func writeGroup(w *rdb.Writer, g stream.Group, kind rdb.Kind) {
	w.Group(rdb.Group{Name: g.Name(), Last: rdb.ID(g.Last()), Read: g.Read()})
	all := g.Pending()
	w.Length(uint64(all.Len()))
	cur := all.Seek(stream.ID{})
	for n := all.Next(&cur); n.Ok(); n = all.Next(&cur) {
		w.GroupPending(rdb.Pending{ID: rdb.ID(n.ID()), Delivered: n.Time(), Count: n.Count()})
	}
	back := g.Released()
	nobody := kind != rdb.KindStream5 && len(back) > 0
	w.Length(uint64(g.Consumers() + command.FlagOf(nobody)))
	for i := range g.Consumers() {
		k := g.ConsumerAt(i)
		w.Consumer(rdb.Consumer{Name: k.Name(), Seen: k.Seen()})
		if kind != rdb.KindStream2 {
			w.Active(k.Active())
		}
		mine := k.Pending()
		w.Length(uint64(mine.Len()))
		cur := mine.Seek(stream.ID{})
		for n := mine.Next(&cur); n.Ok(); n = mine.Next(&cur) {
			w.ConsumerPending(rdb.ID(n.ID()))
		}
	}
	if nobody {
		writeNobody(w, g, back)
	} else if kind == rdb.KindStream5 {
		writeIDs(w, back)
	}
}

func writeIDs(w *rdb.Writer, list []stream.ID) {
	w.Length(uint64(len(list)))
	for _, id := range list {
		w.ConsumerPending(rdb.ID(id))
	}
}

// writeNobody gives what nobody has to a consumer without a name, for servers where somebody has to have it. Others can claim it there at once.
func writeNobody(w *rdb.Writer, g stream.Group, back []stream.ID) {
	var name []byte
	for _, taken := g.Consumer(name); taken; _, taken = g.Consumer(name) {
		name = append(name, '-')
	}
	w.Consumer(rdb.Consumer{Name: name})
	slices.SortFunc(back, stream.ID.Compare)
	writeIDs(w, back)
}

func writeProducers(c *command.Context, w *rdb.Writer, s *value.Stream) {
	window := window(c, s)
	w.Window(rdb.Window{Seconds: uint64(window.Seconds), Messages: uint64(window.Messages)})
	w.Length(uint64(s.Producers()))
	for i := range s.Producers() {
		p := s.ProducerAt(i)
		list := p.Messages(c.Tx.Now(), window)
		w.Text(p.Name())
		w.Length(uint64(len(list)))
		for _, m := range list {
			w.Message(m.Name, rdb.ID(m.ID))
		}
	}
	w.Sent(s.Sent())
}

// streamBuilder adds nodes, groups, consumers and what these have pending, and what producers have sent.
type streamBuilder struct {
	c        *command.Context
	s        value.Stream
	released int64
	group    stream.Group
	consumer stream.Consumer
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	b := &streamBuilder{c: c, s: value.OpenStream(c.Vacant(k))}
	b.s.Edit()
	defer claimsOf(c).forgetAll()
	return b.s.Done(d.Stream(b))
}

// full is the error of a change that found no memory.
func full(ok bool) error {
	if ok {
		return nil
	}
	return core.ErrNoMemory
}

func (b *streamBuilder) Node(master rdb.ID, lp []byte, _ int) error {
	return full(b.s.AddNode(stream.ID(master), pack.Listpack(lp)))
}

func (b *streamBuilder) Head(h rdb.StreamHead) error {
	b.s.Last, b.s.First, b.s.MaxDeleted, b.s.Added = stream.ID(h.Last), stream.ID(h.First), stream.ID(h.MaxDeleted), h.Added
	return nil
}

func (b *streamBuilder) Group(g rdb.Group) (err error) {
	var ok bool
	b.group, ok = b.s.AddGroup(g.Name, stream.ID(g.Last), g.Read)
	return full(ok)
}

func (b *streamBuilder) Consumer(k rdb.Consumer) error {
	var ok bool
	if b.consumer, ok = b.group.AddConsumer(k.Name, k.Seen); ok {
		b.consumer.SetActive(k.Active)
	}
	return full(ok)
}

func (b *streamBuilder) Pending(p rdb.Pending) error {
	n := b.group.Hand(b.consumer, stream.ID(p.ID), p.Delivered, p.Count)
	return full(n.Ok())
}

func (b *streamBuilder) Released(p rdb.Pending) error {
	n := b.group.Note(stream.ID(p.ID), 0, p.Count)
	if n.Ok() {
		b.released++
		b.group.Release(n, b.released)
	}
	return full(n.Ok())
}

// Window keeps a stream whose window is the usual one as it is: most have no producers.
func (b *streamBuilder) Window(w rdb.Window) error {
	own := stream.Window{Seconds: uint32(min(max(w.Seconds, 1), mostSeconds)), Messages: uint32(min(max(w.Messages, 1), mostMessages))}
	return full(own == b.c.Server.Limits.Window() || b.s.SetWindow(own))
}

func (b *streamBuilder) Message(producer, message []byte, id rdb.ID) error {
	return full(b.s.Remember(producer, stream.Message{Name: message, ID: stream.ID(id)}, b.c.Tx.Now(), window(b.c, &b.s), b.c.Tx.Hash))
}

func (b *streamBuilder) Sent(added, again uint64) error {
	if added == 0 && again == 0 {
		return nil
	}
	if !b.s.SetWindow(window(b.c, &b.s)) {
		return core.ErrNoMemory
	}
	b.s.SetSent(added, again)
	return nil
}

// digest mixes ids, fields and values in their order; groups are not part of it.
func digest(c *command.Context, d *command.Digest, it core.Item) {
	s := value.OpenStream(c.Placed(it))
	var buf [48]byte
	for w := s.Walk(stream.ID{}, stream.MaxID, false); w.Next(); {
		id := append(strconv.AppendUint(buf[:0], w.ID.Ms, 10), '.')
		d.Mix(strconv.AppendUint(id, w.ID.Seq, 10))
		for range w.Fields {
			name, text := w.Field()
			d.MixElem(name)
			d.MixElem(text)
		}
	}
}
