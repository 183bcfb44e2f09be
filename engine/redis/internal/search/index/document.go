// Documents: linking one into the structures of its index, unlinking it, and reading its values.

package index

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

// DocID identifies one version of a key. Later writes have higher IDs, and the first has 1.
type DocID uint64

// noDoc is above all IDs, with room for arithmetic.
const noDoc DocID = math.MaxUint64 >> 2

// document is the row of a slot.
type document struct {
	id       DocID       // 0: the slot has no document
	expireAt int64       // Unix ms; 0: never
	record   array[byte] // the key, and the IDs of its terms as varints, by which its postings are removed

	keyLength            uint32
	sameHash             uint32 // see keyTable
	bytes                uint32 // see BytesOf
	score                float32
	length, maxFrequency float32 // of its words, each counted with the weight of its field
	fields               uint16  // of the definition that it was indexed with
	hasExtras            bool
}

// extras are the parts that few documents have.
type extras struct {
	payload  *string
	expiries map[int]int64     // of the hash fields that have a TTL
	numbers  map[int][]float64 // those of a field after the first
	shapes   []fieldShape
	bytes    int64
}

// Estimates of heap memory in bytes.
const (
	textBytes   = 24 // the header and rounding of a sortable text that is not shared with a tag
	extrasBytes = 96
	mapBytes    = 256
)

func (x *Index) extrasOf(slot uint32, doc *document) *extras {
	if !doc.hasExtras {
		doc.hasExtras, x.extras[slot] = true, &extras{}
		x.chargeExtras(x.extras[slot], extrasBytes)
	}
	return x.extras[slot]
}

func (x *Index) chargeExtras(e *extras, bytes int) {
	e.bytes += int64(bytes)
	x.documentMemory.onHeap += int64(bytes)
}

// link stores a document in an empty slot, except for its vectors. It reports false if the arena is full; unlink then
// undoes what it has done.
func (x *Index) link(slot uint32, def *Definition, in *Input, a *analysis) bool {
	doc := x.docs.extend(slot)
	if doc == nil || !x.storeRecord(doc, in.Key, a) {
		return false
	}
	x.lastID++
	*doc = document{id: x.lastID, record: doc.record, keyLength: uint32(len(in.Key)), score: float32(in.Score), length: a.length,
		maxFrequency: a.maxFrequency, fields: uint16(len(def.Fields))}
	x.linkKey(slot, doc)
	x.setExpiry(doc, in.ExpireAt)
	x.totalLength += float64(doc.length)
	x.limits.include(limitsOf(1, doc))
	x.bestScore = max(x.bestScore, doc.score)
	if in.Payload != nil {
		e := x.extrasOf(slot, doc)
		e.payload = in.Payload
		x.chargeExtras(e, len(*in.Payload))
	}
	if !x.ids.insert(pair{uint64(doc.id), uint64(slot)}) || !x.linkTerms(doc, a) {
		return false
	}
	for i := range def.Fields {
		if f := &def.Fields[i]; in.Fields[i].exists(f) && !x.linkValues(slot, doc, i, f, &in.Fields[i]) {
			return false
		}
	}
	return true
}

func (x *Index) setExpiry(doc *document, at int64) {
	switch {
	case doc.expireAt == 0 && at != 0:
		x.timedKeys++
	case doc.expireAt != 0 && at == 0:
		x.timedKeys--
	}
	doc.expireAt = at
}

// storeRecord looks up the terms of a document, and stores their IDs with its key.
func (x *Index) storeRecord(doc *document, key string, a *analysis) bool {
	record := append(make([]byte, 0, 256), key...)
	for i := range a.postings {
		p := &a.postings[i]
		if d := x.dictionary(p.kind, p.field); p.kind == stemTerm {
			p.term = x.intern(d, stemPrefix+p.text)
		} else {
			p.term = x.intern(d, p.text)
		}
		record = binary.AppendUvarint(record, uint64(p.term.id))
	}
	if !doc.record.move(&x.documentMemory, max(len(record), 1)) {
		for _, p := range a.postings {
			x.unused = append(x.unused, p.term)
		}
		return false
	}
	doc.record.push(&x.documentMemory, record...)
	return true
}

