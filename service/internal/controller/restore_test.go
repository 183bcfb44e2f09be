//go:build linux

package controller

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// removeOnlyHost is a host whose nodes' directories can only be removed.
type removeOnlyHost struct {
	machine.Machine
	removed []string
}

func (r *removeOnlyHost) Remove(node string) error {
	r.removed = append(r.removed, node)
	return nil
}

// TestRestage: data that another host had staged is staged again, unless all nodes have started.
func TestRestage(t *testing.T) {
	for _, begun := range []bool{false, true} {
		s := statetest.New(t, &records.Cache{ID: "new", Group: true, Shards: []*records.Shard{{ID: "0001", Primary: "new-001", Nodes: []*records.Node{{ID: "new-001"}}}}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis}, CacheStatus: records.CacheStatus{Fresh: true, StagedData: "/elsewhere", StagedOn: "another"}, Operations: records.Operations{FromFiles: []string{"/old.rdb"}}})
		c, on := s.Groups().Rows["new"], &removeOnlyHost{}
		ctl := newController(s, c)
		m := &member{id: "new-001", machine: on, log: s.Log, dir: s.NodeDir("new-001"), discovered: true}
		if ctl.members[m.id] = m; begun {
			m.settings = "port: 6379"
		}
		if ready := ctl.readyToStart(c); ready != begun || slices.Contains(on.removed, m.id) == begun {
			t.Errorf("begun %t: ready %t, removed %v", begun, ready, on.removed)
		}
		if now := s.Groups().Rows["new"]; now.Rewrite == begun || len(now.FromFiles) != 1 {
			t.Errorf("begun %t: %+v", begun, now)
		}
	}
}

// TestHostLostDuringCreation: when a new primary's host is lost, an in-sync replica is promoted. Without one, the cache
// starts over on the remaining hosts.
func TestHostLostDuringCreation(t *testing.T) {
	for _, test := range []struct {
		nodes  int
		synced bool
	}{{1, false}, {2, false}, {2, true}} {
		c := &records.Cache{ID: "new", Group: true, Shards: []*records.Shard{{ID: "0001", Primary: "new-1"}}, CacheSpec: records.CacheSpec{AutomaticFailover: true, Engine: records.EngineRedis}, CacheStatus: records.CacheStatus{Fresh: true}}
		s, fleet := statetest.WithHosts(t, statetest.TwoZones, c)
		on := &removeOnlyHost{}
		fleet.Machines = map[string]machine.Machine{"1": on, "2": on}
		fleet.Lose("1", 0)
		ctl := newController(s, c)
		for i := range test.nodes {
			n := &records.Node{ID: fmt.Sprintf("new-%d", i+1), Host: fmt.Sprint(i + 1), NodeStatus: records.NodeStatus{Synced: test.synced}}
			c.Shards[0].Nodes = append(c.Shards[0].Nodes, n)
			ctl.members[n.ID] = &member{id: n.ID, host: n.Host, machine: on, log: s.Log, dir: s.NodeDir(n.ID), discovered: true, hostLost: i == 0, info: machine.Info{Responding: i > 0}}
		}
		if !ctl.replaceLost(c) && ctl.reconcileShard(c, c.Shards[0]) {
			t.Errorf("%+v: it is ready, without a primary", test)
		}
		now := s.Groups().Rows["new"].Shards[0]
		if primary := now.Node(now.Primary); primary.Host != "2" || primary.ID != fmt.Sprintf("new-%d", test.nodes) || test.synced != (len(on.removed) == 0 && test.nodes == 2) {
			t.Errorf("%+v: %s on host %s is the primary, and %v began anew", test, primary.ID, primary.Host, on.removed)
		}
	}
}

