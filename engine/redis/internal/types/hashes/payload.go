// Hashes as serialized values.

package hashes

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// save writes a hash in the kinds that version 10 knows unless one of its fields expires. For that Redis and Valkey have different ones.
func save(c *command.Context, w *rdb.Writer, it core.Item) {
	h := value.OpenHash(c.Placed(it))
	first := value.NextDue(c.Tx.Arena(), it)
	switch lp := h.Packed(); {
	case lp != nil:
		w.Kind(rdb.KindHashListpack)
		w.Listpack(lp)
	case first != 0 && w.Valkey:
		w.HashValkey(h.Live())
		writeTimed(&h, w.FieldValkey)
	case first != 0 && !h.Big():
		w.Kind(rdb.KindHashPackTTL)
		w.HashPackTTL(first, pack.OpenListpack(it.Value()))
	case first != 0:
		w.Kind(rdb.KindHashTTL)
		w.HashTTL(first, h.Live())
		writeTimed(&h, func(field, text []byte, expireAt int64) { w.FieldTTL(first, field, text, expireAt) })
	default:
		w.Kind(rdb.KindHash)
		w.Length(uint64(h.Len()))
		walk := h.Iter()
		for f, ok := walk.Next(); ok; f, ok = walk.Next() {
			w.Elem(f.Name)
			w.Elem(f.Value)
		}
	}
}

// writeTimed has all fields written with their expiry.
func writeTimed(h *value.Hash, write func(field, text []byte, expireAt int64)) {
	var field, text []byte
	walk := h.Iter()
	for f, ok := walk.Next(); ok; f, ok = walk.Next() {
		field, text = f.Name.Append(field[:0]), f.Value.Append(text[:0])
		write(field, text, f.ExpireAt)
	}
}

// hashBuilder sets fields.
type hashBuilder struct {
	h    value.Hash
	tx   *core.Tx
	pair [2][]byte
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	return d.Hash(&hashBuilder{h: value.OpenHash(c.Vacant(k)), tx: c.Tx})
}

// Field leaves out what is due, as it would only be removed again; but where the journal is read, the payload is what makes the value there, so all that is in it has to be here.
func (b *hashBuilder) Field(field, text []byte, expireAt int64) error {
	if expireAt != 0 && b.tx.Due(expireAt) && !b.tx.Journalling() {
		return nil
	}
	b.pair = [2][]byte{field, text}
	if _, _, err := b.h.Set(b.pair[:], false); err != nil || expireAt == 0 {
		return err
	}
	return b.h.ExpireAt(field, expireAt)
}

func packed(lim *value.Limits, d *rdb.Decoder, _ int) (enc core.Enc, ok bool) {
	if d.HasTTL() {
		enc = value.HashTimed
	}
	return enc, int64(d.Len()) <= lim.HashEntries.Int()
}

func digest(c *command.Context, d *command.Digest, it core.Item) {
	h := value.OpenHash(c.Placed(it))
	walk := h.Iter()
	for f, ok := walk.Next(); ok; f, ok = walk.Next() {
		var one command.Digest
		one.MixElem(f.Name)
		one.MixElem(f.Value)
		d.Add(one[:])
	}
}

func pieces(c *command.Context, p *command.Pieces, it core.Item) {
	p.Name = "HSET"
	h := value.OpenHash(c.Placed(it))
	var name []byte
	walk := h.Iter()
	for f, ok := walk.Next(); ok; f, ok = walk.Next() {
		p.Add(f.Name)
		p.Add(f.Value)
		if f.ExpireAt != 0 {
			name = f.Name.Append(name[:0])
			p.After([]byte("HPEXPIREAT"), p.Key, strconv.AppendInt(nil, f.ExpireAt, 10), []byte("FIELDS"), []byte("1"), name)
		}
		p.FlushIfFull()
	}
}
