// Index: adding and removing documents.

package index

import (
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/RoaringBitmap/roaring/v2"
	"github.com/google/btree"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// Estimates of heap memory in bytes, which TestMemoryEstimate compares with the real figures.
const (
	indexBytes    = 1024
	fieldBytes    = 512
	documentBytes = 192 // with its entries in docs and byKey
	valueBytes    = 32
	tokenBytes    = 8
	postingBytes  = 3
	numberBytes   = 32
	termBytes     = 128
	expiryBytes   = 256
)

// Memory is shared by the indexes of one server.
type Memory struct {
	Capacity int64                 // of the arena for vectors
	Count    func(all, heap int64) // is called with each change of the memory in use, and of the part on the Go heap

	mu    sync.Mutex
	arena *arena.Arena
}

// vectors returns the arena. It is unmapped once no index can refer to it, which may be after the server has closed:
// the graphs are saved in the memory file then.
func (m *Memory) vectors() (*arena.Arena, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.arena == nil {
		a, err := arena.New(m.Capacity)
		if err != nil {
			return nil, err
		}
		m.arena = a
		runtime.AddCleanup(m, (*arena.Arena).Close, a)
	}
	return m.arena, nil
}

// Index is the index of one Definition.
type Index struct {
	def    atomic.Pointer[Definition]
	memory *Memory

	keysMu sync.RWMutex // guards byKey, which is changed with mu held too
	byKey  map[string]*Document

	mu       sync.RWMutex
	closed   bool
	seq      uint64
	docs     []*Document // by ID
	freeDocs []uint32
	all      *roaring.Bitmap
	reserved map[string]uint32 // keys that restored graphs refer to and that are not indexed yet, with their IDs

	words, stems *dictionary
	terms        []*term // by ID
	freeTerms    []uint32
	fields       []fieldIndex

	totalLength          float64
	records, tokens      int64
	heapBytes            int64 // of the documents and their postings
	counted, countedHeap int64 // what Memory.Count has been given
}

// fieldIndex has the structure that the field's type needs.
type fieldIndex struct {
	tags    *dictionary
	numbers *btree.BTreeG[number]
	vectors *vector.Index
	present *roaring.Bitmap // with IndexMissing
}

// New returns an empty index.
func New(def *Definition, memory *Memory) (*Index, error) {
	x := &Index{memory: memory, byKey: map[string]*Document{}, all: roaring.New(), words: newDictionary(), stems: newDictionary()}
	return x, x.Extend(def)
}

// Definition returns the current definition.
func (x *Index) Definition() *Definition { return x.def.Load() }

// Extend replaces the definition by one with more fields. Documents get them with their next Put.
func (x *Index) Extend(def *Definition) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	fields := x.fields
	for _, f := range def.Fields[len(fields):] {
		var fx fieldIndex
		switch f.Type {
		case Tag:
			fx.tags = newDictionary()
		case Numeric, Geo:
			fx.numbers = newNumberTree()
		case Vector:
			a, err := x.memory.vectors()
			if err == nil {
				fx.vectors, err = vector.NewIndex(a, f.Vector)
			}
			if err != nil {
				return err
			}
		}
		if f.Has(IndexMissing) {
			fx.present = roaring.New()
		}
		fields = append(fields, fx)
	}
	x.fields = fields
	x.def.Store(def)
	x.account()
	return nil
}

// Close frees the index. Running queries fail with ErrClosed, and it must not be changed any more.
func (x *Index) Close() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.closed {
		return
	}
	x.closed = true
	for _, fx := range x.fields {
		if fx.vectors != nil {
			fx.vectors.Free()
			x.memory.arena.Tidy()
		}
	}
	x.memory.Count(-x.counted, -x.countedHeap)
	x.counted, x.countedHeap = 0, 0
}

// account reports the change of the memory in use. mu is held.
func (x *Index) account() {
	var vectors int64
	n := indexBytes + x.heapBytes + x.words.bytes + x.stems.bytes
	for i := range x.fields {
		switch fx := &x.fields[i]; {
		case fx.tags != nil:
			n += fx.tags.bytes
		case fx.vectors != nil:
			vectors += fx.vectors.Bytes()
		}
		n += fieldBytes
	}
	if n != x.countedHeap || n+vectors != x.counted {
		x.memory.Count(n+vectors-x.counted, n-x.countedHeap)
		x.counted, x.countedHeap = n+vectors, n
	}
}

