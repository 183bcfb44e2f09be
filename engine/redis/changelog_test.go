// The engine's change log: what replicas receive, and what WAITAOF returns.

package redis

import (
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// TestStreamOfChanges: replicas receive the effects of commands, with transactions and scripts as atomic units, and
// none of the records that only the append-only file needs.
func TestStreamOfChanges(t *testing.T) {
	l := mustStart(t, t.TempDir(), "aof-timestamp-enabled", "yes")
	l.e.repl.Changes.SetBacklog(1 << 20)
	from := l.e.repl.Changes.End()
	c := dial(t, l.address)
	c.expect("+OK\r\n", "set", "k", "1")
	c.expect("+OK\r\n", "select", "3")
	c.expect("+OK\r\n", "multi")
	c.expect("+QUEUED\r\n", "incr", "n")
	c.expect("+QUEUED\r\n", "get", "n")
	c.expect("+QUEUED\r\n", "rpush", "l", "a")
	c.expect("*3\r\n:1\r\n$1\r\n1\r\n:1\r\n", "exec")
	c.expect("$-1\r\n", "eval", "redis.call('del',KEYS[1]) redis.call('set',KEYS[1],'x') return nil", "1", "n")
	r, err := l.e.repl.Changes.Follow(changelog.Replica, from, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	b, err := r.Next(l.e.repl.Changes.End())
	if err != nil {
		t.Fatal(err)
	}
	var want strings.Builder
	for _, line := range []string{"SELECT 0", "set k 1", "SELECT 3", "MULTI", "incr n", "rpush l a", "EXEC", "MULTI", "del n", "set n x", "EXEC"} {
		want.WriteString(request(strings.Fields(line)...))
	}
	if string(b) != want.String() {
		t.Errorf("got  %q\nwant %q", b, want.String())
	}
}

// TestWaitAOFBeforeFirstBase: while the first base is being written nothing is durable, even though the new increment
// is synced.
func TestWaitAOFBeforeFirstBase(t *testing.T) {
	l := mustStart(t, t.TempDir(), "appendonly", "no", "appendfsync", "always")
	c := dial(t, l.address)
	gate, open := latch(t)
	l.disk.Add(&faults.Rule{Op: faults.Rename, Name: "*.base.rdb", Once: true, Wait: func() { <-gate }})
	c.expect("+OK\r\n", "config", "set", "appendonly", "yes")
	l.until("the increment has begun", func() bool { log := l.e.data.Log(); return log != nil && log.Figures().Size > 0 })
	c.expect("+OK\r\n", "set", "k", "1")
	c.expect("*2\r\n:0\r\n:0\r\n", "waitaof", "1", "0", "30")
	open()
	c.expect("*2\r\n:1\r\n:0\r\n", "waitaof", "1", "0", "0")
}

// TestChangeLogWithoutReaders: without a reader the store journals nothing, and an unjournaled write starts a new
// history.
func TestChangeLogWithoutReaders(t *testing.T) {
	l := mustStart(t, t.TempDir())
	c := dial(t, l.address)
	c.expect("+OK\r\n", "set", "k", "1")
	before, at := l.e.repl.Changes.History(), l.e.repl.Changes.End()
	c.expect("+OK\r\n", "config", "set", "appendonly", "no")
	l.until("it is off", func() bool { return l.e.data.Log() == nil })
	c.expect("+OK\r\n", "set", "k", "2")
	if end := l.e.repl.Changes.End(); end != at || at == 0 {
		t.Errorf("the log has gone on from %d to %d", at, end)
	}
	if l.e.repl.Changes.History().Has(before.ID, at) {
		t.Error("a replica could go on where changes are missing")
	}
}

// TestSlowReaderAcrossRewrites: data that a slow replica has not read stays on disk across AOF rewrites, and is deleted
// once it has been read.
func TestSlowReaderAcrossRewrites(t *testing.T) {
	l := mustStart(t, t.TempDir())
	all := l.e.repl.Changes.FollowNew(changelog.Observer, nil)
	slow, err := l.e.repl.Changes.Follow(changelog.Replica, l.e.repl.Changes.End(), nil)
	if err != nil {
		t.Fatal(err)
	}
	read := func(r *changelog.Reader) (text string) {
		for {
			b, err := r.Next(l.e.repl.Changes.End())
			if err != nil {
				t.Fatalf("behind %d bytes: %v", len(text), err)
			}
			if b == nil {
				return text
			}
			text += string(b)
			r.SetWritten(r.Written() + uint64(len(b)))
		}
	}
	c, want := dial(t, l.address), ""
	for i := range 3 {
		for range 30 {
			c.expect("+OK\r\n", "set", "k", strings.Repeat("x", 10_000))
		}
		want += read(all)
		c.expect("+Background append only file rewriting started\r\n", "bgrewriteaof")
		l.says("aof_rewrites:" + strconv.Itoa(i+2)) // the first rewrite created the log
		l.until("it is over", func() bool { return l.e.data.Working() == persistence.NoJob })
	}
	history := func() int {
		m, err := aof.LoadManifest(vfs.OS, filepath.Join(l.dir, "appendonlydir"), "appendonly.aof")
		if err != nil {
			t.Fatal(err)
		}
		return len(m.History)
	}
	if history() != 3 {
		t.Errorf("%d old files, three are still to be read", history())
	}
	if got := read(slow); got != want {
		t.Errorf("%d bytes of %d", len(got), len(want))
	}
	l.until("the old files are removed", func() bool { return history() == 0 })
	slow.Close()
	all.Close()
}

// TestPingsInTheLog: replication heartbeats are in the append-only file too, because their bytes count toward the
// offset. Loading skips them.
func TestPingsInTheLog(t *testing.T) {
	l := mustStart(t, t.TempDir())
	c := dial(t, l.address)
	l.e.repl.Changes.Say([]byte("PING"))
	c.expect("+OK\r\n", "set", "k", "1")
	l.e.repl.Changes.Say([]byte("REPLCONF"), []byte("GETACK"), []byte("*"))
	end := l.e.repl.Changes.End()
	l.until("it is written though nobody asks", func() bool { return l.e.repl.Changes.Acknowledged(changelog.File, end, false) == 1 })
	l = l.again()
	l.client().want("$1\r\n1\r\n", "get", "k")
}

// TestSlowReaderWithoutAFile: without an append-only file, a slow replica reads what the ring has dropped from a spill
// file in the data directory, which is cleaned up afterwards.
func TestSlowReaderWithoutAFile(t *testing.T) {
	l := mustStart(t, t.TempDir(), "appendonly", "no", "save", "")
	l.e.repl.Changes.SetBacklog(100_000)
	slow, err := l.e.repl.Changes.Follow(changelog.Replica, 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	l.e.repl.Changes.AddReader()
	defer l.e.repl.Changes.RemoveReader()
	c := dial(t, l.address)
	for range 300 {
		c.expect("+OK\r\n", "set", "k", strings.Repeat("x", 10_000))
	}
	got := 0
	for end := l.e.repl.Changes.End(); uint64(got) < end; {
		b, err := slow.Next(end)
		if err != nil {
			t.Fatalf("behind %d of %d bytes: %v", got, end, err)
		}
		got += len(b)
	}
	if got < 3_000_000 {
		t.Errorf("%d bytes", got)
	}
	slow.Close()
	l.e.repl.Changes.Close()
	if left, err := l.e.data.Files.ReadDir(l.dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// TestNothingReplicatedAfterFinalSnapshot: a server that is shutting down replicates nothing more, not even an expiry.
// Its replicas would otherwise be ahead of it after the restart.
func TestNothingReplicatedAfterFinalSnapshot(t *testing.T) {
	l := mustStart(t, t.TempDir())
	c := dial(t, l.address)
	c.expect("+OK\r\n", "set", "k", "1", "px", "50")
	if err := l.e.prepareStop(stopWish{save: true}); err != nil {
		t.Fatal(err)
	}
	end := l.e.repl.Changes.End()
	l.e.repl.Changes.Say([]byte("PING"))
	l.until("the key is due", func() bool { return c.text2("exists", "k") == "0" })
	if now := l.e.repl.Changes.End(); now != end {
		t.Errorf("the stream has gone on from %d to %d", end, now)
	}
}
