// Directory: the list of pages of a large array or object.

package jsondoc

import "github.com/cachesrv/cachesrv/core/arena"

// These sizes bound the linear part of every lookup and edit.
const (
	maxPacked      = 1024 // a longer value gets blocks of its own
	maxPageBytes   = 2048 // exceeded only by a page of one entry with a long name
	maxPageEntries = 64
)

// directory is the block that a paged container's reference points to: a header, then one record per page.
type directory []byte

// Offsets in the header. All fields but dirIndex have 32 bits.
const (
	dirPages     = 0
	dirCapacity  = 4  // page records that the block has room for
	dirCursor    = 8  // the position at which compaction resumes
	dirIndexSize = 12 // slots of the hash index
	dirIndex     = 16 // reference to it, or 0
	dirHeader    = 24
)

// Offsets in a page record, which starts with the page's reference.
const (
	recordSize  = 8  // bytes of the page
	recordEnd   = 12 // the position after its last entry
	recordBytes = 16
)

func directoryBytes(capacity int) int { return dirHeader + capacity*recordBytes }

func directoryAt(a *arena.Arena, r arena.Ref) directory {
	return a.Bytes(r, directoryBytes(directory(a.Bytes(r, dirHeader)).get(dirCapacity)))
}

func (d directory) get(offset int) int { return int(le.Uint32(d[offset:])) }
func (d directory) set(offset, n int)  { le.PutUint32(d[offset:], uint32(n)) }

func (d directory) pageRef(i int) arena.Ref       { return arena.Ref(le.Uint64(d[directoryBytes(i):])) }
func (d directory) setPageRef(i int, r arena.Ref) { le.PutUint64(d[directoryBytes(i):], uint64(r)) }
func (d directory) pageSize(i int) int            { return d.get(directoryBytes(i) + recordSize) }
func (d directory) end(i int) int                 { return d.get(directoryBytes(i) + recordEnd) }

// page returns the entries of a page, which is never empty.
func (d directory) page(a *arena.Arena, i int) []byte { return a.Bytes(d.pageRef(i), d.pageSize(i)) }

// start returns the first position of a page.
func (d directory) start(i int) int {
	if i == 0 {
		return 0
	}
	return d.end(i - 1)
}

// count returns the number of entries.
func (d directory) count() int { return d.start(d.get(dirPages)) }

// find returns the page that holds a position, or the number of pages if the position is past the end.
func (d directory) find(pos int) int {
	low, high := 0, d.get(dirPages)
	for low < high {
		if mid := (low + high) / 2; d.end(mid) <= pos {
			low = mid + 1
		} else {
			high = mid
		}
	}
	return low
}

// entry returns the encoded entry at a position.
func (d directory) entry(a *arena.Arena, pos int, object bool) (name, value []byte) {
	i := d.find(pos)
	name, value, _ = splitEntry(skipEntries(d.page(a, i), pos-d.start(i), object), object)
	return name, value
}

// newPage is a page that no directory lists yet.
type newPage struct {
	block
	entries int
}

// setPages writes the records of pages from index first on.
func (d directory) setPages(first int, pages []newPage) {
	end := d.start(first)
	for i, p := range pages {
		end += p.entries
		d.setPageRef(first+i, p.ref)
		d.set(directoryBytes(first+i)+recordSize, p.size)
		d.set(directoryBytes(first+i)+recordEnd, end)
	}
}

// shiftEnds adds delta to the end positions of the pages from first on.
func (d directory) shiftEnds(first, delta int) {
	if delta == 0 {
		return
	}
	for i := d.get(dirPages) - 1; i >= first; i-- {
		d.set(directoryBytes(i)+recordEnd, d.end(i)+delta)
	}
}

// firstPage returns the size and the number of the leading entries that fill one page to the given fraction.
func firstPage(entries []byte, object bool, divisor int) (size, count int) {
	for size < len(entries) && count < maxPageEntries/divisor {
		next := len(entries) - len(skipEntries(entries[size:], 1, object))
		if next > maxPageBytes/divisor && count > 0 {
			break
		}
		size, count = next, count+1
	}
	return size, count
}

// paginate copies entries into new pages, which it lists in d.pages, and returns the number of entries.
func (d *Doc) paginate(entries []byte, object bool, divisor int) (total int, ok bool) {
	d.pages = d.pages[:0]
	for len(entries) > 0 {
		size, count := firstPage(entries, object, divisor)
		r, b := d.alloc(size)
		if r == 0 {
			return 0, false
		}
		entries, total = entries[copy(b, entries):], total+count
		d.pages = append(d.pages, newPage{block{r, size}, count})
	}
	return total, true
}

// newDirectory stores entries as a paged container. It returns 0 if the arena is full.
func (d *Doc) newDirectory(entries []byte, object bool) arena.Ref {
	count, ok := d.paginate(entries, object, 1)
	if !ok {
		return 0
	}
	r, b := d.alloc(directoryBytes(len(d.pages)))
	if r == 0 {
		return 0
	}
	dir := directory(b)
	clear(dir[:dirHeader])
	dir.set(dirPages, len(d.pages))
	dir.set(dirCapacity, len(d.pages))
	dir.setPages(0, d.pages)
	if object && count > maxUnindexed && !d.buildIndex(dir, count) {
		return 0
	}
	return r
}

// rewrite replaces the pages from first up to last with entries, which must not alias them. If the directory moves,
// rewrite updates ref. It returns false, and leaves the container unchanged, if the arena is full.
func (d *Doc) rewrite(ref []byte, first, last int, entries []byte) bool {
	dir, object, divisor := directoryAt(d.arena, refOf(ref)), ref[0] == tagPagedObject, 1
	before, oldPages := dir.start(last)-dir.start(first), dir.get(dirPages)
	if last-first == 1 && len(entries) > 0 {
		size, count := firstPage(entries, object, 1)
		if old := dir.pageSize(first); size == len(entries) && arena.SizeOf(size) == arena.SizeOf(old) {
			d.arena.Resized(dir.pageRef(first), old, size)
			dir.set(directoryBytes(first)+recordSize, size)
			copy(dir.page(d.arena, first), entries)
			dir.shiftEnds(first, count-before)
			return true
		}
		// Splitting off only the overflow suits appends. Elsewhere it would yield a tiny page for every insert.
		if size < len(entries) && last < oldPages {
			divisor = 2
		}
	}
	count, ok := d.paginate(entries, object, divisor)
	if !ok {
		return false
	}
	pages, to, toRef := oldPages-(last-first)+len(d.pages), dir, refOf(ref)
	if capacity := dir.get(dirCapacity); pages > capacity || pages < capacity/2 {
		capacity = pages + pages/8
		if toRef, to = d.alloc(directoryBytes(capacity)); toRef == 0 {
			return false
		}
		copy(to, dir[:directoryBytes(first)])
		to.set(dirCapacity, capacity)
	}
	for i := first; i < last; i++ {
		d.free(dir.pageRef(i), dir.pageSize(i))
	}
	if toRef != refOf(ref) || pages != oldPages {
		copy(to[directoryBytes(first+len(d.pages)):], dir[directoryBytes(last):directoryBytes(oldPages)])
	}
	to.set(dirPages, pages)
	to.setPages(first, d.pages)
	to.shiftEnds(first+len(d.pages), count-before)
	if toRef != refOf(ref) {
		d.free(refOf(ref), len(dir))
		setRef(ref, toRef)
	}
	return true
}
