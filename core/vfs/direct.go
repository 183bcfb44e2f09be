// Direct I/O, and a queue for many concurrent reads.

package vfs

import (
	"sync"
	"unsafe"
)

// Direct is a flag for Open, beside those of package os: reads and writes bypass the page cache if the file system
// supports that. Their offsets, lengths and buffers must be aligned to the device's sectors; DirectAlign always is
// enough.
const Direct = 1 << 29

// DirectAlign is a multiple of every sector size.
const DirectAlign = 4096

// AlignedBuffer returns n bytes that start at a multiple of DirectAlign, or of n if that is a smaller power of two.
func AlignedBuffer(n int) []byte {
	b := make([]byte, n)
	if uintptr(unsafe.Pointer(unsafe.SliceData(b)))%uintptr(min(n, DirectAlign)) == 0 { // as Go's allocator does for most sizes
		return b
	}
	b = make([]byte, n+DirectAlign)
	skip := -uintptr(unsafe.Pointer(unsafe.SliceData(b))) % DirectAlign
	return b[skip:][:n:n]
}

// ReadRequest is an asynchronous ReadAt. The queue owns it, and its buffer, from Submit until Done is called.
type ReadRequest struct {
	File   File
	Buf    []byte
	Offset int64
	Done   func(n int, err error) // runs on a goroutine of the queue and must not block
}

// maxReaders bounds the goroutines that call ReadAt, each of which may occupy a thread.
const maxReaders = 32

// ReadQueue runs reads concurrently. On Linux, reads of Direct files go to the kernel in batches from one goroutine.
// All other files, those of other layers included, are read with ReadAt.
type ReadQueue struct {
	spawn   func(name string, f func())
	running sync.WaitGroup
	kernel  *kernelQueue // nil if the system has none

	mu      sync.Mutex // guards the fields below; a leaf lock
	waiting []*ReadRequest
	readers int
}

// NewReadQueue returns a queue whose goroutines are started by spawn.
func NewReadQueue(spawn func(name string, f func())) *ReadQueue {
	q := &ReadQueue{spawn: spawn}
	q.kernel = newKernelQueue(q)
	return q
}

// Submit starts a read. It does not block.
func (q *ReadQueue) Submit(r *ReadRequest) {
	if !q.kernel.submit(r) {
		q.submitPlain(r)
	}
}

func (q *ReadQueue) submitPlain(r *ReadRequest) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, r)
	if q.readers < maxReaders {
		q.readers++
		q.start("disk reader", q.readAll)
	}
}

func (q *ReadQueue) start(name string, f func()) {
	q.running.Add(1)
	q.spawn(name, func() {
		defer q.running.Done()
		f()
	})
}

func (q *ReadQueue) readAll() {
	for r := q.next(); r != nil; r = q.next() {
		r.Done(r.File.ReadAt(r.Buf, r.Offset))
	}
}

// next returns a waiting request, or nil if the calling reader is to exit.
func (q *ReadQueue) next() *ReadRequest {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		q.readers--
		return nil
	}
	r := q.waiting[0]
	q.waiting[0], q.waiting = nil, q.waiting[1:]
	return r
}

// Close waits for the submitted reads. No more may be submitted.
func (q *ReadQueue) Close() {
	q.kernel.close()
	q.running.Wait()
}
