// Store observers see every change that the Redis engine makes: a shadow copy must stay equal to the store.

//go:build linux

package redis

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/shadow"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// attachShadow compares values by their DUMP payloads, which include field TTLs and consumer groups.
func (r *rig) attachShadow() *shadow.Copy {
	return shadow.Attach(r.t, r.store, func(view *core.Tx, it core.Item) string {
		c := r.e.internalClient()
		c.Tx = view
		var w rdb.Writer
		c.WriteValue(&w, it)
		return string(w.Out)
	})
}

const pendingEntry = "XADD a 1-1 f v; XGROUP CREATE a g 0; XREADGROUP GROUP g c STREAMS a >; "

// observedWrites adds to changes the writes that WATCH ignores, short TTLs, and commands that share their locks.
var observedWrites = []string{
	pendingEntry + "XACK a g 1-1",
	pendingEntry + "XCLAIM a g d 0 1-1",
	pendingEntry + "XAUTOCLAIM a g d 0 0",
	pendingEntry + "XNACK a g FAIL IDS 1 1-1",
	pendingEntry + "XGROUP SETID a g 0",
	pendingEntry + "XGROUP CREATECONSUMER a g d; XGROUP DELCONSUMER a g c",
	pendingEntry + "XGROUP DESTROY a g",
	"XADD a 1-1 f v; XSETID a 5-5",
	"XADD a 1-1 f v; XCFGSET a IDMP-MAXSIZE 5",
	"XADD a 1-1 f v; XIDMPRECORD a producer message 1-1",
	"PFADD a x; PFDEBUG TODENSE a",
	"SET a x PX 5",
	"RPUSH a x; PEXPIRE a 5",
	"HSET a f v g w; HPEXPIRE a 5 FIELDS 1 f",
	"MULTI; SET a 1; RENAME a b; INCR b; RENAME b a; MOVE a 1; EXEC",
	"MULTI; SET a 1; SWAPDB 0 1; SET a 2; COPY a b DB 1 REPLACE; EXEC",
	"EVAL redis.call('set',KEYS[1],1)redis.call('append',KEYS[1],2) 1 a",
	"EVAL redis.call('set','x',1)redis.call('rename','x','y') 0",
}

// writeScripts returns command sequences that cover every write command; TestEveryChangeIsAnnounced keeps changes
// complete.
func writeScripts() []string { return append(slices.Sorted(maps.Values(changes)), observedWrites...) }

// runScript runs a sequence with other names for the keys a and b, and returns the first error reply. It skips a
// blocking command after an error, which could otherwise wait.
func runScript(c *fake, script string, name func(key string) string) (failure string) {
	for line := range strings.SplitSeq(script, "; ") {
		words := strings.Fields(line)
		if failure != "" && (strings.HasPrefix(line, "BL") || strings.HasPrefix(line, "BR") || strings.HasPrefix(line, "BZ")) {
			break
		}
		for i, w := range words {
			if w == "a" || w == "b" {
				words[i] = name(w)
			}
		}
		if reply := c.do(words...); reply[0] == '-' && failure == "" {
			failure = line + ": " + reply
		}
	}
	return failure
}

// randomWrites runs commands on few keys, so that they meet each other's values, small and large.
func randomWrites(r *rig, c *fake, rnd *rand.Rand, n int) {
	scripts := writeScripts()
	for range n {
		r.now.Add(int64(rnd.IntN(3)))
		if rnd.IntN(2) == 0 {
			c.feed(stressLine(rnd))
			continue
		}
		script, suffix := scripts[rnd.IntN(len(scripts))], strconv.Itoa(rnd.IntN(12))
		runScript(c, script, func(key string) string { return key + suffix })
	}
}

func TestObserversSeeEveryWriteCommand(t *testing.T) {
	r := newRig(t, core.Options{Databases: 2})
	s, c := r.attachShadow(), r.client()
	for _, script := range writeScripts() {
		c.want("+OK\r\n", "FLUSHALL")
		if failure := runScript(c, script, func(key string) string { return key }); failure != "" {
			t.Error(failure)
		}
		s.Compare("after " + script)
	}
}

