// A graph's blocks: growing and shrinking, its root, and freeing, compacting and copying it.

package vector

import (
	"encoding/binary"
	"math/bits"
	"unsafe"

	"github.com/cachesrv/cachesrv/core/arena"
)

// RootBytes is what Encode writes and Open reads.
const RootBytes = 40

// Encode writes the graph's root.
func (g *Graph) Encode(root []byte) {
	le, o := binary.LittleEndian, g.options
	le.PutUint64(root, uint64(g.bytes))
	le.PutUint64(root[8:], uint64(g.table))
	le.PutUint32(root[16:], uint32(g.n))
	le.PutUint32(root[20:], uint32(g.capacity))
	le.PutUint32(root[24:], g.entry)
	appendOptions(root[28:28:RootBytes], o)
}

// Open makes a graph of its root.
func Open(a *arena.Arena, root []byte) Graph {
	le := binary.LittleEndian
	g := New(a, decodeOptions(root[28:]))
	g.bytes, g.n, g.entry = int64(le.Uint64(root)), int(le.Uint32(root[16:])), le.Uint32(root[24:])
	g.locate(arena.Ref(le.Uint64(root[8:])), int(le.Uint32(root[20:])))
	return g
}

const optionsBytes = 12

func appendOptions(b []byte, o Options) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(o.Dim))
	b = binary.LittleEndian.AppendUint32(b, uint32(o.EFConstruction))
	b = binary.LittleEndian.AppendUint16(b, uint16(o.M))
	return append(b, byte(o.Type), byte(o.Metric))
}

func decodeOptions(b []byte) Options {
	le := binary.LittleEndian
	return Options{Dim: int(le.Uint32(b)), EFConstruction: int(le.Uint32(b[4:])), M: int(le.Uint16(b[8:])), Type: Type(b[10]), Metric: Metric(b[11])}
}

// Bytes is the memory of all blocks, rounding included.
func (g *Graph) Bytes() int64 { return g.bytes }

func (g *Graph) alloc(n int) arena.Ref {
	r := g.a.Alloc(n, arena.Movable)
	if r != 0 {
		g.bytes += int64(arena.SizeOf(n))
	}
	return r
}

func (g *Graph) free(r arena.Ref, n int) {
	if n > 0 {
		g.a.Free(r, n)
		g.bytes -= int64(arena.SizeOf(n))
	}
}

// locate adopts a table that holds the chunks for a capacity.
func (g *Graph) locate(table arena.Ref, capacity int) {
	g.table, g.capacity, g.chunks = table, capacity, nil
	if capacity > 0 {
		p := unsafe.Pointer(&g.a.Bytes(table, g.tableBytes(capacity))[0])
		g.base, g.chunks = unsafe.Add(p, -int(table)), unsafe.Slice((*arena.Ref)(p), g.chunkCount(capacity))
	}
}

func (r *records) chunkCount(capacity int) int { return (capacity + 1<<r.shift - 1) >> r.shift }

func (r *records) tableBytes(capacity int) int {
	if capacity == 0 {
		return 0
	}
	return 8 << bits.Len(uint(r.chunkCount(capacity)-1))
}

// chunkSize is the bytes of chunk i at a capacity, 0 if there is no such chunk.
func (r *records) chunkSize(i, capacity int) int {
	return max(0, min(capacity-i<<r.shift, 1<<r.shift)) * r.stride
}

// spare is how many unused slots a graph of n nodes gets when it is resized.
func (r *records) spare(n int) int { return min(max(n/8, 1), 1<<r.shift) }

// capacityFor is the capacity that leaves room for a node after the first n.
func (r *records) capacityFor(n int) int { return min(n+r.spare(n), (n>>r.shift+1)<<r.shift) }

// Growth is about how many bytes the next Add allocates.
func (g *Graph) Growth() int64 {
	if g.n < g.capacity {
		return 0
	}
	return int64(g.capacityFor(g.n)-g.capacity) * int64(g.stride)
}

// MaxBytes is an upper bound of the memory of a graph that is loaded with n nodes, whose levels add up to levels.
func (o Options) MaxBytes(n, levels int) int64 {
	r := newRecords(o)
	capacity := r.capacityFor(n)
	blocks := int64(capacity)*int64(r.stride) + int64(r.tableBytes(capacity)) + int64(levels)*int64(r.listBytes()+8)
	return blocks + blocks/8 + 32
}

