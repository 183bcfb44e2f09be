// Tests of quotas and of the limits of users, as clients see them.

package redis

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
)

// starts runs a line of words and checks the start of its reply.
func (f *fake) starts(reply, line string) {
	f.rig.t.Helper()
	if got := f.do(strings.Fields(line)...); !strings.HasPrefix(got, reply) {
		f.rig.t.Errorf("%.80s: %q, want %q", line, got, reply)
	}
}

func TestQuotaRejects(t *testing.T) {
	c := newRig(t, core.Options{Databases: 2}).client()
	const full = "-OOM command not allowed: quota 'shop' is exceeded"
	c.starts("+OK", "set shop:1 older")
	c.starts("+OK", "cachesrv quota set shop prefix shop: maxmemory 10kb maxkeys 2 policy reject")
	c.starts(full, "setrange shop:1 100000 x")
	c.starts(full, "bf.reserve shop:2 0.01 1000000")
	c.starts(full, "mset shop:2 v shop:3 v")
	c.starts("+OK", "mset shop:2 v other "+strings.Repeat("x", 20_000))
	c.starts(full, "set shop:3 v")
	c.starts("+OK", "set shop:2 again")
	c.starts(full, "eval redis.call('set','shop:3','v') 0")
	c.starts("+OK", "multi")
	c.starts("+QUEUED", "del other")
	c.starts("+QUEUED", "set shop:3 v")
	c.starts("-EXECABORT Transaction discarded because of: OOM", "exec")
	c.starts(":2", "exists other shop:1 shop:3")
	c.starts(":1", "del shop:1")
	c.starts("+OK", "set shop:3 v")
	if got := c.do("cachesrv", "quota", "list"); !strings.Contains(got, bulk("keys")+":2\r\n") || !strings.Contains(got, bulk("hits")+":1\r\n"+bulk("misses")+":1\r\n") {
		t.Errorf("%q", got)
	}
	if got := c.do("cachesrv", "top"); !strings.Contains(got, "rejections=6 policy=reject quota=shop") {
		t.Errorf("%q", got)
	}
	for _, bad := range []string{"set", "set a", "set a prefix a", "set a prefix a maxmemory 0", "set a prefix shop: maxmemory 1",
		"set a prefix a maxmemory 1 policy x", "set a prefix a maxmemory 1 maxkeys", "del", "list x", "x"} {
		c.starts("-ERR", "cachesrv quota "+bad)
	}
	c.starts(":1", "cachesrv quota del shop")
	c.starts("+OK", "set shop:4 v")
}

func TestScriptsAndMovesStopAtAnExceededQuota(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	const full, fill = "-OOM command not allowed: quota 'shop' is exceeded", "return redis.call('set', KEYS[1], 'v')"
	eval := func(want, text, key string) {
		t.Helper()
		if got := c.do("eval", text, "1", key); !strings.HasPrefix(got, want) {
			t.Errorf("%q on %s: %q, want %q", text, key, got, want)
		}
	}
	c.starts("+OK", "cachesrv quota set shop prefix shop: maxmemory 1mb maxkeys 1 policy reject")
	c.starts("+OK", "set shop:1 v")
	eval("+OK", "redis.call('incr', 'runs') "+fill, "shop:2") // it begins within the quota, and is not cut short
	eval(full, "redis.call('incr', 'runs') "+fill, "shop:3")
	eval(full, "#!lua\nredis.call('del', 'runs') "+fill, "shop:3")
	eval("$1", "return redis.call('get', KEYS[1])", "shop:1")
	eval("+OK", "#!lua\n"+fill, "other")
	c.want("$1\r\n1\r\n", "get", "runs")

	c.starts(":1", "sadd members a")
	c.starts(full, "rename other shop:3")
	c.starts(full, "smove members shop:3 a")
	c.starts("+OK", "multi")
	c.starts("+QUEUED", "renamenx other shop:3")
	c.starts("-EXECABORT Transaction discarded because of: OOM", "exec")
	c.starts("+OK", "rename shop:2 shop:3")
	c.starts("+OK", "rename shop:3 outside")
	eval(":1", "return redis.call('del', KEYS[1])", "shop:1")
}

