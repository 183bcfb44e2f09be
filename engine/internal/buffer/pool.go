// Package buffer reuses large byte slices. A fresh one costs zeroing, page faults and garbage collection, which together
// take several times as long as receiving its contents from a socket.
package buffer

import (
	"math/bits"
	"sync"
	"time"
)

// The pool keeps buffers with a capacity from MinSize to MaxSize, in four size classes per power of two.
const (
	MinSize = 1 << minShift
	MaxSize = 1 << maxShift

	minShift = 13
	maxShift = 24
	classes  = 4*(maxShift-minShift) + 1
)

const (
	maxIdleBytes = MaxAllowance // the most that a pool keeps
	sweepEvery   = time.Second  // a buffer that is not used for a whole interval is released
)

// Pool holds buffers that are not in use. The zero value is ready, and any goroutine may call its methods. Its lock is
// a leaf: nothing else is locked while it is held.
type Pool struct {
	// Released, if set before the first use, is called with the number of idle bytes left to the garbage collector.
	Released func(bytes int64)

	// MaxMemory, if set before the first use, returns the server's memory limit. The pool keeps its Allowance at most.
	MaxMemory func() int64

	mu       sync.Mutex // guards what follows
	free     [classes]stack
	idle     int  // bytes in free
	sweeping bool // a sweep is scheduled
}

// stack holds the buffers of one class. The most recently used one is reused first, as it may still be in the CPU cache.
type stack struct {
	buffers [][]byte
	unused  int // so many at the bottom have not been taken since the last sweep
}

// classOf returns the smallest class with room for n bytes, and its capacity. n is between MinSize and MaxSize.
func classOf(n int) (class, size int) {
	shift := bits.Len(uint(n-1)) - 3
	steps := (n-1)>>shift + 1 // 5 to 8
	return 4*(shift+2-minShift) + steps - 4, steps << shift
}

// Get returns an empty buffer with room for n bytes, or up to a quarter more. It may hold the bytes of previous users.
func (p *Pool) Get(n int) []byte {
	if n < MinSize || n > MaxSize {
		return make([]byte, 0, n)
	}
	class, size := classOf(n)
	if b := p.take(class); b != nil {
		return b
	}
	return make([]byte, 0, size)
}

func (p *Pool) take(class int) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &p.free[class]
	last := len(s.buffers) - 1
	if last < 0 {
		return nil
	}
	b := s.buffers[last]
	s.buffers[last] = nil
	s.buffers, s.unused = s.buffers[:last], min(s.unused, last)
	p.idle -= cap(b)
	return b
}

// Allowance returns the most idle bytes that the pool keeps.
func (p *Pool) Allowance() int64 {
	if p.MaxMemory == nil {
		return maxIdleBytes
	}
	return Allowance(p.MaxMemory())
}

// Put offers b for reuse, and reports whether the pool kept it. The caller must not use b or any slice of it afterwards.
func (p *Pool) Put(b []byte) bool {
	if cap(b) < MinSize || cap(b) > MaxSize {
		return false
	}
	class, size := classOf(cap(b))
	if size != cap(b) {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if int64(p.idle+size) > p.Allowance() {
		return false
	}
	p.idle += size
	p.free[class].buffers = append(p.free[class].buffers, b[:0])
	if !p.sweeping {
		p.sweeping = true
		time.AfterFunc(sweepEvery, p.sweep)
	}
	return true
}

// sweep releases the buffers that were not needed since the last sweep. It reschedules itself until the pool is empty.
func (p *Pool) sweep() {
	p.mu.Lock()
	released := 0
	for i := range p.free {
		s := &p.free[i]
		for _, b := range s.buffers[:s.unused] {
			released += cap(b)
		}
		kept := copy(s.buffers, s.buffers[s.unused:])
		clear(s.buffers[kept:])
		s.buffers, s.unused = s.buffers[:kept], kept
	}
	p.idle -= released
	if p.sweeping = p.idle > 0; p.sweeping {
		time.AfterFunc(sweepEvery, p.sweep)
	}
	p.mu.Unlock()
	if released > 0 && p.Released != nil {
		p.Released(int64(released))
	}
}
