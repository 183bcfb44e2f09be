// Tests of the cluster commands that came with Valkey: CLUSTER SLOT-STATS, CLUSTER FLUSHSLOT and CLUSTERSCAN, answered
// as by valkey-server 9.1.

package redis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/replay"
)

// clusterRig is a cluster's only node.
func clusterRig(t *testing.T) *rig {
	r := newRig(t, core.Options{Slots: true, Shards: 128})
	r.serveAllSlots()
	return r
}

// answers runs requests and compares the replies. An expected reply that ends in … is a prefix.
func (f *fake) answers(t *testing.T, list [][2]string) {
	t.Helper()
	for _, x := range list {
		got := f.do(strings.Fields(x[0])...)
		if begin, open := strings.CutSuffix(x[1], "…"); got != x[1] && (!open || !strings.HasPrefix(got, begin)) {
			t.Errorf("%s:\n%q\nwant\n%q", x[0], got, x[1])
		}
	}
}

const (
	badSlot   = "-ERR Invalid or out of range slot\r\n"
	badSyntax = "-ERR syntax error\r\n"
)

func TestSlotStats(t *testing.T) {
	r := clusterRig(t)
	c := r.client()
	const tryStats, twice, limit = "-ERR unknown subcommand or wrong number of arguments for 'slot-stats'. Try CLUSTER HELP.\r\n",
		"-ERR Multiple filters of the same type are disallowed.\r\n", "-ERR Limit has to lie in between 1 and 16384 (maximum number of slots).\r\n"
	c.answers(t, [][2]string{
		{"mset {a}1 x {a}2 y", "+OK\r\n"}, {"set b x", "+OK\r\n"},
		{"cluster slot-stats a b", tryStats}, {"cluster slot-stats slotsrange 0", tryStats}, {"cluster slot-stats slotsrange 0 1 2", tryStats},
		{"cluster slot-stats slotsrange 0 1", "*2\r\n*2\r\n:0\r\n*2\r\n$9\r\nkey-count\r\n:0\r\n*2\r\n:1\r\n*2\r\n$9\r\nkey-count\r\n:0\r\n"},
		{"cluster slot-stats slotsrange 1 0", "-ERR Start slot number 1 is greater than end slot number 0\r\n"},
		{"cluster slot-stats slotsrange x 0", badSlot}, {"cluster slot-stats slotsrange 0 16384", badSlot},
		{"cluster slot-stats orderby foo", "-ERR Unrecognized sort metric for ORDERBY.\r\n"}, {"cluster slot-stats orderby cpu-usec", "-ERR Unrecognized sort metric for ORDERBY.\r\n"},
		{"cluster slot-stats orderby key-count limit 2", "*2\r\n*2\r\n:15495\r\n*2\r\n$9\r\nkey-count\r\n:2\r\n*2\r\n:3300\r\n*2\r\n$9\r\nkey-count\r\n:1\r\n"},
		{"cluster slot-stats orderby key-count asc limit 1", "*1\r\n*2\r\n:0\r\n*2\r\n$9\r\nkey-count\r\n:0\r\n"},
		{"cluster slot-stats orderby key-count limit 0", limit}, {"cluster slot-stats orderby key-count limit x", limit}, {"cluster slot-stats orderby key-count limit", badSyntax},
		{"cluster slot-stats orderby key-count limit 1 limit 2", twice}, {"cluster slot-stats orderby key-count asc desc limit 1", twice}, {"cluster slot-stats orderby key-count foo", badSyntax},
	})
	f := newRig(t, core.Options{}).client()
	f.want("-"+clusternode.ErrNoCluster.Error()+"\r\n", "cluster", "slot-stats", "slotsrange", "0", "1")
}

