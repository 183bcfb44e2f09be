// spool: full buffers on their way from a walk over the data, which holds locks, to the one goroutine that writes them out.

package snapshot

import (
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

const (
	SpoolBuffer = 256 << 10
	SpoolCalm   = 16  // buffers that wait before the walk does, which then holds no lock
	spoolMost   = 128 // and before those wait who change what the walk has not reached: 32 MB
)

// spool is filled by one goroutine at a time, which the snapshot's lock sees to, and emptied by its own.
type spool struct {
	out     io.Writer
	full    chan []byte
	free    chan []byte
	less    chan struct{} // something was written
	failed  atomic.Bool
	err     error // of the writer, from failed on
	began   time.Time
	Waiting atomic.Int64 // buffers, the one that is being written included
	peak    atomic.Int64 // bytes that waited at most
	done    chan struct{}
	rest    func() // called between writes, see Engine.resting
}

// Progress is what INFO tells of the walk over the data that is under way, or of the last one.
type Progress struct {
	Walked, Keys atomic.Int64 // keys written, and how many there are
	Spool        atomic.Pointer[spool]
	LastPeak     atomic.Int64 // most bytes that waited in the last one's spool
}

// newSpool starts the writing goroutine, which ends after closeSpool. It calls rest between writes.
func (mgr *Manager) newSpool(w io.Writer, rest func()) (*spool, bool) {
	s := &spool{
		out: w, full: make(chan []byte, spoolMost), free: make(chan []byte, SpoolCalm),
		less: make(chan struct{}, 1), done: make(chan struct{}), began: time.Now(), rest: rest,
	}
	mgr.Stats.Spool.Store(s)
	return s, mgr.data.StartLowPriority("snapshot writer", func() { s.write(mgr.log) })
}

func (s *spool) write(log hclog.Logger) {
	defer close(s.done)
	defer s.failed.Store(true) // also if the writer panics: nobody is to wait for it
	for b := range s.full {
		if s.err == nil {
			s.err = engine.Catch("snapshot writer", log, func() error {
				_, err := s.out.Write(b)
				return err
			})
			if s.err != nil {
				s.failed.Store(true)
			}
		}
		s.Waiting.Add(-1)
		select {
		case s.free <- b[:0]:
		default:
		}
		select {
		case s.less <- struct{}{}:
		default:
		}
		s.rest()
	}
}

// bytes is about what waits.
func (s *spool) bytes() int64 { return s.Waiting.Load() * SpoolBuffer }

// push takes a buffer and gives an empty one.
func (s *spool) push(b []byte) []byte {
	s.give(b)
	return s.buffer()
}

// give takes a buffer.
func (s *spool) give(b []byte) {
	if n := s.Waiting.Add(1) * SpoolBuffer; n > s.peak.Load() {
		s.peak.Store(n)
	}
	select {
	case s.full <- b:
	case <-s.done:
	}
}

func (s *spool) buffer() []byte {
	select {
	case b := <-s.free:
		return b
	default:
		return make([]byte, 0, SpoolBuffer+4096) // small things are written without a look at the buffer
	}
}

// calm waits until few buffers wait.
func (s *spool) calm() {
	for len(s.full) > SpoolCalm {
		select {
		case <-s.less:
		case <-s.done:
			return
		}
	}
}

// closeSpool waits until all is written, and gives the first error.
func (mgr *Manager) closeSpool(s *spool) error {
	close(s.full)
	<-s.done
	mgr.Stats.LastPeak.Store(s.peak.Load())
	mgr.Stats.Spool.CompareAndSwap(s, nil)
	return s.err
}

// Buffers are those of the snapshot that is being written.
type Buffers struct{ Waiting, Peak, Age int64 }

func (mgr *Manager) Buffers() (f Buffers) {
	if s := mgr.Stats.Spool.Load(); s != nil {
		f = Buffers{s.bytes(), s.peak.Load(), int64(time.Since(s.began) / time.Second)}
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