func TestObserversFollowRandomCommands(t *testing.T) {
	for seed := range uint64(2) {
		r := newRig(t, core.Options{Databases: 4, Seed: [2]uint64{seed, 1}})
		r.store.SetActiveExpire(seed == 1)
		s, c, rnd := r.attachShadow(), r.client(), rand.New(rand.NewPCG(seed, 30))
		for round := range 20 {
			randomWrites(r, c, rnd, 50)
			s.Compare(fmt.Sprintf("in round %d of seed %d", round, seed))
		}
	}
}

func TestObserversSeeExpiryAndEviction(t *testing.T) {
	r := newRig(t, core.Options{})
	s, c := r.attachShadow(), r.client()
	c.fillAll(20)
	c.do("HSET", "long", "f", strings.Repeat("v", 100), "g", "w")
	c.do("HPEXPIRE", "long", "5000", "FIELDS", "2", "f", "g")
	r.now.Add(10_000)
	c.want("$-1\r\n", "GET", "expires:0")
	if n := s.Count(core.CauseExpiry); n != 1 {
		t.Errorf("%d expiries after a read of an expired key", n)
	}
	r.store.SetActiveExpire(true)
	eventually(t, "seven keys and the fields of two hashes expire", func() bool { return s.Count(core.CauseExpiry) == 9 })
	s.Compare("after expiry")

	if err := r.store.SetPolicy("allkeys-lru"); err != nil {
		t.Fatal(err)
	}
	r.store.SetMaxMemory(r.store.Memory().Used + 100_000)
	for i := range 40 {
		c.do("SETRANGE", "filler"+strconv.Itoa(i), "10000", "x")
	}
	s.Compare("after eviction")
	if s.Count(core.CauseEviction) == 0 {
		t.Error("no eviction was reported")
	}
}

func TestObserversSeeLoading(t *testing.T) {
	dir := t.TempDir()
	o := core.Options{File: filepath.Join(t.TempDir(), "memory")}
	r := warmRig(t, o, dir)
	c := r.client()
	c.fillAll(20)
	stored := r.store.Items()
	r.stop()

	r = warmRig(t, o, dir)
	s := r.attachShadow()
	if keys := s.Compare("after a warm restart"); keys != stored || s.Count(core.CauseLoad) != keys {
		t.Errorf("%d of %d keys, %d loaded", keys, stored, s.Count(core.CauseLoad))
	}
	dial(t, r.listen()).expect("+OK\r\n", "DEBUG", "RELOAD")
	if keys := s.Compare("after loading a snapshot"); s.Count(core.CauseLoad) != 2*keys || s.Count(core.CauseWrite) != 0 {
		t.Errorf("%d keys, %d loaded, %d written", keys, s.Count(core.CauseLoad), s.Count(core.CauseWrite))
	}
}

func TestObserversSeeAOFReplay(t *testing.T) {
	l := mustStart(t, t.TempDir())
	allowDebug(l.set)
	c := dial(t, l.address)
	c.expect(":2\r\n", "RPUSH", "list", "x", "y")
	c.expect(bulk("x"), "LPOP", "list")
	s := l.attachShadow()
	c.expect("+OK\r\n", "DEBUG", "LOADAOF")
	s.Compare("after replaying the AOF")
	if loaded := s.Count(core.CauseLoad); loaded != 3 {
		t.Errorf("%d changes were loads, want the existing key and two commands", loaded)
	}
}

