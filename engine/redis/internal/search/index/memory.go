// Memory: the arena, and the arrays and columns that an index keeps in it.

package index

import (
	"errors"
	"runtime"
	"sync"
	"unsafe"

	"github.com/cachesrv/cachesrv/core/arena"
)

var errNoMemory = errors.New("the memory for indexes is exhausted")

// Memory is shared by the indexes of one server.
type Memory struct {
	Capacity int64                 // of the arena
	Count    func(all, heap int64) // is called with each change of the memory in use, and of the part on the Go heap

	mu    sync.Mutex
	arena *arena.Arena
}

// open returns the arena. It is unmapped once no index can refer to it, which may be after the server has closed: the
// graphs are saved in the memory file then.
func (m *Memory) open() (*arena.Arena, error) {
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

// account counts the memory of one kind of structure.
type account struct {
	arena        *arena.Arena
	inArena      int64 // exact
	onHeap       int64 // estimated; TestMemoryEstimate compares it with the real figure
	freedInArena int64 // since free pages were last returned to the system
}

func (a *account) bytes() int64 { return a.inArena + a.onHeap }

// array is a slice in the arena. T has no pointers.
type array[T any] struct {
	ref      arena.Ref
	len, cap uint32
}

func sizeOf[T any](n int) int {
	var item T
	return n * int(unsafe.Sizeof(item))
}

// items is valid until the capacity changes, and only while the index is locked.
func (s array[T]) items(a *account) []T {
	if s.len == 0 {
		return nil
	}
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(a.arena.Bytes(s.ref, sizeOf[T](int(s.len)))))), s.len)
}

// move copies the items into a block for a capacity that is at least their number. It reports false, and changes
// nothing, if the arena is full.
func (s *array[T]) move(a *account, capacity int) bool {
	size := arena.SizeOf(sizeOf[T](capacity))
	next := array[T]{len: s.len, cap: uint32(size / sizeOf[T](1))}
	if next.ref = a.arena.Alloc(sizeOf[T](int(next.cap)), arena.Fixed); next.ref == 0 {
		return false
	}
	a.inArena += int64(size)
	copy(next.items(a), s.items(a))
	s.free(a)
	*s = next
	return true
}

func (s *array[T]) free(a *account) {
	if size := sizeOf[T](int(s.cap)); size > 0 {
		a.arena.Free(s.ref, size)
		a.inArena -= int64(arena.SizeOf(size))
		a.freedInArena += int64(arena.SizeOf(size))
	}
	*s = array[T]{}
}

// grow makes room for n more items, and for some spare ones up to a capacity of limit.
func (s *array[T]) grow(a *account, n, limit int) bool {
	need := int(s.len) + n
	return need <= int(s.cap) || s.move(a, max(need, min(need+need/3, limit)))
}

// replace puts items in the place of those from start to end. The capacity suffices.
func (s *array[T]) replace(a *account, start, end int, with ...T) {
	old := s.items(a)
	s.len = uint32(len(old) - (end - start) + len(with))
	items := s.items(a)
	copy(items[start+len(with):], old[end:])
	copy(items[start:], with)
}

// push appends items. The capacity suffices.
func (s *array[T]) push(a *account, items ...T) {
	s.len += uint32(len(items))
	copy(s.items(a)[int(s.len)-len(items):], items)
}

// trim gives back the capacity of an array that is less than half full, if the arena has a smaller block.
func (s *array[T]) trim(a *account) {
	if s.len < s.cap/2 && sizeOf[T](int(s.cap)) > 32 {
		s.move(a, int(s.len+s.len/4)+1)
	}
}

// column has a value for each slot, which is zero until it is set. It grows by chunks, so a write never copies much.
type column[T any] struct {
	memory *account
	chunks []array[T]
}

const chunkSlots = 1024

// at returns the value of a slot, or nil if none has been stored near it.
func (c *column[T]) at(slot uint32) *T {
	if i := int(slot / chunkSlots); i < len(c.chunks) && slot%chunkSlots < c.chunks[i].len {
		return &c.chunks[i].items(c.memory)[slot%chunkSlots]
	}
	return nil
}

// extend is at for a caller that stores a value. It returns nil if the arena is full.
func (c *column[T]) extend(slot uint32) *T {
	for int(slot/chunkSlots) >= len(c.chunks) {
		c.chunks = append(c.chunks, array[T]{})
	}
	chunk := &c.chunks[slot/chunkSlots]
	if old, need := chunk.len, slot%chunkSlots+1; need > old {
		if !chunk.grow(c.memory, int(need-old), chunkSlots) {
			return nil
		}
		chunk.len = need
		clear(chunk.items(c.memory)[old:])
	}
	return c.at(slot)
}

func (c *column[T]) free() {
	for i := range c.chunks {
		c.chunks[i].free(c.memory)
	}
	c.chunks = nil
}
