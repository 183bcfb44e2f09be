// Top-K values in snapshots and DUMP payloads.

package topk

import (
	"cmp"
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

var moduleType = rdb.ModuleType{Name: "TopK-TYPE", Version: 0}

// Offsets in a serialized heap entry. Redis writes a pointer at storedRandom and ignores it when it loads. In the first
// entry, that field carries the state of the random number generator, for which any value will do.
const (
	storedFingerprint = 0
	storedLength      = 4
	storedRandom      = 8
	storedCount       = 16
	storedSize        = 24
)

func save(_ *command.Context, w *rdb.Writer, it core.Item) {
	t := keeper(it.Value())
	w.BeginModule(moduleType)
	w.ModuleUint(uint64(t.k()))
	w.ModuleUint(uint64(t.width()))
	w.ModuleUint(uint64(t.depth()))
	w.ModuleDouble(t.decay())
	w.ModuleText(t.table())
	b := make([]byte, t.k()*storedSize)
	for i := range t.k() {
		e, stored := t.entry(i), b[i*storedSize:]
		sketch.PutU32(stored, storedFingerprint, e.fingerprint())
		sketch.PutU32(stored, storedLength, uint32(len(t.name(e))))
		sketch.PutU32(stored, storedCount, e.count())
	}
	sketch.PutU64(b, storedRandom, sketch.U64(t, atRandom))
	w.ModuleText(b)
	for i := range t.k() {
		b = append(append(b[:0], t.name(t.entry(i))...), 0)
		w.ModuleText(b)
	}
	w.EndModule()
}

// payload is what precedes the k names, each of which ends in a zero byte.
type payload struct {
	k, width, depth uint64
	decay           float64
	table, heap     rdb.Text
}

// decode returns the length of the keeper without its names.
func decode(f *rdb.Reader) (p payload, size int, err error) {
	if f.Module != moduleType {
		return p, 0, sketch.ErrVersion
	}
	p = payload{f.Uint(), f.Uint(), f.Uint(), f.Double(), f.Text(), f.Text()}
	size, err = sizeOf(p.k, p.width, p.depth)
	switch {
	case err != nil:
	case p.k == 0 || p.width == 0 || p.depth == 0 || !validDecay(p.decay):
		err = errors.New("a parameter is out of range")
	case uint64(p.table.Len()) != p.width*p.depth*cellSize || uint64(p.heap.Len()) != p.k*storedSize:
		err = errors.New("the table or the heap has the wrong size")
	}
	return p, size, cmp.Or(f.Err(), err)
}

func check(f *rdb.Reader) (int64, error) {
	p, size, err := decode(f)
	if err != nil {
		return 0, err
	}
	for range p.k {
		name := f.Bytes()
		if len(name) == 0 || name[len(name)-1] != 0 {
			return 0, cmp.Or(f.Err(), errors.New("an item is not terminated"))
		}
		if size += len(name) - 1; size > sketch.MaxSize {
			return 0, sketch.ErrTooLarge
		}
	}
	return int64(size), nil
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	f := d.Fields()
	p, size, err := decode(f)
	if err != nil {
		return err
	}
	var names []byte
	ends := make([]int, p.k+1)
	for i := range p.k {
		name := f.Bytes()
		names = append(names, name[:len(name)-1]...)
		ends[i+1] = len(names)
	}
	b, err := sketch.Allocate(c, k, id, size+len(names))
	if err != nil {
		return err
	}
	t, heap := keeper(b), make([]byte, p.heap.Len())
	t.format(p.k, p.width, p.depth, p.decay)
	p.table.Fill(t.table())
	p.heap.Fill(heap)
	sketch.PutU64(t, atRandom, sketch.U64(heap, storedRandom))
	for i := range t.k() {
		// The stored length is not used: Redis cuts a name at its first zero byte, but stores the full length.
		stored := heap[i*storedSize:]
		t.entry(i).set(sketch.U32(stored, storedFingerprint), sketch.U32(stored, storedCount))
		t.setName(t.entry(i), names[ends[i]:ends[i+1]])
	}
	return nil
}
