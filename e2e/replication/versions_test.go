// Replicas and MIGRATE targets of other makes and versions: each gets a format that it reads, or is disconnected.

package replication

import (
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func mustDo(t *testing.T, c *harness.Conn, words ...string) string {
	t.Helper()
	r := c.Do(words...)
	if strings.HasPrefix(r.Raw, "-") {
		t.Fatalf("%.80q: %s", words, r.Raw)
	}
	return r.Raw
}

func TestRedis8ReplicaGetsFieldTTLs(t *testing.T) {
	t.Parallel()
	p := newNode(t, ours, nil)
	c := p.Dial(t)
	mustDo(t, c, "HSETEX", "h", "EXAT", "3000000000", "FIELDS", "1", "a", "1")
	r := newNode(t, redis8, p)
	harness.CaughtUp(t, p.Server, r.Server)
	mustDo(t, c, "HSETEX", "h", "EXAT", "3000000001", "FIELDS", "1", "b", "2")
	harness.CaughtUp(t, p.Server, r.Server)
	if got := r.Dial(t).Do("HEXPIRETIME", "h", "FIELDS", "2", "a", "b").Raw; got != "*2\r\n:3000000000\r\n:3000000001\r\n" || p.Info("sync_full") != "1" {
		t.Errorf("%q after %s full syncs", got, p.Info("sync_full"))
	}
}

// A replica never acknowledges an entry that it lacks. Redis 8.8 proves with one full sync that it has XADD IDMP.
func TestReplicaOfAnotherMakeMissesNoEntry(t *testing.T) {
	for kind, fullSyncs := range map[string]string{theirs: "3", valkey: "3", redis8: "2"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			p := newNode(t, ours, nil)
			r := newNode(t, kind, p)
			harness.CaughtUp(t, p.Server, r.Server)
			c := p.Dial(t)
			for i := 1; i <= 2; i++ {
				mustDo(t, c, "XADD", "s", "IDMP", "producer", strconv.Itoa(i), "*", "f", "v")
				if got := mustDo(t, c, "WAIT", "1", "0"); got != ":1\r\n" {
					t.Fatalf("WAIT: %q", got)
				}
				harness.CaughtUp(t, p.Server, r.Server)
				if got := r.Dial(t).Do("XLEN", "s").Raw; got != ":"+strconv.Itoa(i)+"\r\n" {
					t.Fatalf("the replica has %q of %d entries", got, i)
				}
			}
			if got := p.Info("sync_full"); got != fullSyncs || !strings.Contains(p.Output(), "XADD needs Redis 8.6") {
				t.Errorf("%s full syncs, want %s, and the reason in the log", got, fullSyncs)
			}
		})
	}
}

func TestRedis7ReplicaNeverAcknowledgesAFieldTTL(t *testing.T) {
	t.Parallel()
	p := newNode(t, ours, nil)
	r := newNode(t, theirs, p)
	harness.CaughtUp(t, p.Server, r.Server)
	c := p.Dial(t)
	mustDo(t, c, "HSETEX", "h", "EX", "1000", "FIELDS", "1", "f", "v")
	if got := mustDo(t, c, "WAIT", "1", "300"); got != ":0\r\n" {
		t.Errorf("WAIT: %q", got)
	}
	p.AwaitOutput(t, "HSETEX needs", harness.Patience)
	mustDo(t, c, "HPERSIST", "h", "FIELDS", "1", "f")
	harness.InStep(t, p.Server, r.Server)
}

func TestMigrateFieldTTLs(t *testing.T) {
	t.Parallel()
	home := newNode(t, ours, nil)
	c := home.Dial(t)
	mustDo(t, c, "SET", "plain", "v")
	for i := range 600 {
		mustDo(t, c, "HSET", "long", "f"+strconv.Itoa(i), "v")
	}
	mustDo(t, c, "HSET", "short", "f0", "v", "f1", "v")
	for _, key := range []string{"short", "long"} {
		mustDo(t, c, "HEXPIREAT", key, "3000000000", "FIELDS", "1", "f1")
	}
	migrate := func(from, to *node) string {
		return from.Dial(t).Do("MIGRATE", "127.0.0.1", strconv.Itoa(to.port), "", "0", "60000", "KEYS", "short", "plain", "long").Raw
	}
	others := []*node{newNode(t, valkey, nil), newNode(t, redis8, nil)}
	for _, version := range []string{"80", "10"} {
		mustDo(t, c, "CONFIG", "SET", "rdb-version", version)
		for _, other := range others {
			for _, way := range [][2]*node{{home, other}, {other, home}} {
				if got := migrate(way[0], way[1]); got != "+OK\r\n" || way[0].Dial(t).Do("DBSIZE").Raw != ":0\r\n" {
					t.Fatalf("from %s to %s with rdb-version %s: %q", way[0].kind, way[1].kind, version, got)
				}
				for _, key := range []string{"short", "long"} {
					if got := mustDo(t, way[1].Dial(t), "HEXPIRETIME", key, "FIELDS", "2", "f0", "f1"); got != "*2\r\n:-1\r\n:3000000000\r\n" {
						t.Fatalf("%s on %s: %q", key, way[1].kind, got)
					}
				}
			}
		}
	}
	if got := migrate(home, newNode(t, theirs, nil)); !strings.Contains(got, `(key "short")`) || mustDo(t, c, "EXISTS", "short", "long", "plain") != ":2\r\n" {
		t.Errorf("to a server without field TTLs: %q", got)
	}
}

// Arrays arrive in full syncs and as commands, from Redis 8.8 through cachesrv to Redis 8.8.
func TestArraysReplicateWithRedis8(t *testing.T) {
	t.Parallel()
	first := newNode(t, redis8, nil)
	c := first.Dial(t)
	mustDo(t, c, "ARINSERT", "a", "1", "2.5", "0.1", "short", "a longer text")
	mustDo(t, c, "ARSET", "a", "18446744073709551614", "last")
	middle := newNode(t, ours, first)
	harness.CaughtUp(t, first.Server, middle.Server)
	last := newNode(t, redis8, middle)
	harness.CaughtUp(t, middle.Server, last.Server)
	mustDo(t, c, "ARINSERT", "a", "next")
	mustDo(t, c, "ARDELRANGE", "a", "0", "0")
	mustDo(t, c, "ARRING", "b", "2", "x", "y", "z")
	harness.CaughtUp(t, first.Server, middle.Server)
	harness.CaughtUp(t, middle.Server, last.Server)
	for _, replica := range []*node{middle, last} {
		for _, key := range []string{"a", "b"} {
			if got, want := mustDo(t, replica.Dial(t), "DUMP", key), mustDo(t, c, "DUMP", key); got != want {
				t.Errorf("%s on %s: %q, want %q", key, replica.kind, got, want)
			}
		}
	}
}
