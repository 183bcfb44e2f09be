// The source's side of a slot migration: it sends the slots, and stops serving them once the handover is committed.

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
	"github.com/cachesrv/cachesrv/engine/internal/buffer"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

const (
	// pauseThreshold is the number of bytes written to the slots since the last GETACK up to which the source pauses
	// writes for the final catch-up. It amounts to a few milliseconds of work.
	pauseThreshold = 64 << 10

	// handoverTimeout is how long writes stay paused for the target before the migration is aborted.
	handoverTimeout = 5 * time.Second

	targetPoll = time.Second            // how often to check whether a target that has not connected is down
	ackPoll    = 100 * time.Millisecond // how often to check whether the target is still connected
)

var (
	errNoTarget      = errors.New("the target is not responding")
	errTargetClosed  = errors.New("the target closed the connection")
	errTargetTimeout = errors.New("the target did not apply the final changes in time")
)

// send runs the source's job.
func (j *MigrationJob) send() {
	release, err := j.export()
	if errors.Is(err, engine.ErrGone) {
		err = errTargetClosed
	}
	if j.awaitOutcome(func() {
		if err != nil {
			j.Owner.Committer.Fail(j.ID, err.Error())
			return
		}
		_ = j.Owner.Committer.Handover(j.ID) // the outcome arrives through the cluster state
	}) {
		release()
	}
}

// export sends the slots. On success the target has all data, and writes to the slots are paused until release is
// called. They may also be paused after an error.
func (j *MigrationJob) export() (release func(), err error) {
	node, release := j.Owner.node, func() {}
	conn, err := j.awaitTarget()
	if err != nil {
		return release, err
	}
	j.to.Store(conn)
	j.onEnd(func() { conn.Kill("the slot migration has ended") })
	node.repl.Changes.AddReader()
	defer node.repl.Changes.RemoveReader()
	s := &slotSender{j: j, conn: conn, bulk: node.repl.Bulk(conn), filter: SlotFilter{Table: node.table, Slots: new(core.Slots)}, rest: node.snapshots.Resting(copyPauseFactor)}
	defer s.close()
	if s.definitions, err = j.definitionsForOldTarget(); err != nil {
		return release, err
	}
	if err := s.snapshot(); err != nil {
		return release, err
	}
	s.rest = func() {} // no more throttling: clients may be waiting from now on
	j.enter(MoveStreams, "")
	for {
		before := s.sent
		if err := s.forward(node.repl.Changes.End()); err != nil {
			return release, err
		}
		delta := s.sent - before
		if err := s.confirm(false, node.repl.Timeout()); err != nil {
			return release, err
		}
		if delta <= pauseThreshold {
			break
		}
	}
	j.enter(MovePaused, "")
	if release, err = j.pauseWrites(); err != nil {
		return release, err
	}
	if err := s.forward(node.repl.Changes.End()); err != nil {
		return release, err
	}
	if err := s.sendDefinitions(); err != nil {
		return release, err
	}
	if err := j.settleBacklog(); err != nil {
		return release, err
	}
	if err := s.confirm(true, handoverTimeout); err != nil {
		return release, err
	}
	j.enter(MoveGranted, "")
	return release, nil
}

// awaitTarget waits for the target to connect. The target first removes its leftover keys in the slots, which may take
// a long time.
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

// slotSender sends the stream of a migration.
type slotSender struct {
	j           *MigrationJob
	conn        *engine.Conn
	bulk        *engine.Bulk
	reader      *changelog.Reader
	filter      SlotFilter // passes the slots whose snapshot has been sent
	sent        int64      // bytes
	out         []byte
	ackRequests int64         // GETACKs sent
	rest        func()        // called between units of work: see snapshot.Manager.Resting
	definitions func() []byte // see definitionsForOldTarget
}

func (s *slotSender) sendDefinitions() error {
	s.out = append(s.out, s.definitions()...)
	return s.flush()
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

// snapshot sends the slots in batches, and between batches the changes to the slots already sent. A writer has to save
// the old value of a key that the scan has not reached only while that key's batch is being read. With one
// point-in-time snapshot of all slots, nearly every write would have to for the whole transfer.
func (s *slotSender) snapshot() error {
	node := s.j.Owner.node
	s.j.enter(MoveWaits, "")
	if err := node.repl.AwaitSending(persistence.CopyJob, s.conn, ackPoll); err != nil {
		return err
	}
	defer node.data.Finish()
	s.j.enter(MoveSnapshot, "")
	if err := s.sendDefinitions(); err != nil {
		return err
	}
	s.reader = node.repl.Changes.FollowNew(changelog.Observer, nil)
	node.repl.Changes.Reselect() // so that the filter knows the database before it forwards anything
	// If a batch takes longer, the changes are read from disk.
	s.reader.HoldMost(uint64(min(2*s.j.Owner.BatchBytes, buffer.Allowance(node.store.MaxMemory())/2)))
	for some := range node.slotBatches(&s.j.Slots, s.j.Owner.BatchBytes) {
		var began uint64
		if err := node.snapshots.WriteSlots(context.Background(), s, some, s.rest, func() { began = node.repl.Changes.End() }); err != nil {
			return err
		}
		s.filter.Forget()
		if err := s.forward(began); err != nil { // the snapshot already contains the earlier changes to its slots
			return err
		}
		s.filter.Slots.Join(some)
		if err := s.forward(node.repl.Changes.End()); err != nil {
			return err
		}
	}
	return nil
}

// copyPauseFactor is the ratio of pauses to work during the snapshot. With 4, copying 1 GB takes about 14 s under
// 20,000 writes a second, with both nodes and the clients on two cores. With 1 it takes 10 s, but the p99 latency of
// all requests is 8 to 15 ms instead of 2 to 5.
const copyPauseFactor = 4

// SlotBatchBytes is the approximate size of one snapshot batch, unless a single slot is larger.
const SlotBatchBytes = 32 << 20

// slotBatches yields the slots in batches of about the given number of bytes.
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

// forward sends the changes, up to offset end, to the slots whose snapshot has been sent.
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

// lastMarker is appended to the final GETACK of the stream.
const lastMarker = "LAST"

// confirm sends a GETACK and waits until the target has applied everything before it.
func (s *slotSender) confirm(last bool, wait time.Duration) error {
	s.ackRequests++
	words := [][]byte{[]byte("REPLCONF"), []byte("GETACK"), strconv.AppendInt(nil, s.ackRequests, 10), []byte(lastMarker)}
	if !last {
		words = words[:3]
	}
	if _, err := s.Write(changelog.AppendCommand(nil, words)); err != nil {
		return err
	}
	tick, late := time.NewTicker(ackPoll), time.After(wait)
	defer tick.Stop()
	for s.j.lastAck.Load() < s.ackRequests {
		select {
		case <-s.j.acked:
		case <-tick.C:
			if s.conn.Killed() {
				return engine.ErrGone
			}
		case <-late:
			return errTargetTimeout
		case <-s.j.Decided:
			return replication.ErrSuperseded
		case <-s.j.Owner.node.data.Stopping():
			return engine.ErrStopped
		}
	}
	return nil
}

// acknowledge records the target's response to a GETACK.
func (j *MigrationJob) acknowledge(question int64) {
	j.lastAckTime.Store(time.Now().Unix())
	j.lastAck.Store(question)
	select {
	case j.acked <- struct{}{}:
	default:
	}
}
