// Reader: one who follows the stream, and how far that is.

package changelog

import (
	"errors"
	"io"
	"slices"
	"sync/atomic"
)

// Kind is what a reader is.
type Kind uint8

// The kinds.
const (
	File     Kind = iota // the append-only file, which WAITAOF asks
	Replica              // a replica, which WAIT asks
	Observer             // anybody else
	spilling
)

// lags tells a reader that may be overtaken: it then goes on from the disk.
func (k Kind) lags() bool { return k == Replica || k == Observer }

// Errors of readers.
var (
	ErrBehind = errors.New("the offset is no longer in the change log")
	ErrAhead  = errors.New("the offset is past the end of the change log")
)

// Reader follows a log. One goroutine at a time calls Next, Seek and Close; how far it has come anybody may ask.
type Reader struct {
	log    *Log
	kind   Kind
	wakeUp func()

	written atomic.Uint64 // what the reader has: a file handed it to the system, a replica has received it
	synced  atomic.Uint64 // what is on its disk
	most    atomic.Uint64 // how many bytes are held for it; 0: as many as it takes

	pos   uint64 // what Next goes on from; this and what follows is guarded by the log's mu
	block *block // where Next was last
	holds bool   // the ring keeps what the reader has not written
	from  uint64 // but only from here on
	idle  bool   // it has found nothing
	again bool   // what it has not acknowledged may be wanted again

	older io.ReadCloser // a Past's, while it reads from there
	buf   []byte        // for that
}

// Follow adds a reader that goes on from an offset. wake may be nil; it is called under the log's lock and the store's, so it must not wait or call the log, when there is something
// new for a reader that has found nothing, and for what no client's turn follows.
func (l *Log) Follow(kind Kind, from uint64, wake func()) (*Reader, error) {
	r := &Reader{log: l, kind: kind, wakeUp: wake, pos: from}
	r.written.Store(from)
	r.synced.Store(from)
	l.mu.Lock()
	end, first := l.end.Load(), l.ring.first()
	if from > end {
		l.mu.Unlock()
		return nil, ErrAhead
	}
	l.readers = append(l.readers, r)
	l.mu.Unlock()
	if from < first {
		if err := r.open(); err != nil {
			r.Close()
			return nil, err
		}
	}
	return r, nil
}

// FollowNew adds a reader that wants what comes from now on, and holds the ring: nothing is dropped that it has not written.
func (l *Log) FollowNew(kind Kind, wake func()) *Reader {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.hold(kind, l.end.Load(), wake)
}

// hold adds a holding reader. mu is held.
func (l *Log) hold(kind Kind, from uint64, wake func()) *Reader {
	r := &Reader{log: l, kind: kind, wakeUp: wake, pos: from, from: from, holds: true}
	r.written.Store(from)
	r.synced.Store(from)
	l.readers = append(l.readers, r)
	return r
}

// Close ends the reader.
func (r *Reader) Close() {
	l := r.log
	r.shut()
	l.mu.Lock()
	r.leave()
	if i := slices.Index(l.readers, r); i >= 0 {
		l.readers = slices.Delete(l.readers, i, i+1)
	}
	r.holds = false
	l.ring.trim(l)
	l.mu.Unlock()
	l.spill.look()
}

// Next gives the bytes behind those that it gave last, up to an offset at most; nil: there are none yet. They stay as they are until the next call. A reader that was overtaken
// gets them from the disk, and may wait for it; a holding one never is. Behind a nil nothing is kept in memory for the reader.
func (r *Reader) Next(to uint64) ([]byte, error) {
	for {
		r.log.mu.Lock()
		b, held := r.view(to)
		r.log.mu.Unlock()
		if held {
			if r.older != nil {
				r.shut()
				r.log.spill.look()
			}
			return b, nil
		}
		if b, err := r.read(to); len(b) > 0 || err != nil {
			return b, err
		}
	}
}

// NextHeld is Next for who must not wait for the disk: not held means that what comes next is only there, and Next gets it.
func (r *Reader) NextHeld(to uint64) (b []byte, held bool) {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	return r.view(to)
}

// Held tells whether Next needs no disk at the moment.
func (r *Reader) Held() bool {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	return r.pos >= r.log.end.Load() || r.log.ring.find(r.pos) != nil
}

