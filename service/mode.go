//go:build linux

// The cluster mode of a group: whether its clients have to be in cluster mode, may be, or cannot.

package service

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/api"
)

const (
	modeDisabled   = "disabled"
	modeCompatible = "compatible"
	modeEnabled    = "enabled"
)

func (c *cache) mode() string {
	switch {
	case c.Cluster:
		return modeEnabled
	case c.Compatible:
		return modeCompatible
	}
	return modeDisabled
}

// listed are the nodes that clients in cluster mode are told of by a group that is not: those that have all data.
func (c *cache) listed() string {
	var list []string
	sh := c.Shards[0]
	for _, n := range sh.Nodes {
		if n.ID == sh.Primary || n.Synced {
			list = append(list, n.Address+"|"+n.Address+"|"+portOf(c))
		}
	}
	return strings.Join(list, " ")
}

// changeMode changes the mode of a group. In compatible mode its servers stay as they are, and answer clients in cluster mode too.
func (c *cache) changeMode(mode string) error {
	now := c.mode()
	switch {
	case mode == "" || mode == now:
		return nil
	case now == modeEnabled:
		return api.InvalidParameterCombinationException.New("Cluster mode cannot be disabled for %s. Create a snapshot and restore it into a group with ClusterMode disabled", c.ID)
	case mode == modeEnabled && now == modeDisabled:
		return api.InvalidParameterCombinationException.New("The cluster mode of %s must be compatible before it can be enabled", c.ID)
	case mode == modeEnabled:
		if !c.AutomaticFailover {
			return api.InvalidParameterCombinationException.New("Enabling cluster mode for %s requires automatic failover and a replica", c.ID)
		}
		c.Enabling = true
		return nil
	}
	c.Compatible = mode == modeCompatible
	if family := strings.TrimSuffix(c.Parameters, clusterSuffix); strings.HasPrefix(family, defaultPrefix) {
		if c.Parameters = family; c.Compatible {
			c.Parameters += clusterSuffix
		}
	}
	return nil
}

// reinforce gives a group of two a third node while it goes over, if there is room for one: each of the others begins anew, and the group is to have a replica all the time.
// The third is the first to be in the new mode. s.mu is held.
func (s *Service) reinforce(c *cache) {
	sh := c.Shards[0]
	if !c.Enabling || len(sh.Nodes) != 2 || s.room(c.Memory) != nil || s.reign != nil && s.hostFor(c, sh, "", s.used()) == "" {
		return
	}
	if addresses, err := s.take(1, c.Port); err == nil {
		s.addNode(c, sh, addresses[0], nil)
		n := sh.Nodes[2]
		n.Over, n.Extra = true, true
	}
}

// clustered tells whether a node's server is in cluster mode.
func (c *cache) clustered(n *node) bool { return n.Over || c.Cluster && !c.Enabling }

// renounce ends a replica that is not in the mode that it should be, with its data: it begins anew in the other one. So does a node that cannot follow the primary, since a client has used
// another database meanwhile. true: there was one.
func (k *keeper) renounce(c *cache) bool {
	sh := c.Shards[0]
	for _, n := range sh.Nodes {
		m := k.members[n.ID]
		if n.ID == sh.Primary || !m.up() {
			continue
		}
		stuck := n.Over && !c.Cluster && k.members[sh.Primary].up() && !m.now.inStep && !m.now.copying && !m.parted.IsZero() && time.Since(m.parted) > astray
		if stuck || m.now.cluster != c.clustered(n) {
			k.remove(m)
			return true
		}
	}
	return false
}

// enableCluster takes the next step of a group whose cluster mode is being enabled. One replica is first: as a cluster of its own it follows the primary, whose place it takes in order, so that
// no write is lost. Then the others join it, one after the other. settled: the last step is done.
func (k *keeper) enableCluster(c *cache, settled bool) {
	sh := c.Shards[0]
	if !c.Cluster && k.hindered(c, sh) {
		return
	}
	if !settled {
		return
	}
	var over, next *node
	for _, n := range sh.Nodes {
		if n.ID != sh.Primary && n.Over {
			over = n
		} else if n.ID != sh.Primary {
			next = n
		}
	}
	k.change(func(c *cache) {
		sh := c.Shards[0]
		first := sh.node(sh.Primary)
		switch {
		case !c.Cluster && first.Over:
			c.Cluster, c.Formed, first.Joined = true, true, true
			sh.Slots, sh.LastNode = fmt.Sprintf("0-%d", core.SlotCount-1), c.LastNode
			c.Configuration, sh.Endpoint = sh.Endpoint, ""
			c.Former = append(c.Former, former{sh.Reader, time.Now().Add(farewell).UTC()})
			sh.Reader = ""
		case !c.Cluster && over != nil:
			c.Wish = &wish{sh.ID, over.ID}
		case next != nil:
			n := sh.node(next.ID)
			n.Over, n.Synced = true, false
		default:
			c.Enabling, c.Compatible = false, false
			for _, n := range sh.Nodes {
				n.Over, n.Leaving, n.Extra = false, n.Extra, false
			}
		}
	})
}

// onlyFirstDatabase refuses a group whose data has no place in cluster mode. It is called without s.mu.
func (s *Service) onlyFirstDatabase(group string) error {
	for _, text := range s.askPrimaries(true, group, "keyspace") {
		if beyondFirst(text) {
			return api.InvalidParameterCombinationException.New("The cluster mode of %s cannot be enabled: %s", group, onlyFirst)
		}
	}
	return nil
}

// hindered gives up if a client has stored something that cluster mode has no place for.
func (k *keeper) hindered(c *cache, sh *shard) bool {
	m := k.members[sh.Primary]
	if !m.up() || m.link == nil || m.now.cluster {
		return false
	}
	text, err := m.link.do(lookPatience, "INFO", "keyspace")
	if err != nil {
		m.drop()
		return true
	}
	if !beyondFirst(text) {
		return false
	}
	k.s.tell(c, "Cluster mode is not enabled: %s", onlyFirst)
	k.change((*cache).stopEnabling)
	return true
}

// stopEnabling leaves a group in compatible mode. Its primary must not be in cluster mode yet.
func (c *cache) stopEnabling() {
	c.Enabling = false
	sh := c.Shards[0]
	sh.Nodes = slices.DeleteFunc(sh.Nodes, func(n *node) bool { return n.Extra })
	for _, n := range sh.Nodes {
		n.Over = false
	}
}

const onlyFirst = "databases other than 0 contain keys, and cluster mode supports only database 0"

// beyondFirst tells whether INFO's section keyspace names another database than 0.
func beyondFirst(keyspace string) bool {
	for line := range strings.Lines(keyspace) {
		if strings.HasPrefix(line, "db") && !strings.HasPrefix(line, "db0:") {
			return true
		}
	}
	return false
}
