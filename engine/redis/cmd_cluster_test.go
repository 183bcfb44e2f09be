// Tests of the CLUSTER commands for keys and slots, with and without the per-slot key index.

package redis

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/replay"
)

func TestClusterSlots(t *testing.T) {
	f := newRig(t, core.Options{Slots: true, Shards: 128}).client()
	f.want(":15891\r\n", "cluster", "keyslot", "{t}a")
	f.want(":0\r\n", "cluster", "countkeysinslot", "15891")
	f.want("*0\r\n", "cluster", "getkeysinslot", "15891", "10")
	f.want("+OK\r\n", "mset", "{t}a", "1", "{t}b", "2", "other", "3")
	f.want(":2\r\n", "cluster", "countkeysinslot", "15891")
	f.want("*0\r\n", "cluster", "getkeysinslot", "15891", "0")
	if got := f.do("cluster", "getkeysinslot", "15891", "1"); !strings.HasPrefix(got, "*1\r\n$4\r\n{t}") {
		t.Errorf("one of two keys: %q", got)
	}
	both := f.do("cluster", "getkeysinslot", "15891", "9223372036854775807")
	if !strings.HasPrefix(both, "*2\r\n") || !strings.Contains(both, "{t}a") || !strings.Contains(both, "{t}b") {
		t.Errorf("both keys: %q", both)
	}
	f.want(both, "eval", "return redis.call('cluster', 'getkeysinslot', 15891, 10)", "0")
	f.want("+OK\r\n", "multi")
	f.want("+QUEUED\r\n", "del", "{t}a")
	f.want("+QUEUED\r\n", "cluster", "getkeysinslot", "15891", "10")
	f.want("*2\r\n:1\r\n*1\r\n$4\r\n{t}b\r\n", "exec")
	f.want("-"+errClusterSelect.Error()+"\r\n", "select", "1")
}

// With several databases, slot commands apply to the selected one, except for FLUSHSLOT.
func TestDatabasesBySlot(t *testing.T) {
	r, j := newRig(t, core.Options{Slots: true, Shards: 128, Databases: 3}), &tape{}
	r.serveAllSlots()
	c := r.client()
	c.answers(t, [][2]string{
		{"set {t}a 0", "+OK\r\n"}, {"select 1", "+OK\r\n"}, {"cluster countkeysinslot 15891", ":0\r\n"}, {"set {t}a 1", "+OK\r\n"}, {"set {t}b 1", "+OK\r\n"},
		{"cluster getkeysinslot 15891 1", "*1\r\n$4\r\n{t}a\r\n"}, {"move {t}a 0", ":0\r\n"}, {"move {t}a 2", ":1\r\n"}, {"cluster getkeysinslot 15891 9", "*1\r\n$4\r\n{t}b\r\n"},
		{"copy {t}b {t}c db 2", ":1\r\n"}, {"copy {t}b {t}c db 3", "-" + command.ErrDBRange.Error() + "\r\n"}, {"move {t}b 3", "-" + command.ErrDBRange.Error() + "\r\n"}, {"select 3", "-" + command.ErrDBRange.Error() + "\r\n"},
		{"swapdb 0 1", "-" + errClusterSwap.Error() + "\r\n"}, {"flushdb", "+OK\r\n"}, {"select 2", "+OK\r\n"}, {"dbsize", ":2\r\n"}, {"get {t}c", "$1\r\n1\r\n"}, {"set other x", "+OK\r\n"},
	})
	if c.e.store.InSlot(15891) != 3 {
		t.Errorf("the slot has %d keys", c.e.store.InSlot(15891))
	}
	to := r.e.NewApplier(0) // as from a server that this node will replace
	if err := to.Run([]replay.Command{{Words: [][]byte{[]byte("SWAPDB"), []byte("1"), []byte("0")}}}); err != nil || to.Failed.N > 0 {
		t.Error(err, to.Failed)
	}
	to.Rest()
	c.answers(t, [][2]string{{"select 0", "+OK\r\n"}, {"dbsize", ":0\r\n"}, {"select 1", "+OK\r\n"}, {"get {t}a", "$1\r\n0\r\n"}})
	r.store.SetJournal(j)
	c.want("+OK\r\n", "cluster", "flushslot", "15891")
	if got := j.out.String(); strings.Count(got, "UNLINK") != 2 || c.e.store.InSlot(15891) != 0 || c.e.store.Len(2) != 1 {
		t.Errorf("%d keys of the slot and %d of others are left; the journal got %q", c.e.store.InSlot(15891), c.e.store.Len(2), got)
	}
}

