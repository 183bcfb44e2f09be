// The source's side of a move: it sends its slots, and stops serving them when the cluster says so.

package clusternode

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
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

const (
	// pauseThreshold is how much may have been written to the slots since the target was last asked whether it has everything, for writes to wait until it has: some ms of work.
	pauseThreshold = 64 << 10

	// handoverTimeout is how long writes wait for the target before the move is called off.
	handoverTimeout = 5 * time.Second

	targetPoll = time.Second            // how often is looked whether the target can still come
	ackPoll    = 100 * time.Millisecond // how often is looked whether the target is still there
)

var (
	errNoTarget   = errors.New("the target is not responding")
	errGoneTarget = errors.New("the target closed the connection")
	errLateTarget = errors.New("the target did not apply the final changes in time")
)

// send is the life of the source's job.
func (j *MigrationJob) send() {
	letGo, err := j.export()
	if errors.Is(err, engine.ErrGone) {
		err = errGoneTarget
	}
	if j.conclude(func() {
		if err != nil {
			j.Owner.Committer.Fail(j.ID, err.Error())
			return
		}
		_ = j.Owner.Committer.Handover(j.ID) // what became of it is told to everybody
	}) {
		letGo()
	}
}

// export sends the slots. Without an error the target has everything, and requests that write there wait until letGo; with one they may wait too.
func (j *MigrationJob) export() (letGo func(), err error) {
	node, letGo := j.Owner.node, func() {}
	conn, err := j.awaitTarget()
	if err != nil {
		return letGo, err
	}
	j.to.Store(conn)
	j.onEnd(func() { conn.Kill("the slot migration has ended") })
	node.repl.Changes.AddReader()
	defer node.repl.Changes.RemoveReader()
	s := &slotSender{j: j, conn: conn, bulk: node.repl.Bulk(conn), filter: SlotFilter{Table: node.table, Slots: new(core.Slots)}, rest: node.snapshots.Resting(copyPauseFactor)}
	defer s.close()
	if err := s.snapshot(); err != nil {
		return letGo, err
	}
	s.rest = func() {} // from now on somebody may wait
	j.enter(MoveStreams, "")
	for {
		before := s.sent
		if err := s.forward(node.repl.Changes.End()); err != nil {
			return letGo, err
		}
		news := s.sent - before
		if err := s.confirm(false, node.repl.Timeout()); err != nil {
			return letGo, err
		}
		if news <= pauseThreshold {
			break
		}
	}
	j.enter(MovePaused, "")
	letGo = node.host.HoldSlots(&j.Slots, false)
	if err := s.forward(node.repl.Changes.End()); err != nil {
		return letGo, err
	}
	if err := s.confirm(true, handoverTimeout); err != nil {
		return letGo, err
	}
	j.enter(MoveGranted, "")
	return letGo, nil
}

// awaitTarget waits for the target. That removes first what it still has of the slots, which may take long.
func (j *MigrationJob) awaitTarget() (*engine.Conn, error) {
	tick := time.NewTicker(targetPoll)
	defer tick.Stop()
	for {
		select {
		case conn := <-j.targetConns:
			if !conn.Push([]byte("+OK\r\n")) {
				return nil, engine.ErrGone
			}
			return conn, nil
		case <-j.Decided:
			return nil, replication.ErrSuperseded
		case <-j.Owner.node.data.Stopping():
			return nil, engine.ErrStopped
		case <-tick.C:
			if n := j.Owner.node; n.On && n.state().IsDown(j.Target) {
				return nil, errNoTarget
			}
		}
	}
}

// slotSender sends the stream of a move.
type slotSender struct {
	j           *MigrationJob
	conn        *engine.Conn
	bulk        *engine.Bulk
	reader      *changelog.Reader
	filter      SlotFilter // its slots are those that were sent
	sent        int64      // bytes
	out         []byte
	ackRequests int64  // questions
	rest        func() // called between pieces of work, see Engine.resting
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
	node := s.j.Owner.node
	s.j.enter(MoveWaits, "")
	if err := node.repl.AwaitSending(persistence.CopyJob, s.conn, ackPoll); err != nil {
		return err
	}
	defer node.data.Finish()
	s.j.enter(MoveSnapshot, "")
	s.reader = node.repl.Changes.FollowNew(changelog.Observer, nil)
	node.repl.Changes.Reselect()                        // the filter knows the database before anything is to be passed on
	s.reader.HoldMost(2 * uint64(s.j.Owner.BatchBytes)) // if a slot takes longer, they come from the disk
	for some := range node.slotBatches(&s.j.Slots, s.j.Owner.BatchBytes) {
		var began uint64
		if err := node.snapshots.WriteSlots(context.Background(), s, some, s.rest, func() { began = node.repl.Changes.End() }); err != nil {
			return err
		}
		s.filter.Forget()
		if err := s.forward(began); err != nil { // the snapshot has what happened in its slots before
			return err
		}
		s.filter.Slots.Join(some)
		if err := s.forward(node.repl.Changes.End()); err != nil {
			return err
		}
	}
	return nil
}

// copyPauseFactor has the copy of 1 GB take some 14 s beside 20,000 writes a second, with both nodes and the clients on two processors. With rests no longer than the work it takes 10 s, and the
// 99th percentile of all requests is 8 to 15 ms instead of 2 to 5.
const copyPauseFactor = 4

// SlotBatchBytes is how many bytes, about, are sent of one moment, unless a single slot has more. Twice as many of changes are kept in memory meanwhile.
const SlotBatchBytes = 32 << 20

// slotBatches gives slots in groups of about so many bytes.
func (node *Node) slotBatches(slots *core.Slots, most int64) iter.Seq[*core.Slots] {
	return func(yield func(*core.Slots) bool) {
		average := node.store.Memory().Used / int64(max(1, node.store.Items()))
		var some core.Slots
		bytes := int64(0)
		for slot := range core.SlotCount {
			if !slots.Has(slot) {
				continue
			}
			some.Add(slot, slot)
			if bytes += int64(node.store.InSlot(slot)) * average; bytes >= most {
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

// forward sends what has changed, up to an offset, in the slots that were sent.
func (s *slotSender) forward(end uint64) error {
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
		if s.out, err = s.filter.Pass(s.out, b); err != nil {
			return err
		}
		if len(s.out) >= replication.PumpPiece {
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

// lastMarker stands behind a question when nothing more comes.
const lastMarker = "LAST"

// confirm asks the target whether it has done everything that was sent, and waits until it has.
func (s *slotSender) confirm(last bool, patience time.Duration) error {
	s.ackRequests++
	words := [][]byte{[]byte("REPLCONF"), []byte("GETACK"), strconv.AppendInt(nil, s.ackRequests, 10), []byte(lastMarker)}
	if !last {
		words = words[:3]
	}
	if _, err := s.Write(changelog.AppendCommand(nil, words)); err != nil {
		return err
	}
	tick, late := time.NewTicker(ackPoll), time.After(patience)
	defer tick.Stop()
	for s.j.lastAck.Load() < s.ackRequests {
		select {
		case <-s.j.acked:
		case <-tick.C:
			if s.conn.Killed() {
				return engine.ErrGone
			}
		case <-late:
			return errLateTarget
		case <-s.j.Decided:
			return replication.ErrSuperseded
		case <-s.j.Owner.node.data.Stopping():
			return engine.ErrStopped
		}
	}
	return nil
}

// acknowledge is the target's to a question.
func (j *MigrationJob) acknowledge(question int64) {
	j.lastAckTime.Store(time.Now().Unix())
	j.lastAck.Store(question)
	select {
	case j.acked <- struct{}{}:
	default:
	}
}
