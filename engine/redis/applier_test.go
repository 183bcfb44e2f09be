// Tests that compare the applier's result with the server whose commands it replays.

package redis

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/replay"
)

// tape is a journal that keeps everything as a stream.
type tape struct {
	db  int
	out bytes.Buffer
}

func (j *tape) Command(db int, words [][]byte) {
	if db != j.db {
		j.db = db
		j.out.WriteString(request("select", strconv.Itoa(db)))
	}
	text := make([]string, len(words))
	for i, w := range words {
		text[i] = string(w)
	}
	j.out.WriteString(request(text...))
}

func (j *tape) Removed(db int, name []byte, _ core.RemoveReason) {
	j.Command(db, [][]byte{[]byte("DEL"), name})
}

// taped returns a rig whose changes are recorded on a tape.
func taped(t *testing.T) (*rig, *tape) {
	r, j := newRig(t, core.Options{}), &tape{}
	r.store.SetJournal(j)
	return r, j
}

// hashState is what clients see of some hashes.
func hashState(c *fake, keys []string) string {
	var b strings.Builder
	for _, k := range keys {
		fields := strings.Fields(texts(c.do("hkeys", k)))
		slices.Sort(fields)
		fmt.Fprintf(&b, "%s %q\n", k, fields)
		for _, f := range fields {
			fmt.Fprintf(&b, " %s=%q %q\n", f, c.do("hget", k, f), c.do("hpexpiretime", k, "fields", "1", f))
		}
		fmt.Fprintf(&b, " %q\n", c.do("pexpiretime", k))
	}
	return b.String()
}

// TestApplierReplaysExpiryDeterministically: fields and keys that had expired but were not yet removed when a command
// arrived, by any path, yield the same data wherever and whenever the commands are replayed.
func TestApplierReplaysExpiryDeterministically(t *testing.T) {
	for seed := range uint64(racing.Times(12)) {
		from, j := taped(t)
		to := newRig(t, core.Options{})
		for _, r := range []*rig{from, to} {
			if seed%2 == 0 { // dicts
				r.setting("hash-max-listpack-entries", "2")
			}
		}
		c, rnd := from.client(), rand.New(rand.NewPCG(seed, 1))
		keys, fields := []string{"a", "b", "c"}, []string{"f", "g", "h", "i"}
		any := func(list []string) string { return list[rnd.IntN(len(list))] }
		for range 1500 {
			from.now.Add(rnd.Int64N(20))
			k, o, f, g := any(keys), any(keys), any(fields), any(fields)
			soon := strconv.Itoa(1 + rnd.IntN(60))
			one := func() []string {
				switch rnd.IntN(15) {
				case 0, 1, 2:
					return []string{"hincrby", k, f, "1"}
				case 3:
					return []string{"hsetnx", k, f, "1"}
				case 4:
					return []string{"hincrbyfloat", k, f, "2"}
				case 5:
					return []string{"hsetex", k, "keepttl", "fields", "2", f, "3", g, "4"}
				case 6:
					return []string{"hsetex", k, "fnx", "px", soon, "fields", "1", f, "5"}
				case 7, 8, 9:
					return []string{"hpexpire", k, soon, "fields", "2", f, g}
				case 10:
					return []string{"hset", k, f, "6"}
				case 11:
					return []string{"copy", k, o, "replace"}
				case 12:
					return []string{"rename", k, o}
				case 13:
					return []string{"pexpire", k, soon}
				}
				return []string{"hpersist", k, "fields", "1", f}
			}
			switch rnd.IntN(6) {
			case 0:
				c.do("multi")
				c.do(one()...)
				c.do(one()...)
				c.do("exec")
			case 1:
				c.do("eval", "redis.pcall('hincrby', KEYS[1], ARGV[1], 1) redis.pcall('hsetnx', KEYS[1], ARGV[2], 7)", "1", k, f, g)
			case 2:
				if got := c.do("dump", k); got != "$-1\r\n" {
					c.do("restore", o, "0", unwrap(got), "replace")
				}
			default:
				c.do(one()...)
			}
		}
		to.now.Store(from.now.Load() + 10_000_000)
		a := to.e.NewApplier(0)
		n, err := a.Feed(j.out.Bytes(), 0)
		if err != nil || n != j.out.Len() || a.Applied != int64(n) || a.Failed.N > 0 {
			t.Fatalf("seed %d: %d of %d bytes, %d applied, %v, %+v", seed, n, j.out.Len(), a.Applied, err, a.Failed)
		}
		to.now.Store(from.now.Load()) // later expiries are irrelevant
		if got, want := hashState(to.client(), keys), hashState(c, keys); got != want {
			t.Errorf("seed %d: got\n%swant\n%s", seed, got, want)
		}
	}
}

