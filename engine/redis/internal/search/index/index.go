// Index: adding and removing keys, and counting memory.

package index

import (
	"fmt"
	"hash/crc32"
	"math"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// Estimates of heap memory in bytes.
const (
	indexBytes = 1024
	fieldBytes = 512
)

// Index is the index of one Definition.
type Index struct {
	def    atomic.Pointer[Definition]
	memory *Memory

	keys keyTable

	mu       sync.RWMutex
	closed   bool
	changes  uint64 // counts what invalidates the positions of iterators
	lastID   DocID
	outdated atomic.Uint64 // the last DocID before Outdate
	slots    table[struct{}]
	reserved map[string]uint32 // keys that restored graphs refer to and that are not indexed yet, with their slots
	docs     column[document]
	extras   map[uint32]*extras // by slot
	ids      tree               // the ID and slot of each document
	fields   []fieldIndex

	words, presence *dictionary
	terms           table[*term]
	unused          []*term // to prune at the end of a change, which may give them documents again

	pausedMu sync.Mutex            // guards paused; a leaf
	paused   map[*Matches]struct{} // the runs that have released the lock before their end

	timedKeys, timedFields    int // documents with a TTL, and with one of a field
	totalLength               float64
	limits                    limits  // of all documents, for a frequency of 1
	bestScore                 float32 // of any document
	postings, occurrenceBytes int64

	postingMemory, documentMemory, columnMemory account
	counted, countedHeap                        int64 // what Memory.Count has been given
}

// fieldIndex has the structures that the field's type and flags need.
type fieldIndex struct {
	tags      *dictionary
	numbers   tree           // the keyOf each number or geohash, and the ID of its document
	first     column[uint64] // the keyOf a document's first number or geohash
	multiples int            // documents with more than one number
	texts     []*string      // by slot, of a sortable field
	vectors   *vector.Index
	widest    float64 // of the shapes that it has had
}

// New returns an empty index.
func New(def *Definition, memory *Memory) (*Index, error) {
	a, err := memory.open()
	if err != nil {
		return nil, err
	}
	x := &Index{memory: memory, words: newSortedDictionary(), presence: &dictionary{}, paused: map[*Matches]struct{}{}}
	x.postingMemory.arena, x.documentMemory.arena, x.columnMemory.arena = a, a, a
	x.docs.memory, x.ids.memory = &x.documentMemory, &x.documentMemory
	x.resetTables()
	x.def.Store(def)
	return x, x.Extend(def)
}

// Definition returns the current definition.
func (x *Index) Definition() *Definition { return x.def.Load() }

// Extend replaces the definition by one with more fields or synonyms. Documents get them with their next Put.
func (x *Index) Extend(def *Definition) error {
	x.mu.Lock()
	defer x.unlock()
	fields := x.fields
	for _, f := range def.Fields[len(fields):] {
		fx := fieldIndex{numbers: tree{memory: &x.postingMemory}, first: column[uint64]{memory: &x.columnMemory}}
		switch f.Type {
		case Tag:
			fx.tags = newSortedDictionary()
		case Vector:
			var err error
			if fx.vectors, err = vector.NewIndex(x.memory.arena, f.Vector); err != nil {
				return err
			}
		}
		fields = append(fields, fx)
	}
	x.fields = fields
	x.def.Store(def)
	return nil
}

// Outdate makes IsCurrent false for all documents, until their next Put.
func (x *Index) Outdate() {
	x.mu.RLock()
	defer x.mu.RUnlock()
	x.outdated.Store(uint64(x.lastID))
}

func (x *Index) dictionary(kind termKind, field int) *dictionary {
	switch kind {
	case wordTerm, stemTerm:
		return x.words
	case presenceTerm:
		return x.presence
	}
	return x.fields[field].tags
}

// Close ends the use of the index, and takes its memory out of the count. Running queries fail with ErrClosed, and it
// must not be changed any more. Free must follow.
func (x *Index) Close() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.closed = true
	x.keys.clear()
	x.memory.Count(-x.counted, -x.countedHeap)
	x.counted, x.countedHeap = 0, 0
}

