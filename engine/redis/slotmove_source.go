// The source's side of a move: it sends its slots, and stops serving them when the cluster says so.

package redis

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

const (
	// nearlyThere is how much may have been written to the slots since the target was last asked whether it has everything, for writes to wait until it has: some ms of work.
	nearlyThere = 64 << 10

	// longestHandover is how long writes wait for the target before the move is called off.
	longestHandover = 5 * time.Second

	visitLook = time.Second            // how often is looked whether the target can still come
	ackLook   = 100 * time.Millisecond // how often is looked whether the target is still there
)

var (
	errNoVisitor  = errors.New("the target is not responding")
	errGoneTarget = errors.New("the target closed the connection")
	errLateTarget = errors.New("the target did not apply the final changes in time")
)

// send is the life of the source's job.
func (j *slotJob) send() {
	letGo, err := j.hand()
	if errors.Is(err, errGoneClient) {
		err = errGoneTarget
	}
	if j.conclude(func() {
		if err != nil {
			j.m.decision.Fail(j.id, err.Error())
			return
		}
		_ = j.m.decision.Handover(j.id) // what became of it is told to everybody
	}) {
		letGo()
	}
}

// hand sends the slots. Without an error the target has everything, and requests that write there wait until letGo; with one they may wait too.
func (j *slotJob) hand() (letGo func(), err error) {
	e, letGo := j.m.e, func() {}
	conn, err := j.visitor()
	if err != nil {
		return letGo, err
	}
	j.to.Store(conn)
	j.hangUpWith(func() { conn.Kill("the slot migration has ended") })
	e.changelog.follow()
	defer e.changelog.unfollow()
	s := &slotSender{j: j, conn: conn, bulk: e.bulk(conn), filter: slotFilter{table: e.table, slots: new(core.Slots)}, rest: e.resting(slotRests)}
	defer s.close()
	if err := s.snapshot(); err != nil {
		return letGo, err
	}
	s.rest = func() {} // from now on somebody may wait
	j.enter(moveStreams, "")
	for {
		before := s.sent
		if err := s.passOn(e.changelog.End()); err != nil {
			return letGo, err
		}
		news := s.sent - before
		if err := s.confirm(false, e.replicaPatience()); err != nil {
			return letGo, err
		}
		if news <= nearlyThere {
			break
		}
	}
	j.enter(movePaused, "")
	letGo = e.holdSlots(&j.slots, false)
	if err := s.passOn(e.changelog.End()); err != nil {
		return letGo, err
	}
	if err := s.confirm(true, longestHandover); err != nil {
		return letGo, err
	}
	j.enter(moveGranted, "")
	return letGo, nil
}

// visitor waits for the target. That removes first what it still has of the slots, which may take long.
func (j *slotJob) visitor() (*engine.Conn, error) {
	tick := time.NewTicker(visitLook)
	defer tick.Stop()
	for {
		select {
		case conn := <-j.visitors:
			if !conn.Push([]byte("+OK\r\n")) {
				return nil, errGoneClient
			}
			return conn, nil
		case <-j.decided:
			return nil, errOver
		case <-j.m.e.data.Stopping():
			return nil, errClosing
		case <-tick.C:
			if n := &j.m.e.cluster; n.on && n.state().IsDown(j.target) {
				return nil, errNoVisitor
			}
		}
	}
}

// slotSender sends the stream of a move.
type slotSender struct {
	j      *slotJob
	conn   *engine.Conn
	bulk   *engine.Bulk
	reader *changelog.Reader
	filter slotFilter // its slots are those that were sent
	sent   int64      // bytes
	out    []byte
	asked  int64  // questions
	rest   func() // called between pieces of work, see Engine.resting
}

func (s *slotSender) close() {
	if s.reader != nil {
		s.reader.Close()
	}
	s.bulk.Close()
}

// Write implements io.Writer.
func (s *slotSender) Write(b []byte) (int, error) {
	n, err := s.bulk.Write(b)
	s.sent += int64(n)
	return n, err
}

