// Tests of waiting for working memory.

//go:build linux

package redis

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

// exhaustBudget takes all working memory and the turn, until release is called.
func (r *rig) exhaustBudget() (release func()) {
	b := &r.e.shared.Working
	eventually(r.t, "the working memory is free", func() bool { return b.Stats().Used == 0 })
	all, turn := b.New(), b.New()
	if !all.Grow(b.Size()) || !turn.Grow(b.Size()+1) {
		r.t.Fatalf("cannot exhaust %+v", b.Stats())
	}
	return func() {
		all.Release()
		turn.Release()
	}
}

const fillCollections = `local pad = string.rep('x', 1000)
	redis.call('set', 'string', string.rep(pad, 300))
	redis.call('hset', 'hash', 'big', string.rep(pad, 300))
	redis.call('rpush', 'large', string.rep(pad, 300))
	for i = 1, 300 do
		redis.call('rpush', 'list', pad..i)
		redis.call('hset', 'hash', i, pad)
		redis.call('zadd', 'zset', i, pad..i)
		redis.call('xadd', 'stream', i, 'f', pad)
	end
	redis.call('xgroup', 'create', 'stream', 'g', 0)
	return 1`

// A request that waits has changed nothing, does not keep others from its keys, and then does what it would have done.
func TestRequestsWaitForWorkingMemory(t *testing.T) {
	r := newRig(t, core.Options{})
	r.set.Note("enable-debug-command", "yes")
	address := r.listen()
	user, admin := dial(t, address), dial(t, address)
	reset := func() {
		admin.expect("+OK\r\n", "flushall")
		admin.expect(":1\r\n", "eval", fillCollections, "0")
	}
	for _, request := range []string{"get string", "getdel string", "getset string v", "set string v get", "getex string pxat 1", "mget none string",
		"dump string", "lrange list 0 -1", "lpop list 200", "blmpop 0 1 list right count 200", "sort list alpha store sorted", "hgetall hash", "hgetdel hash fields 2 big 1", "rpop large", "lmove large list left left",

		"zunion 1 zset", "zpopmin zset 200", "zmpop 1 zset max count 200", "xrange stream - +", "xread streams stream 0"} {
		words := strings.Fields(request)
		reset()
		want, wantDigest := r.client().do(words...), r.client().do("debug", "digest")
		reset()
		before, release := r.client().do("debug", "digest"), r.exhaustBudget()
		user.send(words...)
		r.awaitReason(admin, "working-memory")
		admin.expect(":300000\r\n", "strlen", "string")
		if got := r.client().do("debug", "digest"); got != before {
			t.Errorf("%s has changed data before it waits", request)
		}
		release()
		user.receive(want, request)
		if got := r.client().do("debug", "digest"); got != wantDigest || got[0] == '-' {
			t.Errorf("%s leaves the digest %s after waiting, want %s", request, got, wantDigest)
		}
	}
}

// receive reads a reply of the length of want, in any order of its bytes: the order of a hash is random.
func (w *wire) receive(want, request string) {
	w.t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(w.r, got); err != nil {
		w.t.Fatalf("%s: %v", request, err)
	}
	sorted := []byte(want)
	slices.Sort(sorted)
	if slices.Sort(got); !bytes.Equal(got, sorted) {
		w.t.Fatalf("%s has another reply after waiting", request)
	}
}