// Free returns the blocks of a closed index to the arena, which takes about 0.1 s for a million documents.
func (x *Index) Free() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, t := range x.terms.items {
		for t != nil && len(t.blocks) > 0 {
			t.dropBlock(&x.postingMemory, 0)
		}
	}
	for slot := range x.slots.items {
		if doc := x.docs.at(uint32(slot)); doc != nil {
			doc.record.free(&x.documentMemory)
		}
	}
	for _, fx := range x.fields {
		if fx.vectors != nil {
			fx.vectors.Free()
		}
	}
	x.resetTables()
	x.memory.arena.Tidy()
}

// resetTables frees the structures that do not shrink with the number of documents.
func (x *Index) resetTables() {
	for i := range x.fields {
		fx := &x.fields[i]
		fx.first.free()
		fx.numbers.free()
		x.columnMemory.onHeap -= int64(8 * len(fx.texts))
		fx.texts = nil
	}
	x.docs.free()
	x.ids.free()
	x.extras, x.limits, x.bestScore, x.totalLength = map[uint32]*extras{}, noLimits, 0, 0
	x.keys.clear()
}

// unlock ends a change, and reports the change of the memory in use.
func (x *Index) unlock() {
	defer x.mu.Unlock()
	if x.closed {
		return
	}
	x.changes++
	for _, t := range x.unused {
		x.prune(t)
	}
	x.unused = nil
	outside, heap := int64(0), indexBytes+x.words.bytes+x.presence.bytes+x.Definition().Synonyms.Bytes()
	for _, a := range [...]*account{&x.postingMemory, &x.documentMemory, &x.columnMemory} {
		outside, heap = outside+a.inArena, heap+a.onHeap
		if a.freedInArena > 16<<20 {
			a.freedInArena = 0
			a.arena.Tidy()
		}
	}
	for i := range x.fields {
		switch fx := &x.fields[i]; {
		case fx.tags != nil:
			heap += fx.tags.bytes
		case fx.vectors != nil:
			outside += fx.vectors.Bytes()
		}
		heap += fieldBytes
	}
	if heap != x.countedHeap || heap+outside != x.counted {
		x.memory.Count(heap+outside-x.counted, heap-x.countedHeap)
		x.counted, x.countedHeap = heap+outside, heap
	}
}

// SetExpiry changes when a key expires, and reports whether it is indexed.
func (x *Index) SetExpiry(key []byte, at int64) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	slot, ok := x.find(view(key))
	if ok {
		x.setExpiry(x.docs.at(slot), at)
	}
	return ok
}

// Put adds or replaces the document of a key. After an error the key is not in the index.
func (x *Index) Put(in *Input) error {
	def, a := x.Definition(), analyses.Get().(*analysis)
	defer a.release()
	if err := a.analyze(def, in); err != nil {
		x.Remove([]byte(in.Key))
		return err
	}
	insertions := x.prepareVectors(in)
	x.mu.Lock()
	defer x.unlock()
	slot, replaces := x.find(in.Key)
	if replaces {
		x.noteChange(slot, true)
		x.unlink(slot)
	} else {
		slot = x.allocate(in.Key)
	}
	err := errNoMemory
	if x.link(slot, def, in, a) {
		err = x.putVectors(slot, def, in, insertions)
	}
	if err != nil {
		x.remove(slot)
		return err
	}
	x.docs.at(slot).bytes = uint32(min(x.shareOf(slot, def, in, a), math.MaxInt32))
	return nil
}

func (x *Index) allocate(key string) uint32 {
	if slot, ok := x.reserved[key]; ok {
		delete(x.reserved, key)
		return slot
	}
	return x.slots.take()
}

