// The target's side of a move: it fetches slots, and serves them when the cluster says so.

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
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// receive is the life of the target's job.
func (j *MigrationJob) receive() {
	letGo := func() {}
	f := slotFetch{j: j, hold: func() { letGo = j.Owner.node.host.HoldSlots(&j.Slots, true) }}
	err := f.fetch()
	defer func() {
		if f.conn != nil { // which stays open until then, or the source would say that the target has hung up, and not why
			_ = f.conn.Close()
		}
	}()
	if j.conclude(func() {
		if f.complete { // the source has gone before it could ask for the slots to be handed over
			_ = j.Owner.Committer.Handover(j.ID)
			return
		}
		j.Owner.Committer.Fail(j.ID, err.Error())
	}) {
		j.Owner.finishImport(j)
		letGo()
	}
}

// slotFetch is the connection to the source.
type slotFetch struct {
	j          *MigrationJob
	conn       *psync.Conn
	to         replication.Applier
	in         replication.Streamer // only its buffer
	pos        int64                // of that
	room       *core.Tx
	pendingAck string // that nobody has answered
	last       bool   // it is the last one
	complete   bool   // everything is here
	hold       func()
}

// connectRetry is when the source is asked again that has not heard of the move yet.
const connectRetry = 20 * time.Millisecond

// fetch gets the slots and follows their changes until the source hangs up, which is an error in any case. The source hears of it only when the slots are empty here: what it has begun to send has
// to be taken, or those who write to the slots wait there.
func (f *slotFetch) fetch() error {
	node := f.j.Owner.node
	if err := f.j.Owner.PrepareImport(f.j); err != nil {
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
			if wrong := f.apply(n); wrong != nil {
				return wrong
			}
		}
		if err != nil {
			return fmt.Errorf("the source closed the connection: %w", err)
		}
	}
}

// connect asks the source.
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

// errNoRoom ends a move to a node that is full.
var errNoRoom = errors.New("the target has no memory left (maxmemory) for the slots")

var ErrTargetLeaving = errors.New("the target is shutting down or handing over its primary role")

// leaving reports that this server's data may already be final: its last snapshot, or the replica that replaces it,
// can lack what is applied from now on. The source would delete those keys after the migration.
func (f *slotFetch) leaving() bool {
	return f.j.Owner.node.host.Stopping() || f.j.Owner.node.repl.Primary.Failover.InProgress()
}

// apply does what is whole of what has come, n bytes of it just now.
func (f *slotFetch) apply(n int) error {
	node := f.j.Owner.node
	if f.leaving() {
		return ErrTargetLeaving
	}
	f.room.Enter()
	err := f.room.MakeRoom(2 * n)
	f.room.Leave()
	if err != nil {
		return errNoRoom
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

// seen takes the source's question, whether everything before it is done.
func (f *slotFetch) seen(words [][]byte) {
	if len(words) > 2 && command.EqualFold(words[1], "getack") {
		f.pendingAck, f.last = string(words[2]), len(words) > 3
	}
}

// acknowledge says so. After the last question nothing more comes, and what has come is as safe as a client's own writes.
func (f *slotFetch) acknowledge() error {
	j, state := f.j, MoveFollows
	if f.last {
		if err := f.settle(); err != nil {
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

// settle waits until replies about everything that has come could be sent.
func (f *slotFetch) settle() error {
	node := f.j.Owner.node
	pos, gate := node.repl.Changes.End(), replication.ReplyGate{File: node.data.Log(), Group: &node.repl.Group}
	for gate.Settle(pos); ; time.Sleep(time.Millisecond) {
		switch gate.Reach(pos) {
		case engine.Open:
			return nil
		case engine.Never:
			return errors.New("the target cannot persist the migrated data: writes to its append-only file are failing")
		}
		if f.j.over() || node.data.Closing() {
			return replication.ErrSuperseded
		}
	}
}
