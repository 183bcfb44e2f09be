//go:build linux

// Package statetest provides services, records and fake hosts for tests.

package statetest

import (
	"fmt"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// Sharded returns a group in cluster mode with the given number of replicas in each shard.
func Sharded(replicas ...int) *records.Cache {
	c := &records.Cache{ID: "shop", Group: true, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Port: 6379, Cluster: true, AutomaticFailover: true, NodeType: "cache.t4g.micro"}}
	for i, count := range replicas {
		sh := &records.Shard{ID: fmt.Sprintf("%04d", i+1)}
		for range count + 1 {
			sh.LastNode++
			sh.Nodes = append(sh.Nodes, &records.Node{ID: c.NodeName(sh, sh.LastNode), NodeStatus: records.NodeStatus{Joined: true, Synced: true}})
		}
		sh.Primary = sh.Nodes[0].ID
		c.Shards = append(c.Shards, sh)
	}
	return c
}

// New opens a single-host service in a temporary directory. Its caches exist only as records.
func New(t testing.TB, caches ...*records.Cache) *state.State {
	return OpenIn(t, t.TempDir(), nil, caches...)
}

// OpenIn opens a service in dir and stores caches as available. fleet may be nil.
func OpenIn(t testing.TB, dir string, fleet state.Fleet, caches ...*records.Cache) *state.State {
	t.Helper()
	o := state.Options{Dir: dir, Region: "us-east-1", Addresses: "127.99.0.0/16", Log: hclog.NewNullLogger()}
	s, err := state.Open(o, machine.NewLocal(dir, "", o.Log), fleet)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	for _, c := range caches {
		c.Status = records.StatusAvailable
		if err := s.TableAt(records.KeyOf(c)).Put(c.ID, c); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func Must[Out any](t *testing.T) func(out Out, err error) Out {
	return func(out Out, err error) Out {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
}

func Group(replicas int) *records.Cache {
	c := &records.Cache{ID: "shop", Group: true, LastNode: replicas + 1, Shards: []*records.Shard{{ID: "0001", Primary: "shop-001"}}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Port: 6379, Memory: 1 << 20}}
	for i := range replicas + 1 {
		c.Shards[0].Nodes = append(c.Shards[0].Nodes, &records.Node{ID: fmt.Sprintf("shop-%03d", i+1), NodeStatus: records.NodeStatus{Synced: true}})
	}
	return c
}

// WithHosts opens a service with a host in each of the zones, or a single-host service if there are none. The hosts have
// the IDs 1, 2 and so on.
func WithHosts(t testing.TB, zones []string, caches ...*records.Cache) (*state.State, *FakeFleet) {
	t.Helper()
	if len(zones) == 0 {
		return New(t, caches...), nil
	}
	fleet := NewFleet(t, zones...)
	return OpenIn(t, t.TempDir(), fleet, caches...), fleet
}

// TwoZones is for tests that need two hosts.
var TwoZones = []string{"us-east-1a", "us-east-1b"}