func (x *Index) linkTerms(doc *document, a *analysis) bool {
	for i := range a.postings {
		p := &a.postings[i]
		before := p.term.documents
		if !p.term.add(&x.postingMemory, doc.id, p.occurrences, limitsOf(max(p.frequency, 1), doc)) {
			return false
		}
		x.postings += int64(p.term.documents - before)
		x.occurrenceBytes += int64(len(p.occurrences))
	}
	return true
}

func (x *Index) linkValues(slot uint32, doc *document, field int, f *Field, in *FieldInput) bool {
	fx := &x.fields[field]
	if in.ExpireAt != 0 {
		e := x.extrasOf(slot, doc)
		if e.expiries == nil {
			e.expiries = map[int]int64{}
			x.chargeExtras(e, mapBytes)
			x.timedFields++
		}
		e.expiries[field] = in.ExpireAt
	}
	if f.Has(Sortable) && len(in.Texts) > 0 {
		x.linkText(slot, fx, f, in.Texts[0])
	}
	if in.Shape != nil {
		x.linkShape(slot, doc, field, in.Shape)
	}
	if len(in.Numbers) == 0 {
		return true
	}
	first := fx.first.extend(slot)
	if first == nil {
		return false
	}
	if *first = keyOf(in.Numbers[0]); len(in.Numbers) > 1 {
		e := x.extrasOf(slot, doc)
		if e.numbers == nil {
			e.numbers = map[int][]float64{}
			x.chargeExtras(e, mapBytes)
		}
		e.numbers[field] = slices.Clone(in.Numbers[1:])
		x.chargeExtras(e, 8*len(in.Numbers))
		fx.multiples++
	}
	for _, n := range in.Numbers {
		if !f.Has(NoIndex) && !fx.numbers.insert(pair{keyOf(n), uint64(doc.id)}) {
			return false
		}
	}
	return true
}

// linkText stores the value of a sortable field. One that is a tag takes no memory of its own.
func (x *Index) linkText(slot uint32, fx *fieldIndex, f *Field, s string) {
	if !f.Has(Unnormalized) {
		s = text.Fold(s)
	}
	if missing := int(slot) + 1 - len(fx.texts); missing > 0 {
		fx.texts = append(fx.texts, make([]*string, missing)...)
		x.columnMemory.onHeap += int64(8 * missing)
	}
	if t := fx.tag(s); t != nil && t.has(x.lastID) {
		fx.texts[slot] = &t.text
		return
	}
	fx.texts[slot] = new(s)
	x.columnMemory.onHeap += textBytes + int64(len(s))
}

func (fx *fieldIndex) tag(s string) *term {
	if fx.tags == nil {
		return nil
	}
	return fx.tags.byText[s]
}

// has reports whether the newest document has the term.
func (t *term) has(newest DocID) bool {
	return len(t.blocks) > 0 && t.blocks[len(t.blocks)-1].last == newest
}

// shareOf estimates the memory of a document that has just been linked. It shares a term with the others that have it.
func (x *Index) shareOf(slot uint32, def *Definition, in *Input, a *analysis) int {
	doc, pairBytes := x.docs.at(slot), sizeOf[pair](1)
	n := sizeOf[document](1) + int(doc.record.cap) + keyBytes + pairBytes
	for i := range a.postings {
		p := &a.postings[i]
		n += 3 + len(p.occurrences) + (termBytes+blockHeaderBytes+len(p.text))/int(p.term.documents)
	}
	for i := range def.Fields {
		f := &def.Fields[i]
		n += len(in.Fields[i].Numbers) * (pairBytes + 8)
		if s := x.fields[i].text(slot); s != nil {
			n += 8 + len(*s)
		}
		for _, v := range in.Fields[i].Vectors {
			n += len(v.Data) + 8*f.Vector.M + 48 // its links and its label
		}
	}
	if doc.hasExtras {
		n += int(x.extras[slot].bytes)
	}
	return n
}

