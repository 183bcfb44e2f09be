// Iterators: the clauses of a running query.

package index

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/geo"
)

// iterator finds the documents of a clause in the order of their IDs. It is used under the index's read lock.
type iterator interface {
	// seek returns id if that document matches. Otherwise it returns a higher ID below which none does, and which need
	// not match either, so that one call never takes long. It may also accept an ID that no document has. The IDs of
	// successive calls do not decrease.
	seek(id DocID) DocID
	// rewind forgets the position, after a change of the index or before a seek of a lower ID.
	rewind()
	// match describes why the document that seek has just accepted matches.
	match() *match
	// bound returns a limit for the clause's share of the scores of the documents from id to until; see score.go.
	bound(id DocID) (limit float64, until DocID)
}

// match is a clause's part in a matching document, for scores and positions.
type match struct {
	kind   matchKind
	weight float64
	parts  []*match // the children that match
	reader *reader  // of a term
}

type matchKind uint8

const (
	noMatch       matchKind = iota // a clause that does not rank, or an optional one that does not match
	wildcardMatch                  // *
	numberMatch                    // a narrow range
	rangeMatch                     // a wide one, or a radius
	termMatch
	andMatch
	orMatch
	patternMatch // an orMatch of which only the first part is scored
)

var unmatched = &match{}

// constant is the base of the iterators that give every document the same match.
type constant struct {
	m      *Matches
	result match
}

func (c *constant) rewind()       {}
func (c *constant) match() *match { return &c.result }

// empty matches no document.
type empty struct{ constant }

func (*empty) seek(DocID) DocID { return noDoc }

// everything matches all documents.
type everything struct{ constant }

func (*everything) seek(id DocID) DocID { return id }

// idList matches the documents of a sorted list.
type idList struct {
	constant
	ids  []DocID
	next int
}

func (l *idList) rewind() { l.next = 0 }

func (l *idList) seek(id DocID) DocID {
	if l.next < len(l.ids) && l.ids[l.next] < id {
		if l.next++; l.next < len(l.ids) && l.ids[l.next] < id {
			skipped, _ := slices.BinarySearch(l.ids[l.next:], id)
			l.next += skipped
		}
	}
	if l.next == len(l.ids) {
		return noDoc
	}
	return l.ids[l.next]
}

// filter tests each document that it is asked about by its slot.
type filter struct {
	constant
	accepts func(slot uint32) bool
}

func (f *filter) seek(id DocID) DocID {
	if next := f.m.docs.seek(id); next != id || f.accepts(f.m.docs.slot) {
		return next
	}
	return id + 1
}

// acceptsNumber returns the test of a range or radius, which reads the field's column.
func (m *Matches) acceptsNumber(n *node) func(slot uint32) bool {
	low, high := keyOf(n.Min), keyOf(n.Max)
	holds := func(key uint64) bool {
		if n.area != nil {
			return n.inArea(key)
		}
		return key >= low && key <= high
	}
	return func(slot uint32) bool {
		fx := &m.x.fields[n.field]
		if first := fx.first.at(slot); first == nil || *first == 0 {
			return false
		} else if holds(*first) {
			return true
		}
		if fx.multiples == 0 || !m.x.docs.at(slot).hasExtras {
			return false
		}
		others := m.x.extras[slot].numbers[n.field]
		m.work += len(others)
		return slices.ContainsFunc(others, func(f float64) bool { return holds(keyOf(f)) })
	}
}

func (n *node) inArea(key uint64) bool {
	_, ok := n.area.Holds(geo.FromScore(numberOf(key)), false)
	return ok
}

// unexpired leaves out the documents in which the hash field of a clause has expired.
type unexpired struct {
	iterator
	m     *Matches
	field int
}

func (u *unexpired) seek(id DocID) DocID {
	next := u.iterator.seek(id)
	if next == id && u.m.docs.seek(id) == id && u.m.x.fieldExpired(u.m.docs.slot, u.field, u.m.Now) {
		return id + 1
	}
	return next
}

// reader matches the documents of a term.
type reader struct {
	m       *Matches
	result  match
	term    *term
	idf     float64
	weights []float32 // of an occurrence, by text field; nil for a tag
	fields  fieldMask
	masked  bool // an occurrence may be outside of fields, or in one that has expired

	block      int    // the next to be decoded
	data       []byte // the current block
	at, last   DocID  // of the current posting, and the block's last
	start, end int    // of the current posting's occurrences
}

func (r *reader) rewind()       { r.block, r.data, r.at, r.last = 0, nil, 0, 0 }
func (r *reader) match() *match { return &r.result }

func (r *reader) seek(id DocID) DocID {
	if r.at < id {
		r.advance(id)
	}
	if r.masked && r.at == id && !r.inFields() {
		return id + 1
	}
	return r.at
}

// advance moves to the first posting from id on.
func (r *reader) advance(id DocID) {
	if id > r.last {
		i := r.term.findBlock(r.block, id)
		if i == len(r.term.blocks) {
			r.at = noDoc
			return
		}
		b := &r.term.blocks[i]
		r.block, r.data, r.at, r.last, r.end = i+1, b.data.items(&r.m.x.postingMemory), 0, b.last, 0
	}
	data, at, start, end := r.data, r.at, 0, r.end
	for at < id { // readHeader, which is too large to be inlined
		var header uint64
		header, start = readVarint(data, end)
		size := header & 3
		if size == longPosting {
			size, start = readVarint(data, start)
		}
		at, end = at+DocID(header>>2), start+int(size)
	}
	r.at, r.start, r.end = at, start, end
}

