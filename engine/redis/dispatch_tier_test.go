// Tests of data tiering in the dispatcher, and the conformance test with all values on disk.

//go:build linux

package redis

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
)

// useTier gives the stores of a sequential test's rigs a disk tier, and a memory limit unless they have one.
func useTier(t *testing.T, disk vfs.FS) {
	openTestStore = func(o core.Options) (*core.Store, error) {
		if o.Later = true; o.MaxMemory == 0 {
			o.MaxMemory = 64 << 20
		}
		s, err := core.Open(o)
		if err == nil {
			err = s.OpenTier(core.TierOptions{Dir: t.TempDir(), Size: 1 << 30, FS: disk})
			s.Begin()
		}
		return s, err
	}
	t.Cleanup(func() { openTestStore = core.Open })
}

func TestEveryTypeConformsWhenCold(t *testing.T) {
	c := conformance{familySamples()}
	want := c.everything(c.fill(newRig(t, core.Options{})))
	useTier(t, vfs.OS)
	primary, replica, loaded := newReplNode(t), newReplNode(t), newRig(t, core.Options{})
	replica.follow(primary)
	replica.awaitSync(primary)
	f := c.fill(primary.rig)
	conforms(t, "with cold values", c.everything(f), want)
	replica.awaitSync(primary)
	conforms(t, "on a replica", c.everything(replica.c), want)

	primary.demoteAll()
	before := primary.store.TierStats()
	file, commands := primary.snapshot(), primary.commands()
	if after := primary.store.TierStats(); before.Items == 0 || after.Items != before.Items || after.SyncReads != before.SyncReads {
		t.Errorf("before the snapshots %+v, after them %+v", before, after)
	}
	if err := loaded.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
		t.Fatal(err)
	}
	conforms(t, "after loading a snapshot", c.everything(loaded.client()), want)
	conforms(t, "after a rewrite as commands", c.everything(fromCommands(t, commands).client()), want)
	t.Run("Copy", c.copy)
	t.Run("SlotMigration", c.slotMigration)
}

func TestWhichCommandsReadTheDisk(t *testing.T) {
	useTier(t, vfs.OS)
	r := newRig(t, core.Options{})
	f := r.client()
	for _, c := range []struct {
		requests, reply string
		reads, waits    int64
	}{
		{"EXISTS a b; TTL a; TYPE a; TOUCH a; EXPIRE a 100; PERSIST a; DEL a; UNLINK b", ":1\r\n", 0, 0},
		{"SET a x; SET b x XX KEEPTTL; SETNX l x; MSET l x", "+OK\r\n", 0, 0},
		{"SCAN 0 TYPE list; RANDOMKEY; KEYS l", "*1\r\n" + bulk("l"), 0, 0},
		{"GET a", bulk("one"), 1, 0},
		{"SET a x GET", bulk("one"), 1, 0},
		{"MGET a b a", "*3\r\n" + bulk("one") + bulk("two") + bulk("one"), 2, 0},
		{"APPEND a s; GET a", bulk("ones"), 1, 0},
		{"RENAME a b; RENAMENX b c; MOVE c 1", ":1\r\n", 0, 0},
		{"RENAME a b; GET b", bulk("one"), 1, 0},
		{"MULTI; GET a; STRLEN b; EXEC", bulk("one") + ":3\r\n", 2, 0},
		{"EVAL return(redis.call('GET',KEYS[1])) 1 a", bulk("one"), 1, 0},
		{"EVAL return(redis.call('GET','a')) 0", bulk("one"), 1, 1},
		{"SORT l BY nosort GET *", "*2\r\n" + bulk("one") + bulk("two"), 3, 2},
	} {
		f.must("FLUSHALL")
		f.must("MSET", "a", "one", "b", "two")
		f.must("RPUSH", "l", "a", "b")
		var in string
		for line := range strings.SplitSeq(c.requests, "; ") {
			in += request(strings.Fields(line)...)
		}
		before := r.store.TierStats()
		got := f.feed(in)
		after := r.store.TierStats()
		if reads, waits := after.Reads-before.Reads, after.SyncReads-before.SyncReads; !strings.HasSuffix(got, c.reply) || reads != c.reads || waits != c.waits {
			t.Errorf("%s: %q after %d reads, %d of them synchronous", c.requests, got, reads, waits)
		}
	}
}

