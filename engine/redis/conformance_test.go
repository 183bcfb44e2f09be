// Conformance: every registered data type survives every way in which values are copied, stored and moved.

//go:build linux

package redis

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// conformance is a set of samples, and the paths that they are sent through.
type conformance struct{ samples }

func TestEveryTypeConforms(t *testing.T) { conformance{familySamples()}.run(t) }

func (c conformance) run(t *testing.T) {
	t.Run("Coverage", c.coverage)
	t.Run("DumpAndRestore", c.dumpAndRestore)
	t.Run("Copy", c.copy)
	t.Run("Snapshot", c.snapshot)
	t.Run("AOF", c.aof)
	t.Run("Replica", c.replica)
	t.Run("SlotMigration", c.slotMigration)
	t.Run("MemoryFile", c.memoryFile)
	t.Run("Eviction", c.eviction)
	t.Run("Compaction", c.compaction)
}

// eachItem visits the keys of the client's database.
func (f *fake) eachItem(visit func(core.Item)) {
	tx := f.rig.store.NewTx()
	tx.Enter()
	defer tx.Leave()
	tx.Each(f.DB, func(it core.Item) bool {
		visit(it)
		return true
	})
}

func (f *fake) keyNames() (names []string) {
	f.eachItem(func(it core.Item) { names = append(names, string(it.Name())) })
	slices.Sort(names)
	return names
}

// fill creates the samples, and gives every other key a TTL.
func (c conformance) fill(r *rig) *fake {
	r.t.Helper()
	f := r.client()
	for _, words := range c.writes {
		f.must(words...)
	}
	for i, key := range f.keyNames() {
		if i%2 == 0 {
			f.want(":1\r\n", "PEXPIREAT", key, "4100000000000")
		}
	}
	return f
}

// keys describes the keys of the client's database, one line for each fact.
func (c conformance) keys(f *fake) (lines []string) {
	allowDebug(f.rig.set)
	for _, key := range f.keyNames() {
		lines = append(lines, fmt.Sprintf("%s: %q", key, f.must("TYPE", key)+f.must("PEXPIRETIME", key)+f.must("DEBUG", "DIGEST-VALUE", key)))
	}
	return append(lines, replies(f, c.checks)...)
}

// everything is keys and the families' state.
func (c conformance) everything(f *fake) []string { return append(c.keys(f), replies(f, c.states)...) }

func replies(f *fake, requests [][]string) (lines []string) {
	for _, words := range requests {
		lines = append(lines, fmt.Sprintf("%q: %q", words, f.must(words...)))
	}
	return lines
}

func conforms(t *testing.T, when string, got, want []string) {
	t.Helper()
	for _, line := range want {
		if !slices.Contains(got, line) {
			t.Errorf("%s: missing  %.300s", when, line)
		}
	}
	for _, line := range got {
		if !slices.Contains(want, line) {
			t.Errorf("%s: unwanted %.300s", when, line)
		}
	}
}

// coverage requires a sample of every type, and of each optional way in which the type stores and migrates values.
func (c conformance) coverage(t *testing.T) {
	r := newRig(t, core.Options{})
	f := c.fill(r)
	var some, body, large [core.TypeLimit]bool
	f.eachItem(func(it core.Item) {
		id := it.Type()
		some[id], body[id], large[id] = true, body[id] || it.Owns(), large[id] || it.Bytes() >= snapshot.PiecesFrom
	})
	for _, typ := range r.e.table.Types.All() {
		switch {
		case !some[typ.ID]:
			t.Errorf("type %s has no sample in its family's testdata/samples.txt", typ.Name)
		case !body[typ.ID] && !reflect.ValueOf(typ.Body).IsZero():
			t.Errorf("type %s has no sample with a body", typ.Name)
		case !large[typ.ID] && typ.Pieces != nil:
			t.Errorf("type %s has no sample of %d bytes, which would migrate in pieces", typ.Name, snapshot.PiecesFrom)
		}
	}
	for _, key := range f.keyNames() {
		name := strings.Trim(f.must("TYPE", key), "+\r\n")
		if !strings.Contains(f.must("SCAN", "0", "COUNT", "100000", "TYPE", name), bulk(key)) {
			t.Errorf("SCAN with TYPE %s does not find %s", name, key)
		}
		if f.must("OBJECT", "ENCODING", key) == bulk("") {
			t.Errorf("the encoding of %s has no name", key)
		}
	}
}

