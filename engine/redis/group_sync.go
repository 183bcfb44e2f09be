// The Redis engine's side of the reply barrier, for replication-durability sync.

package redis

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine"
)

// lateReply is the reason for closing a connection whose reply may be stale.
const lateReply = "the server's lease expired before it could reply"

// Synchronous implements barrier.Primary.
func (g *membership) Synchronous() bool { return g.on && g.durability.Int() != 0 }

// synced reports whether this server is a primary whose replies wait for replicas.
func (g *membership) synced() bool { return g.Synchronous() && g.e.alert.Load()&alertReplica == 0 }

var errSyncNeedsGroup = errors.New("sync needs a group or a cluster, whose replicas can take over")

// vetDurability refuses a setting that would have no effect.
func (g *membership) vetDurability(get func(name string) string) (func(), error) {
	if !g.on && get("replication-durability") != "async" {
		return nil, errSyncNeedsGroup
	}
	return nil, nil
}

// Need implements member.Server.
func (g *membership) Need(replicas []string) { g.barrier.Require(replicas) }

// Acknowledged implements barrier.Primary.
func (g *membership) Acknowledged(replica string) (offset uint64) {
	for _, l := range g.e.replicas.online() {
		if l.name() == replica {
			offset = max(offset, l.has())
		}
	}
	return offset
}

// RecheckReplies implements barrier.Primary.
func (g *membership) RecheckReplies() {
	if s := g.e.server.Load(); s != nil && g.synced() {
		s.GateMoved()
	}
}

// getAckBytes is the length of a request for acknowledgements in the replication stream.
const getAckBytes = uint64(len("*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n"))

// RequestAcks implements barrier.Primary. It sends no request if only the last one precedes the offset.
func (g *membership) RequestAcks(offset uint64) {
	if r := &g.e.replicas; g.synced() && offset > r.asked.Load()+getAckBytes {
		r.ask(offset)
	}
}

// reach reports whether a reply that depends on an offset may be sent. After the loss of the lease, even the reply to
// a read may be stale.
func (g *membership) reach(offset uint64) engine.Reached {
	if g.on && g.idle(g.e.alert.Load()) || g.Synchronous() && !g.Leased() {
		return engine.Never
	}
	return g.barrier.Reach(offset)
}

// holdReads applies the barrier to a batch that has only read.
func (c *client) holdReads() {
	g := &c.e.group
	if !c.looked || c.link != nil || !g.synced() {
		return
	}
	if !g.Leased() {
		c.conn.Kill(lateReply)
		return
	}
	g.barrier.HoldReplies(c.conn, c.e.changelog.End())
}
