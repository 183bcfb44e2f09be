// Tests of the base as commands: it holds everything, and what cannot be written ends it.

package redis

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// fromCommands is an engine that has run commands as a base.
func fromCommands(t *testing.T, file []byte) *rig {
	t.Helper()
	r := newRig(t, core.Options{})
	to := r.e.NewApplier(0)
	if taken, err := to.Feed(file, 0); err != nil || taken != len(file) || to.Failed.N > 0 {
		t.Fatal(taken, err, to.Failed.First)
	}
	to.Rest()
	return r
}

func (r *rig) commands() []byte {
	r.t.Helper()
	var b bytes.Buffer
	if err := r.e.snapshots.WriteCommands(context.Background(), &b, nil); err != nil {
		r.t.Fatal(err)
	}
	return b.Bytes()
}

// TestCommandsHoldEverything: values that fit the scratch, longer ones, whose length is measured before, and such as take many buffers.
func TestCommandsHoldEverything(t *testing.T) {
	racing.Alone(t)
	for _, compress := range []string{"yes", "no"} {
		from := newRig(t, core.Options{})
		from.setting("rdbcompression", compress)
		manyValues(t, from, 7)
		c := from.client()
		bigThings(c, 20_000)
		c.do("hset", "timed", "a", "1", "b", strings.Repeat("b", snapshot.SpoolBuffer))
		c.do("hpexpireat", "timed", "33000000000000", "fields", "1", "a")
		c.do("set", strings.Repeat("n", 2*snapshot.SpoolBuffer), strings.Repeat("v", 3*snapshot.SpoolBuffer), "pxat", "33000000000000")
		to := fromCommands(t, from.commands())
		same(t, from, to)
		to.client().want("*2\r\n:33000000000000\r\n:-1\r\n", "hpexpiretime", "timed", "fields", "2", "a", "b")
		to.client().want(":33000000000000\r\n", "pexpiretime", strings.Repeat("n", 2*snapshot.SpoolBuffer))
		to.client().want(":7\r\n", "fcall", "f", "0")
	}
}

// TestWhatIsDueIsWritten: a request that came before a hash was due may be recorded behind the snapshot, and needs it there.
func TestWhatIsDueIsWritten(t *testing.T) {
	from := newRig(t, core.Options{})
	c := from.client()
	c.do("hset", "h", "f", "v")
	c.do("hpexpireat", "h", strconv.FormatInt(from.now.Load()+10, 10), "fields", "1", "f")
	from.now.Add(20)
	to := newRig(t, core.Options{}).e.NewApplier(0)
	file := append(from.commands(), request("RENAME", "h", "other")...)
	if taken, err := to.Feed(file, 0); err != nil || taken != len(file) || to.Failed.N > 0 {
		t.Error(taken, err, to.Failed.First)
	}
	to.Rest()
}

// TestCommandsThatCannotBeWritten: an error ends the walk soon, not at its end.
func TestCommandsThatCannotBeWritten(t *testing.T) {
	racing.Alone(t)
	r := newRig(t, core.Options{})
	r.setting("rdbcompression", "no")
	manyValues(t, r, 3)
	c := r.client()
	for i := range 400 {
		c.do("set", fmt.Sprint("long", i), strings.Repeat("v", snapshot.SpoolBuffer/2))
	}
	size := len(r.commands())
	for _, left := range []int{0, size / 2, size - 1} {
		w, walked := &failingWriter{left}, int64(0)
		if err := r.e.snapshots.WriteCommands(context.Background(), w, nil); !errors.Is(err, errBroken) {
			t.Errorf("after %d of %d bytes: %v", left, size, err)
		}
		if walked = r.e.snapshots.Stats.Walked.Load(); left == 0 && walked >= r.e.snapshots.Stats.Keys.Load() {
			t.Errorf("all %d keys were walked for nothing", walked)
		}
	}
	r.commands() // the next one is none the worse
	r.e.Close()
	if err := r.e.snapshots.WriteCommands(context.Background(), &bytes.Buffer{}, nil); !errors.Is(err, errClosing) {
		t.Errorf("after the end: %v", err)
	}
}

// TestF6DiskFullForARewriteAsCommands: the disk is full from each write of the base on. The old files stay in use and are counted, and the next rewrite with room
// succeeds.
func TestF6DiskFullForARewriteAsCommands(t *testing.T) {
	settings := []string{"appendonly", "yes", "appendfsync", "always", "aof-use-rdb-preamble", "no", "rdbcompression", "no"}
	for k, failed := 0, true; failed; k++ {
		d, broken, l, c := onFaults(t, settings...)
		for range 5 {
			l.client().do("rpush", "long", strings.Repeat("v", snapshot.SpoolBuffer))
		}
		c.pushUntilKept()
		rewrite := func() (info string) {
			before := l.e.data.LogFigures()
			c.ask("BGREWRITEAOF") // it may be scheduled only
			l.eventually("a rewrite ends", func() bool {
				now := l.e.data.LogFigures()
				return (now.Rewrites != before.Rewrites || now.Failures != before.Failures) && l.e.data.Working() == persistence.NoJob
			})
			c.pushUntilKept()
			return l.client().do("INFO", "persistence")
		}
		full := &faults.Rule{Op: faults.Write, Name: "temp-rewriteaof-*", Skip: k, Err: syscall.ENOSPC}
		broken.Add(full)
		info := rewrite()
		if failed = strings.Contains(info, "aof_last_bgrewrite_status:err"); !failed && k < 5 {
			t.Errorf("the base takes %d writes", k)
		}
		size := 0
		_, after, _ := strings.Cut(info, "aof_current_size:")
		fmt.Sscan(after, &size)
		if size < 5*snapshot.SpoolBuffer {
			t.Errorf("full at write %d: the files have %d bytes", k, size)
		}
		if broken.Drop(full); k%2 == 0 && !strings.Contains(rewrite(), "aof_last_bgrewrite_status:ok") {
			t.Errorf("full at write %d: with room again the rewrite fails", k)
		}
		c.judge(fmt.Sprintf("full at write %d", k), d.PowerCut(int64(k)), settings...)
	}
}
