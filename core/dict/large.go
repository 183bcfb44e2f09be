// Large entries: their expiry changes without a copy of the value.

package dict

import (
	"encoding/binary"
	"math"

	"github.com/cachesrv/cachesrv/core/arena"
)

// largeEntry is the length of a value from which its entry always has room for an expiry. While it has none, its
// reference points behind that room. Blocks this long begin at a page, so the reference shows whether there is such a
// lead; entries from older memory files have none.
const largeEntry = 64 << 10

// leadOf returns the unused bytes before an entry of n bytes.
func leadOf(r arena.Ref, n int) int {
	if n < largeEntry {
		return 0
	}
	return int(r & dueBytes)
}

// retimable reports whether an update changes only the expiry, of an entry whose block has room for it.
func (e *Entry) retimable(value []byte) bool {
	return len(value) >= largeEntry && len(value) == len(e.value) && &value[0] == &e.value[0] &&
		(e.p.Marked() || leadOf(e.ref, len(e.b)) > 0)
}

// retime gives a retimable entry another expiry. A short entry stands in for it in the tree, which may run out of
// memory, until the old expiry has been removed from there.
func (d *Dict) retime(e *Entry, expireAt int64) bool {
	r, p := e.ref-arena.Ref(leadOf(e.ref, len(e.b))), e.p
	if expireAt == 0 {
		d.unplan(r, p.Marked())
		r += dueBytes
	} else {
		standIn := d.write(e.name, nil, expireAt)
		if standIn == 0 {
			return false
		}
		defer d.free(standIn, d.entryBytes(len(e.name), 0, true))
		if !d.replan(r, standIn, e.ExpireAt(), expireAt) {
			return false
		}
		binary.LittleEndian.PutUint64(d.a.Bytes(r, dueBytes), math.Float64bits(float64(expireAt)))
		d.replan(standIn, r, expireAt, expireAt)
	}
	p.Set(r, expireAt != 0)
	*e = d.read(r, expireAt != 0)
	e.p = p
	return true
}