// What cannot be repeated exceeds the budget rather than fail. Further such requests then wait before they start.
func TestAtomicRequestsWaitWhileOverdrawn(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	user, admin := dial(t, address), dial(t, address)
	admin.expect(":1\r\n", "eval", fillCollections, "0")
	release := r.exhaustBudget()
	const measure = "redis.call('incr', 'n') return #redis.call('get', 'string')"
	user.expect(":300000\r\n", "eval", measure, "0")
	release()

	user.expect("+OK\r\n", "multi")
	user.expect("+QUEUED\r\n", "incr", "n")
	for _, step := range []struct {
		words []string
		reply string
	}{{[]string{"exec"}, "*1\r\n:2\r\n"}, {[]string{"eval", measure, "0"}, ":300000\r\n"}, {[]string{"xclaim", "stream", "g", "c", "0", "1"}, "*0\r\n"}} {
		release, second := r.exhaustBudget(), r.e.shared.Working.New()
		second.GrowAtomic(1, nil)
		user.send(step.words...)
		r.awaitReason(admin, "working-memory")
		second.Release()
		release()
		user.receive(step.reply, step.words[0])
	}
	admin.expect("$1\r\n3\r\n", "get", "n")
}

func TestKilledWaiterLeavesTheQueue(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	user, admin := dial(t, address), dial(t, address)
	admin.expect(":1\r\n", "eval", fillCollections, "0")
	defer r.exhaustBudget()()
	user.send("get", "string")
	r.awaitReason(admin, "working-memory")
	admin.expect(":1\r\n", "client", "kill", "type", "normal")
	eventually(t, "the wait queue is empty", func() bool { return r.e.shared.Working.Stats().Waiting == 0 })
}

// growAtomic reserves as a transaction does, and fails if another request keeps it waiting.
func (r *rig) growAtomic() {
	r.t.Helper()
	other, end := r.e.shared.Working.New(), time.Now().Add(longestWait/4)
	defer other.Release()
	other.GrowAtomic(r.e.shared.Working.Size()+1, func() bool { return time.Now().After(end) })
	if time.Now().After(end) {
		r.t.Error("deadlock: the turn belongs to a request that waits for the waiter's locks")
	}
}

// A transaction that has exceeded the budget serves a blocked client, whose other key a second such transaction holds.
func TestServingDoesNotDeadlockWithWorkingMemory(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	user, mover := dial(t, address), dial(t, address)
	user.expect(":1\r\n", "eval", fillCollections, "0")
	tx := r.store.NewTx()
	tx.Enter()
	tx.Lock([]core.Key{r.store.Key([]byte("string")), r.store.Key([]byte("from"))})
	to := "to"
	for tx.Holds(r.store.Key([]byte(to))) {
		to += "o"
	}
	tx.Abandon()
	mover.send("blmove", "from", to, "left", "left", "0")
	eventually(t, "the client blocks", func() bool { return r.e.blocked.Load() == 1 })
	user.expect("+OK\r\n", "multi")
	user.expect("+QUEUED\r\n", "get", "string")
	user.expect("+QUEUED\r\n", "rpush", "from", "v")
	defer r.exhaustBudget()()

	tx.Enter()
	tx.Lock1(r.store.Key([]byte(to)))
	user.send("exec")
	eventually(t, "the transaction exceeds the budget", r.e.shared.Working.Overdrawn)
	r.growAtomic()
	tx.Abandon()
	mover.receive(bulk("v"), "blmove")
}

// A request that has left the store cannot enter it again before a transaction that waits for working memory has ended.
func TestLeavingTheStoreEndsAtomicReservation(t *testing.T) {
	r := newRig(t, core.Options{})
	f := r.client()
	f.attach(f.worker, r.e.counters(0))
	f.Tx.Enter()
	f.entered = true
	defer f.finish()
	f.reserveAtomic(r.e.shared.Working.Size() + 1)
	f.outside(r.growAtomic)

	if err := f.alone(func() { f.reserveAtomic(r.e.shared.Working.Size() + 1) }); err != nil {
		t.Fatal(err)
	}
	r.growAtomic()
}

func TestNegativeCountReservesNothing(t *testing.T) {
	r := newRig(t, core.Options{})
	f := r.client()
	f.must("xgroup", "create", "stream", "g", "$", "mkstream")
	f.want("*0\r\n", "xpending", "stream", "g", "-", "+", "-200000000000000000")
	if peak := r.e.shared.Working.Stats().Peak; peak != 0 {
		t.Errorf("%d bytes were reserved", peak)
	}
}
