// The primary's stream: read, applied to the data, and appended to the change log byte for byte.

package replication

import (
	"errors"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/buffer"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// ReadSize is how much of the stream is applied in one step, unless a command is longer.
const ReadSize = 64 << 10

// stream applies what the primary sends, byte for byte, until the link ends.
func (l *primaryLink) stream(conn *psync.Conn) error {
	pos, db := l.mgr.Changes.Position()
	s := Streamer{l: l, pos: pos, Buf: make([]byte, 0, ReadSize)}
	idle := func(from, to int64) { s.gaps = append(s.gaps, changelog.Gap{From: uint64(from), To: uint64(to)}) }
	s.to = l.mgr.host.NewStreamApplier(int64(pos), l.valkey, s.seen, idle)
	if db >= 0 {
		s.to.Select(db)
	}
	l.ran.Store(s.to.From(conn.RemoteAddr()))
	l.read.Store(pos)
	if err := l.sendAck(conn); err != nil { // before the link is reported as up: this ACK puts the replica online on the primary
		return err
	}
	l.enter(stageConnected)
	received, done := make(chan struct{}, 1), make(chan struct{})
	defer close(done)
	engine.Go("acknowledging to the primary", l.mgr.log, func() { l.acknowledge(conn, received, done) })
	for {
		n, err := conn.Read(s.Room())
		if n > 0 {
			s.Buf = s.Buf[:len(s.Buf)+n]
			l.read.Add(uint64(n))
			select {
			case received <- struct{}{}:
			default:
			}
			if applyErr := s.apply(); applyErr != nil {
				return applyErr
			}
			l.awaitFile()
			if l.tries = 0; l.ackWanted {
				l.ackWanted = false
				err = errors.Join(err, l.sendAck(conn))
			}
		}
		if err != nil {
			return err
		}
	}
}

// awaitFile pauses the stream while the append-only file is so far behind that the container may run out of memory. The
// primary keeps the stream on its disk meanwhile.
func (l *primaryLink) awaitFile() {
	store := l.mgr.store
	if store.Container() == 0 {
		return
	}
	most := max(buffer.Allowance(store.MaxMemory()), store.Container()/64)
	for file := l.mgr.data.Log(); file != nil && file.Good() && file.Pending() > most && !l.over(); file = l.mgr.data.Log() {
		time.Sleep(time.Millisecond)
	}
}

// acknowledge sends the replication offset to the primary every second, or every repl-idle-ack-period once everything
// received has been applied, synced and acknowledged. received signals that more has arrived.
func (l *primaryLink) acknowledge(conn *psync.Conn, received, done <-chan struct{}) {
	tick := time.NewTimer(core.UntilTick(time.Second))
	defer tick.Stop()
	var resume <-chan struct{} // received, while seconds are skipped
	for {
		select {
		case <-tick.C:
		case <-resume:
			resume = nil
			tick.Reset(core.UntilTick(time.Second))
			continue
		case <-done:
			return
		}
		select {
		case <-received: // the ACK below covers it
		default:
		}
		end, file := l.mgr.Changes.End(), l.mgr.data.Log()
		complete := l.read.Load() == end && (file == nil || file.Synced() >= end)
		if l.f.needsFullSync() || l.sendAck(conn) != nil { // its disk tier may have lost values
			_ = conn.Close()
			return
		}
		wait := core.UntilTick(time.Second)
		if resume = nil; complete && l.mgr.idleAckPeriod() > time.Second {
			wait, resume = wait+l.mgr.idleAckPeriod()-time.Second, received
		}
		tick.Reset(wait)
	}
}

// idleAckPeriod returns repl-idle-ack-period, but no more than half of repl-timeout.
func (mgr *Manager) idleAckPeriod() time.Duration {
	return time.Duration(min(mgr.settings.Int("repl-idle-ack-period"), mgr.settings.Int("repl-timeout")/2)) * time.Second
}

func (l *primaryLink) sendAck(conn *psync.Conn) error {
	words := []string{"REPLCONF", "ACK", strconv.FormatUint(l.mgr.Changes.End(), 10)}
	// The final snapshot of a stopping server lacks what arrives after it has begun, so WAIT and slot migration must not
	// count on this copy. The offset was read first, so the snapshot has all of it if the check fails.
	if l.mgr.Changes.Hushed(changelog.Stopping) {
		return nil
	}
	if file := l.mgr.data.Log(); file != nil {
		words = append(words, "FACK", strconv.FormatUint(file.Synced(), 10))
	}
	_, err := conn.Write(changelog.AppendText(nil, words...))
	return err
}

// Streamer applies the stream and appends it to the change log. Buf starts at offset pos and holds the bytes not yet
// applied, including an incomplete transaction.
type Streamer struct {
	l    *primaryLink
	to   Applier
	pos  uint64
	Buf  []byte
	fed  int // bytes of Buf passed to the applier
	last int // bytes applied in the last step
	gaps []changelog.Gap
}

// Room returns the buffer space for the next read.
func (s *Streamer) Room() []byte {
	switch n := len(s.Buf); {
	case n == 0 && changelog.Oversized(cap(s.Buf), s.last):
		s.Buf = make([]byte, 0, ReadSize)
	case n == cap(s.Buf):
		s.Buf = append(make([]byte, 0, 2*n), s.Buf...)
	}
	return s.Buf[len(s.Buf):cap(s.Buf)]
}

// apply applies the complete commands and transactions in Buf.
func (s *Streamer) apply() error {
	l := s.l
	l.f.Step.Lock()
	defer l.f.Step.Unlock()
	if l.over() {
		return ErrSuperseded
	}
	taken, err := s.to.Feed(s.Buf[s.fed:], int64(s.pos)+int64(s.fed))
	s.fed += taken
	if done := int(uint64(s.to.Outcome().Applied) - s.pos); done > 0 {
		l.mgr.Changes.Raw(s.Buf[:done], s.to.Database(), s.gaps)
		s.gaps = s.gaps[:0]
		s.pos += uint64(done)
		s.fed, s.last = s.fed-done, done
		s.Buf = s.Buf[:copy(s.Buf, s.Buf[done:])]
	}
	if err != nil && !errors.Is(err, engine.ErrStopped) {
		return l.diverge(err)
	}
	return err
}

// seen is called for control commands, which change no data.
func (s *Streamer) seen(words [][]byte) {
	if len(words) > 1 && command.EqualFold(words[0], "replconf") && command.EqualFold(words[1], "getack") {
		s.l.ackWanted = true
	}
}
