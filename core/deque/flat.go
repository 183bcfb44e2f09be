// The deque as a sequence of bytes, for the disk tier.

package deque

import (
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core/arena"
)

// Flatten appends the limits to b, and then each node as it is, compressed or not: its kind (8 bits), its number of
// elements (16), the length of its content (32), and the content. The format is not stable, and Inflate trusts it.
func (d *Deque) Flatten(b []byte) []byte {
	b = binary.LittleEndian.AppendUint16(b, uint16(d.limits.Fill))
	b = binary.LittleEndian.AppendUint16(b, d.limits.Depth)
	for r := d.head; r != 0; r = d.node(r).next() {
		n := d.node(r)
		b = binary.LittleEndian.AppendUint16(append(b, byte(n.kind())), uint16(n.count()))
		b = append(binary.LittleEndian.AppendUint32(b, uint32(n.len())), d.content(r, n)...)
	}
	return b
}

// Inflate reverses Flatten. It returns false, and keeps nothing, if the arena is full.
func Inflate(a *arena.Arena, flat []byte) (Deque, bool) {
	const limitsBytes, nodeBytes = 4, 7
	d := New(a, Limits{Fill: int16(binary.LittleEndian.Uint16(flat)), Depth: binary.LittleEndian.Uint16(flat[2:])})
	for flat = flat[limitsBytes:]; len(flat) > 0; {
		count, content := int(binary.LittleEndian.Uint16(flat[1:])), flat[nodeBytes:][:binary.LittleEndian.Uint32(flat[3:])]
		r := d.alloc(blockFor(len(content)))
		if r == 0 {
			d.FreeStep(d.Len())
			return Deque{}, false
		}
		n := d.node(r)
		n.set(kind(flat[0]), count, 0, copy(d.room(r, n), content))
		d.link(r, d.tail)
		d.len += uint64(count)
		flat = flat[nodeBytes+len(content):]
	}
	return d, true
}
