// ring: the newest bytes of the stream, in blocks.

package changelog

import (
	"sort"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/internal/buffer"
)

// blockSize is the length of a block, unless a single command is longer. Two of them take turns while only the append-only file reads, and stay in the processor's cache.
const blockSize = 64 << 10

// block is a piece of the stream, cut between two commands. Bytes that are in data never change, so readers look at them without a lock; more are appended under the log's.
type block struct {
	from    uint64 // the offset where it begins
	data    []byte
	users   int  // readers that look at it: until they are gone it is not used again
	dropped bool // it is no part of the ring any more
	outside bool // its memory is not the collector's
}

func (b *block) end() uint64 { return b.from + uint64(len(b.data)) }

// ring belongs to a Log, and is guarded by its mu.
type ring struct {
	blocks []*block // the oldest first: a window that moves through array
	array  []*block
	tail   *block   // the last, even if blocks is empty
	spare  []*block // to be used again: all that lie outside of the Go heap, and one other
	long   *block   // the same, for commands that are longer than a block
	keep   uint64   // bytes that are kept even if nobody needs them
	taken  uint64   // how many bytes there are outside of the Go heap
	size   int      // of a block, if not blockSize: for tests

	pool buffer.Pool // memory of the blocks that spare and long have no place for; large values need many in a round
}

func (r *ring) blockSize() int {
	if r.size > 0 {
		return r.size
	}
	return blockSize
}

// first is the offset from which on the ring has everything.
func (r *ring) first() uint64 {
	if len(r.blocks) == 0 {
		return r.tail.end()
	}
	return r.blocks[0].from
}

// room gives the block to append n bytes to.
func (r *ring) room(l *Log, n int) *block {
	if b := r.tail; cap(b.data)-len(b.data) >= n {
		return b
	}
	return r.grow(l, n)
}

func (r *ring) grow(l *Log, n int) *block {
	end := r.tail.end()
	r.trim(l)
	b := r.again(n)
	if b == nil {
		size := r.blockSize()
		b = &block{data: r.pool.Get((n + size - 1) / size * size)}
	}
	b.from = end
	if len(r.blocks) == cap(r.blocks) {
		r.rewind()
	}
	r.blocks, r.tail = append(r.blocks, b), b
	l.spillLate = l.spill.late()
	return b
}

// again gives a block with room for n bytes that has been used before, if there is one.
func (r *ring) again(n int) (b *block) {
	if n > r.blockSize() {
		if b = r.long; b != nil && cap(b.data) >= n {
			r.long = nil
			return b
		}
		return nil
	}
	if last := len(r.spare) - 1; last >= 0 {
		b, r.spare = r.spare[last], r.spare[:last]
	}
	return b
}

// enlarge takes memory for a backlog. It lies outside of the Go heap, where the collector would let as much garbage gather beside it, and is kept.
func (r *ring) enlarge() {
	size := uint64(r.blockSize())
	if r.keep <= r.taken || r.size > 0 {
		return
	}
	more := (r.keep-r.taken+size-1)/size + 2
	memory := arena.Outside(int(more * size))
	for ; len(memory) > 0; memory = memory[size:] {
		r.spare = append(r.spare, &block{data: memory[:0:size], outside: true})
		r.taken += size
	}
}

// vacate returns the memory of the spare blocks to the system, after the backlog has shrunk. The last ones are used first,
// so the others stay untouched.
func (r *ring) vacate() {
	for _, b := range r.spare {
		if b.outside {
			arena.Vacate(b.data[:cap(b.data)])
		}
	}
}

// rewind has blocks begin at the front of array again, or of a longer one if it fills most of it.
func (r *ring) rewind() {
	n := len(r.blocks)
	if 2*n >= len(r.array) {
		r.array = make([]*block, max(8, 4*n))
	}
	copy(r.array, r.blocks)
	clear(r.array[n:])
	r.blocks = r.array[:n]
}

// trim drops the oldest blocks that nobody needs.
func (r *ring) trim(l *Log) {
	for need := l.needed(); len(r.blocks) > 0 && r.blocks[0].end() <= need; {
		b := r.blocks[0]
		if b == r.tail {
			if cap(b.data) <= r.blockSize() || b.users > 0 {
				return
			}
			r.tail = &block{from: b.end()}
		}
		r.blocks[0] = nil
		r.blocks = r.blocks[1:]
		b.dropped = true
		r.recycle(b)
	}
}

// reset drops everything, and goes on at an offset. Nobody reads.
func (r *ring) reset(pos uint64) {
	for _, b := range r.blocks {
		b.dropped = true
		r.recycle(b)
	}
	clear(r.blocks)
	r.blocks, r.tail = r.blocks[:0], &block{from: pos}
}

// longSpare is the longest block that is kept for another command of its kind.
const longSpare = 1 << 20

// recycle keeps a block for later, unless it is still needed or there are enough.
func (r *ring) recycle(b *block) {
	if b.users > 0 || !b.dropped {
		return
	}
	b.data, b.dropped = b.data[:0], false
	switch size := cap(b.data); {
	case size == r.blockSize():
		if b.outside || len(r.spare) == 0 {
			r.spare = append(r.spare, b)
			return
		}
	case size <= longSpare && r.long == nil:
		r.long = b
		return
	case size <= longSpare && size > cap(r.long.data):
		b, r.long = r.long, b
	}
	r.pool.Put(b.data)
	b.data = nil
}

// needed is the offset from which on the ring is to be kept. mu is held.
func (l *Log) needed() uint64 {
	end := l.ring.tail.end()
	need := end - min(end, l.ring.keep)
	for _, r := range l.readers {
		need = min(need, r.needs(end))
	}
	if s := l.spill; s != nil && l.past == nil {
		if l.slowest() < need {
			need = min(need, s.begin())
		} else {
			s.failed = false
			s.look() // it may have nothing left to do
		}
	}
	return need
}

// find gives the block with the byte behind an offset, nil if the ring does not have it.
func (r *ring) find(pos uint64) *block {
	i := sort.Search(len(r.blocks), func(i int) bool { return r.blocks[i].end() > pos })
	if i == len(r.blocks) || r.blocks[i].from > pos {
		return nil
	}
	return r.blocks[i]
}
