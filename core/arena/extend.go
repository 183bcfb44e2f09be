// Growing a block that is a span of its own: into the free pages behind it, or by moving it.

package arena

// Extend makes a block of more than 32 KB take size bytes, if the pages behind it are free. Its owner calls Resized
// before it uses them.
func (a *Arena) Extend(r Ref, size int) bool {
	id := a.pages.spanOf(r)
	sp := a.pages.span(id)
	had, want := sp.pages, uint32(SizeOf(size)>>pageBits)
	if want <= had {
		return true
	}
	if !a.pages.annex(id, want-had) {
		return false
	}
	a.stripes[sp.stripe].used.Add(int64(sp.pages-had) << pageBits)
	a.tallyLarge(sp.kind, had, -1)
	a.tallyLarge(sp.kind, sp.pages, 1)
	return true
}

// annex adds the n pages behind a span to it.
func (h *pageHeap) annex(id spanID, n uint32) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	sp, held := h.span(id), h.inUse+h.dirty
	first := sp.first + uint64(sp.pages)
	next := h.runAt(first, n)
	if next == 0 {
		return false
	}
	run := h.span(next)
	if run.dirty < run.pages && !h.backed(first, uint64(n)) {
		return false
	}
	h.remove(next)
	h.trim(next, n)
	end := first + uint64(run.pages)
	if commits && !commit(h.a.mapping[first<<pageBits:end<<pageBits]) {
		run.dirty, run.lo, run.hi = 0, 0, 0
		h.insert(next)
		return false
	}
	for p := first; p < end; p++ {
		*h.slot(p) = id
	}
	sp.pages += run.pages
	h.inUse += int64(run.pages)
	h.dropSpan(next)
	h.active.Store(h.inUse)
	h.lowest = min(h.lowest, h.dirty)
	if h.ceiling > 0 && h.inUse+h.dirty > max(held, h.ceiling) {
		h.shed()
	}
	return true
}

// runAt returns the free run of n pages or more that begins at a page, or 0. At the end of the used range it makes or
// lengthens one. h.mu is held.
func (h *pageHeap) runAt(page uint64, n uint32) spanID {
	if page == h.top {
		id := h.extend(n)
		if id != 0 {
			h.insert(id)
		}
		return id
	}
	id := *h.slot(page)
	switch run := h.span(id); {
	case !run.run:
		return 0
	case run.pages < n:
		if page+uint64(run.pages) != h.top {
			return 0
		}
		rest := h.extend(n - run.pages)
		if rest == 0 {
			return 0
		}
		h.dropSpan(rest)
		h.remove(id)
		run.pages = n
		h.insert(id)
	}
	return id
}

// relocateStep is how much Relocate copies before it returns the old pages to the system.
const relocateStep = 2 << 20

// Relocate moves the n used bytes of a block of more than 32 KB into a new one of size bytes, and frees the old one. It
// returns 0, and changes nothing, if there is no memory. A block too long to be kept for reuse is given back piece by
// piece, so that it is never resident twice.
func (a *Arena) Relocate(r Ref, n, size int) Ref {
	h := &a.pages
	to := a.Alloc(size, h.span(h.spanOf(r)).kind)
	if to == 0 {
		return 0
	}
	a.Resized(to, size, n)
	// A hole in a file has to be promised again before its next use, which only the page heap keeps track of.
	gradual := n > hoardMin<<pageBits && a.file == nil && h.step == 1 && !Debug
	dst, src := a.Bytes(to, n), a.Bytes(r, n)
	for at := 0; at < n; at += relocateStep {
		end := min(at+relocateStep, n)
		if gradual {
			populate(dst[at:end])
		}
		copy(dst[at:end], src[at:end])
		if gradual && end < n {
			h.takeBack(src[at:end])
		}
	}
	a.Free(r, n)
	return to
}
