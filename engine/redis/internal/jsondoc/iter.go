// Iter: iteration over the entries of a container.

package jsondoc

// Iter iterates over the elements of an array or the members of an object, in order.
type Iter struct {
	name, value []byte    // the current entry, encoded
	rest        []byte    // the unread entries of a packed container, or of the current page
	dir         directory // nil for a packed container
	page, pos   int       // the next page and the next position
	object      bool
	heap        Heap
}

// Iter returns an iterator over a container, positioned before its first entry.
func (v Value) Iter() Iter {
	it := Iter{object: v.Kind() == Object, heap: v.heap}
	if isRef(v.b) {
		it.dir = v.directory()
	} else {
		it.rest = v.b[headerBytes:]
	}
	return it
}

// SkipTo makes Next continue at index i of an array. i must be greater than the current index, and in range.
func (it *Iter) SkipTo(i int) {
	if it.dir != nil && i >= it.dir.start(it.page) {
		page := it.dir.find(i)
		it.rest, it.pos, it.page = it.dir.page(it.heap.Arena(), page), it.dir.start(page), page+1
	}
	it.rest, it.pos = skipEntries(it.rest, i-it.pos, false), i
}

// Next advances to the next entry and reports whether there is one.
func (it *Iter) Next() bool {
	if len(it.rest) == 0 {
		if it.dir == nil || it.page == it.dir.get(dirPages) {
			return false
		}
		it.rest = it.dir.page(it.heap.Arena(), it.page)
		it.page++
	}
	it.name, it.value, it.rest = splitEntry(it.rest, it.object)
	it.pos++
	return true
}

// Name returns the name of the current member.
func (it *Iter) Name() []byte { return content(it.name) }

// Value returns the current entry's value.
func (it *Iter) Value() Value { return Value{it.value, it.heap} }

// Pos returns the current entry's position, counted from 0.
func (it *Iter) Pos() int { return it.pos - 1 }