func (c conformance) dumpAndRestore(t *testing.T) {
	from, to := c.fill(newRig(t, core.Options{})), newRig(t, core.Options{}).client()
	for _, key := range from.keyNames() {
		payload := unwrap(from.must("DUMP", key))
		at := strings.Replace(strings.Trim(from.must("PEXPIRETIME", key), ":\r\n"), "-1", "0", 1)
		to.want("+OK\r\n", "RESTORE", key, at, payload, "ABSTTL")

		// A truncated value with a valid checksum is refused, and leaves the key alone.
		kind, value, err := rdb.Unframe([]byte(payload))
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range []int{0, len(value) / 2, len(value) - 1} {
			to.want("-ERR Bad data format\r\n", "RESTORE", key, "0", string(rdb.Payload(kind, value[:n])), "REPLACE")
		}
	}
	conforms(t, "after RESTORE", c.keys(to), c.keys(from))
}

// scribble overwrites freed memory, so that a value that still refers to it shows.
func scribble(f *fake) {
	db := strconv.Itoa(f.DB)
	f.must("SELECT", "9")
	for size := 16; size < 20_000; size += size / 6 {
		for i := range min(8, 40_000/size) {
			f.must("SET", fmt.Sprint(size, ":", i), strings.Repeat("\xff", size))
		}
	}
	f.must("FLUSHDB", "SYNC")
	f.must("SELECT", db)
}

// wantNoLeak requires that emptying the store frees every block of the arena.
func wantNoLeak(f *fake, empty int64) {
	f.rig.t.Helper()
	f.must("FLUSHALL", "SYNC")
	f.rig.until("large values are freed", func() bool {
		pending, _ := f.rig.store.Freeing()
		return pending == 0
	})
	if used := f.worker.Tx.Arena().Used(); used != empty {
		f.rig.t.Errorf("%d bytes of the arena are still in use", used-empty)
	}
}

func (c conformance) copy(t *testing.T) {
	r := newRig(t, core.Options{})
	empty, f := r.store.NewTx().Arena().Used(), c.fill(r)
	want := c.keys(f)
	for _, key := range f.keyNames() {
		f.want(":1\r\n", "COPY", key, key, "DB", "1")
	}
	f.must("FLUSHDB", "SYNC")
	scribble(f)
	f.must("SWAPDB", "0", "1")
	conforms(t, "after COPY", c.keys(f), want)
	wantNoLeak(f, empty)
}

func (c conformance) snapshot(t *testing.T) {
	r := newRig(t, core.Options{})
	want := c.everything(c.fill(r))
	for _, version := range []int{rdb.Version, rdb.Valkey} {
		r.setting("rdb-version", strconv.Itoa(version))
		file := r.snapshot()
		if s, err := (&FileCheck{e: r.e, libs: scriptstore.NoLibraries}).Snapshots().Check(bytes.NewReader(file)); err != nil || s.ModuleRecords > 0 {
			t.Errorf("checking version %d: %v, %d unsupported records", version, err, s.ModuleRecords)
		}

		// The service distributes snapshots to shards without knowing the types.
		var dealt bytes.Buffer
		dealer := rdb.NewDealer([]io.Writer{&dealt}, func(*rdb.Record) (int, error) { return 0, nil })
		if err := errors.Join(dealer.Deal(bytes.NewReader(file)), dealer.Close()); err != nil {
			t.Fatal(err)
		}
		load := func(file []byte) *fake {
			to := newRig(t, core.Options{})
			if err := to.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
				t.Fatal(err)
			}
			return to.client()
		}
		conforms(t, fmt.Sprint("after loading version ", version), c.everything(load(file)), want)
		conforms(t, fmt.Sprint("after dealing version ", version), c.keys(load(dealt.Bytes())), c.keys(r.client()))
	}
}