func TestQuotaUsageFollowsEveryKindOfWrite(t *testing.T) {
	r := newRig(t, core.Options{})
	c, long := r.client(), strings.Repeat("x", 200)
	c.starts("+OK", "cachesrv quota set unused prefix zz maxmemory 1mb")
	c.starts("+OK", "cachesrv quota set q prefix q: maxmemory 1mb")
	for _, line := range []string{"set q:a 1", "incr q:a", "set q:a " + long, "set q:a y" + long[1:], "append q:a " + long, "expire q:a 100",
		"expire q:a 200", "hset q:h f v", "hset q:h g " + long, "copy q:h q:c", "set q:h v", "rename q:c q:a", "rename q:h out", "del q:a",
		"cachesrv events set log prefix q:", "set q:a 1", "set q:a " + long} {
		c.must(strings.Fields(line)...)
		var keys, bytes int64
		tx := r.store.NewTx()
		tx.Enter()
		tx.Each(0, func(it core.Item) bool {
			if strings.HasPrefix(string(it.Name()), "q:") {
				keys, bytes = keys+1, bytes+(it.Bytes()+7)&^7
			}
			return true
		})
		tx.Leave()
		if _, got := r.e.shared.Quotas.Report(); !strings.HasPrefix(got[0], fmt.Sprintf("bytes=%d maxmemory=1048576 keys=%d ", bytes, keys)) {
			t.Errorf("after %.30s: %s, want %d bytes in %d keys", line, got[0], bytes, keys)
		}
	}
}

func TestQuotaEvicts(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.starts("+OK", "cachesrv quota set shop prefix shop: maxmemory 1mb maxkeys 5")
	c.starts("+OK", "set other v")
	for i := range 40 {
		r.now.Add(2000)
		c.starts("+OK", fmt.Sprintf("set shop:%d v", i))
		c.starts("$1", "get shop:0")
	}
	c.starts(":6", "dbsize")
	c.want("$-1\r\n", "eval", "for i = 100, 120 do redis.call('set', 'shop:' .. i, 'v') end", "0")
	c.starts("+OK", "set other v")
	c.starts(":6", "dbsize")
	c.starts("-OOM", "setrange shop:big 2000000 x")
	c.starts(":6", "dbsize")
}

// recordedWords collects the journal.
type recordedWords struct{ stream string }

func (j *recordedWords) Command(_ int, args [][]byte) {
	words := make([]string, len(args))
	for i, a := range args {
		words[i] = string(a)
	}
	j.stream += strings.Join(words, " ") + "\n"
}

func (j *recordedWords) Removed(_ int, name []byte, _ core.RemoveReason) {
	j.stream += "DEL " + string(name) + "\n"
}

func TestQuotasAndLimitsAreSavedAndReplicated(t *testing.T) {
	r, journal := newRig(t, core.Options{}), &recordedWords{}
	r.store.SetJournal(journal)
	c := r.client()
	c.starts("+OK", "cachesrv quota set shop prefix shop: maxmemory 1mb maxkeys 1")
	c.starts("+OK", "cachesrv limit set app commands 5")
	c.starts("+OK", "set shop:1 v")
	c.starts("+OK", "set shop:2 v")
	if want := "EXISTS cachesrv|quota set shop prefix shop: maxmemory 1mb maxkeys 1\nEXISTS cachesrv|limit set app commands 5\n" +
		"set shop:1 v\nDEL shop:1\nset shop:2 v\n"; journal.stream != want {
		t.Errorf("journal:\n%s", journal.stream)
	}
	check := func(when string, c *fake) {
		got := c.do("cachesrv", "quota", "list") + c.do("cachesrv", "limit", "list")
		if !strings.Contains(got, bulk("keys")+":1\r\n"+bulk("maxkeys")+":1\r\n") || !strings.Contains(got, bulk("app")+bulk("commands")+":5\r\n") {
			t.Errorf("%s: %q", when, got)
		}
	}
	replica, stream := newRig(t, core.Options{}), ""
	for line := range strings.Lines(journal.stream) {
		stream += request(strings.Fields(line)...)
	}
	applier := replica.e.NewApplier(0)
	applier.Strict = true
	if _, err := applier.Feed([]byte(stream), 0); err != nil {
		t.Fatal(err)
	}
	check("replayed", replica.client())

	var file bytes.Buffer
	if err := r.e.snapshots.Write(t.Context(), &file, snapshot.Options{}, func() {}); err != nil {
		t.Fatal(err)
	}
	restarted := newRig(t, core.Options{})
	if err := restarted.e.loadSnapshot(&file, int64(file.Len())); err != nil {
		t.Fatal(err)
	}
	check("loaded", restarted.client())
}

