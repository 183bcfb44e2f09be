// Tests of requests that wait until a node has its cluster state.

package redis

import (
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
)

// TestAskingWaitsToo: a client that was redirected with ASK to a node that has just restarted is served as soon as that
// node has its cluster state.
func TestAskingWaitsToo(t *testing.T) {
	r := newRig(t, core.Options{Slots: true, Shards: 128})
	r.serveAllSlots()
	r.client().want("+OK\r\n", "set", "key", "value")
	slot := core.Slot([]byte("key"))
	here := &cluster.Shard{ID: "here", Group: &group.State{Primary: "node", Members: []group.Member{{ID: "node"}}}}
	there := &cluster.Shard{ID: "there", Group: &group.State{Primary: "peer", Members: []group.Member{{ID: "peer", Host: "h", Port: 1}}}}
	there.Slots.Add(0, core.SlotCount-1)
	s := &cluster.State{Shards: []*cluster.Shard{here, there}, Open: []cluster.Opening{{Slot: slot, Shard: "here", Import: true, Peer: "there"}}}
	now, old := clusternode.NewRoutes(s, "node", true), clusternode.NewRoutes(s, "node", true)
	old.Up, old.Stale = false, true
	c := dial(t, r.listen())
	r.e.cluster.Routes.Store(old)
	r.e.holdClients(holdWrites)
	c.expect("+OK\r\n", "asking")
	c.Write([]byte(request("get", "key")))
	eventually(t, "it waits", func() bool { return r.e.pause.held.Load() == 1 })
	r.e.cluster.Routes.Store(now)
	r.e.letGo(holdWrites)
	c.expect("$5\r\nvalue\r\n")
}
