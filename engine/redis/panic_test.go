// Work that panics must fail, and must release whatever others wait for.

package redis

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
)

func panicAt(op faults.Op, name string) *faults.Rule {
	return &faults.Rule{Op: op, Name: name, Once: true, Wait: func() { panic("test") }}
}

func TestPanicWhileTakingTheRoleFailsTheLoad(t *testing.T) {
	r, disk := newRig(t, core.Options{}), faults.New(vfs.OS)
	r.e.SetFiles(disk)
	disk.Add(panicAt(faults.Open, replication.ReplicasFile+"*")) // read after the data, to find former replicas
	if err := r.load(); !errors.Is(err, engine.ErrPanic) || !r.e.Loading() {
		t.Errorf("the load ends with %v; commands are refused: %t", err, r.e.Loading())
	}
}

// panicOnce is a writer whose first call panics.
type panicOnce struct{ done bool }

func (w *panicOnce) Write(b []byte) (int, error) {
	if !w.done {
		w.done = true
		panic("test")
	}
	return len(b), nil
}

func TestPanicInTheLastWriteFailsTheSnapshot(t *testing.T) {
	r := newRig(t, core.Options{})
	r.client().want("+OK\r\n", "set", "k", "v")
	if err := r.e.snapshots.Write(context.Background(), &panicOnce{}, snapshot.Options{}, nil); !errors.Is(err, engine.ErrPanic) {
		t.Errorf("the snapshot ends with %v", err)
	}
}

func TestPanicFailsTheRewrite(t *testing.T) {
	n := newReplNode(t)
	n.disk.Add(panicAt(faults.Create, "temp-*"))
	n.c.do("bgrewriteaof")
	eventually(t, "the rewrite has failed", func() bool { return n.info("aof_last_bgrewrite_status") == "err" })
}

func TestPanicInAFullSyncIsRetried(t *testing.T) {
	primary, replica := newReplNode(t), newReplNode(t)
	primary.setting("repl-diskless-sync", "no")
	primary.disk.Add(panicAt(faults.Create, "temp-send-*"))
	before := engine.Panics()
	replica.follow(primary)
	replica.awaitSync(primary)
	if engine.Panics() == before {
		t.Error("the full sync did not panic")
	}
}

func TestPanicWhileApplyingAWriteIsRepaired(t *testing.T) {
	primary, replica := newReplNode(t), newReplNode(t)
	var panicked atomic.Bool
	replica.e.table.Find([]byte("append")).Run = func(*command.Context) error {
		panicked.Store(true)
		panic("test")
	}
	replica.follow(primary)
	replica.awaitSync(primary)
	primary.c.want(":1\r\n", "append", "k", "v")
	replica.awaitSync(primary)
	replica.c.want(bulk("v"), "get", "k")
	if !panicked.Load() || !strings.Contains(replica.c.do("info", "stats"), "unexpected_error_replies:1\r\n") {
		t.Errorf("panicked: %t, %s", panicked.Load(), replica.c.do("info", "stats"))
	}
}
