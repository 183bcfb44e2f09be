// PSYNC and SYNC: a client requests the dataset and the replication stream.

package replication

import (
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// syncRequest is the position from which a replica requests the stream.
type syncRequest struct {
	id       string // replication ID; "?" if the replica has no data
	next     int64  // the first byte requested, counted from 1
	psync    bool   // PSYNC, not SYNC: the reply includes the position
	failover bool   // this server is to be promoted
}

// PSYNC replicationid offset [FAILOVER]
func cmdPSYNC(c Request) error {
	next, ok := resp.ParseInt(c.Args[2])
	if !ok {
		return command.ErrNotInt
	}
	return c.startSync(syncRequest{id: string(c.Args[1]), next: next, psync: true, failover: len(c.Args) > 3 && command.EqualFold(c.Args[3], "failover")})
}

// SYNC
func cmdSYNC(c Request) error { return c.startSync(syncRequest{id: "?"}) }

// startSync makes the client a replica, unless it requested only a snapshot.
func (c Request) startSync(from syncRequest) error {
	mgr := c.mgr
	if c.Link != nil {
		return nil
	}
	if from.failover {
		switch _, _, follows := mgr.Replica.PrimaryAddr(); {
		case mgr.Group.On && !mgr.takingOver():
			return errGroupElects
		case !follows:
			return errTakeOver
		case from.id != mgr.Changes.History().ID:
			return errReplIDMismatch
		}
		if fault := mgr.Replica.Fault(); fault != "" {
			return command.ReplyError("ERR this replica cannot be promoted: " + fault)
		}
	} else if err := mgr.checkCanSync(&c.handshake); err != nil {
		return err
	}
	if len(c.W.Out) > 0 || c.Conn.Stats().OutPending > 0 {
		return ErrPendingOutput
	}
	if c.handshake.rdbOnly {
		return c.sendSnapshot()
	}
	l := newReplicaLink(c)
	l.negotiate()
	c.Link = l
	c.client().BecomeReplica() // from now on it receives only the stream, no replies
	c.Conn.SetClass(engine.Replica)
	c.Conn.SetIdleExempt(true)
	if !mgr.data.Start("replica", func() { l.begin(from) }) {
		return engine.ErrStopped
	}
	return nil
}

// checkCanSync returns an error if a sync cannot be served now; replicas retry later. A replica whose link is down
// serves only its own primary, when that recovers lost data. A group's planned failover admits replicas, because the one
// that it waits for may be reconnecting.
func (mgr *Manager) checkCanSync(h *Handshake) error {
	switch {
	case mgr.Primary.Failover.InProgress() && !mgr.Group.On:
		return errHandingOver
	case !mgr.Replica.canServeSync() && !h.restore:
		return errNoPrimaryLink
	case !mgr.Group.AdmitsReplica(h.identity):
		return errNotInGroup
	case h.identity.Member != "" && mgr.Group.isReplica.Load(): // it has learned of this server's promotion first, which would end its sync
		return errNotPromoted
	case h.region != "":
		return mgr.Global.checkUpstream(h.epoch)
	}
	return nil
}

// begin starts a partial resync or a full sync.
func (l *ReplicaLink) begin(from syncRequest) {
	l.psync = from.psync
	if err := l.mgr.Primary.admit(l, from); err != nil {
		push(l.conn, "-"+err.Error()+"\r\n")
		l.conn.Post(func(*engine.Worker) { l.conn.Close(err.Error()) })
	}
}

// awaitOffset waits for the rest of the stream that the primary sent before PSYNC FAILOVER. It returns false on timeout
// or shutdown.
func (mgr *Manager) awaitOffset(pos uint64) bool {
	for end := time.Now().Add(time.Second); mgr.Changes.End() < pos; time.Sleep(time.Millisecond) {
		if time.Now().After(end) || mgr.data.Closing() {
			return false
		}
	}
	return true
}

// admit registers a replica, and either resumes its stream or queues a full sync.
func (r *Primary) admit(l *ReplicaLink, from syncRequest) error {
	mgr := r.mgr
	if from.failover {
		if !mgr.awaitOffset(uint64(max(from.next-1, 0))) {
			return errReplIDMismatch
		}
		mgr.log.Info("Failover request received: this server becomes the primary", "from", l.name())
		promote := mgr.Replica.Promote
		if mgr.clustered() {
			promote = mgr.Cluster.TakeOver
		}
		if err := promote(); err != nil {
			return command.ReplyError("ERR " + err.Error())
		}
	}
	r.stream.Lock()
	defer r.stream.Unlock()
	if err := mgr.checkCanSync(&l.Handshake); err != nil {
		return err
	}
	known := mgr.Changes.isComplete()
	if !r.activate() {
		return engine.ErrStopped
	}
	history := mgr.Changes.History()
	if from.next > 0 && known && !l.note.cut && history.Has(from.id, uint64(from.next-1)) && l.follow(uint64(from.next-1)) == nil {
		l.Phase.Store(PhaseOnline) // otherwise it would count as waiting for a full sync
		if !r.Add(l) {
			return engine.ErrGone
		}
		reply := "+CONTINUE\r\n"
		if l.Handshake.psync2 {
			reply = fmt.Sprintf("+CONTINUE %s\r\n", history.ID)
		}
		mgr.log.Info("Partial resynchronization request accepted", "replica", l.name(), "bytes", mgr.Changes.End()-uint64(from.next-1))
		r.Stats.Partial.Add(1)
		r.pruneRetained(l.name())
		l.enter(PhaseOnline, reply)
		l.online()
		return nil
	}
	if !r.Add(l) {
		return engine.ErrGone
	}
	if from.id != "?" {
		r.Stats.Refused.Add(1)
		mgr.log.Info("Partial resynchronization is not possible", "replica", l.name(), "its history", from.id, "its offset", from.next-1,
			"history", history.ID, "former", history.Former().ID, "up to", history.Former().End, "offset", mgr.Changes.End())
	}
	mgr.log.Info("Full resync requested", "replica", l.name())
	r.queueFullSync(l)
	return nil
}