func (c conformance) aof(t *testing.T) {
	l := mustStart(t, t.TempDir(), "appendfsync", "no")
	want := c.everything(c.fill(l.rig))
	l = l.again()
	conforms(t, "after replaying the AOF", c.everything(l.client()), want)
	conforms(t, "after a rewrite as commands", c.everything(fromCommands(t, l.commands()).client()), want)
}

func (c conformance) replica(t *testing.T) {
	primary, early, late := newReplNode(t), newReplNode(t), newReplNode(t)
	early.follow(primary)
	early.awaitSync(primary)
	want := c.everything(c.fill(primary.rig))
	early.awaitSync(primary)
	conforms(t, "after replicating the commands", c.everything(early.c), want)

	c.fill(late.rig) // a full sync must replace keys and state, not add to them
	late.follow(primary)
	late.awaitSync(primary)
	conforms(t, "after a full sync", c.everything(late.c), want)
}

func (c conformance) slotMigration(t *testing.T) {
	p := newPair(t)
	source := c.fill(p.sides[0])
	want := c.keys(source)
	for _, key := range source.keyNames() {
		slot := core.Slot([]byte(key))
		p.slots.Add(slot, slot)
	}
	if handed, why := p.outcome(t, p.move(0)); !handed {
		t.Fatal("the migration failed: ", why)
	}
	conforms(t, "after the migration", c.keys(p.sides[1].client()), want)
}

func (c conformance) memoryFile(t *testing.T) {
	dir, o := t.TempDir(), core.Options{File: filepath.Join(t.TempDir(), "memory"), Identity: "redis"}
	r := warmRig(t, o, dir)
	empty, want := r.store.NewTx().Arena().Used(), c.everything(c.fill(r))
	r.stop()
	f := warmRig(t, o, dir).client()
	conforms(t, "after a warm restart", c.everything(f), want)
	wantNoLeak(f, empty)
}

func (c conformance) eviction(t *testing.T) {
	r := newRig(t, core.Options{Policy: "allkeys-random"})
	empty, f := r.store.NewTx().Arena().Used(), c.fill(r)
	keys := len(f.keyNames())
	r.store.SetMaxMemory(1)
	r.until("all keys are evicted", func() bool {
		f.do("DEL", "absent") // a write evicts first
		return r.store.Items() == 0
	})
	if evicted := r.store.Stats().Evicted; int(evicted) != keys {
		t.Errorf("%d of %d keys were evicted", evicted, keys)
	}
	r.store.SetMaxMemory(0)
	wantNoLeak(f, empty)
}

// compaction interleaves the samples with copies in other databases, whose deletion leaves the pages sparse.
func (c conformance) compaction(t *testing.T) {
	r := newRig(t, core.Options{})
	r.store.SetCompaction(false)
	empty, f := r.store.NewTx().Arena().Used(), r.client()
	others := []*fake{r.client(), r.client(), r.client()}
	for i, other := range others {
		other.must("SELECT", strconv.Itoa(1+i))
	}
	for _, words := range c.writes {
		f.must(words...)
		for _, other := range others {
			other.do(words...) // may fail, if it creates state that belongs to no database
		}
	}
	for _, other := range others {
		other.must("FLUSHDB", "SYNC")
	}
	want := c.keys(f)
	if r.store.Compact() == 0 {
		t.Error("the compactor moved nothing")
	}
	scribble(f)
	conforms(t, "after compaction", c.keys(f), want)
	wantNoLeak(f, empty)
}
