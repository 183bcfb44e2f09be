// Tests of the statistics of commands inside EXEC and scripts, and of commands of blocked clients.

package redis

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/puzpuzpuz/xsync/v3"

	"github.com/cachesrv/cachesrv/core"
)

// statistics returns the calls, rejected calls and failed calls of each command, the errors by code, hits and misses,
// and the slow log.
func (r *rig) statistics() string {
	var rows []string
	for _, cmd := range r.e.table.Rows {
		t, timed := r.e.totals(cmd.ID), int64(0)
		for _, n := range t.times {
			timed += int64(n)
		}
		if t.calls+t.rejected+t.failed > 0 {
			rows = append(rows, fmt.Sprintf("%s %d/%d/%d ", cmd.Full, t.calls, t.rejected, t.failed))
		}
		if timed != t.calls {
			rows = append(rows, fmt.Sprintf("%s was timed %d times ", cmd.Full, timed))
		}
	}
	slices.Sort(rows)
	var b strings.Builder
	b.WriteString(strings.Join(rows, ""))
	codes := map[string]int64{}
	r.e.errorKinds.Range(func(code string, n *xsync.Counter) bool {
		codes[code] = n.Value()
		return true
	})
	for _, code := range slices.Sorted(maps.Keys(codes)) {
		fmt.Fprintf(&b, "%s=%d ", code, codes[code])
	}
	_, hits, misses, _ := r.e.sums()
	fmt.Fprintf(&b, "%d:%d", hits, misses)
	r.e.slow.mu.Lock()
	defer r.e.slow.mu.Unlock()
	for _, e := range r.e.slow.entries {
		fmt.Fprintf(&b, ", %s", strings.Join(e.args, " "))
	}
	return b.String()
}

// TestStatisticsOfInnerCommands expects the counts of redis-server 7.0.15.
func TestStatisticsOfInnerCommands(t *testing.T) {
	for _, x := range []struct {
		requests []string
		want     string
	}{
		{[]string{"multi", "set a b", "get a", "get x", "lpush a 1", "exec"},
			"exec 1/0/0 get 2/0/0 lpush 1/0/1 multi 1/0/0 set 1/0/0 WRONGTYPE=1 1:1, multi, set a b, get a, get x, lpush a 1"},
		{[]string{"multi", "set a", "nosuch", "exec"}, "exec 1/0/1 multi 1/0/0 set 0/1/0 ERR=2 EXECABORT=1 0:0, multi"},
		{[]string{"eval redis.call('set','a','b')redis.call('get','a')redis.pcall('get','z')redis.pcall('lpush','a',1)redis.pcall('get')redis.pcall('nosuch')redis.pcall('subscribe','x') 0"},
			"eval 1/0/0 get 2/1/0 lpush 1/0/1 set 1/0/0 subscribe 0/1/0 ERR=3 WRONGTYPE=1 1:1, set a b, get a, get z, lpush a 1, eval redis.call('set','a','b')redis.call('get','a')redis.pcall('get','z')redis.pcall('lpush','a',1)redis.pcall('get')redis.pcall('nos... (33 more bytes) 0"},
		{[]string{"set a b", "eval return(redis.call('lpush','a','b')) 0"},
			"eval 1/0/1 lpush 1/0/1 set 1/0/0 WRONGTYPE=1 0:0, set a b, lpush a b, eval return(redis.call('lpush','a','b')) 0"},
		{[]string{"multi", "eval redis.call('incr','a') 0", "exec"},
			"eval 1/0/0 exec 1/0/0 incr 1/0/0 multi 1/0/0 0:0, multi, incr a, eval redis.call('incr','a') 0"},
		{[]string{"eval_ro redis.call('incr','a') 0"}, "eval_ro 1/0/1 incr 0/1/0 ERR=1 0:0, eval_ro redis.call('incr','a') 0"},
		{[]string{"eval error('boo') 0", "eval return{err='MINE'} 0", "evalsha x 0", "fcall x 0"},
			"eval 2/0/2 evalsha 1/0/1 fcall 1/0/1 ERR=2 MINE=1 NOSCRIPT=1 0:0, eval error('boo') 0, eval return{err='MINE'} 0, evalsha x 0, fcall x 0"},
	} {
		r := newRig(t, core.Options{})
		r.setting("slowlog-log-slower-than", "0")
		c := r.client()
		for _, line := range x.requests {
			c.do(strings.Fields(line)...)
		}
		if got := r.statistics(); got != x.want {
			t.Errorf("%q\n\tgot  %s\n\twant %s", x.requests, got, x.want)
		}
	}
}

