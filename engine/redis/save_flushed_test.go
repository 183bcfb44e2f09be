// After FLUSHALL a crash does not bring the old data back.

package redis

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// keysOnDisk is how many keys the snapshot has, -1 without one.
func (r *rig) keysOnDisk() int64 {
	r.t.Helper()
	b, err := os.ReadFile(r.e.data.DataFile("dump.rdb"))
	if os.IsNotExist(err) {
		return -1
	}
	if err != nil {
		r.t.Fatal(err)
	}
	s, err := rdb.Check(bytes.NewReader(b), nil)
	if err != nil {
		r.t.Fatal(err)
	}
	return s.Total()
}

func TestFlushedDataStaysDeleted(t *testing.T) {
	for _, row := range []struct {
		name  string
		rules string
		lines string
		want  int64 // keys in the snapshot after the last reply; 3 were saved before
	}{
		{"FLUSHALL", "3600 1", "flushall", 0},
		{"ASYNC", "3600 1", "flushall async", 0},
		{"in a transaction", "3600 1", "multi;set a 1;flushall;set b 1;exec", 0},
		{"in a script", "3600 1", "eval redis.call('flushall') 0", 0},
		{"in a script in a transaction", "3600 1", "multi;eval redis.call('flushall') 0;exec", 0},
		{"without save rules", "", "flushall", 3},
		{"FLUSHDB, as in the original", "3600 1", "flushdb", 3},
		{"refused", "3600 1", "flushall now", 3},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := newRig(t, core.Options{})
			r.setting("save", row.rules)
			c := r.client()
			c.do("mset", "a", "1", "b", "2", "c", "3")
			c.do("function", "load", "#!lua name=l\nredis.register_function('f', function() return 7 end)")
			c.want("+OK\r\n", "save")
			for _, line := range strings.Split(row.lines, ";") {
				c.do(strings.SplitN(line, " ", 3)...)
			}
			if got := r.keysOnDisk(); got != row.want {
				t.Errorf("%d keys in the snapshot, want %d", got, row.want)
			}
			if unsaved := r.e.data.Unsaved(); row.name == "in a transaction" && unsaved != 1 {
				t.Errorf("%d changes are unsaved, want that of b", unsaved)
			}
			again := newRig(t, core.Options{})
			again.set.Note("dir", r.set.Get("dir"))
			if err := again.e.data.LoadDump(false); err != nil {
				t.Fatal(err)
			}
			again.client().want(":7\r\n", "fcall", "f", "0")
		})
	}
}

// slowSave is a rig whose snapshots would take minutes.
func slowSave(t *testing.T, rules string) (*rig, *fake) {
	r := newRig(t, core.Options{})
	r.setting("save", rules)
	r.setting("rdb-key-save-delay", "1000000")
	c := r.client()
	for i := range 3000 {
		c.do("set", "old-"+string(rune('a'+i%26))+strings.Repeat("x", i%100), "v")
	}
	return r, c
}

// TestFlushAbortsABackgroundSave: without save rules it also keeps the previous file and the change count, as Redis
// does.
func TestFlushAbortsABackgroundSave(t *testing.T) {
	for _, row := range []struct {
		rules string
		disk  int64
	}{{"3600 1", 0}, {"", -1}} {
		r, c := slowSave(t, row.rules)
		c.want("+Background saving started\r\n", "bgsave")
		eventually(t, "the walk has begun", func() bool { return r.e.snapshots.Stats.Walked.Load() > 0 })
		c.want("+OK\r\n", "flushall")
		c.do("set", "new", "v")
		eventually(t, "the save ends", func() bool { return r.info("rdb_bgsave_in_progress") == "0" })
		if got := r.keysOnDisk(); got != row.disk {
			t.Errorf("save %q: %d keys on the disk, want %d", row.rules, got, row.disk)
		}
		if n := r.e.data.Unsaved(); row.rules == "" && n < 3000 || row.rules != "" && n != 1 || r.info("rdb_last_bgsave_status") != "ok" {
			t.Errorf("save %q: %d changes, status %s", row.rules, n, r.info("rdb_last_bgsave_status"))
		}
	}
}

// TestFlushDuringSave: a caller that waits for a snapshot gets one, without the flushed data.
func TestFlushDuringSave(t *testing.T) {
	for _, rules := range []string{"3600 1", ""} {
		r, c := slowSave(t, rules)
		saved := make(chan error, 1)
		go func() { saved <- r.e.data.Save(t.Context()) }()
		eventually(t, "the walk has begun", func() bool { return r.e.snapshots.Stats.Walked.Load() > 0 })
		c.want("+OK\r\n", "flushall")
		if err := receive(t, "the end of the save", saved); err != nil {
			t.Error(err)
		}
		if got := r.keysOnDisk(); got != 0 {
			t.Errorf("save %q: %d keys on the disk", rules, got)
		}
	}
}
