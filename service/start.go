//go:build linux

// The start of a node's server.

package service

import "time"

// start begins a node's server. One that has ended soon after its start waits longer each time.
func (k *keeper) start(c *cache, sh *shard, n *node) {
	m := k.members[n.ID]
	if m.away || time.Now().Before(m.retry) {
		return
	}
	if m.lost && m.failures == 0 {
		k.s.tellNode(c, n.ID, "Recovering cache nodes %s", n.ID)
	}
	if n.ID != sh.Primary && !c.Cluster {
		_, now := k.record().find(n.ID) // the record may have changed in this pass
		if now == nil {
			return
		}
		k.recordRank(now, k.rankAtStart(c, sh, now))
	}
	m.failures++
	m.retry = time.Now().Add(min(mostBackOff, 50*time.Millisecond<<min(m.failures, 10)))
	m.begun = time.Now()
	p, err := k.launch(c, sh, n, m)
	if err != nil {
		m.log.Error("cannot start the server", "error", err)
		m.sought, m.how = false, err.Error() // it may run without our having heard of it
	} else {
		if m.runs(p); n.Behind {
			k.changeNode(n.ID, func(n *node) { n.Behind = false })
		}
		m.log.Info("server started", "pid", p.PID, "address", c.at(n.Address), "primary", n.ID == sh.Primary)
	}
	if m.failures == hopeless {
		k.s.tell(c, "Cannot start cache node %s: %s", n.ID, m.how)
	}
	if m.failures == hopeless && c.Status == statusCreating {
		k.change(func(c *cache) {
			if c.Status == statusCreating {
				c.Status = statusFailed
			}
		})
	}
}

// hopeless is how many starts in a row may fail before a new cache counts as failed. The keeper goes on trying.
const hopeless = 6

func (k *keeper) launch(c *cache, sh *shard, n *node, m *member) (*server, error) {
	if err := k.placeData(c, sh, m); err != nil {
		return nil, err
	}
	if err := k.s.writeSettings(c, n, m); err != nil {
		return nil, err
	}
	if c.TLS {
		if err := m.certify(&k.s.ca, c); err != nil {
			return nil, err
		}
	}
	if err := m.on.deliver(m.id); err != nil {
		return nil, err
	}
	var args []string
	if from := sh.node(sh.Primary).Address + " " + portOf(c); n.ID != sh.Primary && !c.memcached() { // which is told when it runs
		if !c.clustered(n) {
			args = append(args, "--replicaof="+from)
		} else if !c.Cluster {
			args = append(args, "--cluster-takes-over="+from)
		}
	} else if n.ID == sh.Primary && c.restartsFenced(sh) {
		args = append(args, "--replicaof="+from)
	}
	return m.on.launch(m.id, args...)
}