func (r *reader) occurrences() occurrences {
	r.m.work += (r.end - r.start) / 8
	return r.data[r.start:r.end]
}

// liveFields returns the fields in which the occurrences of the current posting count.
func (r *reader) liveFields() fieldMask {
	m := r.m
	if m.x.timedFields == 0 || m.docs.seek(r.at) != r.at || !m.x.docs.at(m.docs.slot).hasExtras {
		return r.fields
	}
	var expired fieldMask
	for field, at := range m.x.extras[m.docs.slot].expiries {
		if def := m.x.Definition(); at <= m.Now && def.Fields[field].Type == Text {
			expired.add(def.Fields[field].textID)
		}
	}
	return r.fields.without(expired)
}

func (r *reader) inFields() bool {
	fields := r.liveFields()
	for o := range r.occurrences().all {
		if fields.has(o.textID) {
			return true
		}
	}
	return false
}

// intersection matches the documents that all of its children match.
type intersection struct {
	m        *Matches
	result   match
	children []iterator // in the order in which their positions are compared
	byRarity []iterator
	slop     int // negative: positions do not matter
	inOrder  bool
}

func (a *intersection) rewind() {
	for _, child := range a.children {
		child.rewind()
	}
}

func (a *intersection) seek(id DocID) DocID {
	for _, child := range a.byRarity {
		if next := child.seek(id); next != id {
			return next
		}
	}
	if a.slop >= 0 && !a.m.isClose(a.match().parts, a.slop, a.inOrder) {
		return id + 1
	}
	return id
}

func (a *intersection) match() *match {
	for i, child := range a.children {
		a.result.parts[i] = child.match()
	}
	return &a.result
}

// union matches the documents that any of its children matches.
type union struct {
	m        *Matches
	result   match
	children []iterator
	heap     []branch // the lowest key first
	matching []int32
}

// branch is where a child of a union stands. Its key is twice an ID below which the child has no match, plus 1 if the
// child has accepted that ID.
type branch struct {
	key   DocID
	child int32
	exact bool // the child returns only IDs that it would accept
}

func (u *union) rewind() {
	for i, child := range u.children {
		child.rewind()
		r, isReader := child.(*reader)
		u.heap[i] = branch{child: int32(i), exact: isReader && !r.masked}
	}
}

func (u *union) seek(id DocID) DocID {
	for h := u.heap; h[0].key <= 2*id; {
		b := h[0]
		if b.key = 2 * u.children[b.child].seek(id); b.exact || b.key == 2*id {
			b.key++
		}
		i := 0
		for child := 1; child < len(h); child = 2*i + 1 {
			if child+1 < len(h) && h[child+1].key < h[child].key {
				child++
			}
			if h[child].key >= b.key {
				break
			}
			h[i], i = h[child], child
		}
		h[i] = b
		u.m.work++
	}
	return u.heap[0].key / 2
}

func (u *union) match() *match {
	u.matching, u.result.parts = u.matching[:0], u.result.parts[:0]
	if u.collect(0); len(u.matching) > 1 {
		slices.Sort(u.matching)
	}
	for _, i := range u.matching {
		u.result.parts = append(u.result.parts, u.children[i].match())
	}
	return &u.result
}

// collect finds the children that match, in the heap from position i down.
func (u *union) collect(i int) {
	u.matching = append(u.matching, u.heap[i].child)
	for child := 2*i + 1; child <= 2*i+2 && child < len(u.heap); child++ {
		if u.heap[child].key == u.heap[0].key {
			u.collect(child)
		}
	}
}

// negation matches the documents that its child does not.
type negation struct {
	constant
	child iterator
}

func (n *negation) rewind() { n.child.rewind() }

func (n *negation) seek(id DocID) DocID {
	if n.child.seek(id) == id {
		return id + 1
	}
	return id
}

// optional matches all documents. Its child is only asked about those that are scored.
type optional struct {
	iterator
	at DocID
}

func (o *optional) seek(id DocID) DocID {
	o.at = id
	return id
}

func (o *optional) match() *match {
	if o.iterator.seek(o.at) != o.at {
		return unmatched
	}
	return o.iterator.match()
}

// docCursor finds the slots of documents in the order of their IDs.
type docCursor struct {
	ids  *tree
	rest []pair // of the current leaf
	last uint64 // its highest ID
	slot uint32 // of the document that seek has returned
}

func (c *docCursor) rewind() { c.rest = nil }

// seek returns the first ID from id on that a document has.
func (c *docCursor) seek(id DocID) DocID {
	pairs, key := c.rest, uint64(id)
	if len(pairs) > 0 && key <= pairs[0].key {
		return DocID(pairs[0].key)
	}
	if len(pairs) == 0 || key > c.last {
		leaf := c.ids.findLeaf(pair{key: key})
		if leaf == len(c.ids.leaves) {
			return noDoc
		}
		pairs, c.last = c.ids.pairs(leaf), c.ids.leaves[leaf].last.key
	}
	// It is there if no document has been removed between it and the end of the leaf.
	i := len(pairs) - 1 - int(min(c.last-key, uint64(len(pairs)-1)))
	if pairs[i].key < key {
		i += findPair(pairs[i:], pair{key: key})
	}
	pairs = pairs[i:]
	c.rest, c.slot = pairs, uint32(pairs[0].value)
	return DocID(pairs[0].key)
}
