// Evacuation: choosing sparse spans whose blocks should move, so that their pages can go back.

package arena

import "sync/atomic"

// pageMarks has a bit for each page of a span that was marked. It is small enough to stay in the CPU's cache, and spares
// Evacuating the span and its mutex for nearly all blocks. A bit is only a hint: the span may be gone.
type pageMarks []atomic.Uint64

func (m pageMarks) has(page uint64) bool {
	return page/64 < uint64(len(m)) && m[page/64].Load()&(1<<(page%64)) != 0
}

// add reports false for a span that is newer than the marks.
func (m pageMarks) add(sp *span) bool {
	end := sp.first + uint64(sp.pages)
	if end > uint64(len(m))*64 {
		return false
	}
	for page := sp.first; page < end; page++ {
		m[page/64].Or(1 << (page % 64))
	}
	return true
}

// beginMarks returns the marks of the running evacuation, or new ones.
func (a *Arena) beginMarks() pageMarks {
	a.pages.mu.Lock()
	defer a.pages.mu.Unlock()
	if a.marks.Load() == nil {
		m := make(pageMarks, a.pages.top/64+1)
		a.marks.Store(&m)
	}
	return *a.marks.Load()
}

// Waste is how many bytes of pages the movable classes could give back if their blocks were packed tightly.
func (a *Arena) Waste() int64 {
	var pages int64
	a.eachMovable(func(cs *classState, c, _ int) {
		if n := cs.spans - neededSpans(c, cs.used); n > 1 {
			pages += int64(n-1) * int64(spanPages[c])
		}
	})
	return pages << pageBits
}

// eachMovable calls f for the movable classes of all stripes, each with its mutex held.
func (a *Arena) eachMovable(f func(cs *classState, c, stripe int)) {
	for i := range a.stripes {
		for c := range sizes {
			cs := &a.stripes[i].sets[Movable][c]
			cs.mu.Lock()
			f(cs, c, i)
			cs.mu.Unlock()
		}
	}
}

func perSpan(c int) int64 { return int64(spanPages[c]<<pageBits) / int64(sizes[c]) }

func neededSpans(c int, used int64) int32 {
	per := perSpan(c)
	return int32((used + per - 1) / per)
}

// Evacuate marks the sparsest spans of every movable class of a stripe that has more than percent of them to spare: no block comes
// from a marked span any more, and Evacuating tells the owners of its blocks to move. It returns how many it marked;
// Settle ends it.
func (a *Arena) Evacuate(percent int) (marked int) {
	type sparse struct{ class, stripe, need int }
	var list []sparse
	a.eachMovable(func(cs *classState, c, stripe int) {
		need := neededSpans(c, cs.used)
		if spare := cs.spans - need - 1; spare >= 1 && int(spare)*100 >= int(need)*percent {
			list = append(list, sparse{c, stripe, int(need)})
		}
	})
	for _, s := range list {
		marked += a.evacuateClass(s.class, s.stripe, s.need)
	}
	return marked
}

// evacuateClass keeps the fullest spans that together have room for every live block, and marks the others. Who allocates meanwhile may change which ones these are; then some more or fewer
// blocks move.
func (a *Arena) evacuateClass(c, stripe, need int) (marked int) {
	count := make([]int, perSpan(c)+1) // spans by live blocks
	a.eachSpan(c, stripe, func(_ *classState, _ spanID, sp *span) {
		count[min(int(sp.used), len(count)-1)]++ // one that trim could not cut has room for more
	})
	marks := a.beginMarks()
	least := len(count) - 1 // a span with more live blocks stays, and so do need of those with as many
	for ; least > 0 && count[least] <= need; least-- {
		need -= count[least]
	}
	a.eachSpan(c, stripe, func(cs *classState, id spanID, sp *span) {
		switch {
		case int(sp.used) > least:
			return
		case int(sp.used) == least && need > 0:
			need--
			return
		case sp.used == 0 || sp.state != spanPartial && sp.state != spanFull || !marks.add(sp):
			return
		}
		if sp.state == spanPartial {
			a.unlist(cs, id)
		}
		sp.state = spanEvacuating
		cs.evacuating++
		marked++
	})
	return marked
}

// eachSpan calls f for the spans of a stripe's class, with its mutex held: for some at a time, since everybody needs it who allocates.
func (a *Arena) eachSpan(c, stripe int, f func(cs *classState, id spanID, sp *span)) {
	cs := &a.stripes[stripe].sets[Movable][c]
	for from := spanID(1); from != 0; {
		cs.mu.Lock()
		var ids []spanID
		ids, from = a.pages.collect(Movable, c, stripe, from)
		for _, id := range ids {
			f(cs, id, a.pages.span(id))
		}
		cs.mu.Unlock()
	}
}

// Evacuating tells whether the block should move. Its owner then allocates another, copies, and frees this one.
func (a *Arena) Evacuating(r Ref) bool {
	if m := a.marks.Load(); m == nil || !m.has(uint64(r)>>pageBits) {
		return false
	}
	sp := a.pages.span(a.pages.spanOf(r))
	if sp.class == classLarge {
		return false
	}
	cs := &a.stripes[sp.stripe].sets[sp.kind][sp.class]
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return sp.state == spanEvacuating
}

// Settle ends an evacuation: marked spans that still hold blocks give out blocks again.
func (a *Arena) Settle() {
	a.marks.Store(nil)
	type marked struct{ class, stripe int }
	var list []marked
	a.eachMovable(func(cs *classState, c, stripe int) {
		if cs.evacuating > 0 {
			cs.evacuating = 0
			list = append(list, marked{c, stripe})
		}
	})
	for _, m := range list {
		a.eachSpan(m.class, m.stripe, func(cs *classState, id spanID, sp *span) {
			if sp.state != spanEvacuating {
				return
			}
			sp.state = spanFull
			if sp.free != 0 || sp.fresh+sizes[m.class] <= sp.pages<<pageBits {
				sp.state = spanPartial
				a.list(cs, id)
			}
		})
	}
}