// TestHostLostDuringClusterFormation: when a new cluster loses a primary's host before a replica could be promoted, it is reset
// without waiting for that host.
func TestHostLostDuringClusterFormation(t *testing.T) {
	for _, tookOver := range []bool{false, true} {
		c := &records.Cache{ID: "new", Group: true, Shards: []*records.Shard{{ID: "0001", Primary: "new-1", Nodes: []*records.Node{{ID: "new-1", NodeStatus: records.NodeStatus{Joined: true}}, {ID: "new-2", NodeStatus: records.NodeStatus{Joined: true}}}}}, CacheSpec: records.CacheSpec{Cluster: true, Engine: records.EngineRedis}, CacheStatus: records.CacheStatus{Fresh: true, Formed: true}}
		s, on := statetest.New(t, c), &removeOnlyHost{}
		ctl := newController(s, c)
		ctl.splitSince = time.Now().Add(-time.Minute)
		ctl.members["new-1"] = &member{id: "new-1", machine: on, log: s.Log, dir: s.NodeDir("new-1"), hostLost: true}
		ctl.members["new-2"] = &member{id: "new-2", machine: on, log: s.Log, dir: s.NodeDir("new-2"), info: machine.Info{Responding: true, InSync: true, Replica: !tookOver, Writable: tookOver}}
		ctl.reconcileCluster(c)
		now := s.Groups().Rows["new"]
		if now.Formed != tookOver || now.Shards[0].Nodes[1].Joined != tookOver || (len(on.removed) == 0) != tookOver || ctl.members["new-1"].needsWipe == tookOver {
			t.Errorf("a replica took over: %t. The cluster is one: %t, removed: %v", tookOver, now.Formed, on.removed)
		}
	}
}

// TestInterruptedJoin: a join that a crash of the service has interrupted is resumed.
func TestInterruptedJoin(t *testing.T) {
	c := statetest.Sharded(1)
	c.Formed, c.Shards[0].Nodes[1].Joined = true, false
	s, on := statetest.New(t, c), &removeOnlyHost{}
	ctl := newController(s, c)
	for i, n := range c.Shards[0].Nodes {
		ctl.members[n.ID] = &member{id: n.ID, machine: on, log: s.Log, info: machine.Info{Responding: true, Writable: i == 0, Replica: i > 0, InSync: i > 0}}
	}
	if ctl.reconcileCluster(c); ctl.job == nil {
		t.Error("nobody has it join")
	}
}

// TestPanicWhileLoadingData: a panic while loading data fails the creation.
func TestPanicWhileLoadingData(t *testing.T) {
	s := statetest.New(t, &records.Cache{ID: "new", Group: true})
	c, err := s.Groups().Change("new", func(c *records.Cache) error {
		c.Status = records.StatusCreating
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	ctl := newController(s, c)
	ctl.loadInitialData(c, "its data", func(context.Context) error { panic("on purpose") }, nil)
	if <-ctl.wake; !ctl.pollJob() || s.Groups().Rows["new"].Status != records.StatusFailed {
		t.Error("the cache is", s.Groups().Rows["new"].Status)
	}
}

// TestDeleteWhileLoadingData: deletion waits for the job, because a later cache with this name stages its data in the
// same directory.
func TestDeleteWhileLoadingData(t *testing.T) {
	s := statetest.New(t, &records.Cache{ID: "new", Group: true})
	c := &records.Cache{ID: "new", Group: true, CacheStatus: records.CacheStatus{Status: records.StatusCreating}}
	ctl, ended := newController(s, c), false
	ctl.loadInitialData(c, "its data", func(ctx context.Context) error {
		<-ctx.Done()
		ended = true
		return ctx.Err()
	}, nil)
	for !ctl.deleteCache(c) {
		<-ctl.wake
	}
	if !ended || s.Groups().Rows["new"] != nil {
		t.Errorf("ended %t, on record %v", ended, s.Groups().Rows["new"])
	}
}

// staleHost has missed the deletion of a cache and still runs its node.
type staleHost struct {
	machine.Machine
	dropped string
}

func (h *staleHost) Remove(node string) error {
	h.dropped = node
	return nil
}

func (h *staleHost) Find(string) (*machine.Server, error) {
	if h.dropped == "" {
		return &machine.Server{PID: 1}, nil
	}
	return nil, nil
}

func (h *staleHost) Read(string, string) ([]byte, error) { return nil, os.ErrNotExist }

// TestNameOfADeletedCache: a new cache does not adopt the server of a deleted one with the same name.
func TestNameOfADeletedCache(t *testing.T) {
	s, on := statetest.New(t), &staleHost{}
	m := &member{id: "new-001", machine: on, log: s.Log, needsWipe: true}
	if m.observe(&records.Cache{ID: "new"}, false, false); m.process != nil || on.dropped != m.id || !m.discovered {
		t.Errorf("%+v", m)
	}
}
