// Backpressure from the spill, on a server with little memory beside its data.

package changelog

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/buffer"
)

// spillPatience is how long a change waits for a spill that writes nothing.
const spillPatience = time.Second

// SetMaxMemory scales the log's buffers with the server's memory limit, which may change. Call it before the first change.
func (l *Log) SetMaxMemory(maxMemory func() int64) { l.ring.pool.MaxMemory = maxMemory }

// ReaderAllowance is how far a reader that holds the stream should fall behind at most; 0 if there is ample memory.
func (l *Log) ReaderAllowance() uint64 {
	if allowance := l.ring.pool.Allowance(); allowance < buffer.MaxAllowance {
		return uint64(allowance)
	}
	return 0
}

// lagLimit is how far the spill may be behind before changes wait for it; 0 if there is memory for spillMemory.
func (s *Spill) lagLimit() uint64 {
	if allowance := s.log.ReaderAllowance(); allowance > 0 {
		return s.log.ring.keep + allowance/2
	}
	return 0
}

// late reports whether changes have to wait for the spill. The log's mu is held.
func (s *Spill) late() bool {
	if s == nil || s.in == nil || !s.in.holds || s.stalled {
		return false
	}
	limit := s.lagLimit()
	return limit > 0 && s.log.ring.tail.from > s.in.Written()+limit
}

// unlock releases mu after a change.
func (l *Log) unlock() {
	if l.spillLate {
		l.awaitSpill()
	}
	l.mu.Unlock()
}

// awaitSpill waits until the spill has caught up. If the disk does not respond, the spill loses its hold instead, and
// the readers behind it need a full sync. mu is held, and released meanwhile.
func (l *Log) awaitSpill() {
	l.spillLate = false
	for s := l.spill; s.late(); {
		if s.progress == nil {
			s.progress = make(chan struct{})
		}
		progress := s.progress
		s.look()
		l.mu.Unlock()
		select {
		case <-progress:
		case <-time.After(spillPatience):
		}
		l.mu.Lock()
		if s.progress == progress && s.in != nil {
			s.stalled = true
			s.in.HoldMost(s.lagLimit() + uint64(l.ring.pool.Allowance()))
		}
	}
}

// advanced resumes the changes that wait for the spill. The log's mu is held.
func (s *Spill) advanced() {
	if s.stalled && s.in != nil {
		s.in.HoldMost(s.holdLimit())
	}
	if s.stalled = false; s.progress != nil {
		close(s.progress)
		s.progress = nil
	}
}

func (s *Spill) holdLimit() uint64 { return max(spillMemory, 2*s.log.ring.keep) }
