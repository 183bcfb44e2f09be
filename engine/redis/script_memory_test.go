package redis

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// hold40MB is Lua that keeps 40 MB alive.
const hold40MB = " local t = {} for i = 1, 40 do t[i] = string.rep('x', 2^20) end "

func TestScriptMemoryLimitNeverSplitsWrites(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	c.want("+OK\r\n", "CONFIG", "SET", "script-memory-limit", "8mb")
	runtime.GC() // what a collection frees between two of the limit's checks hides as much of the script's growth
	got := c.do("EVAL", hold40MB+"redis.call('set', 'a', 1) return #t", "0")
	if !strings.HasPrefix(got, "-ERR not enough memory: the script needs more than script-memory-limit (8.00M) and has changed nothing") {
		t.Errorf("before the first write: %q", got)
	}
	c.want(":0\r\n", "DBSIZE")

	c.want(":40\r\n", "EVAL", "redis.call('set', 'a', 1)"+hold40MB+"redis.call('set', 'b', 1) return #t", "0")
	c.do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() redis.call('del', 'b')"+hold40MB+"return #t end)")
	c.want(":40\r\n", "FCALL", "f", "0")
	c.do("MULTI")
	c.do("DEL", "a")
	c.do("EVAL", hold40MB+"return #t", "0")
	c.want("*2\r\n:1\r\n:40\r\n", "EXEC")

	// Garbage is not held.
	c.want(":1\r\n", "EVAL", "for i = 1, 40 do local s = string.rep('x', 2^20) end return 1", "0")
}

func TestScriptMayHoldMoreThan256MB(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	r.e.scripts.spare = func() int64 { return 4 << 30 }
	const hold = "local s = string.rep('x', 260 * 2^20) return redis.call('incr', 'n')"
	c.want(":1\r\n", "EVAL", hold, "0")

	r.e.scripts.spare = func() int64 { return 100 << 20 }
	if got := c.do("EVAL", hold, "0"); !strings.Contains(got, "for the script, which has changed nothing") {
		t.Errorf("without free memory: %q", got)
	}
	if got := c.do("EVAL", "redis.call('incr', 'n') "+hold, "0"); !strings.Contains(got, "its writes so far remain") {
		t.Errorf("without free memory, after a write: %q", got)
	}
}

func TestLoadedScriptsAreCountedAndTheirCodeIsBounded(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	before := r.store.Memory().Used
	const n = 4000
	text := func(i int) string { return fmt.Sprintf("return %d --%s", i, strings.Repeat("x", 1000)) }
	for i := range n {
		c.want(bulk(script.Digest([]byte(text(i)))), "SCRIPT", "LOAD", text(i))
	}
	if grown := r.store.Memory().Used - before; grown < n*1000 || grown > n*1300 {
		t.Errorf("used_memory has grown by %d bytes", grown)
	}
	first := script.Digest([]byte(text(0)))
	if size := r.e.scripts.cache.CodeSize(); size > scriptstore.MaxLoadedCode || r.e.scripts.cache.Find([]byte(first)).Code.Load() != nil {
		t.Errorf("the oldest code is kept, of %d bytes in all", size)
	}
	c.want(":0\r\n", "EVALSHA", first, "0")
	c.want(":1\r\n", "EVAL", text(1), "0")
	c.want(bulk(text(2)), "SCRIPT", "SHOW", script.Digest([]byte(text(2))))
	c.want("+OK\r\n", "SCRIPT", "FLUSH")

	c.do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end) --"+strings.Repeat("x", 100_000))
	if grown := r.store.Memory().Used - before; grown < 100_000 || grown > 110_000 {
		t.Errorf("a library of 100 KB counts as %d bytes", grown)
	}
	c.want("+OK\r\n", "FUNCTION", "FLUSH")
	if grown := r.store.Memory().Used - before; grown != 0 {
		t.Errorf("%d bytes are left", grown)
	}
}

func TestHeapGrowthLeavesOutRetainedMemory(t *testing.T) {
	for _, x := range [][3]int64{{1 << 20, 0, smallGrowth}, {100 << 20, 0, 100}, {100 << 20, 50 << 20, 50}, {100 << 20, 120 << 20, leastGrowth}} {
		if got := heapGrowthFor(x[0], x[1]); int64(got) != x[2] {
			t.Errorf("%d live, %d retained: %d %%, want %d", x[0], x[1], got, x[2])
		}
	}
}

func TestNewerLuaNames(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	const roundTrip = `return cjson.encode(cjson.decode('[[],{},[1]]'))`
	c.want(bulk("[[],{},[1]]"), "EVAL", "cjson.decode_array_with_array_mt(true) "+roundTrip, "0")
	c.want(bulk("[{},{},[1]]"), "EVAL", roundTrip, "0") // no script sees the settings of another
	c.want(bulk("[]"), "EVAL", "return cjson.encode(setmetatable({}, {__is_cjson_array = true}))", "0")
	if got := c.do("EVAL", "cjson.decode_array_with_array_mt(true) getmetatable(cjson.decode('[]')).x = 1", "0"); !strings.Contains(got, "readonly table") {
		t.Errorf("the shared metatable can be changed: %q", got)
	}
	c.want(bulk("redis"), "EVAL", "return server.SERVER_NAME", "0")
}
