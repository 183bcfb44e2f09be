//go:build linux

// A host is lost, and nobody loses his cache.

package hosts

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// on gives the host that has a node.
func on(t *testing.T, hosts []*host, id string) (h *host, others []*host) {
	t.Helper()
	harness.Eventually(t, harness.Patience, id+" runs on one host", func() (bool, string) {
		h, others = nil, nil
		for _, one := range hosts {
			if one.has(id) {
				h = one
			} else {
				others = append(others, one)
			}
		}
		return h != nil && len(others) == len(hosts)-1, fmt.Sprint(len(others))
	})
	return h, others
}

// TestLostHost pulls the cable of the host that leads the service and has a primary. Clients on the other hosts go on at the same endpoint, and what the lost host took
// meanwhile does not come back.
func TestLostHost(t *testing.T) {
	hosts := newHosts(t, "a b c")
	if _, err := hosts[2].Ask("CreateReplicationGroup", "ReplicationGroupId=wide", "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "NumCacheClusters=4"); err == nil ||
		!strings.Contains(err.Error(), "InsufficientCacheClusterCapacity: The 4 nodes of a shard need one host each") {
		t.Error(err)
	}
	hosts[1].Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "NumCacheClusters=3",
		"AutomaticFailoverEnabled=true", "MultiAZEnabled=true")
	g := hosts[2].Available("shop")
	front, reader := g.Shards[0].Primary, g.Shards[0].Reader
	for i, h := range hosts {
		h.write(front, fmt.Sprint("from", i), "here")
	}
	for _, h := range hosts {
		h.reads(reader, "from0", "here")
		h.reads(reader, "from2", "here")
	}

	lost, left := on(t, hosts, g.Primary().ID)
	old := lost.client(front)
	harness.Eventually(t, harness.Patience, "the primary takes a write", func() (bool, string) {
		err := old.Set(context.Background(), "kettle", "39", 0).Err()
		return err == nil, fmt.Sprint(err)
	})
	left[0].reads(reader, "kettle", "39")
	begin := time.Now()
	lost.Unplug()
	left[1].write(front, "kettle", "40")
	t.Logf("writes went on %s after the cable was pulled", time.Since(begin).Round(time.Millisecond))
	left[0].reads(front, "kettle", "40")
	if err := old.Set(context.Background(), "kettle", "41", 0).Err(); err == nil {
		t.Error("the lost primary takes writes")
	}

	lost.Plug()
	lost.reads(front, "kettle", "40")
	harness.Eventually(t, harness.Patience, "all nodes have the same", func() (bool, string) {
		for _, n := range g.Shards[0].Members {
			if got, err := lost.client(n.Endpoint).Get(context.Background(), "kettle").Result(); got != "40" {
				return false, fmt.Sprint(n.ID, got, err)
			}
		}
		return true, ""
	})
	if now := left[0].Available("shop"); now.Shards[0].Primary != front || now.Primary().ID == g.Primary().ID {
		t.Errorf("%+v", now)
	}
}
