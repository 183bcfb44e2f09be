// Arena: blocks by Ref; Alloc, Free, and the two ways to look at a block's bytes.

package arena

import (
	"fmt"
	"math/bits"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"
)

// Ref names a block: its offset in the arena, a multiple of 8 below 2^40. Zero names none.
type Ref uint64

// RefBits is how many bits a Ref needs; the lowest RefAlign of them are zero.
const (
	RefBits  = 40
	RefAlign = 3
)

// Kind tells blocks apart that must not share spans.
type Kind uint8

const (
	Movable Kind = iota // the owner can move the block when its span is evacuated
	Fixed               // the owner cannot
	kinds
)

// Arena is one reserved range and its allocator. Its methods may be called from any goroutine.
type Arena struct {
	base    unsafe.Pointer // of the reserved range
	limit   uint64         // its length in bytes
	mapping []byte         // the range as the system gave it
	file    *backing       // nil: the range is in no file

	readable atomic.Uint64             // bytes of the range that a read cannot fail in: all, or as many as the file has
	stripes  []stripe                  // a power of two
	marks    atomic.Pointer[pageMarks] // nil outside of an evacuation

	_     [64]byte // what every access to a block reads lies in other cache lines than what changes with every block
	large [kinds][largeClasses]largeTally
	pages pageHeap
	debug debugState

	huge   bool   // HugePages; pages.mu guards both
	filled uint64 // where Filling began; 0: it does not
}

// classState is one class of one kind, as a stripe has it. mu guards it and the spans of it.
type classState struct {
	mu      sync.Mutex
	current spanID // where blocks come from; 0 none
	partial spanID // list of other spans with room
	spans   int32
	empty   int32 // of those, spans without a live block (at most one is kept)
	used    int64 // live blocks

	evacuating int // spans marked since the last Settle
}

// New reserves size bytes of addresses, fewer if the system does not grant as many (but at least 64 MB). Nothing of it is
// resident until it is used.
func New(size int64) (*Arena, error) { return open(size, nil, reserve) }

// open is New with a way to get the range.
func open(size int64, file *backing, reserve func(n int) ([]byte, error)) (*Arena, error) {
	if size <= 0 || size > 1<<RefBits {
		size = 1 << RefBits
	}
	for asked := size; ; size /= 2 {
		if size < asked && size >= 128<<20 && !grants(reserve, size+size/2) {
			continue // a limit is near, and the Go heap needs its part
		}
		m, err := reserve(int(size))
		if err == nil {
			a := &Arena{mapping: m, base: unsafe.Pointer(unsafe.SliceData(m)), limit: uint64(len(m)), file: file}
			a.readable.Store(a.limit)
			a.stripes = make([]stripe, stripesFor(runtime.GOMAXPROCS(0)))
			if file != nil {
				a.fileHas(file.pages)
			}
			if err := a.pages.init(a, uint64(size)>>pageBits); err != nil {
				release(m)
				return nil, err
			}
			return a, nil
		}
		if size < 128<<20 {
			return nil, fmt.Errorf("arena: reserving %d bytes of address space: %w", size, err)
		}
	}
}

func grants(reserve func(n int) ([]byte, error), size int64) bool {
	m, err := reserve(int(size))
	if err == nil {
		release(m)
	}
	return err == nil
}

// Close gives everything back. No Ref is valid afterwards.
func (a *Arena) Close() {
	a.pages.close()
	release(a.mapping)
	a.mapping, a.base, a.limit = nil, nil, 0
}

// Alloc gives a block of at least n bytes with undefined content; 0 if the range is used up. That the system has no memory left shows only
// when the block is written to, and ends the process: the store's limit has to be set below that.
func (a *Arena) Alloc(n int, kind Kind) Ref {
	if a.debugRefuses() {
		return 0
	}
	if n > classMax {
		return a.allocLarge(n, kind)
	}
	c := classOf(n)
	i := a.own()
	st := &a.stripes[i]
	cs := &st.sets[kind][c]
	cs.mu.Lock()
	r := a.take(cs, kind, c, i)
	cs.mu.Unlock()
	if r != 0 {
		st.used.Add(int64(sizes[c]))
		a.debugAlloc(r, n)
	}
	return r
}

