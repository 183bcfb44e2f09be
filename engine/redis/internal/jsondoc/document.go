// Doc: opening and storing a document, and finding the place of an edit.

package jsondoc

import "github.com/cachesrv/cachesrv/core/arena"

// Heap provides the memory of documents and the keyed hash of member names. *core.Tx implements it.
type Heap interface {
	Arena() *arena.Arena
	Hash(name []byte) uint64
}

// keptBytes is the largest scratch buffer that Release keeps.
const keptBytes = 64 << 10

// Read returns the top-level value of a stored document, given its item's value and whether the item owns blocks.
func Read(h Heap, stored []byte, owns bool) Value {
	if owns {
		stored = stored[8:]
	}
	return Value{stored, h}
}

// Doc is a document that is being created or edited. Edits modify its blocks in place, but never the item's value:
// the caller writes Stored back. A Doc reuses its buffers from one document to the next.
type Doc struct {
	Body
	heap   Heap
	packed []byte // the top-level value, if the document owns no blocks
	root   [RootBytes]byte

	// Scratch space of the current edit.
	entries   []byte    // the new content of pages; a stack while nested containers are stored
	container []byte    // the new version of a packed container or string
	outer     []byte    // the new version of the outermost packed container around the edit
	enclosing []int     // offsets of the packed containers around the edit, within the outermost one
	pages     []newPage // result of paginate
	allocated []block   // freed if the edit fails
}

type block struct {
	ref  arena.Ref
	size int
}

// Location identifies a value by the positions of the entries that lead to it from the top. An edit invalidates the
// locations below the edited value, so edits at several locations must start with the longest.
type Location []uint32

// Open starts editing a stored document. The arguments are those of Read.
func (d *Doc) Open(h Heap, stored []byte, owns bool) {
	d.heap, d.packed = h, d.packed[:0]
	if owns {
		d.Body = OpenBody(h.Arena(), stored)
	} else {
		d.Body, d.packed = Body{arena: h.Arena()}, append(d.packed, stored...)
	}
}

// Create makes d a new document with a copy of the packed value v.
func (d *Doc) Create(h Heap, v Value) error {
	d.heap, d.Body = h, Body{arena: h.Arena()}
	d.begin()
	return d.setTop(v.b)
}

// MaxStoredBytes returns an upper bound of the memory that Create takes for a packed value.
func MaxStoredBytes(v Value) int64 {
	if len(v.b) <= maxPacked {
		return int64(len(v.b))
	}
	return RootBytes + maxOwnedBytes(v)
}

func maxOwnedBytes(v Value) int64 {
	if !v.IsContainer() {
		return int64(arena.SizeOf(len(v.b)))
	}
	var owned, inPages, entries int64
	for it := v.Iter(); it.Next(); entries++ {
		size := len(it.value)
		if size > maxPacked {
			size, owned = refBytes, owned+maxOwnedBytes(it.Value())
		}
		inPages += int64(len(it.name) + size)
	}
	// Two neighboring pages together exceed one of the limits, and each page is rounded up by at most 16 bytes or 1/8.
	pages := 1 + entries/maxPageEntries + 2*inPages/maxPageBytes
	blocks := inPages + dirHeader + pages*(recordBytes+16)
	if v.Kind() == Object {
		blocks += entries * slotBytes * 3 / 2
	}
	return owned + blocks + blocks/8
}

// Stored returns the item value of the document, and whether it owns blocks. It is valid until the next use of d.
func (d *Doc) Stored() (stored []byte, owns bool) {
	if !isRef(d.ref[:]) {
		return d.packed, false
	}
	d.Encode(d.root[:])
	return d.root[:], true
}

// Free frees the blocks of a document that no item owns.
func (d *Doc) Free() {
	if isRef(d.ref[:]) {
		d.freeAll(d.ref[:])
	}
}

// Release drops buffers that are too large to keep.
func (d *Doc) Release() {
	d.heap = nil
	if cap(d.entries)+cap(d.container)+cap(d.outer)+16*cap(d.allocated) > keptBytes {
		*d = Doc{}
	}
}

// Top returns the top-level value.
func (d *Doc) Top() Value {
	if isRef(d.ref[:]) {
		return Value{d.ref[:], d.heap}
	}
	return Value{d.packed, d.heap}
}

// At returns the value at a location below v.
func (v Value) At(loc Location) Value {
	for _, pos := range loc {
		_, v = v.Entry(int(pos))
	}
	return v
}

// begin starts an edit. An edit allocates all its blocks before it modifies existing ones, so that abort can undo it.
func (d *Doc) begin() { d.entries, d.allocated = d.entries[:0], d.allocated[:0] }

func (d *Doc) alloc(size int) (arena.Ref, []byte) {
	r, b := d.allocBlock(size)
	if r != 0 {
		d.allocated = append(d.allocated, block{r, size})
	}
	return r, b
}

