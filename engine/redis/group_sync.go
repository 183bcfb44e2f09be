// replication-durability sync: replies wait until every replica that could take over has what they tell of.

package redis

import (
	"errors"
	"math"
	"slices"

	"github.com/cachesrv/cachesrv/engine"
)

// lateReply is why a connection is closed whose reply may not be true any more.
const lateReply = "the server's lease expired before it could reply"

// synced tells whether replies wait for replicas.
func (g *membership) synced() bool {
	return g.on && g.durability.Int() != 0 && g.e.alert.Load()&alertReplica == 0
}

var errNoHeirs = errors.New("sync needs a group or a cluster, whose replicas can take over")

// mayWait refuses a setting that would have no effect.
func (g *membership) mayWait(get func(name string) string) (func(), error) {
	if !g.on && get("replication-durability") != "async" {
		return nil, errNoHeirs
	}
	return nil, nil
}

// Need implements member.Server.
func (g *membership) Need(replicas []string) {
	if old := g.needed.Load(); old != nil && slices.Equal(*old, replicas) {
		return
	}
	g.needed.Store(&replicas)
	g.count()
}

// count finds out up to where all replicas that are needed have the stream. One without a connection has nothing new.
func (g *membership) count() {
	if !g.on || g.durability.Int() == 0 {
		return
	}
	g.counting.Lock()
	safe := uint64(math.MaxUint64)
	if needed := g.needed.Load(); needed != nil {
		links := g.e.replicas.online()
		for _, name := range *needed {
			has := uint64(0)
			for _, l := range links {
				if l.name() == name {
					has = max(has, l.has())
				}
			}
			safe = min(safe, has)
		}
	}
	changed := g.safe.Swap(safe) != safe
	g.counting.Unlock()
	if changed {
		g.release()
	}
}

// release has replies looked at that wait.
func (g *membership) release() {
	if s := g.e.server.Load(); s != nil && g.synced() {
		s.GateMoved()
	}
}

// reach tells whether a reply may go out that depends on a position. Who has lost the lease may not even say what he has read.
func (g *membership) reach(pos uint64) engine.Reached {
	switch {
	case !g.on:
		return engine.Open
	case g.idle(g.e.alert.Load()):
		return engine.Never
	case g.durability.Int() == 0:
		return engine.Open
	case !g.Leased():
		return engine.Never
	case pos <= g.safe.Load() && g.Fresh():
		return engine.Open
	}
	g.Hold(pos)
	g.ask(pos)
	return engine.Shut
}

// question is what the stream asks replicas.
const question = uint64(len("*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n"))

// ask has the replicas say at once what they have, unless nothing stands behind the last question.
func (g *membership) ask(pos uint64) {
	if r := &g.e.replicas; g.synced() && pos > g.safe.Load() && pos > r.asked.Load()+question {
		r.ask(pos)
	}
}

// holdReads has replies of a turn that has only read wait too: it may have seen changes that are not safe. Without a lease it may have seen old data.
func (c *client) holdReads() {
	g := &c.e.group
	if !c.looked || c.link != nil || !g.synced() {
		return
	}
	if !g.Leased() {
		c.conn.Kill(lateReply)
	} else if end := c.e.changelog.End(); end > g.safe.Load() || !g.Fresh() {
		c.conn.HoldFor(max(end, 1))
	}
}
