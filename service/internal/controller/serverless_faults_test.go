//go:build linux

// Serverless caches on full hosts, without free addresses, and next to other operations and releases.

package controller

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestLostGatewayIsReplacedOnAFullHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createServerless("shop", nil)
		used := w.s.AllocatedMemory()
		w.withHostMemory(used["1"]/megabyte+1, used["2"]/megabyte+1, used["3"]/megabyte+1)
		w.awaitServing("shop", "full hosts", nil)
		w.loseHost(w.serverless("shop").Serverless.Gateway.Host)
		w.await("new gateway", func() bool {
			p := w.servers[w.serverless("shop").Serverless.Gateway.ID]
			return p.reachable() && len(p.sockets) == 2
		})
	})
}

func TestLimitGrowsWithoutFreeAddresses(t *testing.T) {
	o := state.Options{Dir: t.TempDir(), Region: "us-east-1", Addresses: "127.99.0.0/28", Log: hclog.NewNullLogger(), ServerlessShardSize: 30 * megabyte}
	s := statetest.Must[*state.State](t)(state.Open(o, machine.NewLocal(o.Dir, "", o.Log), nil))
	defer s.Close()
	call(t, s, "CreateServerlessCache", &api.CreateServerlessCacheInput{ServerlessCacheName: "shop", Engine: "valkey"})
	others := statetest.Group(10) // it has the other 11 addresses
	for i, address := range statetest.Must[[]string](t)(s.AllocateAddresses(11, others.Port)) {
		others.Shards[0].Nodes[i].Address = address
	}
	if err := s.InsertCache(others); err != nil {
		t.Fatal(err)
	}
	ctl := newController(s, s.ServerlessCaches().Rows["shop"])
	ctl.change(func(c *records.Cache) { c.Status = records.StatusAvailable })
	ctl.usage.shards = map[string]*shardUsage{"0001": {used: 40 * megabyte}}
	ctl.resize(ctl.record(), true)
	ctl.resize(ctl.record(), true)
	if limit := ctl.record().Shards[0].Limit; limit != 80*megabyte {
		t.Errorf("the limit is %d", limit)
	}
	if !slices.ContainsFunc(events(s), func(text string) bool { return strings.Contains(text, "shop cannot get more nodes") }) {
		t.Errorf("events: %q", events(s))
	}
}

func TestRollbackDoesNotCancelADeletion(t *testing.T) {
	c := statetest.Sharded(1, 1)
	c.Serverless, c.Status, c.Unbalanced = &records.Serverless{}, records.StatusDeleting, true
	if rollBackRecord(c, nil); c.Status != records.StatusDeleting || c.Unbalanced {
		t.Errorf("the status is %s, unbalanced: %t", c.Status, c.Unbalanced)
	}
}

// TestServerlessCachesGuardAgainstEarlierReleases: the guard lasts from the first cache to the last, across restarts.
func TestServerlessCachesGuardAgainstEarlierReleases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		names := []string{"shop", "blog"}
		for _, name := range names {
			w.createServerless(name, nil)
		}
		w.s.Close()
		w.open()
		for i, name := range names {
			w.call("DeleteServerlessCache", &api.DeleteServerlessCacheInput{ServerlessCacheName: name})
			w.await("deletion", func() bool { return w.serverless(name) == nil })
			if rows, err := w.fleet.Load("topics"); err != nil || len(rows) != 1-i || len(w.s.Topics().Rows) != 0 {
				t.Errorf("after the deletion of %s: %q, %v", name, rows, err)
			}
		}
	})
}