func TestUserLimits(t *testing.T) {
	r := newRig(t, core.Options{Databases: 2})
	c := r.client()
	run := func(lines ...string) (out string, delays int) { // feeds again after a delay, as the loop does
		in := ""
		for _, line := range lines {
			in += request(strings.Fields(line)...)
		}
		for c.worker.Out = nil; ; delays++ {
			if in = in[c.Feed(c.worker, []byte(in)):]; in == "" {
				return string(c.worker.Out), delays
			}
		}
	}
	c.starts("+OK", "cachesrv limit set default value-size 4 connections 1")
	c.starts("+OK", "set k 1234")
	c.starts("-ERR value exceeds", "set k 12345")
	c.starts("-ERR value exceeds", "setrange k 10 x")
	second := r.client()
	second.starts("+PONG", "ping")
	second.starts("-THROTTLED the user has too many connections", "get k")
	c.Closed(c.worker)
	c = r.client()
	c.starts("$4", "get k")

	c.starts("+OK", "cachesrv limit set default commands 10") // a transaction may exceed the burst, and is not interrupted
	if out, delays := run("multi", "incr n", "incr n", "incr n", "incr n", "incr n", "exec"); !strings.HasSuffix(out, ":4\r\n:5\r\n") || delays > 0 {
		t.Errorf("%q after %d delays", out, delays)
	}
	c.starts("+OK", "cachesrv limit set default bytes 2")
	c.starts("+OK", "set big "+strings.Repeat("x", 8000))
	if out, delays := run("incr n"); !strings.HasPrefix(out, "-THROTTLED the user has exceeded its rate limit, retry after ") || delays > 1 {
		t.Errorf("%q after %d delays", out, delays)
	}
	if out, _ := run("select 1", "multi", "incr n", "incr n", "exec"); !strings.HasPrefix(out,
		"+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n-EXECABORT Transaction discarded because of: THROTTLED") {
		t.Errorf("%q", out)
	}
	r.e.started = r.e.started.Add(-time.Hour)
	c.starts(":1", "incr n")
	c.starts("-"+command.ErrSyntax.Error(), "cachesrv limit set default")
	c.starts("-ERR invalid COMMANDS", "cachesrv limit set default commands -1")
	c.starts(":1", "cachesrv limit del default")
	c.starts("*0", "cachesrv limit list")
}

func TestDelayedRequestsResume(t *testing.T) {
	w := dial(t, newRig(t, core.Options{}).listen())
	w.expect("+OK\r\n", "cachesrv", "limit", "set", "default", "commands", "200")
	for i := range 70 { // the burst covers 50
		w.expect(fmt.Sprintf(":%d\r\n", i+1), "incr", "n")
	}
}

func TestWritersCannotChangeQuotasOrLimits(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	c.starts("+OK", "acl setuser shop on nopass ~shop:* +@read +@write")
	c.starts("+OK", "acl setuser operator on nopass +@admin")
	c.starts("+OK", "auth shop any")
	for _, line := range []string{"limit del shop", "quota set x prefix blog: maxmemory 1", "events set shop:log", "events del log"} {
		c.starts("-NOPERM", "cachesrv "+line)
	}
	c.starts("+OK", "auth operator any")
	c.starts(":0", "cachesrv limit del shop")
	c.starts("+OK", "cachesrv quota set x prefix blog: maxmemory 1")
}

