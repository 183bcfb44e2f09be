// Tags, invalidation by prefix and key events: their meaning, and their way through files, replicas and migrations.

//go:build linux

package redis

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// runAll runs commands that are separated by semicolons, and must succeed.
func (f *fake) runAll(script string) {
	for line := range strings.SplitSeq(script, ";") {
		f.must(strings.Fields(line)...)
	}
}

var replyLengths = regexp.MustCompile(`(?m)^([*$]\d+|\d+-\d+)\r\n`)

// plainReply returns the words of a reply, without stream IDs.
func (f *fake) plainReply(line string) string {
	return strings.Join(strings.Fields(replyLengths.ReplaceAllString(f.do(strings.Fields(line)...), "")), " ")
}

func wantPlain(t *testing.T, f *fake, want, line string) {
	t.Helper()
	if got := f.plainReply(line); got != want {
		t.Errorf("%s: got %q, want %q", line, got, want)
	}
}

func awaitPlain(t *testing.T, f *fake, want, line string) {
	t.Helper()
	eventually(t, line+" returns "+want, func() bool { return f.plainReply(line) == want })
}

func TestTagsFollowTheirKeys(t *testing.T) {
	primary, replica := newReplNode(t), newReplNode(t)
	replica.follow(primary)
	replica.awaitSync(primary)
	for _, test := range []struct{ setup, change, key, want string }{
		{"set k 1", "incr k; incrbyfloat k 0.5; append k 0; setrange k 0 9; expire k 100; persist k; set k 2 nx", "k", "t"},
		{"hset k a 1", "hset k b " + strings.Repeat("x", 500) + "; hincrbyfloat k a 1.5; hdel k b", "k", "t"},
		{"set k 1; set j 2; cachesrv tag j u", "rename k j", "j", "t"},
		{"set k 1; set j 2", "rename j k", "k", ""},
		{"set k 1", "move k 1; select 1; move k 0; select 0", "k", "t"},
		{"set k 1", "swapdb 0 1; set k 2; swapdb 0 1", "k", "t"},
		{"set k 1", "copy k j", "j", ""},
		{"set k 1", "set k 2", "k", ""},
		{"set k 1", "set k 2 keepttl", "k", ""},
		{"set k 1", "msetex 2 k 2 j 3 ex 100", "k", ""},
		{"set k 1", "multi; set k 2; cachesrv tag k u; exec", "k", "u"},
		{"set k 1", "eval redis.call('set',KEYS[1],2) 1 k", "k", ""},
		{"sadd k a; sadd j b", "sunionstore k k j", "k", ""},
		{"rpush k a", "lpop k; rpush k a", "k", ""},
		{"set k 1", "flushdb; incr k", "k", ""},
	} {
		primary.c.runAll("flushall; " + test.setup + "; cachesrv tag k t; " + test.change)
		replica.awaitSync(primary)
		for _, n := range []*replNode{primary, replica} {
			if got := n.c.plainReply("cachesrv tags " + test.key); got != test.want {
				t.Errorf("after %.60s, on the primary (%v): %q, want %q", test.change, n == primary, got, test.want)
			}
		}
	}
	primary.c.runAll("flushall; set k 1 px 10; cachesrv tag k t")
	primary.now.Add(11)
	wantPlain(t, primary.c, ":0", "cachesrv invalidate t")
	replica.awaitSync(primary)
	if a, b := primary.store.Memory().Derived, replica.store.Memory().Derived; a != 0 || b != 0 {
		t.Errorf("%d and %d bytes of tags are left", a, b)
	}
}

