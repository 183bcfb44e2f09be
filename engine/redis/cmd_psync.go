// PSYNC and SYNC: a client asks for all data and the stream of its changes.

package redis

import (
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// streamWish is from where a replica wants the stream.
type streamWish struct {
	id       string // of the history; "?": it has no data
	next     int64  // number of the first byte that it wants, from 1
	psync    bool   // it is told where it goes on
	takeOver bool   // this server is to be the primary from now on
}

// PSYNC replicationid offset [FAILOVER]
func cmdPSYNC(c *client) error {
	next, ok := resp.ParseInt(c.Args[2])
	if !ok {
		return command.ErrNotInt
	}
	return c.giveData(streamWish{id: string(c.Args[1]), next: next, psync: true, takeOver: len(c.Args) > 3 && command.EqualFold(c.Args[3], "failover")})
}

// SYNC
func cmdSYNC(c *client) error { return c.giveData(streamWish{id: "?"}) }

// giveData makes the client a replica, unless it wants only the data.
func (c *client) giveData(from streamWish) error {
	e := c.e
	if c.link != nil {
		return nil
	}
	if from.takeOver {
		switch _, _, follows := e.follower.primary(); {
		case e.group.on && !e.cluster.follows.Load():
			return errGroupDecides
		case !follows:
			return errTakeOver
		case from.id != e.changelog.History().ID:
			return errOtherData
		}
		if fault := e.follower.fault(); fault != "" {
			return command.ReplyError("ERR this replica cannot be promoted: " + fault)
		}
	} else if err := e.mayGive(c.wish.restore); err != nil {
		return err
	}
	if len(c.W.Out) > 0 || c.conn.Stats().OutPending > 0 {
		return errPendingOutput
	}
	if c.wish.only {
		return c.sendSnapshot()
	}
	l := newReplicaLink(c)
	l.negotiate()
	c.link, c.replyOff = l, true // whatever it says now, the stream is all that it gets
	c.setBit(bitReplica, true)
	c.conn.SetClass(engine.Replica)
	c.conn.SetIdleExempt(true)
	if !e.data.Start("replica", func() { l.begin(from) }) {
		return errClosing
	}
	return nil
}

// mayGive tells why the data cannot be copied now. Replicas ask again later. The data of a replica without a link is only for its primary, which asks for it when it has none.
func (e *Engine) mayGive(restore bool) error {
	switch {
	case e.replicas.hand.waits():
		return errHandingOver
	case !e.follower.copyable() && !restore:
		return errNotInStep
	}
	return nil
}

// begin has a replica go on where it was, or get all data.
func (l *replicaLink) begin(from streamWish) {
	l.psync = from.psync
	if err := l.e.replicas.admit(l, from); err != nil {
		push(l.conn, "-"+err.Error()+"\r\n")
		l.conn.Post(func(*engine.Worker) { l.conn.Close(err.Error()) })
	}
}

// awaitOffset waits for the end of the stream that the primary has sent before it asked this replica to take over. false: it does not come.
func (e *Engine) awaitOffset(pos uint64) bool {
	for end := time.Now().Add(time.Second); e.changelog.End() < pos; time.Sleep(time.Millisecond) {
		if time.Now().After(end) || e.data.Closing() {
			return false
		}
	}
	return true
}

// admit takes a replica in.
func (r *replicas) admit(l *replicaLink, from streamWish) error {
	e := r.e
	if from.takeOver {
		if !e.awaitOffset(uint64(max(from.next-1, 0))) {
			return errOtherData
		}
		e.log.Info("Failover request received: this server becomes the primary", "from", l.name())
		promote := e.follower.promote
		if e.cluster.on {
			promote = e.cluster.takeOver
		}
		if err := promote(); err != nil {
			return command.ReplyError("ERR " + err.Error())
		}
	}
	r.stream.Lock()
	defer r.stream.Unlock()
	if err := e.mayGive(l.wish.restore); err != nil {
		return err
	}
	known := e.changelog.known()
	if !r.feed() {
		return errClosing
	}
	history := e.changelog.History()
	if from.next > 0 && known && !l.note.cut && history.Has(from.id, uint64(from.next-1)) && l.follow(uint64(from.next-1)) == nil {
		l.phase.Store(phaseOnline) // or it would be taken for one that waits for a full sync
		if !r.add(l) {
			return errGoneClient
		}
		reply := "+CONTINUE\r\n"
		if l.wish.psync2 {
			reply = fmt.Sprintf("+CONTINUE %s\r\n", history.ID)
		}
		e.log.Info("Partial resynchronization request accepted", "replica", l.name(), "bytes", e.changelog.End()-uint64(from.next-1))
		r.figures.partial.Add(1)
		r.closeLeft(l.name())
		l.enter(phaseOnline, reply)
		l.online()
		return nil
	}
	if !r.add(l) {
		return errGoneClient
	}
	if from.id != "?" {
		r.figures.refused.Add(1)
		e.log.Info("Partial resynchronization is not possible", "replica", l.name(), "its history", from.id, "its offset", from.next-1,
			"history", history.ID, "former", history.Former().ID, "up to", history.Former().End, "offset", e.changelog.End())
	}
	e.log.Info("Full resync requested", "replica", l.name())
	r.await(l)
	return nil
}