func TestObserversOnAReplica(t *testing.T) {
	for _, mode := range []string{"disabled", "swapdb"} {
		t.Run("repl-diskless-load "+mode, func(t *testing.T) {
			primary, replica := newReplNode(t), newReplNode(t)
			replica.setting("repl-diskless-load", mode)
			s := replica.attachShadow()
			replica.c.want("+OK\r\n", "SET", "stale", "x")
			primary.c.fillAll(20)
			replica.follow(primary)
			replica.awaitSync(primary)
			if keys := s.Compare("after the full sync"); keys != primary.store.Items() || s.Count(core.CauseLoad) != keys {
				t.Errorf("%d of %d keys, %d loaded", keys, primary.store.Items(), s.Count(core.CauseLoad))
			}
			randomWrites(primary.rig, primary.c, rand.New(rand.NewPCG(uint64(len(mode)), 30)), 200)
			replica.awaitSync(primary)
			s.Compare("after the replication stream")
			if s.Count(core.CauseReplication) == 0 || s.Count(core.CauseWrite) != 1 {
				t.Errorf("%d replicated changes, %d writes", s.Count(core.CauseReplication), s.Count(core.CauseWrite))
			}
		})
	}
}

func TestObserversSeeKeyMigration(t *testing.T) {
	source, target := newRig(t, core.Options{}), newReplNode(t)
	from, to := source.attachShadow(), target.attachShadow()
	c := dial(t, source.listen())
	c.expect(":1\r\n", "SADD", "k", "m")
	payload := c.text("DUMP", "k")
	c.expect("+OK\r\n", "MIGRATE", "127.0.0.1", target.port, "k", "0", "60000")
	target.c.want("+OK\r\n", "RESTORE-ASKING", "k", "0", payload, "REPLACE")
	target.c.want("+OK\r\n", "RESTORE", "other", "0", payload)
	from.Compare("on the source")
	to.Compare("on the target")
	if from.Count(core.CauseMigration) != 1 || to.Count(core.CauseMigration) != 1 || to.Count(core.CauseWrite) != 2 {
		t.Errorf("migrated: %d on the source, %d on the target", from.Count(core.CauseMigration), to.Count(core.CauseMigration))
	}
}

func TestObserversSeeEachCommandOfATransaction(t *testing.T) {
	r := newRig(t, core.Options{})
	s := r.attachShadow()
	runScript(r.client(), "MULTI; INCR a; INCR a; EXEC; EVAL redis.call('incr',KEYS[1])redis.call('incr',KEYS[1]) 1 a", strings.Clone)
	if n := s.Count(core.CauseWrite); n != 4 {
		t.Errorf("%d changes for four commands", n)
	}
}

func TestObserversSeeServedBlockedClients(t *testing.T) {
	r := newRig(t, core.Options{})
	s, address := r.attachShadow(), r.listen()
	blocked, c := dial(t, address), dial(t, address)
	if _, err := blocked.Write([]byte(request("BLMOVE", "from", "to", "LEFT", "LEFT", "0"))); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the client blocks", func() bool { return strings.Contains(c.text("INFO", "clients"), "blocked_clients:1\r\n") })
	c.expect(":2\r\n", "RPUSH", "from", "x", "y")
	blocked.expect(bulk("x"))
	if keys := s.Compare("after BLMOVE"); keys != 2 {
		t.Errorf("%d keys", keys)
	}
}

func TestObserversSeeSlotMigration(t *testing.T) {
	p := newPair(t)
	c := p.sides[0].client()
	c.want("+OK\r\n", "SET", "{a}string", "x")
	c.want(":2\r\n", "HSET", "{b}hash", "f", "v", "g", "w")
	c.want("+OK\r\n", "SET", "{v}stays", "x")
	source, target := p.sides[0].attachShadow(), p.sides[1].attachShadow()
	if handed, why := p.outcome(t, p.move(0)); !handed {
		t.Fatal("the migration failed: ", why)
	}
	eventually(t, "the source deletes the migrated keys", func() bool { return source.Count(core.CauseMigration) == 2 })
	if left, moved := source.Compare("on the source"), target.Compare("on the target"); left != 1 || moved != 2 {
		t.Errorf("%d keys on the source, %d on the target", left, moved)
	}
	if target.Count(core.CauseMigration) < 2 || target.Count(core.CauseWrite) != 0 {
		t.Errorf("%d migrated, %d written", target.Count(core.CauseMigration), target.Count(core.CauseWrite))
	}
}