func TestInvalidate(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.runAll("mset a:1 x a:2 x b:1 x b:2 x; cachesrv tag a:1 t u; cachesrv tag a:2 u; cachesrv tag b:1 u; acl setuser a on nopass +@all ~a:*")
	wantPlain(t, c, "-ERR no such key", "cachesrv tag none t")
	wantPlain(t, c, ":1", "cachesrv tag a:1 t v v")
	many := "cachesrv tag a:1"
	for i := range 126 {
		many += " " + strconv.Itoa(i)
	}
	wantPlain(t, c, "-ERR a key can have at most 128 tags", many)
	wantPlain(t, c, "t u v", "cachesrv tags a:1")
	wantPlain(t, c, "-"+command.ErrPrivate.Error(), "cachesrv tags-dropped a:1 0")
	if r.store.Memory().Derived == 0 {
		t.Error("tags use no memory")
	}

	tenant := r.client()
	tenant.runAll("auth a any")
	for _, line := range []string{"cachesrv tag b:2 t", "cachesrv invalidate-prefix a", "cachesrv invalidate-prefix b:", "cachesrv events set a:log"} {
		if got := tenant.plainReply(line); !strings.HasPrefix(got, "-NOPERM") {
			t.Errorf("%s: %s", line, got)
		}
	}
	c.runAll("acl setuser w on nopass +@write ~a:* %R~*; cachesrv events set log on evicted")
	writer := r.client()
	writer.runAll("auth w any; cachesrv invalidate-prefix a:none")
	for _, line := range []string{"invalidate-prefix a", "invalidate-prefix b:", "events set a:log prefix a:", "events set log", "events del log"} {
		if got := writer.plainReply("cachesrv " + line); !strings.HasPrefix(got, "-NOPERM") {
			t.Errorf("%s: %s", line, got)
		}
	}
	wantPlain(t, c, ":1", "cachesrv events del log")
	wantPlain(t, tenant, ":2", "cachesrv invalidate t u")
	c.runAll("multi; cachesrv invalidate u; dbsize")
	wantPlain(t, c, ":1 :1", "exec")

	for i := range 1500 {
		c.must("set", "a:"+strconv.Itoa(i), "x")
	}
	wantPlain(t, tenant, "+OK", "cachesrv invalidate-prefix a:")
	awaitPlain(t, c, "b:2", "keys *")
}

func TestKeyEvents(t *testing.T) {
	primary, replica := newReplNode(t), newReplNode(t)
	replica.follow(primary)
	replica.awaitSync(primary)
	c := primary.c
	c.runAll("cachesrv events set log prefix k withvalue; cachesrv events set last on deleted maxlen 1")
	c.runAll("set k1 a px 10; set k2 b; set k2 c; rename k2 k3; del k3 k9; rpush k4 x; lpop k4; set k5 e; cachesrv tag k5 t; cachesrv invalidate t")
	c.runAll("set k6 f; multi; getdel k6; set k6 g; exec; eval redis.call('del',KEYS[1]) 1 k6; set other x; del other")
	primary.now.Add(11)
	c.runAll("get k1")
	want := "event deleted key k3 value c event deleted key k4 event deleted key k5 value e event deleted key k6 value f " +
		"event deleted key k6 value g event expired key k1 value a"
	eventually(t, "the events are delivered", func() bool { return strings.Count(c.plainReply("cachesrv events list"), "pending :0") == 2 })
	c.runAll("xlen log; xlen last") // waits for the locks of the last deliveries
	replica.awaitSync(primary)
	for _, n := range []*replNode{primary, replica} {
		got := regexp.MustCompile(`k4 dump .*? event deleted key k5`).ReplaceAllString(n.c.plainReply("xrange log - +"), "k4 event deleted key k5")
		if got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
		wantPlain(t, n.c, "event deleted key other", "xrange last - +")
	}
	replica.c.runAll("replicaof no one")
	if got := replica.c.plainReply("cachesrv events list"); strings.Count(got, "pending :0") != 2 {
		t.Errorf("the promoted replica has %s", got)
	}

	c.runAll("del log; hset k7 f v")
	dump := c.do("dump", "k7")
	c.runAll("del k7")
	eventually(t, "the hash is in the stream", func() bool { return strings.HasSuffix(c.do("xrange", "log", "-", "+"), bulk("dump")+dump) })
	wantPlain(t, c, ":1", "cachesrv events del log")
	c.runAll("set text x")
	for _, bad := range []string{"set text", "set s on", "set s on never", "set s maxlen 0", "set s prefix", "set", "get s"} {
		if got := c.plainReply("cachesrv events " + bad); !strings.HasPrefix(got, "-") {
			t.Errorf("%s: %s", bad, got)
		}
	}
}

func TestEvictionEvents(t *testing.T) {
	r := newRig(t, core.Options{Policy: "volatile-random"})
	c := r.client()
	c.runAll("cachesrv events set log on evicted; xadd log * first entry")
	r.store.SetMaxMemory(r.store.Memory().Used + 1<<20)
	const keys = 100
	for i := range keys {
		c.must("set", strconv.Itoa(i), strings.Repeat("x", 30_000), "ex", "100")
	}
	evicted := keys + 1 - r.store.Len(0)
	if evicted == 0 || evicted == keys {
		t.Fatalf("%d keys were evicted", evicted)
	}
	awaitPlain(t, c, fmt.Sprint(":", evicted+1), "xlen log")
}