func unwrap(bulk string) string {
	_, rest, _ := strings.Cut(bulk, "\r\n")
	return strings.TrimSuffix(rest, "\r\n")
}

// TestApplierAcceptsAStreamInChunks: offsets are byte-exact, transactions are atomic, and non-writes are skipped.
func TestApplierAcceptsAStreamInChunks(t *testing.T) {
	parts := []string{request("ping"), "\r\n", request("select", "1"), request("set", "a", "1"), request("multi") + request("incr", "a") + request("ping") + request("select", "0") + request("incr", "b") + request("exec"),
		request("replconf", "getack", "*"), request("incr", "b"), request("get", "b"), "\r\n"}
	whole := []int64{0}
	for _, p := range parts {
		whole = append(whole, whole[len(whole)-1]+int64(len(p)))
	}
	stream := strings.Join(parts, "")
	for _, step := range []int{1, 7, 50, len(stream)} {
		r := newRig(t, core.Options{})
		a := r.e.NewApplier(0)
		asked := int64(-1)
		a.Seen = func(words [][]byte) {
			if command.EqualFold(words[0], "replconf") {
				asked = a.Applied
			}
		}
		taken := 0
		for end := 0; end < len(stream); {
			end = min(end+step, len(stream))
			n, err := a.Feed([]byte(stream[taken:end]), int64(taken))
			if err != nil {
				t.Fatal(err)
			}
			if taken += n; !slices.Contains(whole, a.Applied) || a.Applied > int64(taken) {
				t.Fatalf("in steps of %d: %d bytes taken, %d applied", step, taken, a.Applied)
			}
		}
		c := r.client()
		if a.Applied != int64(len(stream)) || asked != whole[5] || a.Failed.N > 0 {
			t.Errorf("in steps of %d: %d of %d applied, asked at %d, %+v", step, a.Applied, len(stream), asked, a.Failed)
		}
		c.want(bulk("2"), "get", "b")
		c.do("select", "1")
		c.want(bulk("2"), "get", "a")
	}
}

// TestReplayDoesNotRepublishMessages: a client that subscribes while the append-only file loads does not receive the
// messages recorded in it. A replica's subscribers receive all messages.
func TestReplayDoesNotRepublishMessages(t *testing.T) {
	r := newRig(t, core.Options{})
	sub := dial(t, r.listen())
	sub.expect(told("subscribe", "a", 1), "SUBSCRIBE", "a")
	publish := func(text string) string {
		return request("publish", "a", text) + request("multi") + request("set", "k", text) + request("publish", "a", text+"!") + request("exec")
	}
	file := (persistenceHost{r.e}).Applier().(*Applier)
	for _, c := range []struct {
		a    *Applier
		text string
	}{{file, "old"}, {r.e.NewApplier(0), "new"}} {
		if n, err := c.a.Feed([]byte(publish(c.text)), 0); err != nil || c.a.Applied != int64(n) {
			t.Fatalf("%d of %d: %v", c.a.Applied, n, err)
		}
		r.client().want(bulk(c.text), "get", "k")
	}
	sub.expect("*3\r\n" + bulk("message") + bulk("a") + bulk("new") + "*3\r\n" + bulk("message") + bulk("a") + bulk("new!"))
}

