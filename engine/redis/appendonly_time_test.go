// Time during AOF replay: nothing expires, and relative times count from when they were recorded.

package redis

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// startOn starts an engine on a single-file AOF, the format before Redis 7.
func startOn(t *testing.T, log string) *logged {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "appendonly.aof"), []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	return mustStart(t, dir)
}

// about reports whether a reply is a number at most a minute below want. No test takes that long.
func about(reply string, want int64) bool {
	n, err := strconv.ParseInt(strings.TrimSpace(strings.TrimPrefix(reply, ":")), 10, 64)
	return err == nil && n <= want && n > want-60_000
}

// TestReplayOfPending: delivered entries keep their idle time across a restart.
func TestReplayOfPending(t *testing.T) {
	const stream = "*5\r\n$4\r\nXADD\r\n$2\r\nst\r\n$3\r\n1-1\r\n$1\r\nf\r\n$1\r\nv\r\n"
	l := startOn(t, stream+request("XGROUP", "CREATE", "st", "g", "0")+
		request("XCLAIM", "st", "g", "alice", "0", "1-1", "TIME", "1600000000000", "RETRYCOUNT", "1", "FORCE", "JUSTID", "LASTID", "1-1"))
	c := l.client()
	idle := strings.Split(c.do("xpending", "st", "g", "-", "+", "10"), "\r\n")
	if len(idle) < 7 || !about(idle[6], time.Now().UnixMilli()-1_600_000_000_000+1000) {
		t.Errorf("idle: %q", idle)
	}
	c.do("xadd", "st", "2-1", "f", "v")
	c.do("xadd", "st", "3-1", "f", "v")
	c.do("xreadgroup", "group", "g", "bob", "count", "1", "streams", "st", ">")
	c.do("xautoclaim", "st", "g", "carol", "1000000", "0")
	c.do("multi")
	c.do("xreadgroup", "group", "g", "dave", "streams", "st", ">")
	c.do("exec")
	l = l.again()
	c = l.client()
	c.want("*3\r\n$3\r\n0-0\r\n*0\r\n*0\r\n", "xautoclaim", "st", "g", "eve", "600000", "2-0") // none of the entries that were just delivered
	for _, who := range []string{"bob", "dave"} {
		if got := strings.Split(c.do("xpending", "st", "g", "-", "+", "10", who), "\r\n"); len(got) < 7 || !about(got[6], 50_000) {
			t.Errorf("%s: %q", who, got)
		}
	}
	if got := c.do("xinfo", "consumers", "st", "g"); regexp.MustCompile(`:\d{13}\r\n`).MatchString(got) { // ms since 1970
		t.Errorf("a consumer that was never seen: %q", got)
	}
}

// TestReplayOfRelativeTimes: servers before Redis 7 record some times as relative.
func TestReplayOfRelativeTimes(t *testing.T) {
	payload := unwrap(func() string {
		l := mustStart(t, t.TempDir())
		l.client().do("set", "k", "v")
		return l.client().do("dump", "k")
	}())
	const long = 500_000_000_000
	records := request("RESTORE", "r", strconv.Itoa(long), payload) + request("SET", "s", "v", "PX", strconv.Itoa(long)) + request("PSETEX", "p", strconv.Itoa(long), "v") +
		request("HSET", "h", "f", "v") + request("HPEXPIRE", "h", strconv.Itoa(long), "FIELDS", "1", "f") + request("SET", "e", "v") + request("EVAL", "redis.call('pexpire', 'e', "+strconv.Itoa(long)+")", "0")
	now := time.Now().UnixMilli()
	for stamp, want := range map[string]int64{"": now + long + 60_000, "#TS:1500000000\r\n": 1_500_000_000_000 + long, "#TS:1400000000\r\n" + request("SET", "x", "1") + "#TS:1500000000\r\n": 1_500_000_000_000 + long} {
		c := startOn(t, stamp+records).client()
		for _, k := range []string{"r", "s", "p", "e"} {
			if got := c.do("pexpiretime", k); !about(got, want) || stamp != "" && got != ":"+strconv.FormatInt(want, 10)+"\r\n" {
				t.Errorf("%q: %s expires at %q, want %d", stamp, k, got, want)
			}
		}
		if got := c.do("hpexpiretime", "h", "fields", "1", "f"); !about(strings.TrimPrefix(got, "*1\r\n"), want) {
			t.Errorf("%q: the field expires at %q, want %d", stamp, got, want)
		}
	}
}

// TestReplayOfOldHashes: logs that do not record which fields a command found expired. A field that was set on
// condition of being absent was absent, and timestamp annotations decide the rest.
func TestReplayOfOldHashes(t *testing.T) {
	l := startOn(t, "#TS:1600000000\r\n"+request("HSET", "h", "f", "5", "g", "5", "n", "5")+request("HPEXPIREAT", "h", "1600000000500", "FIELDS", "3", "f", "g", "n")+
		"#TS:1600000001\r\n"+request("HINCRBY", "h", "f", "1")+request("HSETEX", "h", "KEEPTTL", "FIELDS", "1", "g", "6"))
	c := l.client()
	c.want("*2\r\n$1\r\n1\r\n$1\r\n6\r\n", "hmget", "h", "f", "g")
	c.want("*3\r\n:-1\r\n:-1\r\n:-2\r\n", "hpexpiretime", "h", "fields", "3", "f", "g", "n")
	l = startOn(t, request("HSET", "h", "f", "5")+request("HPEXPIREAT", "h", "1600000000500", "FIELDS", "1", "f")+request("HSETNX", "h", "f", "6"))
	l.client().want("$1\r\n6\r\n", "hget", "h", "f")
}

// TestCountersOutliveTheirExpiry: a field that is incremented after its expiry but before its removal exists after a
// restart.
func TestCountersOutliveTheirExpiry(t *testing.T) {
	l := mustStart(t, t.TempDir())
	c := l.client()
	for _, k := range []string{"incr", "nx", "ex", "multi", "eval", "copy", "rename"} {
		c.do("hset", k, "f", "7", "stays", "1")
		c.do("hpexpire", k, "1", "fields", "1", "f")
	}
	l.until("they have expired", func() bool { return c.do("hget", "rename", "f") == "$-1\r\n" })
	c.want(":1\r\n", "hincrby", "incr", "f", "1")
	c.want(":1\r\n", "hsetnx", "nx", "f", "1")
	c.want(":1\r\n", "hsetex", "ex", "keepttl", "fields", "1", "f", "1")
	c.do("multi")
	c.do("hincrby", "multi", "f", "1")
	c.want("*1\r\n:1\r\n", "exec")
	c.want(":1\r\n", "eval", "return redis.call('hincrby', KEYS[1], 'f', 1)", "1", "eval")
	c.do("copy", "copy", "copy2")
	c.want(":1\r\n", "hincrby", "copy2", "f", "1")
	c.do("rename", "rename", "rename2")
	c.want(":1\r\n", "hincrby", "rename2", "f", "1")
	l = l.again()
	for _, k := range []string{"incr", "nx", "ex", "multi", "eval", "copy2", "rename2"} {
		l.client().want("$1\r\n1\r\n", "hget", k, "f")
	}
}
