// The target's side of a slot migration: it fetches the slots, and serves them once the handover is committed.

package clusternode

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/memwait"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// receive runs the target's job.
func (j *MigrationJob) receive() {
	release := func() {}
	f := slotFetch{j: j, hold: func() { release = j.Owner.node.host.HoldSlots(&j.Slots, true) }}
	err := f.fetch()
	defer func() {
		if f.conn != nil { // kept open until the outcome, or the source would report a closed connection instead of the cause
			_ = f.conn.Close()
		}
	}()
	if j.awaitOutcome(func() {
		if f.complete { // the source disconnected before it could propose the handover
			_ = j.Owner.Committer.Handover(j.ID)
			return
		}
		j.Owner.Committer.Fail(j.ID, err.Error())
	}) {
		j.Owner.finishImport(j)
		release()
	}
}

// slotFetch is the connection to the source.
type slotFetch struct {
	j          *MigrationJob
	conn       *psync.Conn
	to         replication.Applier
	in         replication.Streamer // only its buffer is used
	pos        int64                // stream offset of that buffer
	room       *core.Tx
	pendingAck string // sequence number of the unanswered GETACK
	last       bool   // that GETACK is the final one
	complete   bool   // all data has been received
	hold       func()
}

// connectRetry is the retry delay when the source does not know of the migration yet.
const connectRetry = 20 * time.Millisecond

// fetch receives the slots and applies their changes until the source disconnects, so it always returns an error. It
// connects only once the slots are empty here: when the source has begun to send, the target must keep reading, or
// writes to the slots block on the source.
func (f *slotFetch) fetch() error {
	node := f.j.Owner.node
	if err := f.j.Owner.PrepareImport(f.j); err != nil {
		return err
	}
	if err := f.j.secure(false); err != nil { // replicas that are still in their full sync
		return err
	}
	if err := f.j.adopt(beforeKeys); err != nil {
		return err
	}
	for end := time.Now().Add(node.repl.Timeout()); ; {
		var refused *psync.Refused
		err := f.connect()
		if err == nil {
			break
		}
		if !errors.As(err, &refused) || time.Now().After(end) {
			return fmt.Errorf("cannot request the slots from the source: %w", err)
		}
		select {
		case <-time.After(connectRetry):
		case <-f.j.Decided:
			return replication.ErrSuperseded
		case <-node.data.Stopping():
			return engine.ErrStopped
		}
	}
	f.j.enter(MoveReceives, "")
	f.to, f.room, f.in.Buf = node.host.NewImportApplier(f.seen), node.store.NewTx(), make([]byte, 0, replication.ReadSize)
	for {
		n, err := f.conn.Read(f.in.Room())
		if n > 0 {
			f.in.Buf = f.in.Buf[:len(f.in.Buf)+n]
			if applyErr := f.apply(n); applyErr != nil {
				return applyErr
			}
		}
		if err != nil {
			return fmt.Errorf("the source closed the connection: %w", err)
		}
	}
}

// connect dials the source and requests the slots.
func (f *slotFetch) connect() error {
	j, s := f.j, f.j.Owner.node.settings
	ctx, cancel := context.WithTimeout(context.Background(), j.Owner.node.repl.Timeout())
	defer cancel()
	j.onEnd(cancel)
	conn, err := j.Owner.node.repl.Dial(ctx, j.Host, j.Port)
	if err != nil {
		return err
	}
	f.conn = psync.New(conn, j.Owner.node.repl.Timeout)
	j.onEnd(func() { _ = conn.Close() })
	if err = f.conn.FetchSlots(&psync.Hello{User: s.Get("masteruser"), Password: s.Get("masterauth"), Alternate: s.Get("masterauth-alternate")}, j.ID); err != nil {
		_ = conn.Close()
	}
	return err
}

// errTargetOOM aborts a migration to a node that has reached maxmemory.
var errTargetOOM = errors.New("the target has no memory left (maxmemory) for the slots")

