// Tests of slot migration between two real servers. An arbiter replaces the cluster's Raft log.

package redis

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// arbiter makes the final decision on each migration and notifies the two sides in turn.
type arbiter struct {
	sides []*rig
	first int    // the side that is notified first
	agree func() // called at a handover: the target is in sync with the source, and writes are paused

	mu     sync.Mutex
	handed map[string]bool
	closed <-chan struct{} // decisions block until it is closed; nil never blocks
}

var errCalledOff = errors.New("the move was called off")

func (d *arbiter) Handover(move string) error {
	if d.decide(move, true, "") {
		return nil
	}
	return errCalledOff
}

func (d *arbiter) Fail(move, reason string) { d.decide(move, false, reason) }

func (d *arbiter) decide(move string, handed bool, reason string) (was bool) {
	if d.closed != nil {
		<-d.closed
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if was, known := d.handed[move]; known {
		return was
	}
	if handed && d.agree != nil {
		d.agree()
	}
	d.handed[move] = handed
	for i := range d.sides {
		m := &d.sides[(i+d.first)%len(d.sides)].e.cluster.Migrations
		if m.End(move, handed, reason); handed && m.Find(move).Exports {
			m.Drop(&m.Find(move).Slots)
		}
	}
	return handed
}

// outcome waits until a migration has been decided and both sides have finished it.
func (d *arbiter) outcome(t *testing.T, move string) (handed bool, why string) {
	t.Helper()
	for _, r := range d.sides {
		j := r.e.cluster.Migrations.Find(move)
		receive(t, "the end of the move", j.Ended)
		why = j.Message
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.handed[move], why
}

// until waits for a condition.
func (r *rig) until(what string, is func() bool) {
	r.t.Helper()
	for end := time.Now().Add(longestWait); !is(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			r.t.Fatalf("in vain: %s\n%s", what, stacks())
		}
	}
}

// pair is two servers between which slots migrate.
type pair struct {
	*arbiter
	t     *testing.T
	addr  [2]string
	slots core.Slots
	n     int
	clock sync.Mutex // held to advance or freeze the time, which both servers share
}

// movingTags are hash tags whose slots migrate; the slots of stayingTags do not.
var movingTags, stayingTags = []string{"a", "b", "c", "d"}, []string{"v", "w", "x"}

func newPair(t *testing.T) *pair {
	p := &pair{t: t, arbiter: &arbiter{handed: map[string]bool{}}}
	for i := range 2 {
		r := newRig(t, core.Options{Slots: true, Shards: 128, Databases: 2})
		allowDebug(r.set)
		r.store.SetActiveExpire(true)
		r.e.cluster.Migrations.Committer = p.arbiter
		p.sides = append(p.sides, r)
		p.addr[i] = r.listen()
	}
	for _, tag := range movingTags {
		slot := core.Slot([]byte(tag))
		p.slots.Add(slot, slot)
	}
	return p
}

// move starts migrating the slots from one server to the other.
func (p *pair) move(from int) (id string) {
	p.n++
	host, port, _ := net.SplitHostPort(p.addr[from])
	m := clusternode.Migration{ID: fmt.Sprintf("%040d", p.n), Slots: p.slots, Ranges: "some", Source: p.addr[from], Target: p.addr[1-from], Host: host}
	m.Port, _ = strconv.Atoi(port)
	for _, i := range []int{p.first, 1 - p.first} {
		p.sides[i].e.cluster.Migrations.Begin(m, i == from)
	}
	return m.ID
}

// content describes all keys of some tags' slots on one server.
func (p *pair) content(side int, tags []string) string {
	f := p.sides[side].client()
	f.repl.Link = &replication.ReplicaLink{} // exempt from pauses
	var lines []string
	for _, tag := range tags {
		for db := range p.sides[side].store.Databases() {
			lines = append(lines, p.contentOf(f, db, tag)...)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// contentOf describes the keys that a database has in a tag's slot.
func (p *pair) contentOf(f *fake, db int, tag string) (lines []string) {
	f.do("select", strconv.Itoa(db))
	tx := f.worker.Tx
	tx.Enter()
	var names []string
	tx.EachInSlot(db, core.Slot([]byte(tag)), func(it core.Item) bool {
		names = append(names, string(it.Name()))
		return true
	})
	tx.Leave()
	for _, name := range names {
		kind := f.do("type", name)
		if kind == "+none\r\n" {
			continue // expired but not yet removed
		}
		line := fmt.Sprint(db, " ", name, " ", kind, f.do("pexpiretime", name), f.do("debug", "digest-value", name))
		switch kind {
		case "+stream\r\n":
			line += f.do("xinfo", "stream", name, "full", "count", "0")
		case "+hash\r\n":
			fields := strings.Fields(texts(f.do("hkeys", name)))
			if len(fields) == 0 {
				continue // all expired but not yet removed
			}
			slices.Sort(fields)
			line += f.do(append([]string{"hpexpiretime", name, "fields", strconv.Itoa(len(fields))}, fields...)...)
		}
		lines = append(lines, line)
	}
	return lines
}

// pass advances the clock.
func (p *pair) pass(ms int64) {
	p.clock.Lock()
	defer p.clock.Unlock()
	for _, r := range p.sides {
		r.now.Add(ms)
	}
}

// tagged puts the keys of a request in the slot of a tag. It returns "" for a request that is invalid in a cluster.
func (p *pair) tagged(line, tag string) string {
	var words [][]byte
	for _, w := range wordsOfRequest(line) {
		words = append(words, []byte(w))
	}
	cmd := p.sides[0].e.table.Find(words[0])
	if cmd.Name == "select" {
		return line
	}
	if !cmd.HasKeys() {
		return ""
	}
	for walk := cmd.WalkKeys(words); walk.Next(); {
		words[walk.Arg] = []byte("{" + tag + "}" + string(words[walk.Arg]))
	}
	out := make([]string, len(words))
	for i, w := range words {
		out[i] = string(w)
	}
	return request(out...)
}

func wordsOfRequest(line string) (words []string) {
	for i, part := range strings.Split(line, "\r\n") {
		if i > 0 && i%2 == 0 {
			words = append(words, part)
		}
	}
	return words
}

// load runs random commands of all types on one server until it is stopped, or its connection ends.
func (p *pair) load(side int, seed uint64, tags []string, stop *atomic.Bool) {
	conn, err := net.Dial("tcp", p.addr[side])
	if err != nil {
		p.t.Error(err)
		return
	}
	defer conn.Close()
	r, in := rand.New(rand.NewPCG(seed, 19)), bufio.NewReader(conn)
	for !stop.Load() {
		line := p.tagged(stressLine(r), tags[r.IntN(len(tags))])
		if line == "" {
			continue
		}
		p.pass(int64(r.IntN(2)))
		conn.SetDeadline(time.Now().Add(longestWait))
		if _, err := io.WriteString(conn, line); err != nil {
			return
		}
		if skipReply(in) != nil {
			return
		}
	}
}

// turnAway closes the connections with paused requests on a server. A real cluster would redirect them.
func (p *pair) turnAway(side int) {
	e := p.sides[side].e
	e.pause.mu.Lock()
	defer e.pause.mu.Unlock()
	for c := range e.pause.waiting {
		c.conn.Kill("its slot has moved")
	}
}

// big creates collections that migrate in pieces, and others that a snapshot reads separately.
func (p *pair) big(side int, tag string) {
	f := p.sides[side].client()
	value := strings.Repeat("v", 100)
	for i := range 4_000 {
		n := strconv.Itoa(i)
		f.do("hset", "{"+tag+"}bighash", "f"+n, value+n)
		f.do("sadd", "{"+tag+"}bigset", value+n)
		f.do("zadd", "{"+tag+"}bigzset", n+".5", value+n)
		f.do("rpush", "{"+tag+"}biglist", value+n, n)
		if i%100 == 0 {
			f.do("hpexpireat", "{"+tag+"}bighash", "1900000000000", "fields", "1", "f"+n)
			f.do("xadd", "{"+tag+"}stream", "*", "f", value)
		}
	}
	f.do("pexpireat", "{"+tag+"}bigset", "1900000000000")
	f.do("set", "{"+tag+"}text", strings.Repeat(value, 10_000))
}

// TestMigrateSlots runs random commands of every type on the slots while they migrate. At the handover both sides have
// the same data; afterwards only the target has it.
func TestMigrateSlots(t *testing.T) {
	t.Run("all at once", func(t *testing.T) { moveUnderLoad(t, clusternode.SlotBatchBytes) })
	t.Run("one by one, changes from the disk", func(t *testing.T) { moveUnderLoad(t, 1) })
}

func moveUnderLoad(t *testing.T, atOnce int64) {
	p := newPair(t)
	p.sides[0].e.cluster.Migrations.BatchBytes = atOnce
	p.sides[0].setting("rdb-key-save-delay", "500") // many writes arrive while a slot is being read
	p.big(0, "a")
	staying := p.sides[0].client()
	staying.do("set", "{v}stays", "here")
	for i := range 400 {
		staying.do("set", "{"+movingTags[i%len(movingTags)]+"}small"+strconv.Itoa(i), "x")
	}
	var writers sync.WaitGroup
	var stop, elsewhere atomic.Bool
	for seed := range uint64(3) {
		writers.Go(func() { p.load(0, seed, movingTags, &stop) })
	}
	writers.Go(func() { p.load(0, 7, stayingTags, &elsewhere) })
	writers.Go(func() { p.load(1, 8, stayingTags, &elsewhere) })
	var keys int
	p.agree = func() {
		p.clock.Lock()
		defer p.clock.Unlock()
		source, target := p.content(0, movingTags), p.content(1, movingTags)
		keys = strings.Count(source, "\n")
		sameLines(t, source, target)
		stop.Store(true)
		p.turnAway(0)
	}
	if handed, why := p.outcome(t, p.move(0)); !handed {
		t.Fatal("the move has failed: ", why)
	}
	elsewhere.Store(true)
	writers.Wait()
	if keys < 20 {
		t.Errorf("only %d keys have moved", keys)
	}
	left := func() (n int) {
		for _, tag := range movingTags {
			n += p.sides[0].store.InSlot(core.Slot([]byte(tag)))
		}
		return n
	}
	p.sides[0].until("the source's keys are removed", func() bool { return left() == 0 })
	staying.want(bulk("here"), "get", "{v}stays")
	if p.sides[1].client().do("exists", "{a}bighash", "{a}bigset", "{a}bigzset", "{a}biglist", "{a}stream", "{a}text") != ":6\r\n" {
		t.Error("big keys have not arrived")
	}
}

// TestMigrationCopiesExpiredKeys: a request whose batch began before a key expired may be recorded after the copy of
// its slot. The test moves the clock back to simulate that.
func TestMigrationCopiesExpiredKeys(t *testing.T) {
	p := newPair(t)
	from := p.sides[0]
	c := from.client()
	now := from.now.Load()
	at := strconv.FormatInt(now+10, 10)
	var names []string
	for _, line := range []string{"set string v", "rpush list v", "sadd set v", "zadd zset 1 v", "xadd stream 1-1 f v", "hset hash f v", "hset fields f v"} {
		words := strings.Fields(line)
		names = append(names, words[1])
		words[1] = "{a}" + words[1]
		c.do(words...)
		if names[len(names)-1] != "fields" {
			c.want(":1\r\n", "pexpireat", words[1], at)
		}
	}
	c.want("*1\r\n:1\r\n", "hpexpireat", "{a}fields", at, "fields", "1", "f")
	for _, r := range p.sides {
		r.store.SetActiveExpire(false)
		r.now.Store(now + 20)
	}
	from.e.cluster.Migrations.Reached = func(j *clusternode.MigrationJob) {
		j.Owner.Mu.Lock()
		copied := j.State == clusternode.MoveStreams
		j.Owner.Mu.Unlock()
		if !copied {
			return
		}
		from.now.Store(now)
		late := from.client()
		for _, name := range names {
			late.want(":1\r\n", "copy", "{a}"+name, "{a}copy of "+name)
			late.want("+OK\r\n", "rename", "{a}"+name, "{a}new "+name)
			late.want(":1\r\n", "move", "{a}new "+name, "1")
		}
	}
	p.agree = func() {
		p.sides[1].now.Store(now)
		sameLines(t, p.content(0, movingTags), p.content(1, movingTags))
	}
	if handed, why := p.outcome(t, p.move(0)); !handed {
		t.Fatal("the move has failed: ", why)
	}
	if n := p.held(1); n != 2*len(names) {
		t.Errorf("the target has %d keys", n)
	}
}

// held returns how many keys of the migrating slots a server has.
func (p *pair) held(side int) (n int) {
	for _, tag := range movingTags {
		n += p.sides[side].store.InSlot(core.Slot([]byte(tag)))
	}
	return n
}

// TestMigrationAbortsAtEveryStep aborts migrations in each state of each side, by a disconnect or by a user. Afterwards
// one server has all keys and the other none.
func TestMigrationAbortsAtEveryStep(t *testing.T) {
	p := newPair(t)
	p.big(0, "a")
	p.sides[0].client().do("set", "{b}key", "value")
	owner, before := 0, p.content(0, movingTags)
	for _, step := range []struct {
		state  string
		cancel bool
	}{
		{clusternode.MoveWaits, false}, {clusternode.MoveSnapshot, false}, {clusternode.MoveStreams, false}, {clusternode.MovePaused, false}, {clusternode.MoveGranted, false}, {clusternode.MoveReceives, false}, {clusternode.MoveFollows, false}, {clusternode.MoveRequested, false},
		{clusternode.MoveSnapshot, true}, {clusternode.MoveStreams, true}, {clusternode.MovePaused, true}, {clusternode.MoveReceives, true}, {clusternode.MoveRequested, true}, {"none", false},
	} {
		var once sync.Once
		reached := func(j *clusternode.MigrationJob) {
			j.Owner.Mu.Lock()
			is := j.State == step.state
			j.Owner.Mu.Unlock()
			if is {
				once.Do(func() {
					if step.cancel {
						go p.Fail(j.ID, clusternode.CancelledByUser)
					} else if cut := j.Disconnect.Load(); cut != nil {
						(*cut)()
					}
				})
			}
		}
		for _, r := range p.sides {
			r.e.cluster.Migrations.Reached = reached
		}
		p.first = 1 - p.first
		handed, why := p.outcome(t, p.move(owner))
		if t.Logf("%s, cancelled %v: handed over %v %s", step.state, step.cancel, handed, why); handed {
			owner = 1 - owner
		} else if step.state == "none" {
			t.Fatal("nothing was broken off, and the move has failed: ", why)
		}
		p.sides[1-owner].until("the other side is empty after "+step.state, func() bool { return p.held(1-owner) == 0 })
		sameLines(t, before, p.content(owner, movingTags))
		p.sides[owner].client().want("+OK\r\n", "set", "{b}key", "value") // no request is paused any more
		for i, r := range p.sides {
			if n := r.store.Items(); n != p.held(i) {
				t.Errorf("after %s: server %d shows %d keys and has %d", step.state, i, n, p.held(i))
			}
		}
	}
}

// TestMigrationWithoutDecision: while no decision is possible, the source pauses writes to the slots and the target
// pauses all requests for them. Other requests run, and the paused ones resume afterwards.
func TestMigrationWithoutDecision(t *testing.T) {
	p := newPair(t)
	p.sides[0].client().do("set", "{a}key", "old")
	closed, open := latch(t)
	p.closed = closed
	id := p.move(0)
	state := func(side int) string {
		m := &p.sides[side].e.cluster.Migrations
		m.Mu.Lock()
		defer m.Mu.Unlock()
		return m.Jobs[0].State
	}
	p.sides[0].until("the source asks for the handover", func() bool { return state(0) == clusternode.MoveGranted })
	writer, reader, other := dial(t, p.addr[0]), dial(t, p.addr[1]), dial(t, p.addr[0])
	io.WriteString(writer, request("SET", "{a}key", "new"))
	io.WriteString(reader, request("GET", "{a}key"))
	for _, r := range p.sides {
		r.until("the request waits", func() bool { return r.e.pause.held.Load() == 1 })
	}
	other.expect(bulk("old"), "GET", "{a}key")
	other.expect("+OK\r\n", "SET", "{v}key", "1")
	p.agree = func() { p.turnAway(0) }
	open()
	if handed, why := p.outcome(t, id); !handed {
		t.Fatal("the move has failed: ", why)
	}
	reader.expect(bulk("old"))
	writer.closed()
}

// TestMigrationCausesNoNotifications: a migrated key is reported neither as created nor as deleted.
func TestMigrationCausesNoNotifications(t *testing.T) {
	p := newPair(t)
	p.sides[0].client().do("mset", "{a}1", "x", "{a}2", "y")
	var listeners [2]*wire
	for i := range p.sides {
		listeners[i] = dial(t, p.addr[i])
		listeners[i].expect("+OK\r\n", "CONFIG", "SET", "notify-keyspace-events", "KA")
		listeners[i].expect("*3\r\n$10\r\npsubscribe\r\n$1\r\n*\r\n:1\r\n", "PSUBSCRIBE", "*")
	}
	if handed, why := p.outcome(t, p.move(0)); !handed {
		t.Fatal("the move has failed: ", why)
	}
	p.sides[0].until("the source's keys are removed", func() bool { return p.held(0) == 0 })
	for i := range p.sides {
		dial(t, p.addr[i]).expect("+OK\r\n", "SET", "{v}new", "1")
		listeners[i].expect("*4\r\n$8\r\npmessage\r\n$1\r\n*\r\n$21\r\n__keyspace@0__:{v}new\r\n$3\r\nset\r\n")
	}
}

// TestRemovedKeysAreRecorded by name, since not every replica or reader of the append-only file knows a command for a
// whole slot. Keys of slots that this node serves again are kept.
func TestRemovedKeysAreRecorded(t *testing.T) {
	r, j := newRig(t, core.Options{Slots: true, Shards: 128}), &tape{}
	r.client().want("+OK\r\n", "mset", "{a}1", "x", "{b}1", "y")
	r.store.SetJournal(j)
	var slots core.Slots
	slots.Add(core.Slot([]byte("a")), core.Slot([]byte("a")))
	m := &r.e.cluster.Migrations
	drop := func() {
		m.Drop(&slots)
		r.until("the keys are removed", func() bool { m.Mu.Lock(); defer m.Mu.Unlock(); return !m.Removing })
	}
	drop()
	if got, want := j.out.String(), request("UNLINK", "{a}1"); got != want {
		t.Errorf("the journal got %q, want %q", got, want)
	}
	r.serveAllSlots()
	slots.Add(core.Slot([]byte("b")), core.Slot([]byte("b")))
	drop()
	r.client().want(bulk("y"), "get", "{b}1")
}

// TestVacateWaits: keys that arrive individually would be deleted along with those that are being cleaned up.
func TestVacateWaits(t *testing.T) {
	r := newRig(t, core.Options{Slots: true, Shards: 128})
	c := r.client()
	for i := range 3_000 {
		c.do("set", "{a}"+strconv.Itoa(i), "old")
		c.do("set", "{b}"+strconv.Itoa(i), "old")
	}
	m, at := &r.e.cluster.Migrations, core.Slot([]byte("a"))
	var slots core.Slots
	for _, tag := range movingTags[:2] {
		slots.Add(core.Slot([]byte(tag)), core.Slot([]byte(tag)))
	}
	m.Removing = true // but no cleanup is running yet
	m.Drop(&slots)
	if !m.Removes(at) {
		t.Fatal("nothing is removed")
	}
	r.e.data.Start("removing keys in unowned slots", m.RemoveObsolete)
	if err := m.Vacate(at); err != nil || r.store.InSlot(at) > 0 {
		t.Fatalf("%d keys are left, %v", r.store.InSlot(at), err)
	}
	c.want("+OK\r\n", "set", "{a}new", "1")
	r.until("the others are removed", func() bool { m.Mu.Lock(); defer m.Mu.Unlock(); return !m.Removing })
	c.want(bulk("1"), "get", "{a}new")
}

// TestAwaitedSlotsComeFirst: a client's event loop stalls while it waits for a slot, and other slots may have many keys
// to remove.
func TestAwaitedSlotsComeFirst(t *testing.T) {
	r := newRig(t, core.Options{Slots: true, Shards: 128})
	m := &r.e.cluster.Migrations
	m.Removing = true // the test does the cleanup
	var slots core.Slots
	for _, tag := range movingTags {
		r.client().do("set", tag, "1")
		slots.Add(core.Slot([]byte(tag)), core.Slot([]byte(tag)))
	}
	m.Drop(&slots)
	for _, tag := range movingTags {
		slot := core.Slot([]byte(tag))
		if m.Await(slot); !m.NextSlot() || m.Current != slot {
			t.Errorf("%d is emptied, and %d is waited for", m.Current, slot)
		}
	}
}

// TestImportKeepsStrayKeys: keys that exist nowhere else are not deleted to import the same slot from another node.
func TestImportKeepsStrayKeys(t *testing.T) {
	r := clusterRig(t)
	r.client().want("+OK\r\n", "set", "a", "moved when somebody ended that")
	slot := core.Slot([]byte("a"))
	here := &cluster.Shard{ID: "here", Group: &group.State{Primary: "node", Members: []group.Member{{ID: "node"}}}}
	here.Strays.Add(slot, slot)
	r.e.cluster.Routes.Store(clusternode.NewRoutes(&cluster.State{Shards: []*cluster.Shard{here}}, "node", true))
	j := &clusternode.MigrationJob{Owner: &r.e.cluster.Migrations, Decided: make(chan struct{})}
	j.Slots.Add(slot-1, slot+1)
	if err := r.e.cluster.Migrations.PrepareImport(j); err == nil || r.store.InSlot(slot) != 1 {
		t.Errorf("%v, and %d keys are left", err, r.store.InSlot(slot))
	}
}

// TestMigrationClearsTargetFirst: the source starts sending only after the target has deleted its old keys of the
// slots. Otherwise the source would stall, and its writers with it.
func TestMigrationClearsTargetFirst(t *testing.T) {
	p := newPair(t)
	p.sides[0].client().do("set", "{a}key", "value")
	old := p.sides[1].client()
	for i := range 3_000 {
		old.do("set", "{a}"+strconv.Itoa(i), "old")
	}
	var left atomic.Int64
	left.Store(-1)
	p.sides[0].e.cluster.Migrations.Reached = func(*clusternode.MigrationJob) { left.CompareAndSwap(-1, int64(p.held(1))) }
	if handed, why := p.outcome(t, p.move(0)); !handed {
		t.Fatal("the move has failed: ", why)
	}
	if n := left.Load(); n != 0 {
		t.Errorf("the source has begun while the target still had %d keys", n)
	}
	p.sides[1].client().want(bulk("value"), "get", "{a}key")
}

// TestMigrationToFewerDatabases: keys in a database that the target lacks fail the migration and stay on the source.
func TestMigrationToFewerDatabases(t *testing.T) {
	p := newPair(t)
	less := newRig(t, core.Options{Slots: true, Shards: 128})
	less.e.cluster.Migrations.Committer = p.arbiter
	p.sides[1], p.addr[1] = less, less.listen()
	c := p.sides[0].client()
	c.want("+OK\r\n", "select", "1")
	c.want("+OK\r\n", "set", "{a}key", "value")
	handed, why := p.outcome(t, p.move(0))
	if handed || !strings.Contains(why, "database 1") {
		t.Errorf("handed over %v, %q", handed, why)
	}
	c.want(bulk("value"), "get", "{a}key")
	less.until("nothing is left there", func() bool { return p.held(1) == 0 })
}

// A target that begins to stop or to hand over at any step before it has everything fails the migration.
func TestMigrationToLeavingTarget(t *testing.T) {
	for name, leave := range map[string]func(e *Engine) bool{
		"shutdown": func(e *Engine) bool { return e.prepareStop(stopWish{nosave: true}) == nil },
		"handover": func(e *Engine) bool { return e.repl.Primary.Failover.Begin() },
	} {
		for _, state := range []string{clusternode.MoveWaits, clusternode.MoveStreams, clusternode.MovePaused} {
			t.Run(name+" while "+state, func(t *testing.T) {
				p := newPair(t)
				c := p.sides[0].client()
				c.want("+OK\r\n", "set", "{a}key", "value")
				p.sides[0].e.cluster.Migrations.Reached = func(j *clusternode.MigrationJob) {
					j.Owner.Mu.Lock()
					now := j.State == state
					j.Owner.Mu.Unlock()
					if now && !leave(p.sides[1].e) {
						t.Error("the target did not begin to leave")
					}
				}
				if handed, why := p.outcome(t, p.move(0)); handed || why != clusternode.ErrTargetLeaving.Error() {
					t.Fatalf("handed over %v, %q", handed, why)
				}
				c.want(bulk("value"), "get", "{a}key")
			})
		}
	}
}

// TestSlotFilterSelects: a target receives a SELECT with the first change that needs it, even inside a transaction.
func TestSlotFilterSelects(t *testing.T) {
	stream := func(lines ...string) (out string) {
		for _, line := range lines {
			out += request(strings.Fields(line)...)
		}
		return out
	}
	var moving core.Slots
	moving.Add(core.Slot([]byte("a")), core.Slot([]byte("a")))
	f := clusternode.SlotFilter{Table: command.NewTable(families()), Slots: &moving}
	in := stream("SELECT 0", "SET {a}1 x", "SELECT 1", "SET {b}1 x", "SET {a}2 x", "SELECT 0", "MULTI", "SET {b}2 x", "SELECT 1", "SET {b}3 x", "EXEC", "SET {a}3 x",
		"MULTI", "SELECT 0", "SET {a}4 x", "SELECT 1", "SET {b}4 x", "EXEC", "SET {a}5 x")
	want := stream("SELECT 0", "SET {a}1 x", "SELECT 1", "SET {a}2 x", "SET {a}3 x", "MULTI", "SELECT 0", "SET {a}4 x", "EXEC", "SELECT 1", "SET {a}5 x")
	if got, err := f.Pass(nil, []byte(in)); string(got) != want || err != nil {
		t.Errorf("%v\n%q, want\n%q", err, got, want)
	}
	f.Forget()
	if got, err := f.Pass(nil, []byte(stream("DEL {a}5"))); string(got) != stream("SELECT 1", "DEL {a}5") || err != nil {
		t.Errorf("behind something else: %q, %v", got, err)
	}
}

// sameLines reports the first difference.
func sameLines(t *testing.T, want, got string) {
	t.Helper()
	if want == got {
		return
	}
	a, b := strings.Split(want, "\n"), strings.Split(got, "\n")
	for i := range a {
		if i >= len(b) || a[i] != b[i] {
			t.Errorf("%d and %d lines; line %d is\n%.300q, want\n%.300q", len(b), len(a), i, strings.Join(b[i:min(i+3, len(b))], "\n"), strings.Join(a[i:min(i+3, len(a))], "\n"))
			return
		}
	}
	t.Errorf("more lines than there should be: %.300q", b[len(a)])
}
