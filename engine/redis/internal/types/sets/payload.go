// Sets as serialized values.

package sets

import (
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// save writes integers as they are kept, other members one by one: a packed set is more than version 10 knows.
func save(c *command.Context, w *rdb.Writer, it core.Item) {
	s := value.OpenSet(c.Placed(it))
	if !it.Owns() && s.Enc() == value.SetInts {
		w.Kind(rdb.KindIntset)
		w.Text(pack.OpenIntset(it.Value()))
		return
	}
	w.Kind(rdb.KindSet)
	w.Length(uint64(s.Len()))
	for i := s.Iter(); i.Next(); {
		w.Elem(i.Elem)
	}
}

// setBuilder adds members.
type setBuilder struct {
	s   value.Set
	big bool // from the first one on, as in Redis: which asks for no more than the setting for integers allows, and gives up packed ones at once
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	_, packed := d.Packed()
	b := &setBuilder{s: value.OpenSet(c.Vacant(k)), big: packed || int64(d.Len()) > c.Server.Limits.SetInts.Int()}
	err := d.Set(b)
	b.s.Done()
	return err
}

func (b *setBuilder) Member(text []byte) error {
	if b.big {
		b.big = false
		if err := b.s.Expect(text, math.MaxInt); err != nil {
			return err
		}
	}
	_, err := b.s.Add(text)
	return err
}

func packed(lim *value.Limits, d *rdb.Decoder, _ int) (core.Enc, bool) {
	if d.Kind() == rdb.KindIntset {
		return value.SetInts, int64(d.Len()) <= lim.SetInts.Int()
	}
	return value.SetPacked, int64(d.Len()) <= lim.SetEntries.Int()
}

func digest(c *command.Context, d *command.Digest, it core.Item) {
	s := value.OpenSet(c.Placed(it))
	for i := s.Iter(); i.Next(); {
		d.Add(i.Text())
	}
}

func pieces(c *command.Context, p *command.Pieces, it core.Item) {
	p.Name = "SADD"
	s := value.OpenSet(c.Placed(it))
	for i := s.Iter(); i.Next(); {
		p.Add(i.Elem)
		p.FlushIfFull()
	}
}
