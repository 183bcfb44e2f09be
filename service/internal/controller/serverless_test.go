//go:build linux

// The life of serverless caches on fake hosts, in virtual time.

package controller

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/sizing"
)

const megabyte = 1 << 20

// withHostMemory restarts the service with some megabytes on each host.
func (w *world) withHostMemory(megabytes ...int64) {
	w.s.Close()
	for i, id := range []string{"1", "2", "3"} {
		w.fleet.SetMemory(w.t, id, megabytes[i]*megabyte)
	}
	w.open()
}

func (w *world) serverless(name string) *records.Cache { return w.s.ServerlessCaches().Rows[name] }

func (w *world) createServerless(name string, limits *api.CacheUsageLimits) {
	w.t.Helper()
	w.call("CreateServerlessCache", &api.CreateServerlessCacheInput{ServerlessCacheName: name, Engine: "valkey", CacheUsageLimits: limits})
	w.awaitServing(name, "creation", nil)
}

// awaitServing waits until a cache is idle with two current nodes in each shard and a gateway on both endpoints, and
// also holds, if it is given. No host is ever overcommitted, and callers never see the cache scale.
func (w *world) awaitServing(name, what string, also func(c *records.Cache) bool) {
	w.t.Helper()
	w.await(what, func() bool {
		c, running := w.serverless(name), 0
		for id, used := range w.s.AllocatedMemory() {
			if h := w.s.Hosts().Rows[id]; h.Memory != 0 && used > h.Memory {
				w.t.Fatalf("%s: host %s has %d bytes, of which %d are allocated", what, id, h.Memory, used)
			}
		}
		if !c.Fresh && !c.Serverless.Modifying && c.APIStatus() != records.StatusAvailable {
			w.t.Fatalf("%s: the status is %s", what, c.APIStatus())
		}
		for _, p := range w.servers {
			if p.cache == name && p.reachable() {
				running++
			}
		}
		gateway := w.servers[c.Serverless.Gateway.ID]
		if c.Status != records.StatusAvailable || c.Serverless.Modifying || running != 2*len(c.Shards)+1 || !gateway.reachable() || len(gateway.sockets) != 2 {
			return false
		}
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				if p := w.servers[n.ID]; !p.reachable() || p.limit != sh.Limit || p.evicts != sh.Evicting || p.writable() != (n.ID == sh.Primary) {
					return false
				}
			}
		}
		return also == nil || also(c)
	})
}

// holding returns a condition: the cache has a number of shards, and they have room for its data.
func (w *world) holding(shards int) func(c *records.Cache) bool {
	return func(c *records.Cache) bool {
		return len(c.Shards) == shards && !slices.ContainsFunc(c.Shards, func(sh *records.Shard) bool {
			return sh.Limit < w.servers[sh.Primary].demand()*5/4
		})
	}
}

// sharded holds for a cache with room for its data in three or more shards. How many depends on when it was measured.
func (w *world) sharded(c *records.Cache) bool { return w.holding(max(3, len(c.Shards)))(c) }

// checkAndWrite checks that the first shard of shop has every acknowledged write, and adds one.
func (w *world) checkAndWrite(what string) {
	w.t.Helper()
	w.locked(func() {
		primary := w.servers[w.serverless("shop").Shards[0].Primary]
		if primary.offset != w.acked {
			w.t.Errorf("%s: the primary has %d of %d writes", what, primary.offset, w.acked)
		}
		w.acked++
		primary.offset = w.acked
		for _, p := range w.servers {
			p.replicate()
		}
	})
}

// serverlessLifecycle creates a cache, grows it in each way, empties it and deletes it.
func (w *world) serverlessLifecycle() {
	w.withHostMemory(400, 12_000, 12_000)
	w.locked(func() { w.onEviction = func() { w.t.Error("a node may evict") } })
	w.createServerless("shop", nil)
	w.checkAndWrite("creation")
	first := w.serverless("shop").Shards[0].Primary

	w.store("shop", 60*megabyte)
	w.awaitServing("shop", "growth", w.holding(1))
	if primary := w.serverless("shop").Shards[0].Primary; primary != first {
		w.t.Errorf("the primary has become %s although its host has room", primary)
	}
	w.store("shop", 300*megabyte)
	w.awaitServing("shop", "move", w.holding(1))
	w.checkAndWrite("move")

	w.store("shop", 2100*megabyte)
	w.awaitServing("shop", "sharding", w.sharded)
	w.checkAndWrite("sharding")

	w.store("shop", megabyte)
	w.awaitServing("shop", "shrinking", func(c *records.Cache) bool {
		return len(c.Shards) == 2 && c.Shards[0].Limit == sizing.MinLimit && c.Shards[1].Limit == sizing.MinLimit
	})
	w.locked(func() {
		if w.crashEvery > 0 { // a deletion records no progress, and starts over after a crash
			w.crashEvery, w.crashAt = 0, w.steps+2
		}
	})
	w.call("DeleteServerlessCache", &api.DeleteServerlessCacheInput{ServerlessCacheName: "shop"})
	w.await("deletion", func() bool { return w.serverless("shop") == nil && len(w.servers) == 0 })
}

// TestServerlessLifecycle crashes the service after every second step, the most often that lets it record a
// completed join. The campaign has a run for each step.
func TestServerlessLifecycle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.locked(func() { w.crashEvery = 2 })
		w.serverlessLifecycle()
	})
}

