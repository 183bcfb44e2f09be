// spool: full buffers on their way from a walk over the data, which holds locks, to the one goroutine that writes them out.

package snapshot

import (
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/budget"
	"github.com/cachesrv/cachesrv/engine/internal/buffer"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// The sizes on a server with enough memory.
const (
	SpoolBuffer = 256 << 10
	SpoolCalm   = 16 // buffers that wait before the walk does, which then holds no lock
)

// bufferSlack is room for small things, which are written without a look at the buffer.
const bufferSlack = 4096

// spoolSize is the shape of a spool, which scales with maxmemory.
type spoolSize struct {
	buffer int // bytes
	text   int // bytes of the longest text that is compressed
	calm   int // buffers: see SpoolCalm. Twice as many need no reservation
	most   int // buffers, if the budget has room for them
}

func (mgr *Manager) spoolSize() spoolSize {
	maxMemory := mgr.store.MaxMemory()
	allowance := int(buffer.Allowance(maxMemory))
	size := spoolSize{buffer: SpoolBuffer, text: allowance / 4}
	if size.text < SpoolCalm*SpoolBuffer/2 {
		size.buffer = SpoolBuffer / 4
	}
	size.calm = min(allowance/4/size.buffer, SpoolCalm)
	// Half of the budget is left to requests.
	size.most = 2*size.calm + int(min(budget.SizeFor(maxMemory)/2, buffer.MaxAllowance))/size.buffer
	return size
}

// spool is filled by one goroutine at a time, which the snapshot's lock sees to, and emptied by its own.
//
// The walk keeps it short, but clients add what they are about to change. When those buffers exceed what is granted, a
// spool for the network continues in a file, so that a slow replica stalls no client. One for the disk congests the
// snapshot instead, and writers wait without their locks. Those that cannot wait there block in give a little later.
type spool struct {
	out      io.Writer
	size     spoolSize
	overflow *overflow // nil for the disk
	memory   *budget.Reservation
	region   *region // may be nil
	rest     func()  // called between writes, see Resting
	began    time.Time
	done     chan struct{}
	err      error // of the writer, once done is closed

	failed  atomic.Bool
	Waiting atomic.Int64 // buffers, the one that is being written included
	bytes   atomic.Int64 // of the buffers in memory
	peak    atomic.Int64 // of bytes

	mu        sync.Mutex // guards what follows
	changed   sync.Cond
	queue     []piece
	free      [][]byte
	queued    int            // buffers in memory that wait or are being written
	aside     int            // buffers that clients have filled, and the walk has yet to queue
	granted   int            // buffers that may be in memory
	overflows bool           // the file works
	closed    bool           // nothing more is queued
	walk      *core.Snapshot // while it runs
}

// piece is a buffer in memory, or the length of the next part of the overflow file.
type piece struct {
	b      []byte
	onDisk int
}

// Progress is what INFO tells of the walk over the data that is under way, or of the last one.
type Progress struct {
	Walked, Keys atomic.Int64 // keys written, and how many there are
	Spool        atomic.Pointer[spool]
	LastPeak     atomic.Int64 // most bytes that waited in the last one's spool
}

// newSpool starts the writing goroutine, which ends after closeSpool. It calls rest between writes.
func (mgr *Manager) newSpool(w io.Writer, remote bool, rest func()) (*spool, bool) {
	s := &spool{out: w, size: mgr.spoolSize(), memory: mgr.shared.Working.New(), rest: rest, began: time.Now(), done: make(chan struct{}), overflows: remote}
	s.changed.L, s.granted = &s.mu, 2*s.size.calm
	s.region = mgr.takeRegion(s.size)
	if remote {
		s.overflow = &overflow{mgr: mgr}
	}
	mgr.Stats.Spool.Store(s)
	return s, mgr.data.StartLowPriority("snapshot writer", func() { s.write(mgr.log) })
}

// during lets the spool congest a walk while run runs.
func (s *spool) during(walk *core.Snapshot, run func() error) error {
	s.mu.Lock()
	s.walk = walk
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.walk = nil
		walk.Congest(false)
	}()
	return run()
}

func (s *spool) write(log hclog.Logger) {
	defer close(s.done)
	s.err = engine.Catch("snapshot writer", log, s.drain)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed.Store(true) // nothing waits for the writer from now on
	s.update()
}

// drain writes the queue until it is closed.
func (s *spool) drain() error {
	for p, ok := s.next(); ok; p, ok = s.next() {
		var err error
		if p.onDisk > 0 {
			err = s.overflow.copyTo(s.out, p.onDisk)
		} else {
			_, err = s.out.Write(p.b)
		}
		if err != nil {
			return err
		}
		s.written(p)
		s.rest()
	}
	return nil
}

