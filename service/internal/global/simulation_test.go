//go:build linux

// Whole operations across regions in virtual time, with crashes, partitions and an unruly network.

package global_test

import (
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/global"
)

func simulate(t *testing.T, regions []string, f func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, regions...)
		defer w.close()
		f(w)
	})
}

var two, three = []string{us, eu}, []string{us, eu, ap}

func createRequest() *api.CreateGlobalReplicationGroupInput {
	return &api.CreateGlobalReplicationGroupInput{GlobalReplicationGroupIdSuffix: "shop", PrimaryReplicationGroupId: "shop"}
}

func joinRequest() *api.CreateReplicationGroupInput {
	return &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", GlobalReplicationGroupId: datastore}
}

func failoverTo(region string) *api.FailoverGlobalReplicationGroupInput {
	return &api.FailoverGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, PrimaryRegion: region, PrimaryReplicationGroupId: "shop"}
}

func disassociate(region string) *api.DisassociateGlobalReplicationGroupInput {
	return &api.DisassociateGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, ReplicationGroupRegion: region, ReplicationGroupId: "shop"}
}

func deleteRequest(retain bool) *api.DeleteGlobalReplicationGroupInput {
	return &api.DeleteGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, RetainPrimaryReplicationGroup: retain}
}

func resize(nodeType string) *api.ModifyGlobalReplicationGroupInput {
	return &api.ModifyGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, CacheNodeType: nodeType, ApplyImmediately: true}
}

// createGroup creates the group in us-east-1, in cluster mode if it has several shards.
func (w *world) createGroup(shards int) {
	w.t.Helper()
	w.do(us, &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro", NumNodeGroups: &shards}, func() bool { return w.shop(us) != nil })
}

// associate creates the datastore, with a secondary in every other region.
func (w *world) associate() {
	w.t.Helper()
	w.do(us, createRequest(), w.has(us, us))
	for _, r := range w.regions[1:] {
		w.do(r.name, joinRequest(), func() bool { return w.shop(r.name) != nil })
	}
}

func (w *world) build(shards int) {
	w.t.Helper()
	w.createGroup(shards)
	w.associate()
}

// wantAllWrites checks that a region has every write that any region has acknowledged.
func (w *world) wantAllWrites(at string) {
	w.t.Helper()
	w.locked(func() {
		if has := len(w.region(at).data); has != w.written || has == 0 {
			w.t.Errorf("%s has %d of %d writes", at, has, w.written)
		}
	})
}

func (w *world) wantWriters(want ...string) {
	w.t.Helper()
	if got := w.writers(); !slices.Equal(got, want) {
		w.t.Errorf("writable: %v, want %v", got, want)
	}
}

// withCrashes runs an operation without a crash, and then once for each of its writes, in any region, with a crash of
// the leader after that write.
func withCrashes(t *testing.T, regions []string, prepare, operation func(w *world)) {
	steps := 0
	run := func(t *testing.T, crashAt int) {
		simulate(t, regions, func(w *world) {
			prepare(w)
			w.locked(func() { w.steps, w.crashAt = 0, crashAt })
			if operation(w); crashAt == 0 {
				w.locked(func() { steps = w.steps })
			}
		})
	}
	run(t, 0)
	stride := 1
	if racing.On { // a sample suffices to find data races
		stride = 10
	}
	for step := (stride + 1) / 2; step <= steps; step += stride {
		t.Run(strconv.Itoa(step), func(t *testing.T) { run(t, step) })
	}
}

func planned(shards int) func(w *world) {
	return func(w *world) {
		w.build(shards)
		w.locked(func() { w.planned = true })
	}
}

func TestAssociation(t *testing.T) {
	withCrashes(t, two, func(w *world) { w.createGroup(1) }, func(w *world) {
		w.associate()
		w.wantWriters(us)
		w.wantAllWrites(us)
		if got := w.members(eu); got != us+" "+eu {
			w.t.Errorf("members: %s", got)
		}
	})
}

func TestPlannedFailover(t *testing.T) {
	withCrashes(t, three, planned(1), func(w *world) {
		w.locked(func() { w.downtime = 0 })
		w.do(ap, failoverTo(eu), w.has(ap, eu, ap, us))
		w.wantWriters(eu)
		w.wantAllWrites(eu)
		w.locked(func() {
			if took := time.Duration(w.downtime) * tick; took > 5*time.Second || w.crashAt == 0 && took > time.Second {
				w.t.Errorf("no region accepted writes for %s", took)
			}
			for _, r := range w.regions {
				if len(r.kept) > 0 {
					w.t.Errorf("%s needed a full sync", r.name)
				}
			}
		})
	})
}

// TestLinkCutDuringPlannedFailover: the failover completes or is rolled back, depending on the moment.
func TestLinkCutDuringPlannedFailover(t *testing.T) {
	outcomes := map[string]bool{}
	for delay := time.Duration(0); delay < 700*time.Millisecond; delay += 2 * oneWay {
		simulate(t, two, func(w *world) {
			planned(1)(w)
			w.call(us, failoverTo(eu))
			time.Sleep(delay)
			w.sever(us, eu)
			w.await("decision", func() bool { return w.service(us).GlobalNamed(datastore).Failover == nil })
			w.heal()
			w.await("convergence", w.converged)
			primary := w.service(us).GlobalNamed(datastore).PrimaryMember().Region
			outcomes[primary] = true
			w.wantWriters(primary)
			w.wantAllWrites(primary)
		})
	}
	if len(outcomes) != 2 {
		t.Errorf("the cuts do not cover both outcomes: %v", outcomes)
	}
}

func TestFailoverIsRolledBack(t *testing.T) {
	withCrashes(t, two, func(w *world) {
		planned(1)(w)
		w.locked(func() { w.stalled, w.downtime = true, 0 })
	}, func(w *world) {
		term := w.service(us).GlobalNamed(datastore).Version
		w.do(eu, failoverTo(eu), func() bool { return w.service(us).GlobalNamed(datastore).Version != term })
		w.wantWriters(us)
		w.locked(func() {
			if took := time.Duration(w.downtime) * tick; w.crashAt == 0 && took > 5*time.Second {
				w.t.Errorf("no region accepted writes for %s", took)
			}
		})
		if w.crashAt == 0 {
			w.wantEvent(eu, "was rolled back, because shop in eu-west-1 did not catch up")
		}
	})
}

func TestSecondariesGrowFirstAndShrinkLast(t *testing.T) {
	withCrashes(t, two, planned(1), func(w *world) {
		for _, nodeType := range []string{"cache.t4g.small", "cache.t4g.micro"} {
			w.do(eu, resize(nodeType), func() bool { return w.shop(us).NodeType == nodeType && w.shop(eu).NodeType == nodeType })
		}
	})
}

func TestResharding(t *testing.T) {
	withCrashes(t, two, planned(2), func(w *world) {
		shards := func(n int) func() bool {
			return func() bool {
				return len(w.shop(us).Shards) == n && slices.Equal(global.ShardsOf(w.shop(us)), global.ShardsOf(w.shop(eu)))
			}
		}
		w.do(eu, &api.IncreaseNodeGroupsInGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, NodeGroupCount: 3, ApplyImmediately: true}, shards(3))
		w.do(us, &api.DecreaseNodeGroupsInGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, NodeGroupCount: 2, GlobalNodeGroupsToRemove: []string{datastore + "-0001"}, ApplyImmediately: true}, shards(2))
		if w.shop(eu).Shard("0001") != nil {
			w.t.Error("the secondary has removed another shard")
		}
	})
}