// Every prefix of the journal is what a crash may leave, or a promoted replica may have.
func TestEventsAtEveryJournalPosition(t *testing.T) {
	r := newRig(t, core.Options{})
	var journal commandJournal
	r.store.SetJournal(&journal)
	c := r.client()
	c.runAll("cachesrv events set log; set a 1 px 10; set b 1; hset c f v; set d 1; cachesrv tag d t")
	c.runAll("hset e f v g v; hpexpire e 10 fields 2 f g")
	start := len(journal.commands)
	r.now.Add(1000)
	c.runAll("get a; del b; hdel c f; cachesrv invalidate t")
	r.store.SetActiveExpire(true) // only the sweeper removes the fields of e
	awaitPlain(t, c, ":5", "xlen log")
	r.store.SetJournal(nil)
	for _, words := range journal.commands {
		if strings.EqualFold(words[0], "cachesrv") {
			t.Errorf("other servers do not know %q", words)
		}
	}
	for end := start; end <= len(journal.commands); end++ {
		to, stream := newRig(t, core.Options{Shards: 4}), ""
		for _, words := range journal.commands[:end] {
			stream += request(words...)
		}
		applier := to.e.NewApplier(0)
		applier.Strict, applier.c.Tx.Cause = true, core.CauseReplication
		release := to.e.holdSlots(&core.Slots{}, false) // no delivery during the replay
		if _, err := applier.Feed([]byte(stream), 0); err != nil {
			t.Fatal(err)
		}
		release()
		f := to.client()
		eventually(t, "the events are delivered", func() bool { return strings.HasSuffix(f.plainReply("cachesrv events list"), "pending :0") })
		events := f.plainReply("xrange log - +")
		for _, key := range []string{"a", "b", "c", "d", "e"} {
			if exists := f.plainReply("exists "+key) == ":1"; strings.Count(events, "key "+key)+command.FlagOf(exists) != 1 {
				t.Errorf("after %d records, %s exists: %v, and the events are %q", end, key, exists, events)
			}
		}
	}
}

func TestImportSkipsPrivateRecords(t *testing.T) {
	r := newRig(t, core.Options{})
	var journal commandJournal
	r.store.SetJournal(&journal)
	c := r.client()
	c.runAll("cachesrv events set log; set k 1; cachesrv tag k t; set k 2; del k")
	awaitPlain(t, c, ":1", "xlen log")
	r.store.SetJournal(nil)
	var forwarded []string
	passing := NewPassing()
	for _, record := range journal.commands {
		var words [][]byte
		for _, w := range record {
			words = append(words, []byte(w))
		}
		if slot, err := passing.Slot(words); err != nil {
			t.Errorf("%q: %v", record, err)
		} else if slot >= 0 {
			forwarded = append(forwarded, strings.ToLower(record[0]))
		}
	}
	if want := []string{"set", "set", "del", "xadd"}; !slices.Equal(forwarded, want) {
		t.Errorf("forwarded %q, want %q", forwarded, want)
	}
}

// The servers of a pair own no slots, so every handover counts as that of the last ones.
func TestPendingEventsLeaveWithTheLastSlots(t *testing.T) {
	p := newPair(t)
	e, c := p.sides[0].e, p.sides[0].client()
	c.runAll("cachesrv events set {a}log prefix {a}k; set {a}k x")
	stalled := make(chan func(), 1)
	e.cluster.Migrations.Reached = func(j *clusternode.MigrationJob) {
		if j.State == clusternode.MovePaused {
			release := e.holdSlots(&core.Slots{}, false) // keeps the event pending
			c.do("del", "{a}k")
			stalled <- release
		}
	}
	move := p.move(0)
	eventually(t, "the source waits for its backlog", func() bool {
		e.pause.mu.Lock()
		defer e.pause.mu.Unlock()
		return slices.ContainsFunc(e.pause.moving, func(h *slotHold) bool { return h.drains }) && len(e.pause.moving) == 2 // without the full pause
	})
	(<-stalled)()
	if handed, why := p.outcome(t, move); !handed {
		t.Fatal("the migration failed: ", why)
	}
	wantPlain(t, p.sides[1].client(), "event deleted key {a}k", "xrange {a}log - +")
	if got := c.plainReply("cachesrv events list"); !strings.HasSuffix(got, "pending :0") {
		t.Errorf("the source has %s", got)
	}
}

// commandJournal keeps the records.
type commandJournal struct {
	mu       sync.Mutex
	commands [][]string
}

func (j *commandJournal) Command(_ int, words [][]byte) { j.Group([]core.Record{{Words: words}}) }

func (j *commandJournal) Removed(db int, name []byte, _ core.RemoveReason) {
	j.Command(db, [][]byte{[]byte("DEL"), name})
}

func (j *commandJournal) Group(records []core.Record) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, r := range records {
		var words []string
		for _, w := range r.Words {
			words = append(words, string(w))
		}
		j.commands = append(j.commands, words)
	}
}

