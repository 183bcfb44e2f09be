// Page: reused memory for the results of a search.

package ft

import (
	"sync"
	"unsafe"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

// page has room for the results of a usual search; larger ones spill to the heap. Without it, collecting their garbage
// is a fifth of the cost of a query with few hits.
type page struct {
	matches [16]match
	names   [128]string
	values  [128]expr.Value
	text    [8 << 10]byte

	usedMatches, usedNames, usedValues, usedText int
}

var pages = sync.Pool{New: func() any { return new(page) }}

// take returns an empty slice with room for n elements: the next part of a pool if that suffices.
func take[T any](pool []T, used *int, n int) []T {
	if n > len(pool)-*used {
		return make([]T, 0, n)
	}
	*used += n
	return pool[*used-n : *used-n : *used]
}

func (p *page) newList(n int) []match { return take(p.matches[:], &p.usedMatches, n) }

// makeRoom prepares a match for n properties.
func (p *page) makeRoom(m *match, n int) {
	m.Names, m.Values = take(p.names[:], &p.usedNames, n), take(p.values[:], &p.usedValues, n)
}

// keep returns a copy of some bytes.
func (p *page) keep(b []byte) string {
	return unsafe.String(unsafe.SliceData(append(take(p.text[:], &p.usedText, len(b)), b...)), len(b))
}

// release is for a caller that has written its reply, and keeps no part of the results. Others leave the page to the
// garbage collector.
func (p *page) release() {
	clear(p.matches[:p.usedMatches])
	clear(p.names[:p.usedNames])
	clear(p.values[:p.usedValues])
	p.usedMatches, p.usedNames, p.usedValues, p.usedText = 0, 0, 0, 0
	pages.Put(p)
}
