// The pool: size classes, reuse, its limit, and release when idle.

package buffer

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func (p *Pool) idleBytes() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.idle
}

func TestSizeClasses(t *testing.T) {
	next := 0
	for n := MinSize; n <= MaxSize; next++ {
		class, size := classOf(n)
		if class != next || size < n || size > n+n/4 {
			t.Fatalf("%d bytes: class %d of %d bytes, want class %d", n, class, size, next)
		}
		if same, _ := classOf(size); same != class {
			t.Fatalf("%d bytes are in class %d, want %d", size, same, class)
		}
		n = size + 1
	}
	if next != classes {
		t.Errorf("%d classes, want %d", next, classes)
	}
}

func TestPoolReusesAndIsBounded(t *testing.T) {
	var p Pool
	b := append(p.Get(100_000), 'x')
	if !p.Put(b) || p.idleBytes() != cap(b) {
		t.Fatalf("%d bytes are idle", p.idleBytes())
	}
	if again := p.Get(101_000); len(again) != 0 || &again[:1][0] != &b[0] {
		t.Error("the buffer was not reused")
	}
	if other := p.Get(101_000); &other[:1][0] == &b[0] {
		t.Error("a buffer was handed out twice")
	}
	for _, size := range []int{0, MinSize - 1, 100_000, MaxSize + 1} {
		if p.Put(make([]byte, size)) || cap(p.Get(size)) < size {
			t.Errorf("%d bytes are treated as a size class", size)
		}
	}
	kept := 0
	for range maxIdleBytes/MaxSize + 2 {
		if p.Put(make([]byte, MaxSize)) {
			kept += MaxSize
		}
	}
	if kept != maxIdleBytes {
		t.Errorf("the pool kept %d bytes", kept)
	}
}

func TestPoolReleasesWhatIsNotUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var released atomic.Int64
		p := Pool{Released: func(n int64) { released.Add(n) }}
		for range 3 {
			p.Put(make([]byte, MinSize))
		}
		for range 10 {
			p.Put(p.Get(MinSize))
			time.Sleep(sweepEvery / 3)
		}
		if p.idleBytes() != MinSize || released.Load() != 2*MinSize {
			t.Errorf("with one buffer in use: %d bytes idle, %d released", p.idleBytes(), released.Load())
		}
		time.Sleep(2 * sweepEvery)
		if p.idleBytes() != 0 || released.Load() != 3*MinSize {
			t.Errorf("with none in use: %d bytes idle, %d released", p.idleBytes(), released.Load())
		}
	})
}

var sink []byte

func BenchmarkFill100KB(b *testing.B) {
	value := make([]byte, 100<<10)
	b.Run("pool", func(b *testing.B) {
		var p Pool
		for b.Loop() {
			p.Put(append(p.Get(len(value)), value...))
		}
	})
	b.Run("heap", func(b *testing.B) {
		for b.Loop() {
			sink = append(make([]byte, 0, len(value)), value...)
		}
	})
}