// TestSlotUsage counts bytes as they go over the wire, and only while the setting is on.
func TestSlotUsage(t *testing.T) {
	r := clusterRig(t)
	c := r.client()
	use := func() (in, out int64) {
		u := &r.e.cluster.Stats.All.Load()[15495]
		return u.In.Load(), u.Out.Load()
	}
	c.want("+OK\r\n", "set", "a", "uncounted")
	c.want("+OK\r\n", "config", "set", "cluster-slot-stats-enabled", "yes")
	for _, x := range []struct {
		requests [][]string
		in, out  int64
	}{
		{[][]string{{"set", "a", "1"}}, 27, 5},
		{[][]string{{"multi"}, {"set", "a", "1"}, {"get", "a"}, {"exec"}}, 15 + 27 + 20 + 14, 16},
		{[][]string{{"lpush", "a", "1"}}, 29, 68},
		{[][]string{{"spublish", "a", "hello"}}, 36, 4},
		{[][]string{{"eval", "#!lua\nredis.call('set','a','1')", "0"}}, 59, 5}, // the slot is known only at run time
		{[][]string{{"ping"}, {"get", "b"}, {"get", "a", "b"}}, 0, 0},
	} {
		c.want("+OK\r\n", "config", "resetstat")
		for _, words := range x.requests {
			c.do(words...)
		}
		if in, out := use(); in != x.in || out != x.out {
			t.Errorf("%q: %d bytes in and %d out, want %d and %d", x.requests, in, out, x.in, x.out)
		}
	}
	c.do("set", "a", "1")
	if got := c.do("cluster", "slot-stats", "slotsrange", "15495", "15495"); !strings.HasPrefix(got, "*1\r\n*2\r\n:15495\r\n*8\r\n$9\r\nkey-count\r\n:1\r\n$8\r\ncpu-usec\r\n:") ||
		!strings.HasSuffix(got, "\r\n$16\r\nnetwork-bytes-in\r\n:27\r\n$17\r\nnetwork-bytes-out\r\n:5\r\n") {
		t.Errorf("%q", got)
	}
	c.want("+OK\r\n", "config", "set", "cluster-slot-stats-enabled", "no")
	c.do("set", "a", "1")
	if in, _ := use(); in != 27 {
		t.Errorf("%d bytes after the counting has ended, want 27", in)
	}
}

// TestSlotUsageOfBlockedAndReplicated: blocked clients count when they get their reply, and a replica counts what its
// primary sends.
func TestSlotUsageOfBlockedAndReplicated(t *testing.T) {
	r := clusterRig(t)
	b := &blockRig{r, t, r.listen(), map[string]*wire{}}
	c := r.client()
	c.want("+OK\r\n", "config", "set", "cluster-slot-stats-enabled", "yes")
	u := &r.e.cluster.Stats.All.Load()[15495]
	want := func(when string, in, out int64, time bool) {
		t.Helper()
		if u.In.Load() != in || u.Out.Load() != out || (u.Nanos.Load() > 0) != time {
			t.Errorf("%s: %d bytes in, %d out, %d ns; want %d and %d", when, u.In.Load(), u.Out.Load(), u.Nanos.Load(), in, out)
		}
		c.want("+OK\r\n", "config", "resetstat")
	}
	b.block("waits", "blpop a 0")
	want("while a client waits", 0, 0, false)
	c.want(":1\r\n", "rpush", "a", "x")
	b.got("waits", list("a", "x"))
	want("when it has its reply", 29+29, 4+18, true)
	b.do("waits", "blpop a 0.001", "*-1\r\n")
	want("when its time is up", 33, 5, false)

	to := r.e.NewApplier(0)
	to.Counts = true
	if _, err := to.Feed([]byte(request("SET", "a", "1")+request("SET", "a", "2")+request("MULTI")+request("SET", "a", "3")+request("EXEC")), 0); err != nil {
		t.Error(err)
	}
	want("on a replica", 3*27, 0, true)
}

func TestFlushSlot(t *testing.T) {
	r, j := clusterRig(t), &tape{}
	r.store.SetJournal(j)
	c, watcher := r.client(), r.client()
	fill := func() { c.want("+OK\r\n", "mset", "{a}1", "x", "{a}2", "y") }
	c.want("+OK\r\n", "set", "b", "stays")
	fill()
	watcher.want("+OK\r\n", "watch", "{a}1")
	j.out.Reset()
	c.want("+OK\r\n", "cluster", "flushslot", "15495")
	if got, one, other := j.out.String(), request("UNLINK", "{a}1", "{a}2"), request("UNLINK", "{a}2", "{a}1"); got != one && got != other {
		t.Errorf("the journal got %q, want %q", got, one)
	}
	watcher.want("+OK\r\n", "multi")
	watcher.want("*-1\r\n", "exec")
	j.out.Reset()
	c.answers(t, [][2]string{
		{"dbsize", ":1\r\n"}, {"cluster flushslot 15495", "+OK\r\n"}, {"cluster flushslot x", badSlot}, {"cluster flushslot 16384", badSlot}, {"cluster flushslot 1 foo", badSyntax},
		{"cluster flushslot 1 async", "+OK\r\n"}, {"cluster flushslot 1 async sync", "-ERR unknown subcommand or wrong number of arguments for 'flushslot'. Try CLUSTER HELP.\r\n"},
	})
	if j.out.Len() > 0 {
		t.Errorf("nothing has changed, and the journal got %q", j.out.String())
	}
	fill()
	c.answers(t, [][2]string{{"multi", "+OK\r\n"}, {"set {a}3 z", "+QUEUED\r\n"}, {"cluster flushslot 15495 sync", "+QUEUED\r\n"}, {"exec", "*2\r\n+OK\r\n+OK\r\n"}, {"dbsize", ":1\r\n"}})
	fill()
	to := r.e.NewApplier(0)
	if err := to.Run([]replay.Command{{Words: [][]byte{[]byte("CLUSTER"), []byte("FLUSHSLOT"), []byte("15495")}}}); err != nil {
		t.Error(err)
	}
	to.Rest()
	c.want(":1\r\n", "dbsize")
	var moving core.Slots
	moving.Add(15495, 15495)
	f, want := clusternode.SlotFilter{Table: r.e.table, Slots: &moving}, request("cluster", "flushslot", "15495")
	if got, err := f.Pass(nil, []byte(request("cluster", "flushslot", "1")+want)); string(got) != want || err != nil {
		t.Errorf("the target of a move hears %q, %v, want %q", got, err, want)
	}
	words := [][]byte{[]byte("CLUSTER"), []byte("FLUSHSLOT"), []byte("15495")}
	if slot, err := NewPassing().Slot(words); slot != 15495 || err != nil {
		t.Errorf("the record is passed on to slot %d: %v", slot, err)
	}
}

