// Sorted sets as serialized values.

package zsets

import (
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// save writes a big one from its greatest member down, which is the order in which Redis is fastest to read it.
func save(c *command.Context, w *rdb.Writer, it core.Item) {
	if !it.Owns() {
		w.Kind(rdb.KindZsetListpack)
		w.Listpack(pack.OpenListpack(it.Value()))
		return
	}
	z := value.OpenSortedSet(c.Placed(it))
	w.Kind(rdb.KindZset2)
	w.Length(uint64(z.Len()))
	walk := z.From(z.Len()-1, true)
	for member, ok := walk.Next(); ok; member, ok = walk.Next() {
		w.Elem(member)
		w.Score(walk.Score())
	}
}

// sortedSetBuilder puts members.
type sortedSetBuilder struct {
	z value.SortedSet
	n int // that will come, 0 once one has
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	b := &sortedSetBuilder{z: value.OpenSortedSet(c.Vacant(k)), n: d.Len()}
	err := d.SortedSet(b)
	b.z.Finish()
	return err
}

func (b *sortedSetBuilder) Score(member []byte, score float64) error {
	if b.n > 0 {
		if err := b.z.Expect(b.n, len(member)); err != nil {
			return err
		}
		b.n = 0
	}
	_, _, err := b.z.Put(member, score, 0)
	return err
}

func packed(lim *value.Limits, d *rdb.Decoder, _ int) (core.Enc, bool) {
	return 0, int64(d.Len()) <= lim.SortedSetEntries.Int()
}

func digest(c *command.Context, d *command.Digest, it core.Item) {
	z := value.OpenSortedSet(c.Placed(it))
	walk := z.From(0, false)
	var buf [32]byte
	for member, ok := walk.Next(); ok; member, ok = walk.Next() {
		var one command.Digest
		one.MixElem(member)
		one.Mix(appendDigits(buf[:0], walk.Score()))
		d.Add(one[:])
	}
}

// appendDigits writes a score as C's %.17g does.
func appendDigits(b []byte, f float64) []byte {
	switch {
	case math.IsInf(f, 1):
		return append(b, "inf"...)
	case math.IsInf(f, -1):
		return append(b, "-inf"...)
	}
	return strconv.AppendFloat(b, f, 'g', 17, 64)
}

func pieces(c *command.Context, p *command.Pieces, it core.Item) {
	p.Name = "ZADD"
	z := value.OpenSortedSet(c.Placed(it))
	var score []byte
	walk := z.From(0, false)
	for member, ok := walk.Next(); ok; member, ok = walk.Next() {
		score = appendDigits(score[:0], walk.Score())
		p.Add(pack.Elem{Text: score})
		p.Add(member)
		p.FlushIfFull()
	}
}
