// area: a buffer that grows in place.

package engine

import "encoding/binary"

const (
	areaBytes = 16 << 30 // addresses of one area; what needs more goes on in the heap
	areaFrom  = 16 << 20 // a connection's buffer that gets longer is moved to an area; a shorter one finds warm memory on the heap
	areaStep  = 2 << 20  // memory that is used up is given back in such steps
	areaTide  = 8 << 20  // what a worker's area keeps of a long reply for the next one
)

// area is a range of addresses for one long request or reply. It takes memory only where it was written to, so it grows without being copied and
// without more than is in it, and what is used up at its start is given back at once. A slice of it keeps its capacity, up to the area's end: that
// tells where it begins. Areas are made on Linux; elsewhere, and where the system refuses the addresses, buffers stay on the heap.
type area struct {
	all  []byte
	gone int // bytes at the start whose memory was given back
}

// newArea gives nil if there is none to be had. The first small bytes are for whatever is written there; behind them memory comes in large pages, if
// the system has such.
func newArea(small int) *area {
	if all := reserveBytes(areaBytes, small); all != nil {
		return &area{all: all}
	}
	return nil
}

// has tells whether b is a slice of the area.
func (a *area) has(b []byte) bool {
	return a != nil && cap(b) > 0 && cap(b) <= len(a.all) && &b[:cap(b)][cap(b)-1] == &a.all[len(a.all)-1]
}

// usedUp gives back what lies before b, and tells how many bytes the area still holds if b is all that it is for.
func (a *area) usedUp(b []byte) (held int) {
	start := len(a.all) - cap(b)
	if n := start - start%areaStep; n > a.gone {
		discardBytes(a.all[a.gone:n])
		a.gone = n
	}
	return start + len(b) - a.gone
}

func (a *area) free() {
	if a != nil {
		releaseBytes(a.all)
	}
}

// tideMark lies areaTide behind the start of a worker's area. Whoever makes a longer reply writes over it, even if he takes the reply back.
const tideMark = 0x9e3779b97f4a7c15

func (a *area) markTide() { binary.LittleEndian.PutUint64(a.all[areaTide:], tideMark) }

// ebb gives back what was written behind the mark.
func (a *area) ebb() {
	if binary.LittleEndian.Uint64(a.all[areaTide:]) != tideMark {
		discardBytes(a.all[areaTide:])
		a.markTide()
	}
}

// shrink is ebb for a server that cannot spare the memory below the mark either.
func (a *area) shrink() {
	discardBytes(a.all[outKeep:areaTide])
	a.ebb()
}