var ErrTargetLeaving = errors.New("the target is shutting down or handing over its primary role")

// leaving reports that this server's data may already be final: its last snapshot, or the replica that replaces it,
// can lack what is applied from now on. The source would delete those keys after the migration.
func (f *slotFetch) leaving() bool {
	return f.j.Owner.node.host.Stopping() || f.j.Owner.node.repl.Primary.Failover.InProgress()
}

// apply executes the complete commands in the buffer, to which n bytes have just been added.
func (f *slotFetch) apply(n int) error {
	node := f.j.Owner.node
	if f.leaving() {
		return ErrTargetLeaving
	}
	if err := f.makeRoom(2 * n); err != nil {
		return err
	}
	taken, err := f.to.Feed(f.in.Buf, f.pos)
	f.pos += int64(taken)
	f.in.Buf = f.in.Buf[:copy(f.in.Buf, f.in.Buf[taken:])]
	switch {
	case err != nil:
		return err
	case f.to.Outcome().Failed.N > 0:
		return fmt.Errorf("cannot apply a change on the target: %s", f.to.Outcome().Failed.First)
	case node.repl.Replica.Following.Load():
		return errors.New("the target has become a replica")
	case f.leaving():
		return ErrTargetLeaving
	case f.pendingAck == "":
		return nil
	}
	return f.acknowledge()
}

// makeRoom evicts for n more bytes, or waits for a higher limit as a client's write would.
func (f *slotFetch) makeRoom(n int) error {
	for wait := (memwait.Wait{}); ; time.Sleep(memwait.Interval) {
		f.room.Enter()
		err := f.room.MakeRoom(n)
		f.room.Leave()
		if err == nil {
			return nil
		}
		if f.j.over() || f.leaving() || !f.j.Owner.node.shared.RoomWait.Retry(&wait, int64(n)) {
			return errTargetOOM
		}
	}
}

// seen records a GETACK from the source.
func (f *slotFetch) seen(words [][]byte) {
	if len(words) > 2 && command.EqualFold(words[1], "getack") {
		f.pendingAck, f.last = string(words[2]), len(words) > 3
	}
}

// acknowledge answers the pending GETACK. Nothing follows the final one, which is answered only once the imported data
// is as durable as an acknowledged client write, and on the replicas.
func (f *slotFetch) acknowledge() error {
	j, state := f.j, MoveFollows
	if err := f.followDefinitions(); err != nil {
		return err
	}
	if err := j.secure(f.last); err != nil { // also before the pause, so that little is left to wait for in it
		return err
	}
	if f.last {
		if err := j.settle("the target cannot persist the migrated data"); err != nil {
			return err
		}
		f.hold()
		f.complete, state = true, MoveRequested
	}
	j.lastAckTime.Store(time.Now().Unix())
	j.enter(state, "")
	question := f.pendingAck
	f.pendingAck = ""
	return f.conn.AnswerSlots(j.ID, question)
}

// followDefinitions adopts what has changed on the source: once after the snapshot, so that little is left for the pause,
// and once during the pause, in which the source accepts no change of a definition.
func (f *slotFetch) followDefinitions() error {
	switch {
	case f.last:
		return f.j.adopt(beforeHandover)
	case f.pendingAck == "1":
		return f.j.adopt(afterKeys)
	}
	return nil
}

// settle waits until the durability gate would release replies for all changes so far. failure starts its error.
func (j *MigrationJob) settle(failure string) error {
	node := j.Owner.node
	pos, gate := node.repl.Changes.End(), replication.ReplyGate{File: node.data.Log(), Group: &node.repl.Group}
	for gate.Settle(pos); ; time.Sleep(time.Millisecond) {
		switch gate.Reach(pos) {
		case engine.Open:
			return nil
		case engine.Never:
			return errors.New(failure + ": writes to its append-only file are failing")
		}
		if j.over() || node.data.Closing() {
			return replication.ErrSuperseded
		}
	}
}
