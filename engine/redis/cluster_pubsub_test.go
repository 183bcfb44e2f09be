package redis

import (
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
)

// TestShardChannelsDuringJoin: a joining node first receives the cluster state from before its join. Its subscribers
// stay, because it keeps its slots. They are unsubscribed when the node is forgotten.
func TestShardChannelsDuringJoin(t *testing.T) {
	r := newRig(t, core.Options{Slots: true, Shards: 128})
	r.serveAllSlots()
	n := &r.e.cluster
	own := n.Routes.Load()
	n.ID = "node"
	c := dial(t, r.listen())
	c.expect("*3\r\n$10\r\nssubscribe\r\n$1\r\na\r\n:1\r\n", "ssubscribe", "a")
	others := clusternode.Agreement{State: &cluster.State{Version: 1}}
	n.JoinRequested = true
	n.ApplyState(others)
	n.Routes.Store(own)
	c.expect("*2\r\n$4\r\npong\r\n$0\r\n\r\n", "ping")
	n.JoinRequested = false
	n.ApplyState(others)
	c.expect("*3\r\n$12\r\nsunsubscribe\r\n$1\r\na\r\n:0\r\n")
}