// TestStatisticsOfServedClients: a blocked command counts when it is served, and is in the slow log with the client
// that waited.
func TestStatisticsOfServedClients(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	a, b := dial(t, address), dial(t, address)
	a.expect("+OK\r\n", "client", "setname", "waiting")
	r.setting("slowlog-log-slower-than", "0")
	a.send("blpop", "l", "0")
	eventually(t, "it waits", func() bool { return r.e.blocked.Load() == 1 })
	b.expect(":1\r\n", "rpush", "l", "x")
	a.expect("*2\r\n$1\r\nl\r\n$1\r\nx\r\n")
	a.send("xread", "block", "0", "streams", "s", "$")
	eventually(t, "it waits", func() bool { return r.e.blocked.Load() == 1 })
	b.expect("$3\r\n1-1\r\n", "xadd", "s", "1-1", "f", "v")
	a.expect("*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n1-1\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n")
	eventually(t, "all is counted", func() bool { return r.e.totals(r.e.table.Find([]byte("xadd")).ID).calls == 1 })
	got := r.statistics()
	if want := "blpop 1/0/0 client|setname 1/0/0 rpush 1/0/0 xadd 1/0/0 xread 1/0/0 0:1, "; !strings.HasPrefix(got, want) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	r.e.slow.mu.Lock()
	defer r.e.slow.mu.Unlock()
	for _, e := range r.e.slow.entries {
		if e.args[0] == "blpop" && e.name == "waiting" && e.addr == a.LocalAddr().String() {
			return
		}
	}
	t.Errorf("%+v", r.e.slow.entries)
}

// TestLookupsOfARetriedCommand: a command that is retried after eviction counts one key lookup.
func TestLookupsOfARetriedCommand(t *testing.T) {
	r := newRig(t, core.Options{Policy: "volatile-lru"})
	c := r.client()
	c.do("set", "old", strings.Repeat("x", 100_000), "ex", "100") // the only evictable key
	c.do("set", "k", strings.Repeat("x", 50_000))
	r.store.SetMaxMemory(r.store.Memory().Used + 10_000)
	c.do("get", "k")
	c.want(":1\r\n", "copy", "k", "l")
	if got := r.statistics(); !strings.HasSuffix(got, " 2:0") || !strings.Contains(got, "copy 1/0/0") {
		t.Error(got)
	}
}

// TestStatisticsOfAReplica: commands from the primary count as on a replica of redis-server 7.0.15, including each
// command of a transaction. Commands replayed from the AOF at startup do not.
func TestStatisticsOfAReplica(t *testing.T) {
	stream := request("select", "1") + request("set", "a", "b") + request("set", "a", "c") + request("multi") + request("incr", "n") + request("incr", "n") + request("lpush", "l", "x") + request("exec") + request("set", "a", "d")
	for _, x := range []struct {
		counts bool
		want   string
	}{
		{false, "0:0"},
		{true, "exec 1/0/0 incr 2/0/0 lpush 1/0/0 multi 1/0/0 select 1/0/0 set 3/0/0 0:0, select 1, set a b, set a c, multi, incr n, incr n, lpush l x, set a d"},
	} {
		r := newRig(t, core.Options{})
		r.setting("slowlog-log-slower-than", "0")
		a := r.e.NewApplier(0)
		a.Counts = x.counts
		if n, err := a.Feed([]byte(stream), 0); err != nil || n != len(stream) {
			t.Fatal(n, err)
		}
		if got := r.statistics(); got != x.want {
			t.Errorf("counts %v\n\tgot  %s\n\twant %s", x.counts, got, x.want)
		}
	}
}