func TestNoCommandOrFlagEvadesQuotasAndLimits(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	const full = "-OOM command not allowed: quota 'shop' is exceeded"
	c.starts("+OK", "cachesrv quota set shop prefix shop: maxmemory 1mb maxkeys 1 policy reject")
	c.starts("+OK", "set shop:1 v")
	c.starts(full, "restore-asking shop:2 0 payload")
	if got := c.do("eval", "#!lua flags=allow-oom\nreturn redis.call('set', 'shop:2', 'v')", "0"); !strings.HasPrefix(got, full) {
		t.Errorf("allow-oom: %q", got)
	}
	c.starts("+OK", "cachesrv limit set default value-size 4")
	c.starts("-ERR value exceeds", "restore-asking k 0 payload")
	c.starts("-ERR value exceeds", "ft._createifnx index schema field text")
}

func TestUsersOfPeersHaveNoLimits(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	c.starts("+OK", "acl setuser peer on nopass ~* +@all")
	c.starts("+OK", "cachesrv limit set peer value-size 1")
	c.starts("+OK", "auth peer any")
	c.starts("-ERR value exceeds", "set k long")
	c.starts("+OK", "config set masteruser peer")
	c.starts("+OK", "set k long")
	c.starts("-ERR user 'peer' cannot have limits", "cachesrv limit set peer commands 1")
	c.starts("-ERR user 'cachesrv-service' cannot have limits", "cachesrv limit set cachesrv-service commands 1")
	c.starts(":1", "cachesrv limit del peer")
}

// BenchmarkFeedQuotas measures one command of a pipeline of 16, over 1,000 keys with different prefixes. The names of
// uncovered keys differ from a quota's prefix only in its last byte, which is the longest search.
func BenchmarkFeedQuotas(b *testing.B) {
	const tenants, depth = 1000, 16
	value := strings.Repeat("v", 32)
	for _, verb := range []string{"GET", "SET"} {
		for _, kind := range []struct{ name, prefix string }{{"none", ""}, {"uncovered", "tenant%04d/"}, {"covered", "tenant%04d:"}} {
			b.Run(verb+"/"+kind.name, func(b *testing.B) {
				c := newRig(b, core.Options{}).client()
				for i := 0; i < tenants && kind.prefix != ""; i++ {
					c.starts("+OK", fmt.Sprintf("cachesrv quota set q%d prefix %s maxmemory 1gb", i, fmt.Sprintf(kind.prefix, i)))
				}
				batches := make([][]byte, tenants)
				for i := range tenants * depth {
					words := []string{verb, fmt.Sprintf("tenant%04d:key", i*7%tenants)}
					if i < tenants {
						c.want("+OK\r\n", "SET", words[1], value)
					}
					if verb == "SET" {
						words = append(words, value)
					}
					batches[i/depth] = append(batches[i/depth], request(words...)...)
				}
				b.ReportAllocs()
				b.ResetTimer()
				for i := 0; i < b.N; i += depth {
					c.worker.Out = c.worker.Out[:0]
					c.Feed(c.worker, batches[i/depth%tenants])
				}
			})
		}
	}
}

func TestQuotasAndLimitsFollowSlots(t *testing.T) {
	p := newPair(t)
	source, target := p.sides[0].client(), p.sides[1].client()
	source.starts("+OK", "cachesrv quota set shop prefix {a} maxmemory 1mb policy reject")
	source.starts("+OK", "cachesrv limit set app commands 5")
	source.starts("+OK", "set {a}1 v")
	if handed, why := p.outcome(t, p.move(0)); !handed {
		t.Fatal("the migration failed: ", why)
	}
	target.starts("-OOM", "setrange {a}1 2000000 x")
	target.starts("*1", "cachesrv limit list")
}