// TestApplierSkipsClientChecks: recorded commands were already authorized, and redis-server records some in a form that
// clients may not use.
func TestApplierSkipsClientChecks(t *testing.T) {
	r := newRig(t, core.Options{})
	r.setting("proto-max-bulk-len", "1mb")
	a := r.e.NewApplier(0)
	list := request("xadd", "s", "1-1", "f", "v") + request("xadd", "s", "maxlen", "=", "1", "limit", "0", "1-2", "f", "v") + request("xadd", "s", "maxlen", "=", "1", "limit", "1", "1-3", "f", "v") +
		request("setrange", "b", "2000000", "x") + request("setbit", "c", "16000000", "1") + request("pfadd", "h", "a") + request("pfdebug", "todense", "h")
	if _, err := a.Feed([]byte(list), 0); err != nil || a.Failed.N > 0 {
		t.Fatalf("%v, %+v", err, a.Failed)
	}
	c := r.client()
	c.want(":1\r\n", "xlen", "s")
	c.want(":2000001\r\n", "strlen", "b")
	c.want(":2000001\r\n", "strlen", "c")
	c.want("+dense\r\n", "pfdebug", "encoding", "h")
}

// TestApplierStopsAtUnknownCommand: the offset shows where to resume.
func TestApplierStopsAtUnknownCommand(t *testing.T) {
	for _, bad := range []string{request("frobnicate", "k"), request("select", "99"), request("shutdown"), "*1\r\n+x\r\n", request("multi") + request("set", "c", "1") + request("set", "c")} {
		r := newRig(t, core.Options{})
		a := r.e.NewApplier(100)
		good := request("set", "a", "1")
		_, err := a.Feed([]byte(good+bad+request("set", "b", "1")), 100)
		var no *replay.Error
		if !errors.As(err, &no) || a.Applied != 100+int64(len(good)) || no.At < a.Applied {
			t.Errorf("%q: %v at %d", bad, err, a.Applied)
		}
		a.Forget()
		r.client().want(":1\r\n", "exists", "a", "b", "c")
	}
}

// TestApplierWithConcurrentClients: a transaction is atomic for clients, and the applier waits for a key that a script
// holds.
func TestApplierWithConcurrentClients(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	r.client().do("mset", "a", "0", "b", "0")
	over := make(chan error, 1)
	const rounds = 300
	go func() {
		a := r.e.NewApplier(0)
		one := []byte(request("multi") + request("incr", "a") + request("incr", "b") + request("exec"))
		for range rounds {
			if _, err := a.Feed(one, a.Applied); err != nil {
				over <- err
				return
			}
		}
		over <- nil
	}()
	for done := false; !done; {
		select {
		case err := <-over:
			if err != nil {
				t.Fatal(err)
			}
			done = true
		default:
		}
		if got := strings.Fields(texts(c.do("mget", "a", "b"))); len(got) != 2 || got[0] != got[1] {
			t.Fatalf("in the middle of a transaction: %q", got)
		}
	}
	c.want(bulk(strconv.Itoa(rounds)), "get", "a")
}

// TestApplierIgnoresTheMemoryLimit: replay restores all recorded data, whatever the current limit is.
func TestApplierIgnoresTheMemoryLimit(t *testing.T) {
	from, j := taped(t)
	c := from.client()
	words := []string{"sadd", "s"}
	for i := range 2000 {
		words = append(words, "member-"+strconv.Itoa(i))
	}
	c.do(words...)
	c.want(":2000\r\n", "sunionstore", "t", "s")
	c.want(":1\r\n", "copy", "s", "u")
	c.want("$-1\r\n", "eval", "redis.call('set', KEYS[1], 'v')", "1", "e")
	j.out.WriteString(request("eval", "redis.call('set', KEYS[1], 'v')", "1", "old"))
	for _, policy := range []string{"noeviction", "allkeys-lru"} {
		to := newRig(t, core.Options{MaxMemory: 1, Policy: policy})
		a := to.e.NewApplier(0)
		if _, err := a.Feed(j.out.Bytes(), 0); err != nil || a.Failed.N > 0 {
			t.Errorf("%s: %v, %+v", policy, err, a.Failed)
		}
		to.client().want(":5\r\n", "exists", "s", "t", "u", "e", "old")
	}
}

