// Tests of suspension: the reasons that are reported, and what a repeated request keeps.

//go:build linux

package redis

import (
	"fmt"
	"io"
	"maps"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// importRig is a cluster node that owns the slot of the key "owned" and imports that of "imported". Both exist.
type importRig struct {
	*rig
	state       *cluster.State
	disk        *faults.FS // of the tier, if there is one
	user, admin *wire
}

var movedImported = fmt.Sprintf("-MOVED %d h:1\r\n", core.Slot([]byte("imported")))

func newImportRig(t *testing.T, tiered bool) *importRig {
	r := &importRig{disk: faults.New(vfs.OS)}
	if tiered {
		useTier(t, r.disk)
	}
	r.rig = newRig(t, core.Options{Slots: true, Shards: 128})
	r.serveAllSlots()
	r.client().must("set", "owned", "value")
	r.client().must("set", "imported", "value")
	owned, imported := core.Slot([]byte("owned")), core.Slot([]byte("imported"))
	here := &cluster.Shard{ID: "here", Group: &group.State{Primary: "node", Members: []group.Member{{ID: "node"}}}}
	there := &cluster.Shard{ID: "there", Group: &group.State{Primary: "peer", Members: []group.Member{{ID: "peer", Host: "h", Port: 1}}}}
	here.Slots.Add(owned, owned)
	there.Slots.Add(0, core.SlotCount-1)
	there.Slots.Remove(owned)
	r.state = &cluster.State{Shards: []*cluster.Shard{here, there}, Open: []cluster.Opening{{Slot: imported, Shard: "here", Import: true, Peer: "there"}}}
	r.e.cluster.Routes.Store(clusternode.NewRoutes(r.state, "node", true))
	address := r.listen()
	r.user, r.admin = dial(t, address), dial(t, address)
	return r
}

// suspendedClients returns the samples of the metric that are not zero.
func (r *rig) suspendedClients() map[string]float64 {
	counts := map[string]float64{}
	r.e.Samples(func(s stat.Sample) {
		if s.Name == "suspended_clients" && s.Value != 0 {
			counts[s.Labels[0].Value] = s.Value
		}
	})
	return counts
}

// awaitReason waits until CLIENT LIST and the metric show one client that is suspended for the reason.
func (r *rig) awaitReason(admin *wire, reason string) {
	r.t.Helper()
	eventually(r.t, "CLIENT LIST shows "+reason, func() bool {
		return strings.Count(admin.text("client", "list"), " suspended="+reason+"\n") == 1
	})
	eventually(r.t, "the metric shows "+reason, func() bool { return maps.Equal(r.suspendedClients(), map[string]float64{reason: 1}) })
}

// wantNoneSuspended follows the reply to a request that has waited.
func (r *rig) wantNoneSuspended(admin *wire) {
	r.t.Helper()
	if list, counts := admin.text("client", "list"), r.suspendedClients(); strings.Contains(list, "suspended") || len(counts) > 0 {
		r.t.Errorf("after the wait: %v\n%s", counts, list)
	}
}

// obstacles make a request on a key wait until release is called.
var obstacles = []struct {
	reason string
	write  bool
	hold   func(r *importRig) (release func())
}{
	{"lock", false, func(r *importRig) func() {
		held := make(chan struct{})
		released, release := latch(r.t)
		go func() {
			tx := r.store.NewTx()
			tx.Enter()
			defer tx.Leave()
			tx.Exclusive(func() {
				close(held)
				<-released
			})
		}()
		receive(r.t, "exclusive access", held)
		return release
	}},
	{"tier", false, func(r *importRig) func() {
		r.demoteAll()
		released, release := latch(r.t)
		r.disk.Add(&faults.Rule{Op: faults.Read, Wait: func() { <-released }})
		return release
	}},
	{"memory", true, func(r *importRig) func() {
		r.admin.expect("+OK\r\n", "config", "set", "maxmemory-wait", "1000000")
		r.store.SetMaxMemory(r.store.Memory().Used + 1<<20)
		return func() { r.store.SetMaxMemory(1 << 30) }
	}},
	{"pause", true, func(r *importRig) func() {
		r.admin.expect("+OK\r\n", "client", "pause", "1000000", "write")
		return r.e.unpause
	}},
	{"lease", false, func(r *importRig) func() {
		r.e.holdClients(holdWrites)
		r.e.repl.Group.Grant(time.Time{})
		return func() {
			r.e.repl.Group.Grant(time.Now().Add(time.Hour))
			r.e.letGo(holdWrites)
		}
	}},
	{"cluster-state", false, func(r *importRig) func() {
		stale := clusternode.NewRoutes(r.state, "node", true)
		stale.Up, stale.Stale, stale.Plain = false, true, core.Slots{}
		current := r.e.cluster.Routes.Swap(stale)
		r.e.holdClients(holdWrites)
		return func() {
			r.e.cluster.Routes.Store(current)
			r.e.letGo(holdWrites)
		}
	}},
	{"migration", false, func(r *importRig) func() {
		var all core.Slots
		all.Add(0, core.SlotCount-1)
		return r.e.holdSlots(&all, true)
	}},
}

// ASKING and CLIENT REPLY SKIP apply to the repeated request, and not to the one after it.
func TestRepeatedRequestKeepsItsModifiers(t *testing.T) {
	for _, o := range obstacles {
		verb, reply := func(key string) string { return request("get", key) }, bulk("value")
		if o.write {
			verb, reply = func(key string) string { return request("set", key, "value") }, "+OK\r\n"
		}
		run := func(r *importRig, key, replies string) {
			release := o.hold(r)
			io.WriteString(r.user, verb(key)+request("strlen", key))
			r.awaitReason(r.admin, o.reason)
			release()
			r.user.expect(replies)
			r.wantNoneSuspended(r.admin)
		}
		t.Run(o.reason+"/asking", func(t *testing.T) {
			r := newImportRig(t, o.reason == "tier")
			r.user.expect("+OK\r\n", "asking")
			run(r, "imported", reply+movedImported)
		})
		t.Run(o.reason+"/skip", func(t *testing.T) {
			r := newImportRig(t, o.reason == "tier")
			io.WriteString(r.user, request("client", "reply", "skip"))
			eventually(t, "CLIENT REPLY has run", func() bool { return strings.Contains(r.admin.text("client", "list"), " cmd=client|reply ") })
			run(r, "owned", ":5\r\n")
		})
	}
}

func TestSuspensionDoesNotRenewAsking(t *testing.T) {
	r := newImportRig(t, false)
	r.user.expect("+OK\r\n", "asking")
	r.user.expect(bulk("value"), "get", "imported")
	r.admin.expect("+OK\r\n", "client", "pause", "1000000", "write")
	io.WriteString(r.user, request("del", "imported"))
	r.awaitReason(r.admin, "pause")
	r.e.unpause()
	r.user.expect(movedImported)
}

func TestAskingLastsForASuspendedTransaction(t *testing.T) {
	r := newImportRig(t, false)
	io.WriteString(r.user, request("asking")+request("multi")+request("append", "imported", "x"))
	r.user.expect("+OK\r\n+OK\r\n+QUEUED\r\n")
	r.admin.expect("+OK\r\n", "client", "pause", "1000000", "write")
	io.WriteString(r.user, request("exec")+request("get", "imported"))
	r.awaitReason(r.admin, "pause")
	r.e.unpause()
	r.user.expect("*1\r\n:6\r\n" + movedImported)
}

func TestBlockedRequestConsumesAsking(t *testing.T) {
	r := newImportRig(t, false)
	io.WriteString(r.user, request("asking")+request("blpop", "{imported}list", "0")+request("get", "imported"))
	r.awaitReason(r.admin, "key")
	r.admin.expect("+OK\r\n", "asking")
	r.admin.expect(":1\r\n", "rpush", "{imported}list", "x")
	r.user.expect("+OK\r\n" + list("{imported}list", "x") + movedImported)
	r.wantNoneSuspended(r.admin)
}

func TestAskingSurvivesRateLimit(t *testing.T) {
	const requests = 20
	r := newImportRig(t, false)
	r.admin.expect("+OK\r\n", "cachesrv", "limit", "set", "default", "commands", "400")
	eventually(t, "CLIENT LIST shows a delay", func() bool { // each delay lasts only milliseconds
		io.WriteString(r.user, strings.Repeat(request("asking")+request("get", "imported"), requests))
		shown := false
		for range requests {
			r.user.expect("+OK\r\n" + bulk("value"))
			shown = shown || strings.Contains(r.admin.text("client", "list"), " suspended=rate-limit\n")
		}
		return shown
	})
}

func TestReasonsOfRequestsWithoutKeys(t *testing.T) {
	r := newRig(t, core.Options{})
	disk := newHeldDisk(t)
	r.e.data.Files, r.e.delayLocal = disk, true
	for range 30 { // in the future, so that every login is delayed
		r.e.penalties.Failed(netip.MustParseAddr("127.0.0.1"), r.e.clock()+time.Hour, time.Hour)
	}
	address := r.listen()
	admin := dial(t, address)
	admin.expect("+OK\r\n", "config", "set", "auth-delay-max", "5000")
	for reason, line := range map[string]string{"acknowledgement": "wait 1 0", "login-delay": "auth user password"} {
		user := dial(t, address)
		io.WriteString(user, strings.Repeat(request(strings.Fields(line)...), 30)) // one delay may end before it is seen
		r.awaitReason(admin, reason)
		user.Close()
		eventually(t, "a closed connection is not counted", func() bool { return len(r.suspendedClients()) == 0 })
	}
	user := dial(t, address)
	io.WriteString(user, request("shutdown", "save"))
	receive(t, "the last snapshot", disk.at)
	r.awaitReason(admin, "admin")
	admin.expect("+OK\r\n", "shutdown", "abort")
	disk.open()
	user.expect("-" + errStop.Error() + "\r\n")
	r.wantNoneSuspended(admin)
}
