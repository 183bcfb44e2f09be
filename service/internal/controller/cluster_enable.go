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

// rebuildWrongMode ends a replica that is not in the mode that it should be, with its data: it begins anew in the other one. So does a node that cannot follow the primary, since a client has used
// another database meanwhile. true: there was one.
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

// enableCluster takes the next step of a group whose cluster mode is being enabled. One replica is first: as a cluster of its own it follows the primary, whose place it takes in order, so that
// no write is lost. Then the others join it, one after the other. settled: the last step is done.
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
			c.RetiredAddresses = append(c.RetiredAddresses, records.RetiredAddress{Address: sh.Reader, Until: time.Now().Add(retiredAddressTTL).UTC()})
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

// checkDatabases gives up if a client has stored something that cluster mode has no place for.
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