func TestClusterScan(t *testing.T) {
	r := clusterRig(t)
	c := r.client()
	const bad = "-ERR Invalid cursor\r\n"
	c.answers(t, [][2]string{
		{"clusterscan 0", "*2\r\n$9\r\n0-{06S}-0\r\n*0\r\n"}, {"clusterscan 0 slot 15495", "*2\r\n$7\r\n0-{a}-0\r\n*0\r\n"}, {"clusterscan 0-{06S}-0", "*2\r\n$1\r\n0\r\n*0\r\n"},
		{"clusterscan 00", bad}, {"clusterscan -1", bad}, {"clusterscan 0-{06S}", bad}, {"clusterscan 0-{06S}-x", bad}, {"clusterscan 0-{06S}-99999999999999999999", bad},
		{"clusterscan 0-{a}-0 slot 15494", "-ERR Cursor slot mismatch with SLOT argument\r\n"}, {"clusterscan 0 slot -1", badSlot}, {"clusterscan 0 slot 16384", badSlot},
		{"clusterscan 0 slot 5 slot 6", "-ERR SLOT option can only be specified once\r\n"}, {"clusterscan 0 count x", "-ERR value is not an integer or out of range\r\n"},
		{"clusterscan 0 type foo", "-ERR unknown type name 'foo'\r\n"}, {"clusterscan 0 match", badSyntax}, {"clusterscan 0 count 0", badSyntax},
		{"command getkeys clusterscan 0", "-ERR The command has no key arguments\r\n"},
	})
	want := map[string]bool{}
	for i := range 300 {
		name := fmt.Sprint("key", i)
		if i%3 == 0 {
			name = fmt.Sprint("{a}", i)
		}
		want[name] = true
		c.want("+OK\r\n", "set", name, "v")
	}
	c.do("rpush", "list", "x")
	// walk scans until the cursor is 0 again, and returns the names.
	walk := func(options ...string) (names []string) {
		for cursor, calls := "0", 0; calls == 0 || cursor != "0"; calls++ {
			lines := slices.DeleteFunc(strings.Split(c.do(append([]string{"clusterscan", cursor}, options...)...), "\r\n"), func(line string) bool {
				return line == "" || line[0] == '$' || line[0] == '*'
			})
			if len(lines) == 0 || calls > 1000 {
				t.Fatalf("%q after %d calls", lines, calls)
			}
			cursor, names = lines[0], append(names, lines[1:]...)
		}
		return names
	}
	for _, names := range [][]string{walk("type", "string"), walk("count", "1", "match", "*[0-9]"), walk("count", "1000", "type", "STRING")} {
		slices.Sort(names)
		if names = slices.Compact(names); len(names) != len(want) || slices.ContainsFunc(names, func(s string) bool { return !want[s] }) {
			t.Errorf("%d names, want %d: %q", len(names), len(want), names)
		}
	}
	if names := walk("slot", "15495", "count", "7"); len(names) != 100 {
		t.Errorf("%d keys of the slot, want 100: %q", len(names), names)
	}
	// A position is meaningless on another node: the scan of the slot restarts.
	begin := c.do("clusterscan", "0-{a}-0", "count", "5")
	c.want(begin, "clusterscan", "another-{a}-64", "count", "5")
	c.answers(t, [][2]string{{"multi", "+OK\r\n"}, {"set {a}0 v", "+QUEUED\r\n"}, {"clusterscan 0-{a}-0 count 1000 slot 15495", "+QUEUED\r\n"}, {"exec", "*2\r\n+OK\r\n*2\r\n$1\r\n0\r\n*100\r\n…"}})
	if got := c.do("eval", "return redis.call('clusterscan', '0-{a}-0', 'count', 5)", "0"); got != begin {
		t.Errorf("%q in a script, %q outside", got, begin)
	}
}