func (s *spool) next() (p piece, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.queue) == 0 {
		if s.closed {
			return p, false
		}
		s.changed.Wait()
	}
	p, s.queue[0] = s.queue[0], piece{}
	s.queue = s.queue[1:]
	return p, true
}

func (s *spool) written(p piece) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Waiting.Add(-1); p.onDisk == 0 {
		s.queued--
		s.free = append(s.free, p.b[:0])
	}
	s.update()
}

// fits reports whether so many buffers may be in memory, and reserves them. mu is held.
func (s *spool) fits(buffers int) bool {
	if buffers > s.granted && buffers <= s.size.most && s.memory.TryGrow(int64(buffers-2*s.size.calm)*int64(s.size.buffer)) {
		s.granted = buffers
	}
	return buffers <= s.granted
}

// limit is how many buffers are in memory before clients block. mu is held.
func (s *spool) limit() int { return s.granted + s.size.calm }

// update is called after every change. mu is held.
func (s *spool) update() {
	n := s.queued + s.aside
	s.bytes.Store(int64(n) * int64(s.size.buffer))
	s.peak.Store(max(s.peak.Load(), s.bytes.Load()))
	if tight := !s.fits(n); s.walk != nil {
		s.walk.Congest(tight && !s.overflows && !s.failed.Load())
	}
	s.changed.Broadcast()
}

// setAside counts the buffers that clients have filled, and reports whether they may fill another.
func (s *spool) setAside(buffers int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.aside = buffers
	s.update()
	return s.queued+s.aside < s.limit()
}

// push takes a buffer and gives an empty one.
func (s *spool) push(b []byte) []byte {
	s.give(b)
	return s.buffer()
}

// give takes a buffer.
func (s *spool) give(b []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.overflows && len(b) > 0 && !s.failed.Load() && !s.fits(s.queued+s.aside+1) {
		s.mu.Unlock()
		stored := s.overflow.add(b)
		s.mu.Lock()
		if s.overflows = stored; stored {
			s.enqueue(piece{onDisk: len(b)})
			s.free = append(s.free, b[:0])
			return
		}
	}
	for s.queued >= s.limit() && !s.failed.Load() {
		s.changed.Wait()
	}
	if len(b) == 0 || s.failed.Load() {
		s.free = append(s.free, b[:0])
		return
	}
	s.queued++
	s.enqueue(piece{b: b})
}

func (s *spool) enqueue(p piece) {
	s.queue = append(s.queue, p)
	s.Waiting.Add(1)
	s.update()
}

func (s *spool) buffer() (b []byte) {
	s.mu.Lock()
	if last := len(s.free) - 1; last >= 0 {
		b, s.free = s.free[last], s.free[:last]
	} else {
		b = s.region.cut(s.size.buffer + bufferSlack)
	}
	s.mu.Unlock()
	if b == nil {
		b = make([]byte, 0, s.size.buffer+bufferSlack)
	}
	return b
}

// calm waits until few buffers wait, or until those of clients have to be moved to the overflow file.
func (s *spool) calm() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.queue) > s.size.calm && !s.failed.Load() && (!s.overflows || s.aside == 0 || s.fits(s.queued+s.aside)) {
		s.changed.Wait()
	}
}

// closeSpool waits until all is written, and gives the first error.
func (mgr *Manager) closeSpool(s *spool) error {
	s.mu.Lock()
	s.closed = true
	s.changed.Broadcast()
	s.mu.Unlock()
	<-s.done
	s.overflow.close()
	mgr.returnRegion(s.region)
	s.memory.Release()
	mgr.Stats.LastPeak.Store(s.peak.Load())
	mgr.Stats.Spool.CompareAndSwap(s, nil)
	return s.err
}

// Buffers are those of the snapshot that is being written.
type Buffers struct{ Waiting, Peak, Age int64 }

func (mgr *Manager) Buffers() (f Buffers) {
	if s := mgr.Stats.Spool.Load(); s != nil {
		f = Buffers{s.bytes.Load(), s.peak.Load(), int64(time.Since(s.began) / time.Second)}
	}
	return f
}

// Progress are the keys that the running snapshot has written, and all of them.
func (mgr *Manager) Walked() (done, keys int64) {
	if mgr.data.Working() == persistence.NoJob {
		return 0, 0
	}
	return mgr.Stats.Walked.Load(), mgr.Stats.Keys.Load()
}
