// The point in time of a snapshot: nothing that happens after its start is in it.

//go:build linux

package redis

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// pipelineOf turns commands that are separated by semicolons into a pipeline.
func pipelineOf(script string) (in string) {
	for line := range strings.SplitSeq(script, ";") {
		in += request(strings.Fields(line)...)
	}
	return in
}

// loadedFrom returns a client of a new engine that has loaded a snapshot in either form.
func loadedFrom(t *testing.T, file []byte) *fake {
	t.Helper()
	to := newRig(t, core.Options{})
	if bytes.HasPrefix(file, []byte("REDIS")) {
		if err := to.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
			t.Fatal(err)
		}
		return to.client()
	}
	applier := to.e.NewApplier(0)
	if _, err := applier.Feed(file, 0); err != nil || applier.Failed.N > 0 {
		t.Fatal(err, applier.Failed.First)
	}
	applier.Rest()
	return to.client()
}

// savedBy runs a pipeline that starts a background job, and returns the only file that matches pattern afterwards.
func (r *rig) savedBy(in, pattern string) []byte {
	r.t.Helper()
	if out := r.client().feed(in); strings.Contains(out, "-ERR") {
		r.t.Fatalf("%.300q", out)
	}
	r.setting("rdb-key-save-delay", "0")
	eventually(r.t, "the job ends", func() bool { return r.e.data.Working() == persistence.NoJob })
	names, _ := filepath.Glob(r.e.data.DataFile(pattern))
	if len(names) != 1 {
		r.t.Fatalf("%s: %q", pattern, names)
	}
	file, err := os.ReadFile(names[0])
	if err != nil {
		r.t.Fatal(err)
	}
	return file
}

var backgroundSnapshots = []struct{ start, file string }{
	{"bgsave", "dump.rdb"},
	{"bgsave schedule", "dump.rdb"},
	{"multi; bgsave; exec", "dump.rdb"},
	{"bgrewriteaof", "appendonlydir/*.base.*"},
	{"config set aof-use-rdb-preamble no; bgrewriteaof", "appendonlydir/*.base.*"},
}

func TestBackgroundSnapshotsStartBeforeTheirReply(t *testing.T) {
	for _, way := range backgroundSnapshots {
		for _, later := range []string{"flushdb", "swapdb 0 1", "del a; set b 2; set c 3; cachesrv tag b later"} {
			t.Run(way.start+"; "+later, func(t *testing.T) {
				r := newRig(t, core.Options{})
				r.client().runAll("mset a 1 b 1; cachesrv tag b t")
				c := loadedFrom(t, r.savedBy(pipelineOf(way.start+";"+later), way.file))
				wantPlain(t, c, "1 1 $-1", "mget a b c")
				wantPlain(t, c, "t", "cachesrv tags b")
			})
		}
	}
}

// unopenedDisk holds up the creation of files.
type unopenedDisk struct {
	vfs.FS
	let <-chan struct{}
}

func (d unopenedDisk) Open(name string, flags int, perm fs.FileMode) (vfs.File, error) {
	<-d.let
	return d.FS.Open(name, flags, perm)
}

func TestBGSAVEDoesNotWaitForTheDisk(t *testing.T) {
	r := newRig(t, core.Options{})
	let, open := latch(t)
	r.e.data.Files = unopenedDisk{vfs.OS, let}
	ended(t, "the replies", func() { r.client().feed(pipelineOf("set k v; bgsave; flushdb")) })
	open()
	eventually(t, "the save ends", func() bool { return r.info("rdb_saves") == "1" })
	if n := r.keysOnDisk(); n != 1 {
		t.Errorf("%d keys were saved", n)
	}
}

// A snapshot reads the value of a cold key after the writer that has handed it over has changed its tags and TTL.
func TestColdKeysAreSavedWithTheirTags(t *testing.T) {
	const keys = 240
	changes := []string{"del %s", "rename %s %[1]s:new", "set %s new", "cachesrv tag %s later", "set %s new; cachesrv tag %[1]s later", "persist %s"}
	name := func(i int) string { return fmt.Sprint("k", i) }
	fill := func(t *testing.T) (r *rig, later string) {
		useTier(t, vfs.OS)
		r = newRig(t, core.Options{Slots: true, Shards: 128})
		openTestStore, r.warm = core.Open, true
		c := r.client()
		for i := range keys {
			c.runAll("set " + name(i) + " " + strings.Repeat("x", 500) + " ex 100")
			if i%7 != 0 {
				c.runAll("cachesrv tag " + name(i) + " shop t" + name(i))
			}
			later += pipelineOf(fmt.Sprintf(changes[i%len(changes)], name(i)))
		}
		if r.demoteAll() == 0 {
			t.Fatal("no key is cold")
		}
		return r, later
	}
	check := func(t *testing.T, file []byte) {
		c := loadedFrom(t, file)
		wantPlain(t, c, fmt.Sprint(":", keys), "dbsize")
		for i := 0; i < keys && !t.Failed(); i++ {
			want := "shop t" + name(i)
			if i%7 == 0 {
				want = ""
			}
			wantPlain(t, c, want, "cachesrv tags "+name(i))
			wantPlain(t, c, ":100", "ttl "+name(i))
		}
	}
	for _, way := range backgroundSnapshots {
		t.Run(way.start, func(t *testing.T) {
			r, later := fill(t)
			r.setting("rdb-key-save-delay", "1000")
			check(t, r.savedBy(pipelineOf(way.start)+later, way.file))
		})
	}
	var all core.Slots
	all.Add(0, core.SlotCount-1)
	for what, change := range map[string]func(r *rig, later string){
		"slot migration": func(r *rig, later string) { r.client().feed(later) },
		"dropped slots": func(r *rig, _ string) {
			tx := r.store.NewTx()
			tx.Enter()
			defer tx.Leave()
			tx.Exclusive(func() { tx.DropSlots(&all, true) })
		},
	} {
		t.Run(what, func(t *testing.T) {
			r, later := fill(t)
			var file bytes.Buffer
			changed := false
			err := r.e.snapshots.WriteSlots(context.Background(), &file, &all, func() {
				if !changed { // before the first key is read
					changed = true
					change(r, later)
				}
			}, nil)
			if err != nil {
				t.Fatal(err)
			}
			check(t, file.Bytes())
		})
	}
}