// view is Next in the ring; held is false if the ring has dropped what comes next. mu is held.
func (r *Reader) view(to uint64) (b []byte, held bool) {
	l, at := r.log, r.block
	end := l.end.Load()
	if r.pos >= min(to, end) {
		r.leave()
		if r.pos == end && r.wakeUp != nil {
			r.idle, l.idle = true, true
		}
		return nil, true
	}
	if !r.holds && !r.kind.lags() {
		return nil, false
	}
	if at == nil || r.pos < at.from || r.pos >= at.end() {
		r.leave()
		if at = l.ring.find(r.pos); at == nil {
			return nil, false
		}
		at.users++
		r.block = at
	}
	from := r.pos
	r.pos = min(at.end(), to)
	return at.data[from-at.from : r.pos-at.from : r.pos-at.from], true
}

// leave lets go of the block that the reader looks at. mu is held.
func (r *Reader) leave() {
	if r.block != nil {
		r.block.users--
		r.log.ring.recycle(r.block)
		r.block = nil
	}
}

// Seek has Next go on from an offset.
func (r *Reader) Seek(pos uint64) {
	r.shut()
	r.log.mu.Lock()
	r.pos = pos
	r.log.mu.Unlock()
}

// Hold has the ring keep everything from now on until the reader has written it, and Next go on here.
func (r *Reader) Hold() {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	r.holds, r.from = true, r.log.end.Load()
	r.pos = r.from
}

// KeepUnacknowledged has the disk keep what Next gave until it is acknowledged: on its way to a reader that stands still it may be lost. One that is near does not need that, since
// the ring has it.
func (r *Reader) KeepUnacknowledged(on bool) {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	r.again = on
}

// LetGo ends Hold.
func (r *Reader) LetGo() {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	r.holds = false
	r.leave()
	r.log.ring.trim(r.log)
}

// HoldMost bounds what is held for the reader; 0 ends that. One that is further behind loses its hold, and Next gives ErrBehind.
func (r *Reader) HoldMost(bytes uint64) { r.most.Store(bytes) }

// needs is the offset from which on the ring is held for the reader. One that is too far behind loses its hold. mu is held.
func (r *Reader) needs(end uint64) uint64 {
	if !r.holds {
		return end
	}
	need := max(r.from, r.written.Load())
	if most := r.most.Load(); most > 0 && end-min(need, end) > most {
		r.holds = false
		return end
	}
	return need
}

// wake tells the reader that there is something. mu is held.
func (r *Reader) wake() {
	if r.wakeUp != nil {
		r.wakeUp()
	}
}

// Written is how far the reader has acknowledged the stream, Synced how far that is safe on its disk.
func (r *Reader) Written() uint64 { return r.written.Load() }

// Synced is explained at Written.
func (r *Reader) Synced() uint64 { return r.synced.Load() }

// burst is how much has to be written at once for the ring to give memory back without waiting for more changes.
const burst = 1 << 20

// SetWritten acknowledges: the ring may drop what is before pos. Any goroutine may call it.
func (r *Reader) SetWritten(pos uint64) {
	if before := r.written.Swap(pos); pos > before+burst {
		r.log.mu.Lock()
		r.log.ring.trim(r.log)
		r.log.mu.Unlock()
	}
}

// SetSynced acknowledges what is safe.
func (r *Reader) SetSynced(pos uint64) { r.synced.Store(pos) }

// Slowest is the offset of the reader that is furthest behind, holding ones left aside; the highest number if there is none.
func (l *Log) Slowest() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.slowest()
}

func (l *Log) slowest() uint64 {
	slowest := ^uint64(0)
	for _, r := range l.readers {
		if r.kind.lags() {
			if slowest = min(slowest, r.pos); r.again {
				slowest = min(slowest, r.written.Load())
			}
		}
	}
	return slowest
}

// Acknowledged counts the readers of a kind that have an offset: safe on their disks, or at all.
func (l *Log) Acknowledged(kind Kind, pos uint64, safe bool) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.readers {
		if r.kind == kind && (r.Synced() >= pos || !safe && r.Written() >= pos) {
			n++
		}
	}
	return n
}
