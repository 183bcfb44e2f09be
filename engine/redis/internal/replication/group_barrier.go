// The Redis engine's side of the reply barrier, for replication-durability sync.

package replication

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Synchronous implements barrier.Primary.
func (g *Group) Synchronous() bool { return g.On && g.Durability.Int() != 0 }

// Synced reports whether this server is a primary whose replies wait for replicas.
func (g *Group) Synced() bool { return g.Synchronous() && g.mgr.alert.Load()&command.AlertReplica == 0 }

var errSyncNeedsGroup = errors.New("sync needs a group or a cluster, whose replicas can take over")

// vetDurability rejects a setting that would have no effect.
func (g *Group) vetDurability(get func(name string) string) (func(), error) {
	if !g.On && get("replication-durability") != "async" {
		return nil, errSyncNeedsGroup
	}
	return nil, nil
}

// Need implements member.Server.
func (g *Group) Need(replicas []string) { g.Barrier.Require(replicas) }

// Acknowledged implements barrier.Primary.
func (g *Group) Acknowledged(replica string) uint64 { return g.mgr.Primary.ackedBy(replica) }

// RecheckReplies implements barrier.Primary.
func (g *Group) RecheckReplies() {
	if s := g.mgr.host.Server(); s != nil && g.Synced() {
		s.GateMoved()
	}
}

// getAckBytes is the length of a request for acknowledgements in the replication stream.
const getAckBytes = uint64(len("*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n"))

// RequestAcks implements barrier.Primary. It sends no request if only the last one precedes the offset.
func (g *Group) RequestAcks(offset uint64) {
	if r := &g.mgr.Primary; g.Synced() && offset > r.ackRequested.Load()+getAckBytes {
		r.RequestAcks(offset)
	}
}

// reach reports whether a reply that depends on an offset may be sent. After the loss of the lease, even the reply to
// a read may be stale.
func (g *Group) reach(offset uint64) engine.Reached {
	if g.On && g.Unleased(g.mgr.alert.Load()) || g.Synchronous() && !g.Leased() {
		return engine.Never
	}
	return g.Barrier.Reach(offset)
}

// ReplyGate delays replies until the append-only file and the group's replicas have their changes.
type ReplyGate struct {
	File  *aof.Log // nil if there is none
	Group *Group
}

// Reach reports whether both have reached pos.
func (g ReplyGate) Reach(pos uint64) engine.Reached {
	if pos == 1 { // no record ends there: the reply depends on none, and an empty log would never reach it
		pos = 0
	}
	reached := engine.Open
	if g.File != nil {
		switch g.File.Reach(pos) {
		case aof.Pass:
		case aof.Lost:
			return engine.Never
		default:
			reached = engine.Shut
		}
	}
	return max(reached, g.Group.reach(pos))
}

// LeasedSince tells the event loops whether a late reply may depend on the lease.
func (g ReplyGate) LeasedSince(t time.Time) bool { return g.Group.LeasedSince(t) }

// Settle flushes the changes of an event loop iteration to the replicas and the file, on which its replies depend.
func (g ReplyGate) Settle(pos uint64) {
	g.Group.Barrier.Settle(pos)
	if g.File != nil {
		g.File.Settle(pos)
	}
}

// SetGate makes replies wait for an append-only file, which may be nil, and for the replicas of a group.
func (mgr *Manager) SetGate(file *aof.Log) {
	switch s := mgr.host.Server(); {
	case s == nil:
	case file == nil && !mgr.Group.On:
		s.SetGate(nil)
	default:
		s.SetGate(ReplyGate{File: file, Group: &mgr.Group})
	}
}