// abort frees the blocks that were allocated since begin.
func (d *Doc) abort() {
	for _, b := range d.allocated {
		d.free(b.ref, b.size)
	}
	d.allocated = d.allocated[:0]
}

// outcome aborts an edit that ran out of memory.
func (d *Doc) outcome(ok bool) error {
	if ok {
		return nil
	}
	d.abort()
	return ErrNoMemory
}

// store appends a packed value to d.entries: the value itself if it is short, otherwise a reference to new blocks.
func (d *Doc) store(v []byte) bool {
	if len(v) <= maxPacked {
		d.entries = append(d.entries, v...)
		return true
	}
	var tag byte
	var r arena.Ref
	if kinds[v[0]] == String {
		var blob []byte
		tag = tagBlob
		r, blob = d.alloc(len(v))
		copy(blob, v)
	} else {
		start, object := len(d.entries), v[0] == tagObject
		if !d.storeEntries(v[headerBytes:], object) {
			return false
		}
		tag, r = v[0]-tagArray+tagPagedArray, d.newDirectory(d.entries[start:], object)
		d.entries = d.entries[:start]
	}
	d.entries = le.AppendUint64(append(d.entries, tag), uint64(r))
	return r != 0
}

// storeEntries is store for the entries of a packed container.
func (d *Doc) storeEntries(entries []byte, object bool) bool {
	short := entries // the start of a run of entries that are copied as they are
	for len(entries) > 0 {
		var value []byte
		if _, value, entries = splitEntry(entries, object); len(value) > maxPacked {
			d.entries = append(d.entries, short[:len(short)-len(entries)-len(value)]...)
			if short = entries; !d.store(value) {
				return false
			}
		}
	}
	d.entries = append(d.entries, short...)
	return true
}

// setTop stores a packed value as the top-level value. The caller frees the old one.
func (d *Doc) setTop(v []byte) error {
	if len(v) <= maxPacked {
		d.packed, d.ref = append(d.packed[:0], v...), [refBytes]byte{}
		return nil
	}
	ok := d.store(v)
	if ok {
		d.ref = [refBytes]byte(d.entries)
	}
	return d.outcome(ok)
}

// site is where a value is stored. All its slices alias the document.
type site struct {
	value  []byte
	outer  []byte // the top-level value or page entry that is, or contains, value
	parent []byte // reference to the paged container that holds outer; nil at the top
	page   int    // the page of parent that holds outer
}

// offsetIn returns the offset of a subslice.
func offsetIn(whole, part []byte) int { return cap(whole) - cap(part) }

// locate starts an edit at a location, and fills d.enclosing.
func (d *Doc) locate(loc Location) (s site) {
	d.begin()
	d.enclosing = d.enclosing[:0]
	s.value = d.Top().b
	s.outer = s.value
	for _, p := range loc {
		pos, object := int(p), kinds[s.value[0]] == Object
		if isRef(s.value) {
			dir := directoryAt(d.arena, refOf(s.value))
			s.parent, s.page = s.value, dir.find(pos)
			_, s.value, _ = splitEntry(skipEntries(dir.page(d.arena, s.page), pos-dir.start(s.page), object), object)
			s.outer = s.value
		} else {
			d.enclosing = append(d.enclosing, offsetIn(s.outer, s.value))
			_, s.value, _ = splitEntry(skipEntries(s.value[headerBytes:], pos, object), object)
		}
	}
	return s
}

// replace stores the packed value v at a site, and frees what the old value owned.
func (d *Doc) replace(s *site, v []byte) error {
	var old [refBytes]byte
	if isRef(s.value) {
		old = [refBytes]byte(s.value)
	} else if len(v) == len(s.value) {
		copy(s.value, v)
		return nil
	}
	if len(d.enclosing) > 0 {
		at, growth := offsetIn(s.outer, s.value), len(v)-len(s.value)
		d.outer = append(append(append(d.outer[:0], s.outer[:at]...), v...), s.outer[at+len(s.value):]...)
		for _, header := range d.enclosing {
			endContainer(d.outer[header : header+sizeOf(d.outer[header:])+growth])
		}
		v = d.outer
	}
	var err error
	if s.parent == nil {
		err = d.setTop(v)
	} else {
		page := directoryAt(d.arena, refOf(s.parent)).page(d.arena, s.page)
		at := offsetIn(page, s.outer)
		d.entries = append(d.entries, page[:at]...)
		ok := d.store(v)
		d.entries = append(d.entries, page[at+len(s.outer):]...)
		err = d.outcome(ok && d.rewrite(s.parent, s.page, s.page+1, d.entries))
	}
	if err == nil && isRef(old[:]) {
		d.freeAll(old[:])
	}
	return err
}
