// The dict as a sequence of bytes, for the disk tier.

package dict

import (
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core/arena"
)

// Flatten appends a dict without expiries to b: the number of buckets, then each name and value after its length. The
// format is not stable, and Inflate trusts it.
func (d *Dict) Flatten(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(d.tab.Buckets()))
	i := d.Iter()
	for e, ok := i.Next(); ok; e, ok = i.Next() {
		b = append(binary.AppendUvarint(b, uint64(len(e.name))), e.name...)
		b = append(binary.AppendUvarint(b, uint64(len(e.value))), e.value...)
	}
	return b
}

// Inflate reverses Flatten. The entries keep their order, on which clients rely between HKEYS and HVALS. It returns
// false, and keeps nothing, if the arena is full.
func Inflate(a *arena.Arena, kind Kind, flat []byte, hash func(name []byte) uint64) (Dict, bool) {
	d, ok := New(a, kind)
	if !ok {
		return d, false
	}
	const mostPerBucket = 8
	buckets, at := binary.Uvarint(flat)
	for n := buckets; uint64(d.tab.Buckets()) < buckets && n <= mostPerBucket*buckets; n++ {
		d.tab.Reserve(n)
	}
	next := func() []byte {
		n, width := binary.Uvarint(flat[at:])
		at += width + int(n)
		return flat[at-int(n) : at]
	}
	for at < len(flat) {
		if name := next(); !d.Insert(hash(name), name, next(), 0) {
			for !d.FreeStep(1 << 20) {
			}
			return Dict{}, false
		}
	}
	return d, true
}
