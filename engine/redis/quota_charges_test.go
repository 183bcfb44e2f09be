// Tests of what a write is charged with, in a quota and at the memory limit.

//go:build linux

package redis

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/quota"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const quotaFull = "-OOM command not allowed: quota 'a' is exceeded"

// quotaFigure returns one of quota.Rows for the quota of the keys a:*, once existing keys have been counted.
func (r *rig) quotaFigure(name string) int64 {
	r.t.Helper()
	r.until("the scan ends", func() bool {
		about, _ := r.e.shared.Quotas.Report()
		return !strings.Contains(about, "being counted")
	})
	for _, row := range quota.Rows {
		if row.Name == name {
			return row.Read(r.e.shared.Quotas.Find([]byte("a:"))).(int64)
		}
	}
	panic(name)
}

func TestTagsAreChargedWithTheirKey(t *testing.T) {
	r := newRig(t, core.Options{Databases: 2})
	c, tag := r.client(), strings.Repeat("t", 1000)
	c.runAll("set a:old v; cachesrv tag a:old " + tag + "; cachesrv quota set a prefix a: maxmemory 10kb policy reject")
	for _, step := range []struct {
		script string
		tags   int64
	}{
		{"set a:1 v", 1}, {"cachesrv tag a:1 " + tag + " 2" + tag, 3}, {"append a:1 v; expire a:1 100", 3}, {"rename a:1 a:2", 3},
		{"rename a:2 outside", 1}, {"rename outside a:1", 3}, {"move a:1 1; swapdb 0 1", 3}, {"set a:1 v", 1},
		{"cachesrv quota set inner prefix a:o maxmemory 1mb", 0}, {"cachesrv quota del inner", 1}, {"flushall", 0},
	} {
		c.runAll(step.script)
		if got := r.quotaFigure("bytes"); got < 1128*step.tags || got > 1300*step.tags+100 {
			t.Errorf("after %.40s: %d bytes for %d tags", step.script, got, step.tags)
		}
		loaded, file := newRig(t, core.Options{Databases: 2}), r.snapshot()
		if err := loaded.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
			t.Fatal(err)
		}
		if got := loaded.quotaFigure("bytes"); got/1000 != r.quotaFigure("bytes")/1000 {
			t.Errorf("after %.40s and a restart: %d bytes", step.script, got)
		}
	}
	c.runAll("set a:1 v")
	for i := range 8 {
		c.starts(":1", fmt.Sprint("cachesrv tag a:1 ", i, tag))
	}
	c.starts(quotaFull, "cachesrv tag a:1 last"+tag)
	c.starts(":1", "cachesrv invalidate 0"+tag)
	if bytes, keys := r.quotaFigure("bytes"), r.quotaFigure("keys"); bytes != 0 || keys != 0 {
		t.Errorf("%d bytes in %d keys remain", bytes, keys)
	}
}

func TestChargesFollowSlots(t *testing.T) {
	p := newPair(t)
	source := p.sides[0].client()
	source.runAll("cachesrv quota set a prefix a: maxmemory 1mb; set a:{a} v; cachesrv tag a:{a} " + strings.Repeat("t", 1000))
	want := p.sides[0].quotaFigure("bytes")
	if handed, why := p.outcome(t, p.move(0)); !handed {
		t.Fatal("the migration failed: ", why)
	}
	if got := p.sides[1].quotaFigure("bytes"); got != want || want < 1000 {
		t.Errorf("%d bytes on the target, %d on the source", got, want)
	}
}

func TestScriptsAndTransactionsCannotOverrunAQuota(t *testing.T) {
	for _, policy := range []string{"reject", "evict"} {
		r := newRig(t, core.Options{})
		c := r.client()
		c.runAll("cachesrv quota set a prefix a: maxmemory 1mb policy " + policy + "; setrange large 25000000 x")
		check := func(what, reply string) {
			t.Helper()
			if used := r.quotaFigure("bytes"); used > 2<<20+64<<10 || !strings.Contains(reply, quotaFull[1:]) {
				t.Errorf("%s, %s: %d bytes after %.100q", policy, what, used, reply)
			}
			c.do("del", "a:1", "a:2")
		}
		for _, write := range []string{"setrange a:1 25000000 x", "setbit a:1 200000000 1", "copy large a:1", "rename large a:1",
			"bitop not a:1 large", "bf.reserve a:1 0.01 20000000"} {
			call := strings.NewReplacer("'a:1'", "KEYS[1]", "'large'", "KEYS[2]").Replace("redis.call('" + strings.ReplaceAll(write, " ", "','") + "')")
			check(write, c.do(strings.Fields(write)...))
			check("first "+write, c.do("eval", call, "2", "a:1", "large"))
			check("later "+write, c.do("eval", "redis.call('del', KEYS[1]) "+call, "2", "a:1", "large"))
			check("undeclared "+write, c.do("eval", "redis.call('del', 'a:' .. 2) "+call, "2", "a:1", "large"))
			c.runAll("multi; del a:1; " + write)
			check("queued "+write, c.do("exec"))
		}
		check("loop", c.do("eval", "redis.call('del', KEYS[1]) for i = 1, 250 do redis.call('rpush', KEYS[1], ARGV[1]) end", "1", "a:1", strings.Repeat("x", 100_000)))

		// A later write that exceeds the quota by less than the overdraft leaves the script whole.
		c.runAll("setrange a:1 700000 x")
		c.want(":700001\r\n", "eval", "redis.call('del', KEYS[1]) return redis.call('setrange', KEYS[1], 700000, 'x')", "1", "a:2")
	}
}