// Find returns the document of a key, or nil. It does not wait for the changes of other keys.
func (x *Index) Find(key []byte) *Document {
	x.keysMu.RLock()
	defer x.keysMu.RUnlock()
	return x.byKey[string(key)]
}

// IsCurrent reports whether a key has been indexed with all of the current fields.
func (x *Index) IsCurrent(key []byte) bool {
	doc := x.Find(key)
	return doc != nil && doc.fields == len(x.Definition().Fields)
}

// SetExpiry changes when a key expires, and reports whether it is indexed.
func (x *Index) SetExpiry(key []byte, at int64) bool {
	doc := x.Find(key)
	if doc != nil {
		doc.expireAt.Store(at)
	}
	return doc != nil
}

// Documents returns all documents, including those that have expired.
func (x *Index) Documents() []*Document {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(x.docs), func(d *Document) bool { return d == nil })
}

// label identifies the n-th vector that a document has in one field.
func label(id uint32, n int) uint64 { return uint64(n)<<32 | uint64(id) }

// Put adds or replaces the document of a key. After an error the key is not in the index.
func (x *Index) Put(in *Input) error {
	def := x.Definition()
	a, err := analyze(def, in)
	if err != nil {
		x.Remove([]byte(in.Key))
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	defer x.account()
	doc, old := a.doc, x.byKey[in.Key]
	if old != nil {
		doc.id, doc.Key = old.id, old.Key
		x.unlink(old)
	} else {
		doc.id = x.allocate(in.Key)
	}
	x.link(a)
	if old != nil { // only now, so that the terms which both versions have stay the same objects
		x.prune(old)
	}
	x.keysMu.Lock()
	x.byKey[doc.Key] = doc
	x.keysMu.Unlock()
	for i, fx := range x.fields {
		if fx.vectors == nil {
			continue
		}
		for n, v := range in.Fields[i].Vectors {
			if err := fx.vectors.Put(label(doc.id, n), v); err != nil {
				x.remove(doc)
				return fmt.Errorf("field %s: %w", def.Fields[i].Name, err)
			}
		}
		deleteVectors(fx.vectors, doc.id, len(in.Fields[i].Vectors))
	}
	return nil
}

// deleteVectors deletes a document's vectors from the n-th on.
func deleteVectors(vectors *vector.Index, id uint32, n int) {
	for vectors.Delete(label(id, n)) {
		n++
	}
}

// Remove removes the document of a key, if there is one.
func (x *Index) Remove(key []byte) {
	doc := x.Find(key)
	if doc == nil {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.remove(doc)
	x.account()
}

func (x *Index) remove(doc *Document) {
	x.unlink(doc)
	x.prune(doc)
	x.release(doc.id)
	x.keysMu.Lock()
	defer x.keysMu.Unlock()
	if delete(x.byKey, doc.Key); len(x.byKey) == 0 && len(x.reserved) == 0 { // the tables do not shrink otherwise
		x.byKey, x.docs, x.freeDocs, x.terms, x.freeTerms = map[string]*Document{}, nil, nil, nil, nil
	}
}

func (x *Index) allocate(key string) uint32 {
	if id, ok := x.reserved[key]; ok {
		delete(x.reserved, key)
		return id
	}
	return takeID(&x.docs, &x.freeDocs)
}

// takeID returns an unused position of table.
func takeID[T any](table *[]*T, free *[]uint32) uint32 {
	if n := len(*free) - 1; n >= 0 {
		id := (*free)[n]
		*free = (*free)[:n]
		return id
	}
	*table = append(*table, nil)
	return uint32(len(*table) - 1)
}

// release deletes the vectors of an ID and makes it available.
func (x *Index) release(id uint32) {
	for _, fx := range x.fields {
		if fx.vectors != nil {
			deleteVectors(fx.vectors, id, 0)
		}
	}
	x.freeDocs = append(x.freeDocs, id)
}

// link adds a document to all structures but those of vectors.
func (x *Index) link(a *analysis) {
	doc := a.doc
	ids := make([]uint32, len(a.terms))
	for i, key := range a.terms {
		t, created := x.dictionaryOf(key.stem).intern(key.text)
		if created {
			t.id, t.stem = takeID(&x.terms, &x.freeTerms), key.stem
			x.terms[t.id] = t
		}
		t.add(doc.id)
		ids[i] = t.id
	}
	for i, t := range doc.tokens {
		doc.tokens[i] = token(ids[t.term()])<<32 | token(uint32(t))
	}
	slices.Sort(doc.tokens)
	bytes := documentBytes + len(doc.Key) + cap(doc.values)*valueBytes + len(doc.tokens)*tokenBytes + len(ids)*postingBytes
	x.records += int64(len(ids))
	for i := range doc.values {
		v, fx := &doc.values[i], &x.fields[doc.values[i].field]
		if fx.present != nil {
			fx.present.Add(doc.id)
		}
		switch {
		case !v.indexed:
			bytes += len(v.text)
			continue
		case fx.tags != nil:
			t, _ := fx.tags.intern(v.text)
			t.add(doc.id)
			v.text = t.text
			bytes += postingBytes
		default:
			fx.numbers.ReplaceOrInsert(number{v.number, doc.id})
			bytes += numberBytes
		}
		x.records++
	}
	if doc.rare != nil {
		bytes += expiryBytes
	}
	if payload := doc.Payload(); payload != nil {
		bytes += len(*payload)
	}
	x.seq++
	doc.seq, doc.bytes, x.docs[doc.id] = x.seq, int64(bytes), doc
	x.all.Add(doc.id)
	x.count(doc, 1)
}

func (x *Index) count(doc *Document, sign int64) {
	x.heapBytes += sign * doc.bytes
	x.tokens += sign * int64(len(doc.tokens))
	x.totalLength += float64(sign) * float64(doc.length)
}

func (x *Index) dictionaryOf(stem bool) *dictionary {
	if stem {
		return x.stems
	}
	return x.words
}

// eachTerm yields the IDs of the document's words and stems.
func (d *Document) eachTerm(yield func(uint32) bool) {
	for i, t := range d.tokens {
		if (i == 0 || d.tokens[i-1].term() != t.term()) && !yield(t.term()) {
			return
		}
	}
}

// unlink undoes link, but leaves empty terms to prune.
func (x *Index) unlink(doc *Document) {
	for id := range doc.eachTerm {
		x.terms[id].remove(doc.id)
		x.records--
	}
	for _, v := range doc.values {
		fx := &x.fields[v.field]
		if fx.present != nil {
			fx.present.Remove(doc.id)
		}
		switch {
		case !v.indexed:
			continue
		case fx.tags != nil:
			fx.tags.find(v.text).remove(doc.id)
		default:
			fx.numbers.Delete(number{v.number, doc.id})
		}
		x.records--
	}
	doc.replaced.Store(true)
	x.docs[doc.id] = nil
	x.all.Remove(doc.id)
	x.count(doc, -1)
}

// prune removes the terms that only an unlinked document had.
func (x *Index) prune(doc *Document) {
	for id := range doc.eachTerm {
		if t := x.terms[id]; x.dictionaryOf(t.stem).prune(t) {
			x.terms[id], x.freeTerms = nil, append(x.freeTerms, id)
		}
	}
	for _, v := range doc.values {
		if tags := x.fields[v.field].tags; tags != nil && v.indexed {
			tags.prune(tags.find(v.text))
		}
	}
}

// Stats are the counts of an index, and its memory in bytes.
type Stats struct {
	Documents, Terms, Records, Tokens int64
	Writes                            int64
	Bytes, VectorBytes                int64
	PostingBytes, TokenBytes          int64
	DocumentBytes, TagBytes           int64
	DictionaryBytes                   int64
}

// Stats returns the current figures.
func (x *Index) Stats() Stats {
	x.mu.RLock()
	defer x.mu.RUnlock()
	s := Stats{Documents: int64(len(x.byKey)), Terms: int64(x.words.tree.Len() + x.stems.tree.Len()), Records: x.records,
		Tokens: x.tokens, Writes: int64(x.seq), Bytes: x.counted, PostingBytes: x.records * postingBytes,
		TokenBytes: x.tokens * tokenBytes, DictionaryBytes: x.words.bytes + x.stems.bytes}
	s.DocumentBytes = x.heapBytes - s.PostingBytes - s.TokenBytes
	for _, fx := range x.fields {
		switch {
		case fx.vectors != nil:
			s.VectorBytes += fx.vectors.Bytes()
		case fx.tags != nil:
			s.TagBytes += fx.tags.bytes
		}
	}
	return s
}