// snapshot sends what the slots hold, some of them at a time, and in between what has changed in those that were sent. Only while a slot is being read do those who write there have
// to hand over what the walk has not reached; were all read as of one moment, nearly every write would for as long as it takes to send everything.
func (s *slotSender) snapshot() error {
	e := s.j.m.e
	s.j.enter(moveWaits, "")
	if err := e.awaitSending(persistence.CopyJob, s.conn, ackLook); err != nil {
		return err
	}
	defer e.data.Finish()
	s.j.enter(moveSnapshot, "")
	s.reader = e.changelog.FollowNew(changelog.Observer, nil)
	e.changelog.Reselect()                      // the filter knows the database before anything is to be passed on
	s.reader.HoldMost(2 * uint64(s.j.m.atOnce)) // if a slot takes longer, they come from the disk
	for some := range e.someSlots(&s.j.slots, s.j.m.atOnce) {
		var began uint64
		if err := e.writeSlots(context.Background(), s, some, s.rest, func() { began = e.changelog.End() }); err != nil {
			return err
		}
		s.filter.forget()
		if err := s.passOn(began); err != nil { // the snapshot has what happened in its slots before
			return err
		}
		s.filter.slots.Join(some)
		if err := s.passOn(e.changelog.End()); err != nil {
			return err
		}
	}
	return nil
}

// slotRests has the copy of 1 GB take some 14 s beside 20,000 writes a second, with both nodes and the clients on two processors. With rests no longer than the work it takes 10 s, and the
// 99th percentile of all requests is 8 to 15 ms instead of 2 to 5.
const slotRests = 4

// slotsAtOnce is how many bytes, about, are sent of one moment, unless a single slot has more. Twice as many of changes are kept in memory meanwhile.
const slotsAtOnce = 32 << 20

// someSlots gives slots in groups of about so many bytes.
func (e *Engine) someSlots(slots *core.Slots, most int64) iter.Seq[*core.Slots] {
	return func(yield func(*core.Slots) bool) {
		average := e.store.Memory().Used / int64(max(1, e.store.Items()))
		var some core.Slots
		bytes := int64(0)
		for slot := range core.SlotCount {
			if !slots.Has(slot) {
				continue
			}
			some.Add(slot, slot)
			if bytes += int64(e.store.InSlot(slot)) * average; bytes >= most {
				if !yield(&some) {
					return
				}
				some, bytes = core.Slots{}, 0
			}
		}
		if some != (core.Slots{}) {
			yield(&some)
		}
	}
}

// passOn sends what has changed, up to an offset, in the slots that were sent.
func (s *slotSender) passOn(end uint64) error {
	for {
		b, err := s.reader.Next(end)
		if err != nil {
			return fmt.Errorf("the target cannot keep up with the write rate: %w", err)
		}
		if b == nil {
			s.reader.SetWritten(end)
			return s.flush()
		}
		s.rest()
		if s.out, err = s.filter.pass(s.out, b); err != nil {
			return err
		}
		if len(s.out) >= pumpPiece {
			if err := s.flush(); err != nil {
				return err
			}
		}
	}
}

func (s *slotSender) flush() error {
	if len(s.out) == 0 {
		return nil
	}
	_, err := s.Write(s.out)
	s.out = s.out[:0]
	return err
}

// lastQuestion stands behind a question when nothing more comes.
const lastQuestion = "LAST"

// confirm asks the target whether it has done everything that was sent, and waits until it has.
func (s *slotSender) confirm(last bool, patience time.Duration) error {
	s.asked++
	words := [][]byte{[]byte("REPLCONF"), []byte("GETACK"), strconv.AppendInt(nil, s.asked, 10), []byte(lastQuestion)}
	if !last {
		words = words[:3]
	}
	if _, err := s.Write(changelog.AppendCommand(nil, words)); err != nil {
		return err
	}
	tick, late := time.NewTicker(ackLook), time.After(patience)
	defer tick.Stop()
	for s.j.answered.Load() < s.asked {
		select {
		case <-s.j.news:
		case <-tick.C:
			if s.conn.Killed() {
				return errGoneClient
			}
		case <-late:
			return errLateTarget
		case <-s.j.decided:
			return errOver
		case <-s.j.m.e.data.Stopping():
			return errClosing
		}
	}
	return nil
}

// answer is the target's to a question.
func (j *slotJob) answer(question int64) {
	j.heard.Store(time.Now().Unix())
	j.answered.Store(question)
	select {
	case j.news <- struct{}{}:
	default:
	}
}