func TestTagsAndEventsPersist(t *testing.T) {
	fill := func(c *fake) { // the event of k0 stays pending, since its stream has the wrong type
		c.runAll("cachesrv events set log prefix k; set log text; set k0 x; del k0; select 2; hset h f v; cachesrv tag h t u; select 0")
		c.runAll("set big " + strings.Repeat("x", 300_000) + "; cachesrv tag big t")
	}
	check := func(t *testing.T, c *fake) {
		c.runAll("del log")
		awaitPlain(t, c, "event deleted key k0", "xrange log - +")
		wantPlain(t, c, ":1", "cachesrv invalidate t")
		c.runAll("set k1 x; del k1")
		awaitPlain(t, c, "event deleted key k0 event deleted key k1", "xrange log - +")
		c.runAll("select 2")
		wantPlain(t, c, "t u", "cachesrv tags h")
	}
	t.Run("snapshot", func(t *testing.T) {
		from, to := newRig(t, core.Options{}), newRig(t, core.Options{})
		fill(from.client())
		from.client().runAll("set k2 x px 10")
		file := from.snapshot()
		to.now.Add(11)
		if err := to.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
			t.Fatal(err)
		}
		check(t, to.client())
		to.client().runAll("get k2") // it expired while no server was running
		awaitPlain(t, to.client(), "event expired key k2", "xrevrange log + - count 1")
	})
	t.Run("aof", func(t *testing.T) {
		l := mustStart(t, t.TempDir(), "appendfsync", "no")
		fill(l.client())
		l = l.again()
		to := newRig(t, core.Options{})
		to.e.alert.Or(command.AlertLoading) // as at a start: no delivery before the stream's key is loaded
		applier := to.e.NewApplier(0)
		if _, err := applier.Feed(l.commands(), 0); err != nil || applier.Failed.N > 0 {
			t.Fatal(err, applier.Failed.First)
		}
		applier.Rest()
		to.e.alert.And(^command.AlertLoading)
		check(t, to.client())
		check(t, l.client())
	})
	t.Run("full sync", func(t *testing.T) {
		primary, replica := newReplNode(t), newReplNode(t)
		fill(primary.c)
		replica.c.runAll("set k x; cachesrv tag k t; cachesrv events set old")
		replica.follow(primary)
		replica.awaitSync(primary)
		replica.c.runAll("replicaof no one")
		check(t, replica.c)
		wantPlain(t, replica.client(), ":0", "exists old")
	})
	t.Run("memory file", func(t *testing.T) {
		dir, o := t.TempDir(), core.Options{File: filepath.Join(t.TempDir(), "memory"), Identity: "redis"}
		r := warmRig(t, o, dir)
		fill(r.client())
		r.stop()
		check(t, warmRig(t, o, dir).client())
	})
	t.Run("unfinished prefix", func(t *testing.T) {
		from, to := newRig(t, core.Options{}), newRig(t, core.Options{})
		from.store.SetAside(&core.Slots{}) // the scan waits
		from.client().runAll("mset p:1 x q x; cachesrv invalidate-prefix p:")
		file := from.snapshot()
		if err := to.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
			t.Fatal(err)
		}
		awaitPlain(t, to.client(), "q", "keys *")
	})
	t.Run("slot migration", func(t *testing.T) {
		p := newPair(t)
		p.sides[0].client().runAll("set k x; cachesrv tag k t u; cachesrv events set log on expired")
		p.slots.Add(core.Slot([]byte("k")), core.Slot([]byte("k")))
		if handed, why := p.outcome(t, p.move(0)); !handed {
			t.Fatal("the migration failed: ", why)
		}
		target := p.sides[1].client()
		wantPlain(t, target, "t u", "cachesrv tags k")
		if got := strings.Fields(target.plainReply("cachesrv events list")); !slices.Contains(got, "expired") {
			t.Errorf("the target's rules: %q", got)
		}
	})
}

// BenchmarkInvalidate deletes 1,000 tagged keys among 1,000,000.
func BenchmarkInvalidate(b *testing.B) {
	c := newRig(b, core.Options{}).client()
	for i := range 1_000_000 {
		c.do("set", strconv.Itoa(i), "x")
	}
	for b.Loop() {
		b.StopTimer()
		for i := range 1000 {
			c.do("set", strconv.Itoa(i*997), "x")
			c.do("cachesrv", "tag", strconv.Itoa(i*997), "t")
		}
		b.StartTimer()
		c.want(":1000\r\n", "cachesrv", "invalidate", "t")
	}
}