// resize changes the capacity, which must hold all nodes, by one chunk at most if it grows. It reports false, and
// changes nothing, if the arena is full.
func (g *Graph) resize(capacity int) bool {
	if capacity == 0 {
		g.dropChunks(0)
		g.free(g.table, g.tableBytes(g.capacity))
		g.locate(0, 0)
		return true
	}
	last, table := g.chunkCount(capacity)-1, g.table
	oldSize, size := g.chunkSize(last, g.capacity), g.chunkSize(last, capacity)
	oldTableBytes, tableBytes := g.tableBytes(g.capacity), g.tableBytes(capacity)
	chunk := g.alloc(size)
	if chunk == 0 {
		return false
	}
	if tableBytes != oldTableBytes {
		if table = g.alloc(tableBytes); table == 0 {
			g.free(chunk, size)
			return false
		}
	}
	if oldSize > 0 {
		copy(g.a.Bytes(chunk, size), g.a.Bytes(g.chunks[last], oldSize))
	}
	g.dropChunks(last)
	old, oldTable := g.chunks, g.table
	g.locate(table, capacity)
	if table != oldTable {
		copy(g.chunks, old)
		g.free(oldTable, oldTableBytes)
	}
	g.chunks[last] = chunk
	return true
}

func (g *Graph) dropChunks(from int) {
	for i := from; i < len(g.chunks); i++ {
		g.free(g.chunks[i], g.chunkSize(i, g.capacity))
	}
}

// push appends a node without links. It reports false, and changes nothing, if the arena is full.
func (g *Graph) push(label uint64, v Vector, level int) bool {
	var upper arena.Ref
	if level > 0 {
		if upper = g.alloc(level * g.listBytes()); upper == 0 {
			return false
		}
	}
	if g.n == MaxLen || g.n == g.capacity && !g.resize(g.capacityFor(g.n)) {
		g.free(upper, level*g.listBytes())
		return false
	}
	slot := uint32(g.n)
	g.n++
	g.setVector(slot, v)
	g.SetLabel(slot, label)
	g.header(slot).setUpper(level, upper)
	for layer := range level + 1 {
		g.list(slot, layer)[0] = 0
	}
	return true
}

func (g *Graph) freeUpper(slot uint32) {
	h := g.header(slot)
	g.free(h.upperRef(), h.level()*g.listBytes())
}

// shrink releases unused slots. If the arena has no room for the shorter chunk, the next deletion tries again.
func (g *Graph) shrink() {
	if g.n == 0 {
		g.resize(0)
	} else if g.capacity-g.n > 2*g.spare(g.n) {
		g.resize(g.capacityFor(g.n))
	}
}

// FreeStep frees about budget nodes, and reports whether nothing is left. Until then only another step may follow.
func (g *Graph) FreeStep(budget int) (done bool) {
	for ; budget > 0 && g.n > 0; budget-- {
		g.n--
		g.freeUpper(uint32(g.n))
	}
	g.shrink()
	return g.n == 0
}

// Compact moves the blocks of about budget nodes out of evacuated spans. 0 starts and ends the iteration.
func (g *Graph) Compact(from uint64, budget int) (next uint64, moved int) {
	move := func(r arena.Ref, n int) arena.Ref {
		if n == 0 || !g.a.Evacuating(r) {
			return r
		}
		to := g.alloc(n)
		if to == 0 {
			return r
		}
		copy(g.a.Bytes(to, n), g.a.Bytes(r, n))
		g.free(r, n)
		moved++
		return to
	}
	if from == 0 && g.capacity > 0 {
		g.locate(move(g.table, g.tableBytes(g.capacity)), g.capacity)
		last := len(g.chunks) - 1 // full chunks are spans of their own, which are never evacuated
		g.chunks[last] = move(g.chunks[last], g.chunkSize(last, g.capacity))
	}
	for next = from; next < uint64(g.n); next++ {
		if budget--; budget < 0 && next > from {
			return next, moved
		}
		h := g.header(uint32(next))
		h.setUpper(h.level(), move(h.upperRef(), h.level()*g.listBytes()))
	}
	return 0, moved
}

// Clone copies the graph. It reports false, and keeps nothing, if the arena is full.
func (g *Graph) Clone() (Graph, bool) {
	out := New(g.a, g.options)
	for slot := range uint32(g.n) {
		if !out.push(g.Label(slot), g.Vector(slot), g.Level(slot)) {
			out.FreeStep(MaxLen)
			return Graph{}, false
		}
		for layer := range g.Level(slot) + 1 {
			copy(out.list(slot, layer), g.list(slot, layer))
		}
	}
	out.entry = g.entry
	return out, true
}
