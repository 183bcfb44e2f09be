// The set as a sequence of bytes, for the disk tier.

package sorted

import (
	"encoding/binary"
	"math"

	"github.com/cachesrv/cachesrv/core/arena"
)

// Flatten appends each member to b: its score, the length of its name, and the name. The format is not stable, and
// Inflate trusts it.
func (s *Set) Flatten(b []byte) []byte {
	at := s.Seek(0)
	for m, _, ok := s.Ascend(&at); ok; m, _, ok = s.Ascend(&at) {
		name := s.Name(m)
		b = binary.LittleEndian.AppendUint64(b, math.Float64bits(s.Score(m)))
		b = append(binary.AppendUvarint(b, uint64(len(name))), name...)
	}
	return b
}

// Inflate reverses Flatten. It returns false, and keeps nothing, if the arena is full.
func Inflate(a *arena.Arena, flat []byte, hash func(name []byte) uint64) (Set, bool) {
	d, ok := NewDraft(a)
	if !ok {
		return Set{}, false
	}
	for len(flat) > 0 {
		score := math.Float64frombits(binary.LittleEndian.Uint64(flat))
		n, width := binary.Uvarint(flat[8:])
		name := flat[8+width:][:n]
		if !d.Insert(hash(name), name, score) {
			d.Drop()
			return Set{}, false
		}
		flat = flat[8+width+len(name):]
	}
	return d.Finish()
}