func TestDissolution(t *testing.T) {
	withCrashes(t, two, func(w *world) { w.build(1) }, func(w *world) {
		w.do(eu, disassociate(eu), w.has(eu))
		w.do(us, deleteRequest(true), w.has(us))
		w.wantWriters(us, eu)
	})
}

// isolatePrimary cuts us-east-1 off for long enough to allow a forced failover.
func (w *world) isolatePrimary() {
	w.sever(us, eu, ap)
	time.Sleep(global.SilenceLimit + 2*time.Second)
}

func TestForcedFailover(t *testing.T) {
	withCrashes(t, two, func(w *world) {
		w.build(1)
		w.isolatePrimary()
	}, func(w *world) {
		_, _ = w.try(eu, failoverTo(eu)) // its response may be lost in the crash
		w.await("promotion", func() bool { return len(w.writers()) == 2 })
		var unreplicated int
		w.locked(func() { unreplicated = slices.Max(w.region(us).data) })
		w.heal()
		w.await("rejoin", func() bool { return w.has(us, eu, us)() && w.converged() })
		w.wantWriters(eu)
		w.locked(func() {
			if !slices.Contains(w.region(us).kept, unreplicated) {
				w.t.Error("the former primary has no copy of its writes")
			}
		})
	})
}

func TestFailoverIsNeverForcedBySurprise(t *testing.T) {
	simulate(t, three, func(w *world) {
		planned(1)(w)
		w.sever(eu, us)
		time.Sleep(global.SilenceLimit + 2*time.Second)
		w.refused(eu, failoverTo(eu), "ap-south-1 has heard from it")
		w.refused(us, failoverTo(eu), "Region eu-west-1 cannot be reached")
		w.heal()
		time.Sleep(3 * time.Second)
		w.sever(eu, us, ap)
		w.refused(eu, failoverTo(eu), "try again in")
		w.isolatePrimary()
		w.refused(ap, failoverTo(eu), "nothing was changed")
		w.wantWriters(us)
	})
}

func TestOldPrimaryLearnsFromAnyPeer(t *testing.T) {
	simulate(t, three, func(w *world) {
		w.build(1)
		w.sever(us, eu)
		time.Sleep(time.Second) // so the third region is ahead
		w.isolatePrimary()
		w.call(eu, failoverTo(eu))
		w.await("a usable datastore", func() bool { return global.Ready(w.service(eu), w.service(eu).GlobalNamed(datastore)) })
		w.wantEvent(ap, "was forced")
		w.heal()
		w.sever(us, eu)
		time.Sleep(3 * time.Second)
		w.wantWriters(eu)
		w.locked(func() {
			if len(w.region(ap).kept) == 0 {
				w.t.Error("the third region has not followed the new primary")
			}
		})
	})
}

