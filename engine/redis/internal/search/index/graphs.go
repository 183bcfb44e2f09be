// Saving HNSW graphs, so that a restart does not have to build them again.

package index

import (
	"encoding/binary"
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// Saved graphs are only a head start: each key is Put again after loading, which keeps a vector's links if it is
// unchanged. They therefore need not be from the same moment as the keys.
//
// The format is a version byte, the number of keys, each key's slot and name, and then for each graph the field's position
// and the vector index. Numbers are varints, but for the eight bytes of a graph's length.
const graphsVersion = 1

var errGraphs = errors.New("invalid saved graph")

// SaveGraphs returns a copy of the graphs, or nil if there are none. Writers wait meanwhile.
func (x *Index) SaveGraphs() []byte {
	x.mu.RLock()
	defer x.mu.RUnlock()
	var size int64
	for _, fx := range x.fields {
		if fx.hasGraph() {
			size += fx.vectors.Bytes()
		}
	}
	if x.closed || size == 0 {
		return nil
	}
	b := append(make([]byte, 0, size+int64(64*len(x.slots.items))), graphsVersion)
	b = binary.AppendUvarint(b, uint64(x.ids.len+len(x.reserved)))
	appendKey := func(key string, id uint32) {
		b = append(binary.AppendUvarint(binary.AppendUvarint(b, uint64(id)), uint64(len(key))), key...)
	}
	for slot := range x.slots.items {
		if doc := x.docs.at(uint32(slot)); doc != nil && doc.id != 0 {
			appendKey(view(x.key(uint32(slot))), uint32(slot))
		}
	}
	for key, id := range x.reserved {
		appendKey(key, id)
	}
	for i, fx := range x.fields {
		if fx.hasGraph() {
			b = binary.LittleEndian.AppendUint64(binary.AppendUvarint(b, uint64(i)), 0)
			start := len(b)
			b = fx.vectors.Append(b)
			binary.LittleEndian.PutUint64(b[start-8:], uint64(len(b)-start))
		}
	}
	return b
}

func (fx fieldIndex) hasGraph() bool {
	return fx.vectors != nil && fx.vectors.Options().M > 0 && fx.vectors.Len() > 0
}

// LoadGraphs restores what SaveGraphs has returned, which is not trusted, into a new index. After an error, some graphs
// may be missing. Call DropUnclaimed once all keys have been Put.
func (x *Index) LoadGraphs(b []byte) error {
	x.mu.Lock()
	defer x.unlock()
	if len(b) == 0 || b[0] != graphsVersion || len(x.slots.items) > 0 {
		return errGraphs
	}
	b = b[1:]
	valid := true
	next := func() uint64 {
		n, size := binary.Uvarint(b)
		valid, b = valid && size > 0, b[max(size, 0):]
		return n
	}
	x.reserved = map[string]uint32{}
	slots := map[uint32]uint32{}
	for n := next(); n > 0; n-- {
		id, size := uint32(next()), next()
		if !valid || size > uint64(len(b)) {
			return errGraphs
		}
		key := string(b[:size])
		if _, twice := x.reserved[key]; twice {
			return errGraphs
		}
		slots[id] = x.slots.take()
		x.reserved[key], b = slots[id], b[size:]
	}
	for len(b) > 0 {
		field := next()
		if !valid || field >= uint64(len(x.fields)) || len(b) < 8 || binary.LittleEndian.Uint64(b) > uint64(len(b)-8) {
			return errGraphs
		}
		end := 8 + binary.LittleEndian.Uint64(b)
		if err := x.loadGraph(&x.fields[field], b[8:end], slots); err != nil {
			return err
		}
		b = b[end:]
	}
	return nil
}

func (x *Index) loadGraph(fx *fieldIndex, b []byte, slots map[uint32]uint32) error {
	if fx.vectors == nil || fx.vectors.Len() > 0 {
		return errGraphs
	}
	loaded, err := vector.LoadIndex(x.memory.arena, b)
	if err != nil {
		return err
	}
	valid := loaded.Options() == fx.vectors.Options()
	for l := range loaded.Labels() { // deleteVectors relies on a document's labels being consecutive
		valid = valid && (l>>32 == 0 || loaded.Has(l-1<<32))
	}
	if !valid {
		loaded.Free()
		return errGraphs
	}
	loaded.Relabel(func(old uint64) (uint64, bool) {
		id, ok := slots[uint32(old)]
		return label(id, int(old>>32)), ok
	})
	fx.vectors = loaded
	return nil
}

// DropUnclaimed deletes the restored vectors of up to limit keys that have not been Put, and reports whether none remain.
func (x *Index) DropUnclaimed(limit int) (done bool) {
	x.mu.Lock()
	defer x.unlock()
	for key, id := range x.reserved {
		if limit--; limit < 0 {
			return false
		}
		delete(x.reserved, key)
		x.release(id)
	}
	x.reserved = nil
	return true
}