func TestScriptsOfAFullQuotaEvictOnlyItsKeys(t *testing.T) {
	r := newRig(t, core.Options{Policy: "allkeys-lru"})
	c, value := r.client(), strings.Repeat("x", 100)
	c.runAll("cachesrv quota set a prefix a: maxmemory 2mb")
	for i := range 16_000 {
		c.must("mset", fmt.Sprint("a:", i), value, fmt.Sprint("b:", i), value)
	}
	r.store.SetMaxMemory(r.store.Memory().Used + 1<<20)
	for i := range 10 { // each needs thousands of small keys evicted
		c.want(":400001\r\n", "eval", "redis.call('del', KEYS[1]) return redis.call('setrange', KEYS[1], 400000, 'x')", "1", fmt.Sprint("a:large", i))
	}
	c.starts("*16000\r\n", "keys b:*")
}

func TestBookkeepingStopsAtAnOverrunQuota(t *testing.T) {
	c, long := newRig(t, core.Options{}).client(), strings.Repeat("x", 700_000)
	c.runAll("cachesrv quota set a prefix a: maxmemory 100kb policy reject; vadd a:vectors values 1 1 e; set a:1 v; xgroup create a:log g 0 mkstream")
	c.starts(quotaFull, `vsetattr a:vectors e "`+long+`"`)
	c.starts(quotaFull, "rename a:1 a:"+long)
	for i := range 2 {
		c.runAll(fmt.Sprintf("xreadgroup group g %d%s streams a:log 0", i, long))
	}
	c.starts(quotaFull, "xreadgroup group g 2"+long+" streams a:log 0")
	c.starts(quotaFull, "xautoclaim a:log g 2"+long+" 0 0")
	c.starts(":1", "xgroup destroy a:log g")
	c.starts("+OK", "set a:2 v")
}

func TestOverwriteCountsByItsGrowth(t *testing.T) {
	value := strings.Repeat("x", 256<<10)
	r := newRig(t, core.Options{})
	c := r.client()
	c.must("set", "k", value)
	fill := strings.NewReplacer("VALUE", value, "PAYLOAD", c.dumped("k"))
	for _, write := range [][2]string{
		{"set a:k VALUE", "set a:k VALUE ex 100"}, {"set a:k VALUE", "set a:k VALUE get"}, {"set a:k VALUE", "getset a:k VALUE"},
		{"set a:k VALUE", "setex a:k 100 VALUE"}, {"set a:k VALUE", "mset a:0 v a:k VALUE"}, {"set a:k VALUE", "setrange a:k 0 VALUE"},
		{"set a:k VALUE", "restore a:k 0 PAYLOAD replace"}, {"set a:k VALUE; set src VALUE", "copy src a:k replace"},
		{"set a:k VALUE; set src VALUE", "bitop not a:k src"}, {"set a:k VALUE", "multi; set a:k VALUE; exec"},
		{"set a:k VALUE", "eval redis.call('set',KEYS[1],ARGV[1]) 1 a:k VALUE"},
		{"sadd a:k VALUE; sadd src VALUE", "sunionstore a:k src"}, {"sadd a:k VALUE; sadd src VALUE", "sinterstore a:k src"},
		{"zadd a:k 1 VALUE; zadd src 1 VALUE", "zunionstore a:k 1 src"},
		{"hset a:k f VALUE", "hset a:k f VALUE"}, {"hset a:k f VALUE", "hsetex a:k ex 100 fields 1 f VALUE"}, {"rpush a:k VALUE", "lset a:k 0 VALUE"},
		{`json.set a:k $ "VALUE"`, `json.set a:k $ "VALUE"`}, {`json.set a:k $ {"f":"VALUE"}`, `json.set a:k $.f "VALUE"`},
		{`json.set a:k $ {"f":"VALUE"}`, `json.mset a:k $.f "VALUE"`},
	} {
		limits := []string{"reject", "evict", "noeviction", "allkeys-lru"}
		if name := strings.Fields(write[1])[0]; name == "copy" || name == "bitop" || name == "json.mset" || strings.HasSuffix(name, "store") {
			limits = limits[:2] // they make room for their whole result first; see TestLimitHoldsWhateverIsDerived
		}
		for _, limit := range limits {
			t.Run(write[1]+"/"+limit, func(t *testing.T) {
				r.store.SetMaxMemory(0)
				c.runAll("flushall sync; cachesrv quota del a")
				run := func(script string) {
					for line := range strings.SplitSeq(script, ";") {
						words := strings.Fields(line)
						for i := range words {
							words[i] = fill.Replace(words[i])
						}
						if reply := c.do(words...); reply[0] == '-' || strings.Contains(reply, "\n-OOM") {
							t.Fatalf("%s: %.100q", line, reply)
						}
					}
				}
				run(write[0])
				for i := range 10 {
					c.must("set", fmt.Sprint("a:", i), value[:12<<10])
				}
				keys := c.do("dbsize")
				if limit == "reject" || limit == "evict" {
					run("cachesrv quota set a prefix a: maxmemory 512kb policy " + limit)
				} else if err := r.store.SetPolicy(limit); err != nil {
					t.Fatal(err)
				} else {
					queued := int64(strings.Count(write[1], "multi") * len(value)) // a client's buffers count too
					r.store.SetMaxMemory(r.store.Memory().Used + queued + 128<<10)
				}
				if run(write[1]); c.do("dbsize") != keys {
					t.Error("keys were evicted")
				}
			})
		}
	}
}

