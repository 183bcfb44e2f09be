// The target's side of a move: it fetches slots, and serves them when the cluster says so.

package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// receive is the life of the target's job.
func (j *slotJob) receive() {
	letGo := func() {}
	f := slotFetch{j: j, hold: func() { letGo = j.m.e.holdSlots(&j.slots, true) }}
	err := f.fetch()
	defer func() {
		if f.conn != nil { // which stays open until then, or the source would say that the target has hung up, and not why
			_ = f.conn.Close()
		}
	}()
	if j.conclude(func() {
		if f.complete { // the source has gone before it could ask for the slots to be handed over
			_ = j.m.decision.Handover(j.id)
			return
		}
		j.m.decision.Fail(j.id, err.Error())
	}) {
		j.m.arrived(j)
		letGo()
	}
}

// slotFetch is the connection to the source.
type slotFetch struct {
	j        *slotJob
	conn     *psync.Conn
	to       *Applier
	in       streamer // only its buffer
	pos      int64    // of that
	room     *core.Tx
	question string // that nobody has answered
	last     bool   // it is the last one
	complete bool   // everything is here
	hold     func()
}

// againAfter is when the source is asked again that has not heard of the move yet.
const againAfter = 20 * time.Millisecond

// fetch gets the slots and follows their changes until the source hangs up, which is an error in any case. The source hears of it only when the slots are empty here: what it has begun to send has
// to be taken, or those who write to the slots wait there.
func (f *slotFetch) fetch() error {
	e := f.j.m.e
	if err := f.j.m.makeWay(f.j); err != nil {
		return err
	}
	for end := time.Now().Add(e.replicaPatience()); ; {
		var refused *psync.Refused
		err := f.connect()
		if err == nil {
			break
		}
		if !errors.As(err, &refused) || time.Now().After(end) {
			return fmt.Errorf("cannot request the slots from the source: %w", err)
		}
		select {
		case <-time.After(againAfter):
		case <-f.j.decided:
			return errOver
		case <-e.data.Stopping():
			return errClosing
		}
	}
	f.j.enter(moveReceives, "")
	f.to, f.room, f.in.buf = e.NewApplier(0), e.store.NewTx(), make([]byte, 0, readAtOnce)
	f.to.Seen, f.to.c.Unheard, f.to.c.Tx.Cause = f.seen, true, core.CauseMigration
	for {
		n, err := f.conn.Read(f.in.room())
		if n > 0 {
			f.in.buf = f.in.buf[:len(f.in.buf)+n]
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
	j, s := f.j, f.j.m.e.settings
	ctx, cancel := context.WithTimeout(context.Background(), j.m.e.replicaPatience())
	defer cancel()
	j.hangUpWith(cancel)
	conn, err := (&link{e: j.m.e, host: j.host, port: j.port}).connect(ctx)
	if err != nil {
		return err
	}
	f.conn = psync.New(conn, j.m.e.replicaPatience)
	j.hangUpWith(func() { _ = conn.Close() })
	if err = f.conn.FetchSlots(&psync.Hello{User: s.Get("masteruser"), Password: s.Get("masterauth"), Alternate: s.Get("masterauth-alternate")}, j.id); err != nil {
		_ = conn.Close()
	}
	return err
}

// errNoRoom ends a move to a node that is full.
var errNoRoom = errors.New("the target has no memory left (maxmemory) for the slots")

var errTargetLeaving = errors.New("the target is shutting down or handing over its primary role")

// leaving reports that this server's data may already be final: its last snapshot, or the replica that replaces it,
// can lack what is applied from now on. The source would delete those keys after the migration.
func (f *slotFetch) leaving() bool {
	return f.j.m.e.stopping.begun() || f.j.m.e.replicas.hand.waits()
}

// apply does what is whole of what has come, n bytes of it just now.
func (f *slotFetch) apply(n int) error {
	e := f.j.m.e
	if f.leaving() {
		return errTargetLeaving
	}
	f.room.Enter()
	err := f.room.MakeRoom(2 * n)
	f.room.Leave()
	if err != nil {
		return errNoRoom
	}
	taken, err := f.to.Feed(f.in.buf, f.pos)
	f.pos += int64(taken)
	f.in.buf = f.in.buf[:copy(f.in.buf, f.in.buf[taken:])]
	switch {
	case err != nil:
		return err
	case f.to.Failed.N > 0:
		return fmt.Errorf("cannot apply a change on the target: %s", f.to.Failed.First)
	case e.follower.following.Load():
		return errors.New("the target has become a replica")
	case f.leaving():
		return errTargetLeaving
	case f.question == "":
		return nil
	}
	return f.answer()
}

// seen takes the source's question, whether everything before it is done.
func (f *slotFetch) seen(words [][]byte) {
	if len(words) > 2 && command.EqualFold(words[1], "getack") {
		f.question, f.last = string(words[2]), len(words) > 3
	}
}

// answer says so. After the last question nothing more comes, and what has come is as safe as a client's own writes.
func (f *slotFetch) answer() error {
	j, state := f.j, moveFollows
	if f.last {
		if err := f.settle(); err != nil {
			return err
		}
		f.hold()
		f.complete, state = true, moveRequested
	}
	j.heard.Store(time.Now().Unix())
	j.enter(state, "")
	question := f.question
	f.question = ""
	return f.conn.AnswerSlots(j.id, question)
}

// settle waits until replies about everything that has come could be sent.
func (f *slotFetch) settle() error {
	e := f.j.m.e
	pos, gate := e.changelog.End(), replyGate{e.data.Log(), &e.group}
	for gate.Settle(pos); ; time.Sleep(time.Millisecond) {
		switch gate.Reach(pos) {
		case engine.Open:
			return nil
		case engine.Never:
			return errors.New("the target cannot persist the migrated data: writes to its append-only file are failing")
		}
		if f.j.over() || e.data.Closing() {
			return errOver
		}
	}
}