func TestNoSlotsWithoutClusterMode(t *testing.T) {
	f := newRig(t, core.Options{}).client()
	for _, words := range [][]string{{"keyslot", "a"}, {"countkeysinslot", "1"}, {"getkeysinslot", "1", "1"}, {"getkeysinslot", "x", "y"}} {
		f.want("-"+clusternode.ErrNoCluster.Error()+"\r\n", append([]string{"cluster"}, words...)...)
	}
}

// A standalone server that knows its nodes appears to cluster clients as a cluster of one shard. Other clients see no
// difference.
func TestSingleShard(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	if err := r.set.Set("cluster-nodes", "10.0.0.1|10.0.0.1|7000 two.example|10.0.0.2|7000"); err != nil {
		t.Fatal(err)
	}
	r.set.Note("replica-announce-ip", "10.0.0.1")
	r.set.Note("replica-announce-port", "7000")
	first, second := clusternode.NodeID("10.0.0.1:7000"), clusternode.NodeID("10.0.0.2:7000")
	c.want("$40\r\n"+first+"\r\n", "cluster", "myid")
	c.want("*1\r\n*4\r\n:0\r\n:16383\r\n*4\r\n$8\r\n10.0.0.1\r\n:7000\r\n$40\r\n"+first+"\r\n*0\r\n"+
		"*4\r\n$8\r\n10.0.0.2\r\n:7000\r\n$40\r\n"+second+"\r\n*2\r\n$8\r\nhostname\r\n$11\r\ntwo.example\r\n", "cluster", "slots")
	if got := c.do("cluster", "info"); !strings.Contains(got, "cluster_state:ok\r\ncluster_slots_assigned:16384") {
		t.Errorf("%q", got)
	}
	c.want(":15891\r\n", "cluster", "keyslot", "{t}a")
	c.want("+OK\r\n", "mset", "a", "1", "b", "2") // keys in two slots
	c.want("-"+clusternode.ErrNoCluster.Error()+"\r\n", "cluster", "reset")
	if err := r.set.Set("cluster-nodes", ""); err != nil {
		t.Fatal(err)
	}
	c.want("-"+clusternode.ErrNoCluster.Error()+"\r\n", "cluster", "slots")
}

