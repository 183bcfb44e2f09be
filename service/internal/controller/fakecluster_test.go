//go:build linux

// Cluster mode on fake hosts: the cluster's own elections, and its administration.

package controller

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/internal/admin"
	"github.com/cachesrv/cachesrv/internal/client"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// clusterState is what a fake server in cluster mode keeps across restarts, along with its primary.
type clusterState struct {
	joined bool
	slots  int // how many; which ones does not matter
}

// members returns the servers that have joined the cluster, in a fixed order. w.mu is held.
func (w *world) members() (list []*fakeServer) {
	for _, id := range slices.Sorted(maps.Keys(w.servers)) {
		if w.servers[id].joined {
			list = append(list, w.servers[id])
		}
	}
	return list
}

func (w *world) serverAt(hostPort string) *fakeServer {
	for _, p := range w.servers {
		if p.address+":6379" == hostPort {
			return p
		}
	}
	return nil
}

// clusterInfo returns the group fields of INFO. A replica whose primary has exited is promoted first.
func (p *fakeServer) clusterInfo() string {
	if primary := p.w.serverAt(p.follows + ":6379"); primary != nil && !primary.Alive() {
		p.follows, p.slots, primary.follows, primary.slots = "", primary.slots, p.address, 0
	}
	replicas, writable := 0, 0
	for _, other := range p.w.members() {
		if other.follows == p.address && other.reachable() {
			replicas++
		}
	}
	if p.follows == "" {
		writable = 1
	}
	return fmt.Sprintf("redis_mode:cluster\r\ngroup_in_touch:1\r\ngroup_heirs:%d\r\ngroup_takes_writes:%d\r\n", replicas, writable)
}

func (p *fakeServer) clusterCommand(words []string) string {
	known, reply, slots := []*fakeServer{p}, "", 0
	if p.joined {
		known = p.w.members()
	}
	for _, other := range known {
		flags := map[bool]string{true: "myself,"}[other == p] + map[bool]string{true: "master", false: "slave"}[other.follows == ""]
		reply += fmt.Sprintf("%s %s:6379@16379 %s - 0 0 1 connected", other.node, other.address, flags)
		if other.slots > 0 {
			reply += fmt.Sprintf(" 0-%d", other.slots-1)
		}
		reply, slots = reply+"\n", slots+other.slots
	}
	switch words[0] {
	case "NODES":
		return reply
	case "INFO":
		return fmt.Sprintf("cluster_slots_ok:%d", slots)
	case "FAILOVER":
		p.takeOver(p.w.serverAt(p.follows + ":6379"))
	case "ADDSLOTSRANGE":
		p.slots = records.SlotCount(words[1] + "-" + words[2])
	default:
		p.w.t.Errorf("unexpected command CLUSTER %q", words)
	}
	return "OK"
}

// fakeAdmin implements clusterAdmin. Each operation is atomic.
type fakeAdmin struct{ *world }

func (w *world) newAdmin(client.Options) clusterAdmin { return fakeAdmin{w} }

func (w fakeAdmin) Create(_ context.Context, o admin.CreateOptions) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.step(""); err != nil {
		return err
	}
	if len(w.members()) > 0 {
		return errors.New("the nodes are not empty")
	}
	primaries := len(o.Addresses) / (o.Replicas + 1)
	for i, address := range o.Addresses {
		p := w.serverAt(address)
		if p.joined = true; i >= primaries {
			p.follows = w.serverAt(o.Addresses[i%primaries]).address
		}
	}
	return nil
}

func (w fakeAdmin) Add(_ context.Context, o admin.AddOptions) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.step(""); err != nil {
		return err
	}
	p := w.serverAt(o.Address)
	if p.joined = true; o.ReplicaOf != "" {
		p.follows = w.serverAt(o.ReplicaOf).address
	}
	return nil
}

func (w fakeAdmin) Rebalance(_ context.Context, o admin.RebalanceOptions) (none admin.Result, _ error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.step(""); err != nil {
		return none, err
	}
	if w.scaleInFails && len(o.Without) > 0 {
		return none, errors.New("the target has no memory left (maxmemory) for the slots")
	}
	var owners []*fakeServer
	for _, p := range w.members() {
		replicated := slices.ContainsFunc(w.members(), func(r *fakeServer) bool { return r.follows == p.address && r.reachable() })
		if p.slots == 0 && p.follows == "" && !replicated && !slices.Contains(o.Without, p.address+":6379") {
			w.t.Errorf("%s gets slots before it has a replica", p.node)
		}
		if p.slots = 0; p.follows == "" && !slices.Contains(o.Without, p.address+":6379") {
			owners = append(owners, p)
		}
	}
	for i, p := range owners {
		first, last := core.SlotShare(i, len(owners))
		p.slots = last - first + 1
	}
	return none, nil
}

func (w fakeAdmin) Remove(_ context.Context, o admin.RemoveOptions) (none admin.Result, _ error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.step(""); err != nil {
		return none, err
	}
	p := w.serverAt(o.Address)
	if p.slots > 0 {
		w.t.Errorf("%s is removed with its slots", p.node)
	}
	p.joined, p.follows = false, ""
	return none, nil
}

// awaitCluster waits until the group is available with a number of shards, each with a primary and a replica, and
// its record agrees with the cluster about roles and slots.
func (w *world) awaitCluster(what string, shards int) {
	w.t.Helper()
	w.await(what, func() bool {
		c, slots := w.shop(), 0
		for _, sh := range c.Shards {
			primary := w.servers[sh.Primary]
			if !primary.writable() || primary.slots == 0 || primary.slots != records.SlotCount(sh.Slots) {
				return false
			}
			slots += primary.slots
			for _, n := range sh.Nodes {
				p := w.servers[n.ID]
				if !p.reachable() || !p.joined || !p.sockets[c.HostPort(c.Configuration)] || p != primary && p.follows != primary.address {
					return false
				}
			}
		}
		return c.Status == records.StatusAvailable && len(c.Shards) == shards && len(w.servers) == 2*shards && slots == core.SlotCount
	})
}