// TestForeignAOFs: another server's AOF loads completely, whatever it contains, and leaves no state of that server
// behind.
func TestForeignAOFs(t *testing.T) {
	dir := t.TempDir()
	write := func(name, content string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("appendonly.aof", request("SELECT", "0")+request("SET", "first", "1")+request("SCRIPT", "FLUSH")+request("GET", "first")+request("PING")+request("SET", "last", "1"))
	over := "999999999" // no process has that number
	left := []string{"temp-" + over + ".rdb", "temp-rewriteaof-" + over + ".aof", "temp-rewriteaof-bg-" + over + ".aof"}
	stay := []string{"temp-" + strconv.Itoa(os.Getpid()) + ".rdb", "temp-mine.rdb", "temp-1.txt"}
	for _, name := range append(left, stay...) {
		write(name, "half")
	}
	l := mustStart(t, dir)
	l.client().want(":2\r\n", "exists", "first", "last")
	for i, name := range append(append(left, "appendonly.aof"), stay...) {
		if _, err := os.Stat(filepath.Join(dir, name)); os.IsNotExist(err) != (i <= len(left)) {
			t.Errorf("%s: %v", name, err)
		}
	}
	list, err := os.ReadDir(filepath.Join(dir, "appendonlydir"))
	if err != nil || len(list) != 3 {
		t.Errorf("%v, %v", list, err)
	}
}

// TestReplayOfRenamedCommands: renaming a command does not affect the log.
func TestReplayOfRenamedCommands(t *testing.T) {
	l := mustStart(t, t.TempDir())
	for _, line := range [][2]string{{"set", "put"}, {"del", ""}, {"flushall", "wipe"}} {
		if err := l.e.table.Rename(line[0], line[1]); err != nil {
			t.Fatal(err)
		}
	}
	c := l.client()
	c.want("+OK\r\n", "put", "old", "1")
	c.want("+OK\r\n", "wipe")
	c.want("+OK\r\n", "put", "gone", "1", "px", "1")
	c.want("+OK\r\n", "put", "new", "1")
	l.until("it has expired", func() bool { return time.Now().UnixMilli() > 0 && c.do("exists", "gone") == ":0\r\n" })
	l = l.again()
	l.client().want("*1\r\n$3\r\nnew\r\n", "keys", "*")
	l.client().want("+OK\r\n", "set", "new", "2")
}

// TestApplierAfterExpiryInATransaction: a value that is already expired when it is set does not affect later commands
// of the same transaction or script.
func TestApplierAfterExpiryInATransaction(t *testing.T) {
	from, j := taped(t)
	c := from.client()
	c.feed(request("multi") + request("set", "a", "1", "pxat", "1") + request("rpush", "a", "x") + request("exec"))
	c.do("eval", "redis.call('set', KEYS[1], '1', 'pxat', 1) redis.call('rpush', KEYS[1], 'x')", "1", "b")
	to := newRig(t, core.Options{})
	a := to.e.NewApplier(0)
	if _, err := a.Feed(j.out.Bytes(), 0); err != nil || a.Failed.N > 0 {
		t.Errorf("%v, %+v", err, a.Failed)
	}
	for _, k := range []string{"a", "b"} {
		c.want(":1\r\n", "llen", k)
		to.client().want(":1\r\n", "llen", k)
	}
}

// TestApplierIsNotPaused: commands from a log or a primary are applied while clients are paused.
func TestApplierIsNotPaused(t *testing.T) {
	r := newRig(t, core.Options{})
	r.client().want("+OK\r\n", "set", "k", "v")
	r.e.holdClients(holdAll)
	defer r.e.letGo(holdAll)
	a := r.e.NewApplier(0)
	done := make(chan error, 1)
	go func() { done <- a.Run([]replay.Command{{Words: [][]byte{[]byte("FLUSHALL")}}}) }()
	select {
	case err := <-done:
		if a.Rest(); err != nil || r.store.Len(0) != 0 {
			t.Errorf("%v, %d keys", err, r.store.Len(0))
		}
	case <-time.After(time.Minute):
		t.Fatal("it waits")
	}
}

// A primary sends the gaps of its append-only file as empty lines. They must reach the replica's file as gaps again.
func TestEmptyLinesAreIdle(t *testing.T) {
	r, _ := taped(t)
	a := r.e.NewApplier(0)
	var idle []int64
	a.Idle = func(from, to int64) { idle = append(idle, from, to) }
	set := request("set", "a", "1")
	if _, err := a.Feed([]byte("\n"+set+"\n\n\n"+set), 0); err != nil {
		t.Fatal(err)
	}
	n := int64(len(set))
	if want := []int64{0, 1, 1 + n, 4 + n}; !slices.Equal(idle, want) || a.Applied != 4+2*n {
		t.Errorf("idle stretches %v instead of %v; applied %d", idle, want, a.Applied)
	}
}
