// Reading records, one at a time or concurrently.

package coldlog

import (
	"errors"
	"fmt"
	"math/bits"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
)

// Read is the read of one record. It belongs to one goroutine, which must not use it between Batch.Start and the end of
// the batch.
type Read struct {
	l       *Log
	addr    Addr
	buf     []byte
	at      int  // of the record in buf
	pending bool // the disk has yet to be read, and the segment is pinned
	decoded bool
	err     error
	request vfs.ReadRequest
	batch   *Batch

	abandoned bool // by Await; all other fields then belong to the read queue
}

// ErrHung reports a disk that has not answered in time. It says nothing about the record.
var ErrHung = errors.New("the disk does not respond")

// reads are idle Reads by the logarithm of their buffer's size. Those of larger values are left to the collector.
var reads [21]sync.Pool

// bufferBytes is the size of the buffer for n bytes.
func bufferBytes(n int) int {
	if class := bits.Len(uint(n - 1)); class < len(reads) {
		return 1 << class
	}
	return n
}

func newRead(n int) *Read {
	if class := bits.Len(uint(n - 1)); class < len(reads) {
		if r, ok := reads[class].Get().(*Read); ok {
			return r
		}
	}
	r := &Read{buf: vfs.AlignedBuffer(bufferBytes(n))}
	r.request.Done = r.completed
	return r
}

// layout returns where in its buffer the read of a record starts, its length, and the record's offset within it.
func (l *Log) layout(a Addr, headroom int) (start, span, skew int) {
	round := func(n int) int { return (n + l.sector - 1) &^ (l.sector - 1) }
	skew = int(a.Offset) & (l.sector - 1)
	return round(headroom), round(skew + l.recordBytes(int(a.Len))), skew
}

// ReadBytes is the memory that NewRead takes.
func (l *Log) ReadBytes(a Addr, headroom int) int {
	const overhead = 256 // the Read, and its entry in a map
	start, span, _ := l.layout(a, headroom)
	return bufferBytes(start+span) + overhead
}

// NewRead prepares the read of a record that is live or pinned; it may be released afterwards. The buffer will have at
// least headroom bytes before the value. If the record is still in memory, the read is complete at once.
func (l *Log) NewRead(a Addr, headroom int) *Read {
	start, span, skew := l.layout(a, headroom)
	r, n := newRead(start+span), l.recordBytes(int(a.Len))
	r.l, r.addr, r.at = l, a, start+skew
	l.counters.reads.Add(1)
	l.counters.bytesRead.Add(int64(a.Len))
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.segments[a.Segment]
	if at := int64(a.Offset) - s.size; at >= 0 {
		copy(r.buf[r.at:], l.block.data[at:][:n])
		return r
	}
	s.pins++
	r.pending = true
	r.request.File, r.request.Buf, r.request.Offset = s.file, r.buf[start:start+span], int64(a.Offset)-int64(skew)
	return r
}

// Pending reports whether the disk has yet to be read.
func (r *Read) Pending() bool { return !r.abandoned && r.pending }

// Await reads a pending record, and waits for at most a timeout. After that Value returns ErrHung, and so does every
// later Await of the log, at once, until the disk has answered.
func (r *Read) Await(timeout time.Duration) {
	if !r.Pending() {
		return
	}
	l := r.l
	if l.Overdue() {
		r.completed(0, ErrHung)
		return
	}
	var b Batch
	done := make(chan struct{})
	b.Start(r)
	b.OnDone(func() { close(done) })
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-done:
	case <-timer.C:
		r.abandoned = true
		l.overdue.Add(1)
		b.OnDone(func() { l.overdue.Add(-1) })
	}
}

// Overdue reports whether a read that Await has given up on is still running.
func (l *Log) Overdue() bool { return l.overdue.Load() > 0 }

// completed ends the access to the disk.
func (r *Read) completed(_ int, err error) {
	if r.err = err; err != nil {
		r.l.counters.readErrors.Add(1)
	}
	r.pending = false
	r.l.endRead(r.addr)
	if b := r.batch; b != nil {
		r.batch = nil
		r.l.counters.queued.Add(-1)
		r.l.counters.dequeued.Add(1)
		b.completed()
	}
}

// Value returns a buffer that ends with the verified value; the caller may overwrite what precedes the value. hash is
// that of the record's Owner. If the read is pending, Value waits for the disk.
func (r *Read) Value(hash uint64) ([]byte, error) {
	if r.abandoned {
		return nil, ErrHung
	}
	if r.pending {
		r.completed(r.request.File.ReadAt(r.request.Buf, r.request.Offset))
	}
	if !r.decoded {
		r.decoded = true
		if r.err == nil {
			_, r.err = r.l.decode(r.buf[r.at:][:r.l.recordBytes(int(r.addr.Len))], r.addr, hash)
		}
		if r.err != nil {
			r.err = fmt.Errorf("%s at offset %d: %w", fileName(r.addr.Segment), r.addr.Offset, r.err)
		} else {
			r.l.markReadable(r.addr)
		}
	}
	if r.err != nil {
		return nil, r.err
	}
	end := r.at + headerBytes + int(r.addr.Len)
	return r.buf[:end:end], nil
}

// Release ends the use of the Read and of its buffer. It is optional once the read is no longer pending.
func (r *Read) Release() {
	if r.abandoned {
		return
	}
	if r.pending {
		r.l.endRead(r.addr)
	}
	*r = Read{buf: r.buf, request: vfs.ReadRequest{Done: r.request.Done}}
	if class := bits.Len(uint(len(r.buf) - 1)); class < len(reads) {
		reads[class].Put(r)
	}
}

// Batch is a group of concurrent reads. It can be used again once they are complete.
type Batch struct {
	mu      sync.Mutex // guards the fields below; a leaf lock
	running int
	done    func()
}

// Start reads a pending record in the background.
func (b *Batch) Start(r *Read) {
	b.mu.Lock()
	b.running++
	b.mu.Unlock()
	r.batch = b
	r.l.counters.queued.Add(1)
	r.l.queue.Submit(&r.request)
}

func (b *Batch) completed() {
	var done func()
	b.mu.Lock()
	if b.running--; b.running == 0 {
		done, b.done = b.done, nil
	}
	b.mu.Unlock()
	if done != nil {
		done()
	}
}

// Running reports whether some reads are incomplete.
func (b *Batch) Running() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.running > 0
}

// OnDone calls done once all started reads are complete, at once if they are. It replaces an earlier function that has
// not been called yet. done must not block.
func (b *Batch) OnDone(done func()) {
	b.mu.Lock()
	running := b.running > 0
	if running {
		b.done = done
	}
	b.mu.Unlock()
	if !running {
		done()
	}
}
