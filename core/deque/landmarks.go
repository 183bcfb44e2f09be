// Landmarks: a sparse index of a long deque's nodes, for access far from both ends.

package deque

import (
	"encoding/binary"
	"sort"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/pack"
)

// Reaching the middle of ten million elements traverses 12,000 nodes, each on its own page. So the third such access
// since the deque last changed builds landmarks: every 16th node, with the index of its first element.
//
// Landmarks are on the Go heap, in a cache for a fixed number of deques, and may be dropped at any time. Their validity
// is recorded in 24 spare bits of the root's mark, which first count the accesses and then hold the landmarks' number.
// Encode zeroes these bits, so every change invalidates the landmarks.
const (
	landmarkEach = 16
	landmarkFrom = 256 // the minimum estimated distance, in nodes, to the nearer end
	landmarkWalk = 3   // the traversal that builds landmarks
	markSpare    = arena.RefBits
)

// landmarks are valid while the root of the deque that starts at head holds their number.
type landmarks struct {
	a      *arena.Arena
	head   arena.Ref
	len    uint64
	number uint64
	refs   []arena.Ref
	first  []int // index of each one's first element
}

var (
	landmarkOf   [64]atomic.Pointer[landmarks]
	landmarksSet atomic.Uint64
)

func landmarkSlot(head arena.Ref) *atomic.Pointer[landmarks] {
	return &landmarkOf[uint64(head)*0x9e3779b97f4a7c15>>58]
}

// SeekFrom is Seek for a deque that is unchanged since it was opened from root. The caller must have exclusive access
// to root.
func (d *Deque) SeekFrom(root []byte, index int) Cursor {
	c := Cursor{d: *d}
	if r, i := d.locateFrom(root, index); r != 0 {
		c.enterAt(r, i)
	}
	return c
}

// SetFrom is Set under the same conditions. same means that the element replaced one of equal length, so root and the
// landmarks are still valid.
func (d *Deque) SetFrom(root []byte, index int, e pack.Elem) (ok, same bool) {
	r, i := d.locateFrom(root, index)
	if n := d.node(r); n.kind() == packed {
		lp := d.pack(r, n)
		if p := lp.Seek(i); pack.Size(e) == lp.Next(p)-p {
			lp.Replace(p, e)
			return true, true
		}
	}
	return d.setAt(r, i, index, e), false
}

// locateFrom is locate using landmarks. Without them, it counts a long traversal in root.
func (d *Deque) locateFrom(root []byte, index int) (r arena.Ref, i int) {
	if d.nodes < 2*landmarkFrom || min(index, d.Len()-index) < d.Len()/int(d.nodes)*landmarkFrom {
		return d.locate(index)
	}
	word := binary.LittleEndian.Uint64(root[24:])
	number := word >> markSpare
	if number > landmarkWalk {
		if m := landmarkSlot(d.head).Load(); m != nil && m.a == d.a && m.head == d.head && m.len == d.len && m.number == number {
			return d.locateNear(m, index)
		}
		number = 0 // dropped from the cache, or built by an earlier process
	}
	if number++; number == landmarkWalk {
		number = d.buildLandmarks()
	}
	binary.LittleEndian.PutUint64(root[24:], word&refMask|number<<markSpare)
	return d.locate(index)
}

// locateNear starts at the last landmark before an index.
func (d *Deque) locateNear(m *landmarks, index int) (r arena.Ref, i int) {
	at := sort.SearchInts(m.first, index+1) - 1
	r, i = m.refs[at], index-m.first[at]
	for n := d.node(r); i >= n.count(); n = d.node(r) {
		i -= n.count()
		r = n.next()
	}
	return r, i
}

// buildLandmarks traverses the whole deque and returns the landmarks' number.
func (d *Deque) buildLandmarks() (number uint64) {
	const numbers = 1<<(64-markSpare) - landmarkWalk - 1
	m := &landmarks{a: d.a, head: d.head, len: d.len, number: landmarkWalk + 1 + landmarksSet.Add(1)%numbers}
	index := 0
	for r, i := d.head, 0; r != 0; i++ {
		n := d.node(r)
		if i%landmarkEach == 0 {
			m.refs, m.first = append(m.refs, r), append(m.first, index)
		}
		index += n.count()
		r = n.next()
	}
	landmarkSlot(d.head).Store(m)
	return m.number
}
