// Big items in a snapshot, which are written while nothing is locked, and what others hand over.

package snapshot

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

const (
	// ApartFrom is from how many bytes on an item is written with nothing locked. A smaller one takes some ms of its shard's time; more would stand apart for
	// little.
	ApartFrom = 256 << 10

	// nudgeEvery: all who wait look whether it is for them.
	nudgeEvery = 10 * time.Millisecond
)

// aside takes the records of keys that are handed over, since they may not stand in the midst of what the walk writes, and who hands them over is not to wait for it. mu
// guards it; it comes after the snapshot's lock.
type aside struct {
	mu      sync.Mutex
	w       recordWriter
	records [][]byte    // full buffers of w
	full    bool        // the spool has no room for more: clients then wait for the walk
	some    atomic.Bool // there are records: the walk puts them behind its own
}

func (s *snapshotWriter) beginAside() {
	a := &s.aside
	a.w = s.mgr.recordWriter()
	a.w.commands, a.w.pieces, a.w.FullAt = s.commands, s.pieces, s.FullAt
	a.w.Full = func(b []byte) []byte {
		a.records = append(a.records, b)
		a.some.Store(true)
		a.full = !s.spool.setAside(len(a.records))
		return s.spool.buffer()
	}
}

// handed is the snapshot's Handed. What is big itself, or one too many, is for item.
func (s *snapshotWriter) handed(db int, it core.Item) (taken bool, err error) {
	a := &s.aside
	if it.Bytes() > ApartFrom {
		return false, nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.full {
		return false, nil
	}
	if a.w.Out == nil {
		a.w.Out = s.spool.buffer()
	}
	return true, s.write(&a.w, db, it)
}

// join puts what was handed over behind what the walk has written.
func (s *snapshotWriter) join() {
	a := &s.aside
	a.mu.Lock()
	records := a.records
	if len(a.w.Out) > 0 {
		records = append(records, a.w.Out) // it may have the end of a record
	}
	a.records, a.full, a.w.Out = nil, false, nil
	s.spool.setAside(0)
	a.some.Store(false)
	a.w.Forget()
	a.mu.Unlock()
	if len(records) == 0 {
		return
	}
	s.Out = s.spool.push(s.Out)
	for _, b := range records {
		s.spool.give(b)
	}
	s.Forget() // the database may be another
}

// beginApart, readApart and endApart are the snapshot's Apart.
func (s *snapshotWriter) beginApart() {
	s.delay.count()
	s.through = make(chan struct{})
}

func (s *snapshotWriter) readApart(db int, it core.Item) error {
	defer close(s.through)
	return s.write(&s.recordWriter, db, it)
}

func (s *snapshotWriter) endApart() { s.through = nil }

// full takes what the writer has filled. In a big item nothing is locked: then it waits for the disk as between does, and lets others have the processor.
func (s *snapshotWriter) full(b []byte) []byte {
	b = s.spool.push(b)
	if s.through != nil {
		if s.slots == nil { // the other side of a move may be slower than any disk: as much as the spool holds is read without it
			s.spool.calm()
		}
		if now := time.Now(); now.Sub(s.nudged) > nudgeEvery {
			s.nudged = now
			s.mgr.store.Nudge() // whoever waits for something else than this item
		}
		runtime.Gosched()
	}
	return b
}