// Free gives a block back that was allocated with (or last Resized to) n bytes.
func (a *Arena) Free(r Ref, n int) {
	a.debugFree(r, n)
	id := a.pages.spanOf(r)
	sp := a.pages.span(id)
	if sp.class == classLarge {
		a.countLarge(sp, -1)
		a.pages.giveBack(id)
		return
	}
	st := &a.stripes[sp.stripe]
	st.used.Add(-int64(sizes[sp.class]))
	cs := &st.sets[sp.kind][sp.class]
	cs.mu.Lock()
	a.put(cs, id, sp, r)
	cs.mu.Unlock()
}

// Resized tells that the owner of a block now uses n of its bytes, not old; SizeOf of both must be equal, unless the block is
// a span of its own, which keeps its pages. It costs nothing outside of debug builds.
func (a *Arena) Resized(r Ref, old, n int) { a.debugResized(r, old, n) }

// Bytes is the first n bytes of a block.
func (a *Arena) Bytes(r Ref, n int) []byte {
	if uint64(r)+uint64(n) > a.limit {
		panic("arena: reference outside of the arena")
	}
	a.debugAccess(r, n)
	return unsafe.Slice((*byte)(unsafe.Add(a.base, r)), n)
}

// Words is the first 64 bytes of a block as eight words: a cache line where the class aligns it.
func (a *Arena) Words(r Ref) *[8]uint64 {
	if uint64(r)+64 > a.limit {
		panic("arena: reference outside of the arena")
	}
	a.debugAccess(r, 64)
	return (*[8]uint64)(unsafe.Add(a.base, r))
}

// Word is the first 8 bytes of a block as one word.
func (a *Arena) Word(r Ref) *uint64 {
	if uint64(r)+8 > a.limit {
		panic("arena: reference outside of the arena")
	}
	return (*uint64)(unsafe.Add(a.base, r))
}

// Used is how many bytes live blocks take, rounding included.
func (a *Arena) Used() (n int64) {
	for i := range a.stripes {
		n += a.stripes[i].used.Load()
	}
	return n
}

// Active is how many bytes of pages hold spans: Used, and the free blocks between the live ones. It takes no lock.
func (a *Arena) Active() int64 { return a.pages.active.Load() << pageBits }

// Size is the length of the reserved range in bytes.
func (a *Arena) Size() int64 { return int64(a.limit) }

// Mapped is how many bytes of pages hold spans or were freed a moment ago and not yet given back: what the resident size should show.
func (a *Arena) Mapped() int64 { return a.pages.mapped() + a.pages.metaBytes() }

// Class is the state of one size class of one kind.
type Class struct {
	Kind      Kind
	Size      int // bytes of a block
	SpanPages int // pages of a span
	Spans     int
	Total     int64 // blocks that the spans hold
	Used      int64 // of those, live
}

// LargeClass is what there is of blocks that are spans of their own, those of one doubling of the size together.
type LargeClass struct {
	Size   int // of the longest
	Blocks int64
	Bytes  int64
}

const largeClasses = RefBits - 15 // from classMax on

type largeTally struct{ blocks, pages atomic.Int64 }

// countLarge counts a block that comes (1) or goes (-1).
func (a *Arena) countLarge(sp *span, n int64) {
	a.stripes[sp.stripe].used.Add(n * int64(sp.pages) << pageBits)
	a.tallyLarge(sp.kind, sp.pages, n)
}

func (a *Arena) tallyLarge(kind Kind, pages uint32, n int64) {
	t := &a.large[kind][bits.Len(uint(pages-1))-(15-pageBits)-1]
	t.blocks.Add(n)
	t.pages.Add(n * int64(pages))
}

// Large gives the blocks of a kind that are too long for a class, in ascending size.
func (a *Arena) Large(kind Kind) (all []LargeClass) {
	for i := range a.large[kind] {
		if t := &a.large[kind][i]; t.blocks.Load() > 0 {
			all = append(all, LargeClass{Size: classMax << (i + 1), Blocks: t.blocks.Load(), Bytes: t.pages.Load() << pageBits})
		}
	}
	return all
}

// Classes gives the classes that have spans, in ascending size.
func (a *Arena) Classes() (all []Class) {
	for c := range sizes {
		for k := range kinds {
			sum := Class{Kind: k, Size: int(sizes[c]), SpanPages: int(spanPages[c])}
			for i := range a.stripes {
				cs := &a.stripes[i].sets[k][c]
				cs.mu.Lock()
				sum.Spans += int(cs.spans)
				sum.Used += cs.used
				cs.mu.Unlock()
			}
			if sum.Total = int64(sum.Spans) * perSpan(c); sum.Spans > 0 {
				all = append(all, sum)
			}
		}
	}
	return all
}
