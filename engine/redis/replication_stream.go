// The primary's stream: read, applied to the data, and handed to the change log byte for byte.

package redis

import (
	"errors"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// readAtOnce is how much of the stream is applied in one step, unless a command is longer.
const readAtOnce = 64 << 10

// stream applies what the primary sends, byte for byte, until the link ends.
func (l *link) stream(conn *psync.Conn) error {
	pos, db := l.e.changelog.Position()
	s := streamer{l: l, to: l.e.NewApplier(int64(pos)), pos: pos, buf: make([]byte, 0, readAtOnce)}
	s.to.c.Tx.Cause = core.CauseReplication
	if db >= 0 {
		s.to.Select(db)
	}
	s.to.Seen, s.to.Counts = s.seen, true
	l.ran.Store(s.to.From(conn.RemoteAddr()))
	s.to.Idle = func(from, to int64) { s.gaps = append(s.gaps, changelog.Gap{From: uint64(from), To: uint64(to)}) }
	s.to.Strict, s.to.c.FromValkey = true, l.valkey
	l.read.Store(pos)
	if err := l.sendAck(conn); err != nil { // before anybody sees the link up: for the primary the replica is online from then on
		return err
	}
	l.enter(stageConnected)
	done := make(chan struct{})
	defer close(done)
	engine.Go("acknowledging to the primary", l.e.log, func() { l.acknowledge(conn, done) })
	for {
		n, err := conn.Read(s.room())
		if n > 0 {
			s.buf = s.buf[:len(s.buf)+n]
			l.read.Add(uint64(n))
			if wrong := s.apply(); wrong != nil {
				return wrong
			}
			if l.tries = 0; l.asked {
				l.asked = false
				err = errors.Join(err, l.sendAck(conn))
			}
		}
		if err != nil {
			return err
		}
	}
}

// acknowledge tells the primary once a second how far the data is.
func (l *link) acknowledge(conn *psync.Conn, done <-chan struct{}) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for err := error(nil); err == nil; err = l.sendAck(conn) {
		select {
		case <-tick.C:
		case <-done:
			return
		}
	}
	_ = conn.Close()
}

func (l *link) sendAck(conn *psync.Conn) error {
	words := []string{"REPLCONF", "ACK", strconv.FormatUint(l.e.changelog.End(), 10)}
	if file := l.e.data.Log(); file != nil {
		words = append(words, "FACK", strconv.FormatUint(file.Synced(), 10))
	}
	_, err := conn.Write(changelog.AppendText(nil, words...))
	return err
}

// streamer brings the bytes of the stream to the data and to the change log. buf begins at pos: it keeps what is not done, also of a transaction that is not whole.
type streamer struct {
	l    *link
	to   *Applier
	pos  uint64
	buf  []byte
	fed  int // bytes of buf that the applier has
	last int // bytes that were applied last
	gaps []changelog.Gap
}

// room is where the next bytes go.
func (s *streamer) room() []byte {
	switch n := len(s.buf); {
	case n == 0 && changelog.Oversized(cap(s.buf), s.last):
		s.buf = make([]byte, 0, readAtOnce)
	case n == cap(s.buf):
		s.buf = append(make([]byte, 0, 2*n), s.buf...)
	}
	return s.buf[len(s.buf):cap(s.buf)]
}

// apply does what is whole.
func (s *streamer) apply() error {
	l := s.l
	l.f.step.Lock()
	defer l.f.step.Unlock()
	if l.over() {
		return errOver
	}
	taken, err := s.to.Feed(s.buf[s.fed:], int64(s.pos)+int64(s.fed))
	s.fed += taken
	if done := int(uint64(s.to.Applied) - s.pos); done > 0 {
		l.e.changelog.Raw(s.buf[:done], s.to.c.DB, s.gaps)
		s.gaps = s.gaps[:0]
		s.pos += uint64(done)
		s.fed, s.last = s.fed-done, done
		s.buf = s.buf[:copy(s.buf, s.buf[done:])]
	}
	if err != nil && !errors.Is(err, errClosing) {
		return l.diverge(err)
	}
	return err
}

// seen is told of commands that are not about data.
func (s *streamer) seen(words [][]byte) {
	if len(words) > 1 && command.EqualFold(words[0], "replconf") && command.EqualFold(words[1], "getack") {
		s.l.asked = true
	}
}