// Remove removes the document of a key, if there is one.
func (x *Index) Remove(key []byte) {
	if !x.mayHave(key) {
		return
	}
	x.mu.Lock()
	defer x.unlock()
	if slot, ok := x.find(view(key)); ok {
		x.remove(slot)
	}
}

func (x *Index) remove(slot uint32) {
	x.noteChange(slot, false)
	x.unlink(slot)
	x.release(slot)
}

// release deletes the vectors of a slot and makes it available.
func (x *Index) release(slot uint32) {
	for i := range x.fields {
		if vectors := x.fields[i].vectors; vectors != nil {
			deleteVectors(vectors, slot, 0)
		}
	}
	if x.slots.release(slot); len(x.slots.items) == 0 {
		x.resetTables()
	}
}

// label identifies the n-th vector that a document has in one field.
func label(slot uint32, n int) uint64 { return uint64(n)<<32 | uint64(slot) }

// prepareVectors searches for the neighbors of a document's vectors, which is most of the cost of adding them to a
// graph. It needs only the read lock, so writers do it in parallel, and beside queries.
func (x *Index) prepareVectors(in *Input) (list []vector.Insertion) {
	for i := range in.Fields {
		for n, v := range in.Fields[i].Vectors {
			x.mu.RLock()
			slot, ok := x.find(in.Key)
			if !ok {
				slot, ok = x.reserved[in.Key]
			}
			if !ok {
				slot = uint32(len(x.slots.items)) // has no vectors
			}
			list = append(list, x.fields[i].vectors.Prepare(label(slot, n), v, label(crc32.ChecksumIEEE([]byte(in.Key)), n)))
			x.mu.RUnlock()
		}
	}
	return list
}

func (x *Index) putVectors(slot uint32, def *Definition, in *Input, insertions []vector.Insertion) error {
	for i := range in.Fields {
		vectors := x.fields[i].vectors
		if vectors == nil {
			continue
		}
		for n := range in.Fields[i].Vectors {
			if err := vectors.Insert(label(slot, n), insertions[0]); err != nil {
				return fmt.Errorf("field %s: %w", def.Fields[i].Name, err)
			}
			insertions = insertions[1:]
		}
		deleteVectors(vectors, slot, len(in.Fields[i].Vectors))
	}
	return nil
}

// deleteVectors deletes a document's vectors from the n-th on.
func deleteVectors(vectors *vector.Index, slot uint32, n int) {
	for vectors.Delete(label(slot, n)) {
		n++
	}
}

// Stats are the counts of an index, and its memory in bytes.
type Stats struct {
	Documents, Terms, Records int64
	Tokens                    int64 // words, each counted with the weight of its field
	Writes                    int64
	Bytes, VectorBytes        int64
	PostingBytes, TokenBytes  int64
	DocumentBytes, TagBytes   int64
	DictionaryBytes           int64
}

// Stats returns the current figures.
func (x *Index) Stats() Stats {
	x.mu.RLock()
	defer x.mu.RUnlock()
	s := Stats{Documents: int64(x.ids.len), Terms: int64(len(x.words.byText)), Records: x.postings,
		Tokens: int64(x.totalLength), Writes: int64(x.lastID), Bytes: x.counted,
		PostingBytes: x.postingMemory.bytes() - x.occurrenceBytes, TokenBytes: x.occurrenceBytes,
		DocumentBytes: x.documentMemory.bytes() + x.columnMemory.bytes(), DictionaryBytes: x.words.bytes}
	for _, t := range x.presence.byText {
		s.Records -= int64(t.documents)
	}
	for i := range x.fields {
		switch fx := &x.fields[i]; {
		case fx.vectors != nil:
			s.VectorBytes += fx.vectors.Bytes()
		case fx.tags != nil:
			s.TagBytes += fx.tags.bytes
		default:
			s.Records += int64(fx.numbers.len)
		}
	}
	return s
}