func TestEndpointMap(t *testing.T) {
	r := clusterRig(t)
	there := &cluster.Shard{ID: "there", Group: &group.State{Primary: "far", Members: []group.Member{{ID: "far", Host: "127.10.0.2", Port: 6379}}}}
	there.Slots.Add(0, core.SlotCount-1)
	here := &cluster.Shard{ID: "here", Group: &group.State{Primary: "node", Members: []group.Member{{ID: "node"}}}}
	r.e.cluster.Routes.Store(clusternode.NewRoutes(&cluster.State{Shards: []*cluster.Shard{there, here}}, "node", true))
	c := r.client()
	for _, bad := range []string{"x", "a:1=b:1", "127.10.0.2:6379=b", "127.10.0.2:6379=b:0", "127.10.0.2:6379=:1", "127.10.0.2:6379=b,c:1"} {
		if err := r.set.Set("cluster-endpoint-map", bad); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
	c.want("+OK\r\n", "config", "set", "cluster-endpoint-map", "127.10.0.2:6379=far.example:20001 127.10.0.3:6379=[2001:db8::1]:20002")
	c.want("-MOVED 15495 far.example:20001\r\n", "get", "a")
	for subcommand, want := range map[string]string{"slots": bulk("far.example") + ":20001\r\n", "nodes": "far far.example:20001@", "shards": ":20001\r\n" + bulk("ip") + bulk("far.example")} {
		if got := c.do("cluster", subcommand); !strings.Contains(got, want) || strings.Contains(got, "127.10") {
			t.Errorf("%s: %q", subcommand, got)
		}
	}
	c.want("+OK\r\n", "config", "set", "masteruser", "default")
	c.want("-MOVED 15495 127.10.0.2:6379\r\n", "get", "a")
}

// Clients are redirected to a node's address for their kind of client; other nodes use the node's own address.
func TestClientsHaveTheirOwnAddresses(t *testing.T) {
	r := clusterRig(t)
	there := &cluster.Shard{ID: "there", Group: &group.State{Primary: "far", Members: []group.Member{{ID: "far", Host: "10.0.0.2", Port: 7000, TLSPort: 7001,
		Clients: group.Front{IPv4: "198.51.100.2", IPv6: "2001:db8::2", Port: 8000}}}}}
	there.Slots.Add(0, core.SlotCount-1)
	here := &cluster.Shard{ID: "here", Group: &group.State{Primary: "node", Members: []group.Member{{ID: "node"}}}}
	r.e.cluster.Routes.Store(clusternode.NewRoutes(&cluster.State{Shards: []*cluster.Shard{there, here}}, "node", true))
	for _, x := range []struct {
		from, endpoint, host string
		port                 int
	}{
		{"192.0.2.1", "ip", "198.51.100.2", 8000}, {"::ffff:192.0.2.1", "ip", "198.51.100.2", 8000}, {"2001:db8::1", "ip", "2001:db8::2", 8000}, {"192.0.2.1", "unknown-endpoint", "", 8000},
	} {
		c := r.client()
		c.conn = engine.ConnOf(&net.TCPAddr{IP: net.ParseIP(x.from), Port: 1})
		c.want("+OK\r\n", "config", "set", "cluster-preferred-endpoint-type", x.endpoint)
		c.want(fmt.Sprintf("-MOVED 15495 %s:%d\r\n", x.host, x.port), "get", "a")
		if got := c.do("cluster", "nodes"); x.host != "" && !strings.Contains(got, fmt.Sprintf("far %s:%d@17000 ", x.host, x.port)) {
			t.Errorf("a client from %s: %q", x.from, got)
		}
		if got := c.do("cluster", "shards"); x.host != "" && !strings.Contains(got, fmt.Sprintf(":%d\r\n$8\r\ntls-port\r\n:7001\r\n$2\r\nip\r\n%s$8\r\nendpoint\r\n%[2]s", x.port, bulk(x.host))) {
			t.Errorf("a client from %s: %q", x.from, got)
		}
	}
}

// No-ops need no other node: DELSLOTS for slots that another node serves, and SETSLOT for a stable slot.
func TestNoOpSlotChanges(t *testing.T) {
	r := clusterRig(t)
	there := &cluster.Shard{ID: "there", Group: &group.State{Primary: "far", Members: []group.Member{{ID: "far", Port: 7000}}}}
	there.Slots.Add(0, 99)
	here := &cluster.Shard{ID: "here", Group: &group.State{Primary: "node", Members: []group.Member{{ID: "node"}}}}
	here.Slots.Add(100, core.SlotCount-1)
	r.e.cluster.Routes.Store(clusternode.NewRoutes(&cluster.State{Shards: []*cluster.Shard{there, here}}, "node", true))
	r.client().answers(t, [][2]string{
		{"cluster delslots 0 1", "+OK\r\n"}, {"cluster delslotsrange 5 99", "+OK\r\n"}, {"cluster delslots 100", "-ERR …"},
		{"cluster setslot 0 stable timeout 100", "+OK\r\n"}, {"cluster setslot 0 stable timeout x", "-ERR timeout is not an integer or out of range\r\n"},
		{"cluster setslot 0 stable timeout", "-ERR Missing timeout value\r\n"}, {"cluster setslot 0 stable timeout -1", "-ERR timeout is negative\r\n"}, {"cluster setslot 0 stable foo", "-ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP\r\n"},
	})
}

// A snapshot that is written by slot loads by slot, and its digest is that of any store with the same data.
func TestReloadBySlot(t *testing.T) {
	digests := map[string]bool{}
	for _, o := range []core.Options{{Slots: true, Shards: 128}, {}} {
		r := newRig(t, o)
		r.set.Note("enable-debug-command", "yes")
		c := r.client()
		for i := range 2_000 {
			c.want("+OK\r\n", "set", fmt.Sprintf("{%d}%d", i%50, i), "v", "pxat", "1800000000000")
		}
		c.want(":2\r\n", "rpush", "list", "a", "b")
		digests[r.digest()] = true
		c.want("+OK\r\n", "debug", "reload")
		digests[r.digest()] = true
		c.want(":2001\r\n", "dbsize")
	}
	if len(digests) != 1 {
		t.Errorf("the same data has the digests %v", digests)
	}
}
