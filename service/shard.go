//go:build linux

// Who of a shard takes writes, and whom the others follow.

package service

import (
	"net"
	"slices"
	"strconv"
	"time"
)

const astray = 10 * time.Second // after so long without a link to a primary that runs, a replica's data counts as old

func portOf(c *cache) string { return strconv.Itoa(c.Port) }

// keepShard takes the next steps with one shard. done: nothing is left to be done.
func (k *keeper) keepShard(c *cache, sh *shard) (done bool) {
	first := k.members[sh.Primary]
	if !first.sought { // it may run
		return false
	}
	if first.away && !c.Leased && !c.memcached() && !c.Fresh { // nobody else can tell that it takes no writes
		return true
	}
	if c.Tested == sh.Primary && first.process != nil {
		k.fail(c, first)
		return false
	}
	if len(c.Reboot) > 0 && !k.reboot(c, sh) {
		return false
	}
	if first.process == nil {
		k.replacePrimary(c, sh, first)
		return false
	}
	if done = k.lead(c, sh, first); k.record() != c { // the primary may be another one by now, and must not be told to follow this one
		return false
	}
	for _, n := range sh.Nodes {
		if n.ID != sh.Primary {
			done = k.follow(c, sh, n, first) && done
		}
	}
	return k.handOver(c, sh, first) && done
}

// fail kills a primary, as TestFailover asks.
func (k *keeper) fail(c *cache, m *member) {
	m.log.Info("killing the server to test a failover")
	m.process.Kill()
	m.gone()
	k.change(func(c *cache) { c.Tested = "" })
}

// reboot starts servers again, as RebootCacheCluster asks. Nobody takes their roles meanwhile. true: the shard has none of them.
func (k *keeper) reboot(c *cache, sh *shard) bool {
	for _, id := range c.Reboot {
		n := sh.node(id)
		if n == nil {
			continue
		}
		m := k.members[id]
		if !m.sought {
			return false
		}
		if m.process != nil { // not killed after a timeout: it may be saving the only copy of its data
			m.stopping = m.stopping || m.process.Shutdown()
			return false
		}
		m.retry, m.failures = time.Time{}, 0
		k.start(c, sh, n)
		k.s.tellNode(c, id, "Cache node %s restarted", id)
		k.change(func(c *cache) {
			c.Reboot = slices.DeleteFunc(c.Reboot, func(done string) bool { return done == id })
		})
		return false
	}
	return true
}

// promote makes a candidate the primary. The former one's process is gone, or it is a replica. It is on record before the server knows: whatever ends in between, only this one will be told.
func (k *keeper) promote(c *cache, sh *shard, candidate *member) {
	former := sh.Primary
	first := k.members[former]
	gone := func() bool { return !first.away || k.s.silent(first.host) } // if its host is back, so may the server be
	changed := k.changeIf(gone, func(c *cache) {
		sh := c.shard(sh.ID)
		sh.Primary = candidate.id
		if n := sh.node(former); n != nil {
			n.Synced, n.Copy = false, copyRecent
		}
		if c.Wish != nil && c.Wish.Shard == sh.ID {
			c.Wish = nil
		}
	})
	if changed == nil {
		return
	}
	k.log.Warn("promoted a replica", "was", former, "is", candidate.id, "offset", candidate.now.offset)
	k.s.tellNode(c, former, "Failover from primary node %s to replica node %s completed", former, candidate.id)
	k.s.tell(c, "Failover from primary node %s to replica node %s completed", former, candidate.id)
	k.lead(changed, changed.shard(sh.ID), candidate)
	k.handOut(changed)
}

// lead sees to it that the primary takes writes.
func (k *keeper) lead(c *cache, sh *shard, m *member) bool {
	switch {
	case !m.up():
		return false
	case c.Migration != nil:
		return k.moveIn(c, m)
	case !m.now.replica:
		k.recovered(c, m)
		return true
	case m.now.handing:
		return false
	}
	if next := k.handedTo(c, sh, m); next != nil {
		if next.up() {
			k.promote(c, sh, next)
		}
		return false
	}
	if m.now.fenced(c, sh.node(m.id)) && !k.mayUnfence(c, sh, m) {
		return false
	}
	if err := m.command("REPLICAOF", "NO", "ONE"); err != nil {
		m.log.Error("cannot promote the server", "error", err)
		return false
	}
	m.now.replica = false
	return true
}