// unlink empties a slot, except for its vectors. It leaves the terms without documents in x.unused.
func (x *Index) unlink(slot uint32) {
	doc := x.docs.at(slot)
	if doc == nil || doc.id == 0 {
		return
	}
	for ids, offset := doc.record.items(&x.documentMemory), int(doc.keyLength); offset < len(ids); {
		var id uint64
		id, offset = readVarint(ids, offset)
		t := x.terms.items[id]
		if size, found := t.remove(&x.postingMemory, doc.id); found {
			x.postings--
			x.occurrenceBytes -= int64(size)
		}
		if t.documents == 0 {
			x.unused = append(x.unused, t)
		}
	}
	for i := range doc.fields {
		x.unlinkValues(slot, doc.id, &x.fields[i])
	}
	if doc.hasExtras {
		x.unlinkExtras(slot, doc.id)
	}
	x.ids.remove(pair{uint64(doc.id), uint64(slot)})
	x.totalLength -= float64(doc.length)
	x.setExpiry(doc, 0)
	x.unlinkKey(slot, doc)
	doc.record.free(&x.documentMemory)
	*doc = document{}
}

func (x *Index) unlinkValues(slot uint32, id DocID, fx *fieldIndex) {
	if first := fx.first.at(slot); first != nil && *first != 0 {
		fx.numbers.remove(pair{*first, uint64(id)})
		*first = 0
	}
	if s := fx.text(slot); s != nil {
		if t := fx.tag(*s); t == nil || s != &t.text {
			x.columnMemory.onHeap -= textBytes + int64(len(*s))
		}
		fx.texts[slot] = nil
	}
}

func (x *Index) unlinkExtras(slot uint32, id DocID) {
	e := x.extras[slot]
	for field, numbers := range e.numbers {
		x.fields[field].multiples--
		for _, n := range numbers {
			x.fields[field].numbers.remove(pair{keyOf(n), uint64(id)})
		}
	}
	if e.expiries != nil {
		x.timedFields--
	}
	x.documentMemory.onHeap -= e.bytes
	delete(x.extras, slot)
}

func (fx *fieldIndex) text(slot uint32) *string {
	if int(slot) < len(fx.texts) {
		return fx.texts[slot]
	}
	return nil
}

func (fx *fieldIndex) number(slot uint32) (float64, bool) {
	if key := fx.first.at(slot); key != nil && *key != 0 {
		return numberOf(*key), true
	}
	return 0, false
}

// fieldExpired reports whether the index still has a hash field whose TTL has passed.
func (x *Index) fieldExpired(slot uint32, field int, now int64) bool {
	if x.timedFields == 0 || !x.docs.at(slot).hasExtras {
		return false
	}
	at := x.extras[slot].expiries[field]
	return at != 0 && at <= now
}

func (x *Index) payload(slot uint32) *string {
	if len(x.extras) == 0 || !x.docs.at(slot).hasExtras {
		return nil
	}
	return x.extras[slot].payload
}

// KeepsValue reports whether the field has a column, which Request.Columns can name.
func (f *Field) KeepsValue() bool { return f.Type == Numeric || f.Has(Sortable) }

// readValue sets v to the first value of a field that KeepsValue. Returning it would cost a third of a grouping's time.
func (x *Index) readValue(v *expr.Value, slot uint32, field int, now int64) {
	fx := &x.fields[field]
	if v.Kind, v.Num, v.Str = expr.Absent, 0, ""; x.fieldExpired(slot, field, now) {
		return
	}
	if s := fx.text(slot); s != nil {
		v.Kind, v.Str = expr.String, *s
	} else if n, ok := fx.number(slot); ok {
		v.Kind, v.Num = expr.Number, n
	}
}