func TestIndexesReadOnlyNeededColdValues(t *testing.T) {
	useTier(t, vfs.OS)
	r := newRig(t, core.Options{})
	f := r.client()
	f.must(strings.Fields("FT.CREATE first PREFIX 1 other: SCHEMA t TEXT")...)
	f.must(strings.Fields("FT.CREATE second PREFIX 1 doc: SCHEMA t TEXT")...)
	for _, key := range []string{"doc:deleted", "doc:overwritten", "doc:expiring"} {
		f.must("HSET", key, "t", "word")
	}
	r.demoteAll()
	before := r.store.TierStats()
	f.feed(request("DEL", "doc:deleted") + request("SET", "doc:overwritten", "x") + request("EXPIRE", "doc:expiring", "100"))
	if reads := r.store.TierStats().Reads - before.Reads; before.Items != 3 || reads != 0 {
		t.Errorf("%d reads of %d cold values", reads, before.Items)
	}
	f.want("*2\r\n:1\r\n"+bulk("doc:expiring"), "FT.SEARCH", "second", "word", "NOCONTENT")
}

func TestPipelineReadsInParallelWhileOthersAreServed(t *testing.T) {
	disk := faults.New(vfs.OS)
	useTier(t, disk)
	r := newRig(t, core.Options{})
	f, other := r.client(), r.client()
	const keys = 8
	var in, want string
	for i := range keys {
		f.must("SET", fmt.Sprint(i), fmt.Sprint("value", i))
		in, want = in+request("GET", fmt.Sprint(i)), want+bulk(fmt.Sprint("value", i))
	}
	r.demoteAll()
	r.warm = true
	started, proceed := make(chan struct{}, keys), make(chan struct{})
	release := sync.OnceFunc(func() { close(proceed) })
	defer release()
	disk.Add(&faults.Rule{Op: faults.Read, Wait: func() {
		started <- struct{}{}
		<-proceed
	}})
	if n := f.Feed(f.worker, []byte(in)); n != 0 {
		t.Fatalf("Feed took %d bytes without the disk", n)
	}
	for range keys {
		receive(t, "a concurrent read", started)
	}
	other.want("+OK\r\n", "SET", "7", "newer!")
	release()
	if got := f.feed(in); got != strings.Replace(want, "value7", "newer!", 1) {
		t.Errorf("%q", got)
	}
}

func TestUnreadableValueIsAnError(t *testing.T) {
	disk := faults.New(vfs.OS)
	useTier(t, disk)
	r := newRig(t, core.Options{})
	allowDebug(r.set)
	f := r.client()
	f.must("SET", "a", "one")
	r.demoteAll()
	r.warm = true
	f.must("RPUSH", "l", "a")
	broken := &faults.Rule{Op: faults.Read, Err: syscall.EIO}
	disk.Add(broken)
	for _, line := range []string{"GET a", "APPEND a x", "COPY a b", "SORT l BY nosort GET * STORE l", "DEBUG DIGEST", "DEBUG DIGEST-VALUE a", "EVAL return(redis.call('APPEND','a','x')) 0"} {
		if got := f.do(strings.Fields(line)...); !strings.HasPrefix(got, `-IOERR cannot read the value of key "a"`) {
			t.Errorf("%s: %q", line, got)
		}
	}
	if _, err := r.e.NewApplier(0).Feed([]byte(request("APPEND", "a", "x")), 0); err == nil {
		t.Error("a replica has skipped a write")
	}
	disk.Drop(broken)
	f.want("*1\r\n"+bulk("one"), "SORT", "l", "BY", "nosort", "GET", "*")
}

func TestDataLargerThanMemory(t *testing.T) {
	const limit, keys = 1 << 20, 600
	useTier(t, vfs.OS)
	newSmall := func() *rig {
		r := newRig(t, core.Options{MaxMemory: limit})
		r.warm = true
		return r
	}
	value := func(i int) string { return strings.Repeat(fmt.Sprintf("%8d", i), 1024) }
	check := func(when string, r *rig) {
		t.Helper()
		if used := r.store.Memory().Used; used > limit+limit/4 || r.store.Items() != keys {
			t.Fatalf("%s: %d keys in %d bytes", when, r.store.Items(), used)
		}
		f := r.client()
		for i := 0; i < keys; i += 7 {
			f.want(bulk(value(i)), "GET", fmt.Sprint(i))
		}
	}
	r := newSmall()
	f := r.client()
	for i := range keys {
		f.want("+OK\r\n", "SET", fmt.Sprint(i), value(i))
	}
	check("after writing", r)
	loaded, file := newSmall(), r.snapshot()
	if err := loaded.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
		t.Fatal(err)
	}
	check("after loading a snapshot", loaded)
	replayed := newSmall()
	if _, err := replayed.e.NewApplier(0).Feed(r.commands(), 0); err != nil {
		t.Fatal(err)
	}
	check("after replaying commands", replayed)
	if info := f.do("INFO", "memory"); !strings.Contains(info, "\r\ntier_lost_keys:0\r\n") {
		t.Error(info)
	}
}
