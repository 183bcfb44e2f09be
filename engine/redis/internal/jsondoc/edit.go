// Edits of a document. Their Value arguments must be packed, and must not be part of the document.

package jsondoc

import (
	"slices"

	"github.com/cachesrv/cachesrv/core/arena"
)

// Replace replaces the value at a location.
func (d *Doc) Replace(loc Location, v Value) error {
	if len(loc)+v.Depth() > MaxDepth {
		return ErrTooDeep
	}
	s := d.locate(loc)
	return d.replace(&s, v.b)
}

// AppendString appends to the string at a location.
func (d *Doc) AppendString(loc Location, suffix []byte) error {
	s := d.locate(loc)
	if s.value[0] == tagBlob && d.extendBlob(s.value, suffix) {
		return nil
	}
	d.container = appendString(d.container[:0], Value{s.value, d.heap}.Str(), suffix)
	return d.replace(&s, d.container)
}

// extendBlob appends to a string in its block, which grows or moves if it is a long one. false: nothing has changed.
func (d *Doc) extendBlob(ref, suffix []byte) bool {
	const ownSpan = 32 << 10 // longer blocks can be extended
	r := refOf(ref)
	old := len(blobAt(d.arena, r))
	n := old + len(suffix)
	growth := arena.SizeOf(n) - arena.SizeOf(old)
	if growth > 0 && old <= ownSpan {
		return false
	}
	if growth > 0 && !d.arena.Extend(r, n) {
		if r = d.arena.Relocate(r, old, n); r == 0 {
			return false
		}
		setRef(ref, r)
	}
	d.arena.Resized(r, old, n)
	d.bytes += int64(growth)
	blob := d.arena.Bytes(r, n)
	if copy(blob[old:], suffix); needsEscaping(suffix) {
		blob[0] = tagEscaped
	}
	le.PutUint32(blob[1:], uint32(n-headerBytes))
	return true
}

// Insert inserts the elements of an array into the array at a location, before an index from 0 to its length.
func (d *Doc) Insert(loc Location, index int, elements Value) error {
	if len(loc)+elements.Depth() > MaxDepth {
		return ErrTooDeep
	}
	s, entries := d.locate(loc), elements.b[headerBytes:]
	if isRef(s.value) {
		return d.insertPaged(s.value, index, entries)
	}
	at := len(s.value) - len(skipEntries(s.value[headerBytes:], index, false))
	d.container = append(append(append(d.container[:0], s.value[:at]...), entries...), s.value[at:]...)
	endContainer(d.container)
	return d.replace(&s, d.container)
}

// Add appends a member to the object at a location, which must not have one of that name.
func (d *Doc) Add(loc Location, name []byte, v Value) error {
	if len(loc)+1+v.Depth() > MaxDepth {
		return ErrTooDeep
	}
	s := d.locate(loc)
	if !isRef(s.value) {
		d.container = append(appendString(append(d.container[:0], s.value...), name, nil), v.b...)
		endContainer(d.container)
		return d.replace(&s, d.container)
	}
	dir := directoryAt(d.arena, refOf(s.value))
	if !d.reserveMember(dir) {
		return ErrNoMemory
	}
	d.begin() // the larger index stays, even if the insert fails
	pos := dir.count()
	d.container = append(appendString(d.container[:0], name, nil), v.b...)
	if err := d.insertPaged(s.value, pos, d.container); err != nil {
		return err
	}
	if dir = directoryAt(d.arena, refOf(s.value)); dir.indexRef() != 0 {
		dir.index(d.arena).insert(slotFor(d.heap, name, pos))
	}
	return nil
}

// insertPaged inserts packed entries before a position of a paged container.
func (d *Doc) insertPaged(ref []byte, pos int, entries []byte) error {
	dir, object := directoryAt(d.arena, refOf(ref)), ref[0] == tagPagedObject
	var first, last int
	var tail []byte
	if pages := dir.get(dirPages); pages > 0 {
		first = min(dir.find(pos), pages-1)
		last = first + 1
		page := dir.page(d.arena, first)
		if pos < dir.end(first) {
			tail = skipEntries(page, pos-dir.start(first), object)
		}
		d.entries = append(d.entries, page[:len(page)-len(tail)]...)
	}
	ok := d.storeEntries(entries, object)
	d.entries = append(d.entries, tail...)
	return d.outcome(ok && d.rewrite(ref, first, last, d.entries))
}

// Merge applies a merge patch (RFC 7396) to the value at a location. After ErrNoMemory, a part of it may be applied.
func (d *Doc) Merge(loc Location, patch Value) error {
	if len(loc)+patch.Depth() > MaxDepth {
		return ErrTooDeep
	}
	return d.merge(slices.Clip(loc), patch)
}

func (d *Doc) merge(loc Location, patch Value) error {
	if patch.Kind() != Object || d.Top().At(loc).Kind() != Object {
		return d.Replace(loc, WithoutNulls(patch))
	}
	for it := patch.Iter(); it.Next(); {
		var err error
		old, pos := d.Top().At(loc).Member(it.Name())
		switch deletes := it.Value().Kind() == Null; {
		case deletes && old.Ok():
			err = d.removeMember(loc, pos)
		case old.Ok():
			err = d.merge(append(loc, uint32(pos)), it.Value())
		case !deletes:
			err = d.Add(loc, it.Name(), WithoutNulls(it.Value()))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// WithoutNulls returns the result of merging a patch into nothing.
func WithoutNulls(patch Value) Value {
	if patch.Kind() != Object {
		return patch
	}
	return Value{b: appendWithoutNulls(make([]byte, 0, len(patch.b)), patch)}
}

func appendWithoutNulls(dst []byte, v Value) []byte {
	if v.Kind() != Object {
		return append(dst, v.b...)
	}
	start := len(dst)
	dst = beginContainer(dst, tagObject)
	for it := v.Iter(); it.Next(); {
		if it.Value().Kind() != Null {
			dst = appendWithoutNulls(append(dst, it.name...), it.Value())
		}
	}
	endContainer(dst[start:])
	return dst
}