// handedTo is the node to which a primary has handed its role over without the service having heard of it; nil: to none. One that does not answer may have it, and is waited for
// until it does, or is killed. A memcached never hands over by itself.
func (k *keeper) handedTo(c *cache, sh *shard, first *member) *member {
	for _, n := range sh.Nodes {
		m := k.members[n.ID]
		if c.memcached() || m == first || m.process == nil || first.now.primary != c.at(n.Address) {
			continue
		}
		if m.now.replica { // all servers are asked at the same time: it may have said so just before it took over
			m.update(c)
		}
		if !m.now.replica {
			return m
		}
	}
	return nil
}

// moveIn has the primary follow a server elsewhere. true: it has all data.
func (k *keeper) moveIn(c *cache, m *member) bool {
	from, port := c.Migration.Host, strconv.Itoa(c.Migration.Port)
	if m.now.replica && m.now.primary == net.JoinHostPort(from, port) {
		return m.now.inStep
	}
	err := m.command("CONFIG", "SET", "masteruser", "", "masterauth", "", "bind-source-addr", "") // which are for the group's own servers
	if err == nil {
		err = m.command("REPLICAOF", from, port)
	}
	if err != nil {
		m.log.Error("cannot start replication from the migration source", "error", err)
	}
	return false
}

// follow sees to it that a replica runs and has the primary's data.
func (k *keeper) follow(c *cache, sh *shard, n *node, first *member) bool {
	m := k.members[n.ID]
	if !m.sought {
		return false
	}
	at := c.at(sh.node(sh.Primary).Address)
	k.trackReplica(c, n, m, first, m.now.inStep && m.now.primary == at && first.up())
	if m.away {
		return true
	}
	if m.process == nil {
		if first.up() || time.Since(first.begun) > long { // else it would look for a primary that is not there yet, and wait before it looks again
			k.start(c, sh, n)
		}
		return false
	}
	if !m.up() || !first.up() {
		return false
	}
	if !m.now.replica || m.now.primary != at {
		if !m.now.replica { // all servers are asked at the same time: the primary may have handed its role over to this one since it answered
			first.update(c)
		}
		if m.now.handing || first.now.handing || !first.up() || first.now.primary == c.at(n.Address) {
			return false
		}
		if err := m.command("REPLICAOF", sh.node(sh.Primary).Address, portOf(c)); err != nil {
			m.log.Error("cannot start replication from the primary", "error", err)
		}
		return false
	}
	if m.now.inStep {
		k.recovered(c, m)
	}
	return m.now.inStep
}

// recovered tells that a server is back that callers know to have been gone.
func (k *keeper) recovered(c *cache, m *member) {
	if m.lost {
		m.lost = false
		k.s.tellNode(c, m.id, "Finished recovery for cache nodes %s", m.id)
	}
}

// handOver gives the primary's role to the node that was wished for, without losing a write.
func (k *keeper) handOver(c *cache, sh *shard, first *member) bool {
	w := c.Wish
	if w == nil || w.Shard != sh.ID {
		return true
	}
	n := sh.node(w.Node)
	if n == nil || w.Node == sh.Primary {
		k.change(func(c *cache) { c.Wish = nil })
		return false
	}
	m := k.members[w.Node]
	if c.memcached() {
		k.swap(c, sh, first, m)
		return false
	}
	if first.up() && m.up() && m.now.inStep && !first.now.handing {
		if err := first.command("FAILOVER", "TO", n.Address, portOf(c), "TIMEOUT", "10000"); err != nil && time.Since(k.busy) > long {
			first.log.Warn("the primary cannot start the failover: retrying", "error", err) // a replica may have to come back to it first
		}
	}
	return false
}
