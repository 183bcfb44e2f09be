// The memory layout of nodes.

package vector

import (
	"math/bits"
	"unsafe"

	"github.com/cachesrv/cachesrv/core/arena"
)

// A node is one fixed-size record, so that a search finds its links next to the vector that it has just read:
//
//	the padded vector
//	header
//	the link list of layer 0: a count and room for 2M slots, 32 bits each
//
// The lists of higher layers are in a block of their own. Records are grouped in chunks of a power of two, which a
// table refers to. Only the last chunk may be shorter.
type header struct {
	scale, norm float32
	label       uint64
	upper       uint64 // the level, above the arena.Ref of the higher layers' lists
}

const (
	headerBytes = int(unsafe.Sizeof(header{}))
	chunkBytes  = 128 << 10 // at most, unless one record is longer
)

func (h *header) level() int          { return int(h.upper >> arena.RefBits) }
func (h *header) upperRef() arena.Ref { return arena.Ref(h.upper & (1<<arena.RefBits - 1)) }

func (h *header) setUpper(level int, r arena.Ref) { h.upper = uint64(level)<<arena.RefBits | uint64(r) }

// records locates nodes. It is valid until the table moves.
type records struct {
	options Options
	base    unsafe.Pointer // of the arena
	chunks  []arena.Ref    // aliases the table
	shift   uint           // log2 of the records in a full chunk
	stride  int
	padded  int // bytes of a vector
}

func newRecords(o Options) records {
	r := records{options: o, padded: o.paddedBytes()}
	r.stride = roundUp(r.padded+headerBytes+r.listBytes(), 8)
	r.shift = uint(bits.Len(uint(max(chunkBytes/r.stride, 1))) - 1)
	return r
}

func (r *records) maxLinks() int  { return 2 * r.options.M }
func (r *records) listBytes() int { return 4 + 4*r.maxLinks() }

func (r *records) at(slot uint32) *byte {
	shift := r.shift & 31
	return (*byte)(unsafe.Add(r.base, int(r.chunks[slot>>shift])+int(slot&(1<<shift-1))*r.stride))
}

func (r *records) headerOf(record *byte) *header {
	return (*header)(unsafe.Add(unsafe.Pointer(record), r.padded))
}

func (r *records) header(slot uint32) *header { return r.headerOf(r.at(slot)) }

// list is a node's link list in a layer that it is part of: the count, then the slots and the unused room.
type list []uint32

func (r *records) list(slot uint32, layer int) list {
	h := r.header(slot)
	p := unsafe.Add(unsafe.Pointer(h), headerBytes)
	if layer > 0 {
		p = unsafe.Add(r.base, int(h.upperRef())+(layer-1)*r.listBytes())
	}
	return unsafe.Slice((*uint32)(p), 1+r.maxLinks())
}

func (l list) links() []uint32 { return l[1 : 1+l[0]] }
func (l list) full() bool      { return int(l[0]) == len(l)-1 }

func (l list) add(slot uint32) {
	l[0]++
	l[l[0]] = slot
}

// replace reports whether the list had old.
func (l list) replace(old, slot uint32) bool {
	for i, s := range l.links() {
		if s == old {
			l[1+i] = slot
			return true
		}
	}
	return false
}

func (l list) remove(slot uint32) {
	if l.replace(slot, l[l[0]]) {
		l[0]--
	}
}

// Label is the owner's number for the node in a slot.
func (r *records) Label(slot uint32) uint64 { return r.header(slot).label }

// SetLabel changes it.
func (r *records) SetLabel(slot uint32, label uint64) { r.header(slot).label = label }

// Level is the highest layer that a node is part of.
func (r *records) Level(slot uint32) int { return r.header(slot).level() }

// Links are a node's neighbours in a layer up to its level. They alias the arena until the next change.
func (r *records) Links(slot uint32, layer int) []uint32 { return r.list(slot, layer).links() }

// Vector is a node's vector. It aliases the arena until the next change.
func (r *records) Vector(slot uint32) Vector {
	h := r.header(slot)
	return Vector{unsafe.Slice(r.at(slot), r.padded), h.scale, h.norm}
}

// setVector also takes a vector without padding.
func (r *records) setVector(slot uint32, v Vector) {
	data, h := unsafe.Slice(r.at(slot), r.padded), r.header(slot)
	clear(data[copy(data, v.Data):])
	h.scale, h.norm = v.Scale, v.Norm
}

// Options are what the graph was made with.
func (r *records) Options() Options { return r.options }
