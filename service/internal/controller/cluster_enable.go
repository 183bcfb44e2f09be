//go:build linux

// Enabling cluster mode for a running group.

package controller

import (
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// rebuildWrongMode removes a replica that runs in the wrong mode, along with its data, so that it restarts in the right
// one. It also removes a node that cannot sync because a client has used another database. It reports whether it found
// one.
func (ctl *controller) rebuildWrongMode(c *records.Cache) bool {
	sh := c.Shards[0]
	for _, n := range sh.Nodes {
		m := ctl.members[n.ID]
		if n.ID == sh.Primary || !m.up() {
			continue
		}
		stuck := n.ClusterMode && !c.Cluster && ctl.members[sh.Primary].up() && !m.info.InSync && !m.info.FullSync && !m.disconnectedSince.IsZero() && time.Since(m.disconnectedSince) > disconnectLimit
		if stuck || m.info.Cluster != c.Clustered(n) {
			ctl.remove(m)
			return true
		}
	}
	return false
}

// enableCluster takes the next step of enabling cluster mode. One replica becomes a cluster of its own, replicates from
// the primary, and takes over in a switchover, so that no write is lost. The other nodes then join it one at a time.
// settled means that the previous step is complete.
func (ctl *controller) enableCluster(c *records.Cache, settled bool) {
	sh := c.Shards[0]
	if !c.Cluster && ctl.checkDatabases(c, sh) {
		return
	}
	if !settled {
		return
	}
	var over, next *records.Node
	for _, n := range sh.Nodes {
		if n.ID != sh.Primary && n.ClusterMode {
			over = n
		} else if n.ID != sh.Primary {
			next = n
		}
	}
	ctl.change(func(c *records.Cache) {
		sh := c.Shards[0]
		primary := sh.Node(sh.Primary)
		switch {
		case !c.Cluster && primary.ClusterMode:
			c.Cluster, c.Formed, primary.Joined = true, true, true
			sh.Slots, sh.LastNode = fmt.Sprintf("0-%d", core.SlotCount-1), c.LastNode
			c.Configuration, sh.Endpoint = sh.Endpoint, ""
			if sh.Reader != "" {
				c.RetiredAddresses = append(c.RetiredAddresses, records.RetiredAddress{Address: sh.Reader, Until: time.Now().Add(retiredAddressTTL).UTC()})
			}
			sh.Reader = ""
		case !c.Cluster && over != nil:
			c.Switchover = &records.Switchover{Shard: sh.ID, Node: over.ID}
		case next != nil:
			n := sh.Node(next.ID)
			n.ClusterMode, n.Synced = true, false
		default:
			c.Enabling, c.Compatible = false, false
			for _, n := range sh.Nodes {
				n.ClusterMode, n.Leaving, n.Temporary = false, n.Temporary, false
			}
		}
	})
}

// checkDatabases cancels the operation if there are keys outside database 0. It returns true if the operation must not
// proceed.
func (ctl *controller) checkDatabases(c *records.Cache, sh *records.Shard) bool {
	m := ctl.members[sh.Primary]
	if !m.up() || m.conn == nil || m.info.Cluster {
		return false
	}
	text, err := m.conn.Do(machine.PollTimeout, "INFO", "keyspace")
	if err != nil {
		m.disconnect()
		return true
	}
	if !machine.UsesOtherDatabases(text) {
		return false
	}
	ctl.s.Event(c, "Cluster mode is not enabled: %s", machine.OnlyDatabaseZero)
	ctl.change((*records.Cache).StopEnabling)
	return true
}