func TestOverwriteEarnsNoMoreThanItFrees(t *testing.T) {
	c, value := newRig(t, core.Options{Databases: 2}).client(), strings.Repeat("x", 600_000)
	c.runAll("cachesrv quota set a prefix a: maxmemory 1mb policy reject; hset a:k f " + value + "; set src " + value)
	c.starts(quotaFull, "hset a:k g "+value)
	c.starts(quotaFull, "hset a:k f v f v g "+value)
	c.starts(quotaFull, "copy src a:k db 1 replace")
	c.starts(quotaFull, "mset a:k v a:k v a:new "+value+value)
	c.starts(quotaFull, "set a:k "+value+value)
	c.runAll("cachesrv quota set a prefix a: maxmemory 1mb policy evict")
	c.starts(quotaFull, "set a:k "+value+value)
	c.starts(":1", "hlen a:k")

	c.runAll("flushall; cachesrv quota set a prefix a: maxmemory 10kb policy reject")
	for i := 100; c.do("set", fmt.Sprint("a:", i), value[:105], "ex", "100") == "+OK\r\n"; {
		i++
	}
	c.starts("+OK", "set a:100 "+value[:105]+" ex 100")
	c.starts(quotaFull, "set a:100 "+value[:500])
}

func TestConcurrentWritesShareTheRoomOfAQuota(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.runAll("cachesrv quota set a prefix a: maxmemory 4mb policy reject")
	for range 5 {
		var clients sync.WaitGroup
		for i := range 16 {
			writer := r.client()
			clients.Go(func() { writer.do("setrange", fmt.Sprint("a:", i), "1200000", "x") })
		}
		clients.Wait()
		if used := r.quotaFigure("bytes"); used > 4<<20 || used < 1<<20 {
			t.Errorf("%d bytes", used)
		}
		c.runAll("flushall")
	}
	c.starts(":4000001", "setrange a:all 4000000 x") // no reservation remains
}

func TestBufferOfAnOverwriteNeedsNoRoom(t *testing.T) {
	r, value := newRig(t, core.Options{}), strings.Repeat("x", 2<<20)
	r.client().must("set", "k", value)
	w := dial(t, r.listen())
	w.expect("+PONG\r\n", "ping")
	before := r.store.Foreign()
	r.store.SetMaxMemory(r.store.Memory().Used + 1<<20)
	w.expect("+OK\r\n", "set", "k", value)
	w.expect("-"+command.ErrOOM.Error()+"\r\n", "set", "new", value[:900_000])
	r.until("the buffers are released", func() bool { return r.store.Foreign() == before })

	if err := r.store.SetPolicy("allkeys-lru"); err != nil {
		t.Fatal(err)
	}
	for range 5 {
		w.expect("+OK\r\n", "set", "k", value)
	}
	if n := r.store.Stats().Evicted; n != 0 {
		t.Errorf("%d keys were evicted", n)
	}
}