func TestTwoSecondariesForceAtOnce(t *testing.T) {
	simulate(t, three, func(w *world) {
		w.build(1)
		w.sever(eu, ap)
		w.isolatePrimary()
		w.call(eu, failoverTo(eu))
		w.call(ap, failoverTo(ap))
		w.heal()
		w.await("convergence", w.converged)
		w.wantWriters(eu)
	})
}

// TestForcedWhileBeingDisassociated: neither side may overwrite the other.
func TestForcedWhileBeingDisassociated(t *testing.T) {
	simulate(t, three, func(w *world) {
		w.build(1)
		w.sever(eu, us, ap)
		time.Sleep(global.SilenceLimit + time.Second)
		w.call(us, disassociate(eu))
		w.call(eu, failoverTo(eu))
		w.heal()
		w.await("separation", func() bool { return w.has(us, us, ap)() && w.has(eu, eu)() && w.converged() })
		w.wantWriters(us, eu)
	})
}

func TestDisassociationWhileThePrimaryIsUnreachable(t *testing.T) {
	simulate(t, two, func(w *world) {
		w.build(1)
		w.sever(us, eu)
		w.call(eu, disassociate(eu))
		time.Sleep(2 * tick)
		w.wantWriters(us, eu)
		w.heal()
		w.await("removal", func() bool { return w.has(us, us)() && w.converged() })
	})
}

// TestTargetLeavesDuringTheHandover: the former primary is not left read-only without a primary.
func TestTargetLeavesDuringTheHandover(t *testing.T) {
	simulate(t, two, func(w *world) {
		w.build(1)
		s := w.service(us)
		w.call(us, failoverTo(eu))
		s.Await(s.Ctx, time.Minute, func() bool { return !s.GlobalNamed(datastore).Leads() })
		w.sever(us, eu)
		w.call(eu, disassociate(eu))
		w.heal()
		w.await("takeover", func() bool { return w.has(us, us)() && w.converged() })
		w.wantWriters(us, eu)
		w.wantEvent(us, "because the previous one has left")
	})
}

func TestRecreatedUnderTheSameName(t *testing.T) {
	simulate(t, two, func(w *world) {
		w.build(1)
		w.sever(us, eu)
		w.call(us, disassociate(eu))
		w.call(us, deleteRequest(true))
		w.call(us, createRequest())
		w.heal()
		w.await("independence", func() bool { return w.has(eu)() && w.has(us, us)() && w.converged() })
		w.wantWriters(us, eu)
		w.wantEvent(eu, "is an independent replication group")
	})
}

// TestRandomSchedules makes random requests amid crashes, partitions, and lost, duplicated and late messages. Once the
// faults end, the regions must converge. CACHESRV_SCHEDULES sets the number of schedules.
func TestRandomSchedules(t *testing.T) {
	schedules, _ := strconv.Atoi(os.Getenv("CACHESRV_SCHEDULES"))
	for seed := range uint64(max(1, schedules)) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			simulate(t, three, func(w *world) { w.randomSchedule(seed) })
		})
	}
}

func (w *world) randomSchedule(seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func() string { return three[random.IntN(len(three))] }
	w.build(1)
	w.locked(func() { w.unruly = rand.New(rand.NewPCG(seed, 1)) })
	for range 25 {
		at := pick()
		var request any
		switch random.IntN(14) {
		case 0, 1:
			w.sever(at, pick(), pick())
			time.Sleep(global.SilenceLimit + time.Second)
		case 2:
			w.heal()
		case 3:
			w.locked(w.region(at).crash)
		case 4, 5, 6:
			request = failoverTo(at)
		case 7:
			request = failoverTo(pick())
		case 8:
			request = disassociate(pick())
		case 9:
			request = resize([]string{"cache.t4g.micro", "cache.t4g.small"}[random.IntN(2)])
		case 10:
			request = &api.DeleteReplicationGroupInput{ReplicationGroupId: "shop"}
		case 11:
			request = joinRequest()
		case 12:
			request = deleteRequest(true)
		case 13:
			at, request = us, createRequest()
		}
		if request != nil {
			_, _ = w.try(at, request) // many are refused
		}
		time.Sleep(time.Duration(random.IntN(800)) * time.Millisecond)
	}
	w.locked(func() { w.unruly = nil })
	w.heal()
	time.Sleep(2 * time.Second)
	w.await("convergence", w.converged)
	for _, name := range three {
		g := w.service(name).GlobalNamed(datastore)
		if want := w.shop(name) != nil && (g == nil || g.Leads()); slices.Contains(w.writers(), name) != want {
			w.t.Errorf("%s should be writable: %t", name, want)
		}
	}
}