func (w *world) hasEvent(part string) bool {
	return slices.ContainsFunc(events(w.s), func(text string) bool { return strings.Contains(text, part) })
}

func TestWaitingWriteRaisesTheLimitAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createServerless("shop", nil)
		time.Sleep(10*resyncPeriod + resyncPeriod/2)
		w.store("shop", 50*megabyte)
		synctest.Wait()
		w.locked(func() {
			if p := w.servers[w.serverless("shop").Shards[0].Primary]; p.limit <= p.demand() {
				t.Errorf("the limit is still %d", p.limit)
			}
		})
	})
}

// TestTwoCachesExhaustTheHosts: each evicts only after its event, and stops when the other is deleted.
func TestTwoCachesExhaustTheHosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.withHostMemory(1000, 1000, 100)
		w.createServerless("shop", nil)
		w.createServerless("blog", nil)
		w.locked(func() {
			w.onEviction = func() {
				for _, p := range w.servers {
					if p.evicts && !w.hasEvent(p.cache+" cannot grow") {
						t.Errorf("%s may evict before the event", p.node)
					}
				}
			}
		})
		w.store("shop", 450*megabyte)
		w.store("blog", 450*megabyte)
		starved := func(c *records.Cache) bool { return c.Shards[0].Evicting }
		w.awaitServing("shop", "exhaustion", starved)
		w.awaitServing("blog", "exhaustion", starved)
		w.store("shop", 380*megabyte)
		w.call("DeleteServerlessCache", &api.DeleteServerlessCacheInput{ServerlessCacheName: "blog"})
		w.awaitServing("shop", "relief", func(c *records.Cache) bool { return !starved(c) && w.hasEvent("shop has room again") })
	})
}

func TestServerlessMaximum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createServerless("shop", &api.CacheUsageLimits{DataStorage: &api.DataStorage{Maximum: new(1), Unit: "GB"}})
		w.store("shop", 900*megabyte)
		w.awaitServing("shop", "maximum", func(c *records.Cache) bool {
			return c.Shards[0].Capacity == records.Capacity{Limit: 1 << 30, Evicting: true}
		})
		w.call("ModifyServerlessCache", &api.ModifyServerlessCacheInput{ServerlessCacheName: "shop", CacheUsageLimits: &api.CacheUsageLimits{DataStorage: &api.DataStorage{Unit: "GB"}}})
		w.await("modification", func() bool { return w.serverless("shop").APIStatus() == records.StatusAvailable })
		w.locked(func() {
			if p := w.servers[w.serverless("shop").Shards[0].Primary]; p.evicts {
				t.Error("the cache is available before its node has stopped evicting")
			}
		})
	})
}

func TestServerlessSurvivesFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createServerless("shop", nil)
		w.checkAndWrite("creation")
		w.locked(func() { w.servers[w.serverless("shop").Serverless.Gateway.ID].Kill() })
		w.awaitServing("shop", "restart of the gateway", nil)

		w.locked(func() { w.installed++ })
		w.awaitServing("shop", "upgrade", func(c *records.Cache) bool {
			return len(w.servers) == 3 && !slices.ContainsFunc(c.Processes(), func(n *records.Node) bool { return w.servers[n.ID].binary != w.installed })
		})
		w.checkAndWrite("upgrade")

		w.loseHost(w.serverless("shop").Serverless.Gateway.Host)
		lostAt := time.Now()
		w.await("new gateway", func() bool {
			p := w.servers[w.serverless("shop").Serverless.Gateway.ID]
			return p.reachable() && len(p.sockets) == 2
		})
		if took := time.Since(lostAt); took > leaseDuration+resyncPeriod+time.Second {
			t.Errorf("the endpoint was down for %s", took)
		}
		w.awaitServing("shop", "lost host", nil)
		w.checkAndWrite("lost host")
	})
}

// TestFailedScaleIn: the shards stay, and the next attempt waits.
func TestFailedScaleIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createServerless("shop", nil)
		w.store("shop", 2100*megabyte)
		w.awaitServing("shop", "sharding", w.sharded)
		shards := len(w.serverless("shop").Shards)
		w.locked(func() { w.scaleInFails = true })
		w.store("shop", megabyte)
		w.awaitServing("shop", "rollback", func(c *records.Cache) bool { return len(c.Shards) == shards && w.hasEvent("Modifying shop failed") })
		w.locked(func() { w.scaleInFails = false })
		time.Sleep(scalingPause - time.Minute)
		if c := w.serverless("shop"); len(c.Shards) != shards {
			t.Errorf("%d shards during the pause", len(c.Shards))
		}
		w.awaitServing("shop", "second attempt", w.holding(2))
	})
}

// TestMoveInClusterMode: one shard's primary leaves a host that is full.
func TestMoveInClusterMode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createServerless("shop", nil)
		w.store("shop", 1100*megabyte)
		w.awaitServing("shop", "sharding", func(c *records.Cache) bool { return w.holding(2)(c) && c.Shards[0].Limit < 1200*megabyte })
		sh := w.serverless("shop").Shards[0]
		full := sh.Node(sh.Primary).Host
		memory := []int64{20_000, 20_000, 20_000}
		memory[full[0]-'1'] = w.s.AllocatedMemory()[full]/megabyte + 1
		w.withHostMemory(memory...)
		w.store("shop", 2000*megabyte)
		w.awaitServing("shop", "move", func(c *records.Cache) bool { return w.holding(2)(c) && c.Process(sh.Primary) == nil })
	})
}
