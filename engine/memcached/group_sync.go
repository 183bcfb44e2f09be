// The Memcached engine's side of the reply barrier, for replication-durability sync.

package memcached

import (
	"errors"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/barrier"
)

var (
	errSyncNeedsGroup = errors.New("sync needs a group, whose replicas can take over")
	errSyncOverUDP    = errors.New("UDP replies cannot wait for replicas: leave udp-port at 0")
)

func (g *membership) initBarrier() error {
	conf := g.e.conf
	g.durability, g.barrier = conf.Value("replication-durability"), barrier.New(g)
	conf.Vet([]string{"replication-durability"}, g.vetDurability)
	if _, err := g.vetDurability(conf.Get); err != nil {
		return &config.Error{Where: conf.Source("replication-durability"), Setting: "replication-durability", Err: err}
	}
	conf.OnChange("replication-durability", func(string) { g.barrier.Update() })
	return nil
}

// vetDurability refuses sync where it cannot be honored.
func (g *membership) vetDurability(get func(name string) string) (func(), error) {
	switch {
	case get("replication-durability") != "sync":
	case !g.on:
		return nil, errSyncNeedsGroup
	case get("udp-port") != "0":
		return nil, errSyncOverUDP
	}
	return nil, nil
}

// Need implements member.Server.
func (g *membership) Need(replicas []string) { g.barrier.Require(replicas) }

// Synchronous implements barrier.Primary.
func (g *membership) Synchronous() bool { return g.on && g.durability.Int() != 0 }

// Acknowledged implements barrier.Primary.
func (g *membership) Acknowledged(replica string) uint64 { return g.e.replicas.ackedOffset(replica) }

// RecheckReplies implements barrier.Primary.
func (g *membership) RecheckReplies() {
	if s := g.e.server.Load(); s != nil && g.Synchronous() {
		s.GateMoved()
	}
}

// RequestAcks implements barrier.Primary.
func (g *membership) RequestAcks(offset uint64) {
	log := g.e.replicas.log
	for requested := g.acksRequested.Load(); offset > requested; requested = g.acksRequested.Load() {
		if g.acksRequested.CompareAndSwap(requested, log.End()) {
			log.Say(wordReplconf, []byte("GETACK"), []byte("*"))
			return
		}
	}
}

// Reach implements engine.Gate. After the loss of the lease, even the reply to a read may be stale.
func (g *membership) Reach(offset uint64) engine.Reached {
	if !g.serves() {
		return engine.Never
	}
	return g.barrier.Reach(offset)
}

// Settle implements engine.Gate.
func (g *membership) Settle(offset uint64) { g.barrier.Settle(offset) }

// holdReplies applies the barrier to a batch that has read or written items.
func (g *membership) holdReplies(c *engine.Conn) {
	if g.Synchronous() {
		g.barrier.HoldReplies(c, g.e.replicas.log.End())
	}
}
