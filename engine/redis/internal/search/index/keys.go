// The table of keys. It has no pointers, so it costs the garbage collector nothing.

package index

import (
	"hash/maphash"
	"sync"
	"unsafe"
)

// keyTable finds the slot of a key. The keys themselves are in the records of their documents.
type keyTable struct {
	mu    sync.RWMutex      // guards first, which is changed with Index.mu held too
	first map[uint32]uint32 // from a hash to 1 + a slot, whose document links to the others with that hash
}

func (t *keyTable) clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.first = nil
}

const keyBytes = 16 // on the heap

var keySeed = maphash.MakeSeed()

func hashOf(key string) uint32 { return uint32(maphash.String(keySeed, key)) }

// view returns bytes as a string, for a callee that does not keep it.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// key returns that of a slot's document. It is valid while the index is locked.
func (x *Index) key(slot uint32) []byte {
	doc := x.docs.at(slot)
	return doc.record.items(&x.documentMemory)[:doc.keyLength]
}

// find returns the slot of a key.
func (x *Index) find(key string) (slot uint32, ok bool) {
	next := x.keys.first[hashOf(key)]
	for next != 0 && string(x.key(next-1)) != key {
		next = x.docs.at(next - 1).sameHash
	}
	return next - 1, next != 0
}

// mayHave is false for nearly all keys that are not indexed. It does not wait for the changes of other keys.
func (x *Index) mayHave(key []byte) bool {
	x.keys.mu.RLock()
	defer x.keys.mu.RUnlock()
	return x.keys.first[hashOf(view(key))] != 0
}

func (x *Index) linkKey(slot uint32, doc *document) {
	x.keys.mu.Lock()
	defer x.keys.mu.Unlock()
	if x.keys.first == nil {
		x.keys.first = map[uint32]uint32{}
	}
	hash := hashOf(view(x.key(slot)))
	doc.sameHash, x.keys.first[hash] = x.keys.first[hash], slot+1
	x.documentMemory.onHeap += keyBytes
}

func (x *Index) unlinkKey(slot uint32, doc *document) {
	x.keys.mu.Lock()
	defer x.keys.mu.Unlock()
	hash := hashOf(view(x.key(slot)))
	switch next := x.keys.first[hash]; {
	case next != slot+1:
		for x.docs.at(next-1).sameHash != slot+1 {
			next = x.docs.at(next - 1).sameHash
		}
		x.docs.at(next - 1).sameHash = doc.sameHash
	case doc.sameHash != 0:
		x.keys.first[hash] = doc.sameHash
	default:
		delete(x.keys.first, hash)
	}
	x.documentMemory.onHeap -= keyBytes
}

// Has reports whether a key is indexed.
func (x *Index) Has(key []byte) bool { return x.row(key).id != 0 }

// IsCurrent reports whether a key has been indexed with all of the current fields, and since the last Outdate.
func (x *Index) IsCurrent(key []byte) bool {
	doc := x.row(key)
	return uint64(doc.id) > x.outdated.Load() && int(doc.fields) == len(x.Definition().Fields)
}

// BytesOf estimates the memory that the index spends on a key, 0 if it has no document for it.
func (x *Index) BytesOf(key []byte) int64 { return int64(x.row(key).bytes) }

// row returns a copy of a key's document, or an empty one.
func (x *Index) row(key []byte) document {
	if !x.mayHave(key) {
		return document{}
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	if slot, ok := x.find(view(key)); ok {
		return *x.docs.at(slot)
	}
	return document{}
}

// Keys returns all keys, including those that have expired.
func (x *Index) Keys() []string {
	x.mu.RLock()
	defer x.mu.RUnlock()
	keys := make([]string, 0, x.ids.len)
	for leaf := range x.ids.leaves {
		for _, p := range x.ids.pairs(leaf) {
			keys = append(keys, string(x.key(uint32(p.value))))
		}
	}
	return keys
}
