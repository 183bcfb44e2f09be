package redis

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// replNode is a rig that listens, and records its changes as a server with replicas does.
type replNode struct {
	*rig
	c    *fake
	port string
	disk *faults.FS
}

func newReplNode(t *testing.T) *replNode { return newReplNodeWith(t, core.Options{}) }

func newReplNodeWith(t *testing.T, o core.Options) *replNode {
	n := &replNode{rig: newRig(t, o), disk: faults.New(vfs.OS)}
	n.e.SetFiles(n.disk)
	n.setting("repl-diskless-sync-delay", "0")
	_, n.port, _ = strings.Cut(n.listen(), ":")
	n.c = n.client()
	n.e.repl.ExpectReplicas()
	return n
}

// field is a field of INFO replication, "" if it is absent.
func (n *replNode) field(name string) string {
	_, rest, _ := strings.Cut(n.c.do("info", "replication"), "\r\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r\n")
	return value
}

func (n *replNode) follow(primary *replNode) {
	n.t.Helper()
	n.c.want("+OK\r\n", "replicaof", "127.0.0.1", primary.port)
}

func (n *replNode) awaitSync(primary *replNode) {
	n.t.Helper()
	eventually(n.t, "the replica is in sync", func() bool {
		return n.field("master_link_status") == "up" && n.field("master_replid") == primary.field("master_replid") &&
			n.e.repl.Changes.End() == primary.e.repl.Changes.End()
	})
}

// manage puts the server under a lease that it never gets, or releases it.
func (n *replNode) manage(on bool) {
	path := ""
	if on {
		path = filepath.Join(n.set.Get("dir"), "lease")
	}
	n.e.repl.Group.SetLeaseFile(path)
}

func (n *replNode) copies() []string {
	names, err := filepath.Glob(filepath.Join(n.set.Get("dir"), "*discarded-*"))
	if err != nil {
		n.t.Fatal(err)
	}
	return names
}

// valueIn returns the reply to GET on the data of a snapshot.
func valueIn(t *testing.T, path, key string) string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r := newRig(t, core.Options{})
	if err := r.e.loadSnapshot(f, 0); err != nil {
		t.Fatal(err)
	}
	return r.client().do("get", key)
}

// forkedPair returns a former primary with a write that was never replicated, and the replica that has replaced it.
func forkedPair(t *testing.T) (former, primary *replNode) {
	former, primary = newReplNode(t), newReplNode(t)
	former.c.want("+OK\r\n", "set", "k", "replicated")
	primary.follow(former)
	primary.awaitSync(former)
	primary.c.want("+OK\r\n", "replicaof", "no", "one")
	former.c.want("+OK\r\n", "set", "k", "unreplicated")
	return former, primary
}

func TestFullSyncSavesUnreplicatedWrites(t *testing.T) {
	former, primary := forkedPair(t)
	former.manage(true)
	former.follow(primary)
	former.awaitSync(primary)
	former.c.want(bulk("replicated"), "get", "k")
	copies := former.copies()
	if len(copies) != 1 || former.field("repl_discarded_file") != copies[0] {
		t.Fatalf("copies %q, INFO shows %q", copies, former.field("repl_discarded_file"))
	}
	if got := valueIn(t, copies[0], "k"); got != bulk("unreplicated") {
		t.Errorf("the copy has %q", got)
	}
}

func TestFullSyncAskedForByAnOperatorSavesNothing(t *testing.T) {
	former, primary := forkedPair(t)
	former.follow(primary)
	former.awaitSync(primary)
	if copies := former.copies(); len(copies) > 0 {
		t.Errorf("copies: %q", copies)
	}
}

// A replica that only fell behind the backlog has nothing unique, also if its primary has a new history by then.
func TestFullSyncOfALaggingReplicaSavesNothing(t *testing.T) {
	for _, promoted := range []bool{false, true} {
		primary, replica := newReplNode(t), newReplNode(t)
		primary.c.want("+OK\r\n", "set", "k", "v")
		replica.manage(true)
		replica.follow(primary) // without keys
		replica.awaitSync(primary)
		replica.c.want("+OK\r\n", "replicaof", "127.0.0.1", "0")
		primary.e.repl.Primary.Drop("test")
		primary.e.repl.Changes.SetBacklog(0)
		for range 8 {
			primary.c.want("+OK\r\n", "set", "big", strings.Repeat("x", 1<<20))
			primary.e.repl.Primary.Drop("test")
		}
		if promoted {
			primary.e.repl.Changes.Promote()
		}
		replica.follow(primary)
		replica.awaitSync(primary)
		if full, copies := primary.e.repl.Primary.Stats.Full.Load(), replica.copies(); full != 2 || len(copies) > 0 {
			t.Errorf("promoted %t: %d full syncs, copies %q", promoted, full, copies)
		}
	}
}

func TestFullSyncIsRefusedWhileTheCopyCannotBeSaved(t *testing.T) {
	for _, freeSpace := range []bool{true, false} {
		former, primary := forkedPair(t)
		full := faults.Full(0)
		former.disk.Add(full)
		former.manage(true)
		former.follow(primary)
		eventually(t, "the fault is reported", func() bool { return former.e.repl.Replica.Fault() != "" })
		if reason := former.field("slave_repl_fault_reason"); !strings.Contains(reason, "no space left") || !strings.Contains(reason, replication.DiscardedCopies) ||
			former.field("slave_repl_fault") != "1" || former.field("slave_priority") != "0" {
			t.Errorf("INFO: %s", former.c.do("info", "replication"))
		}
		former.c.want(bulk("unreplicated"), "get", "k")
		want := 0
		if freeSpace {
			former.disk.Drop(full)
			want = 1
		} else {
			former.c.want("+OK\r\n", "config", "set", replication.DiscardedCopies, "0")
		}
		former.awaitSync(primary)
		former.c.want(bulk("replicated"), "get", "k")
		if copies := former.copies(); len(copies) != want || former.e.repl.Replica.Fault() != "" || former.field("slave_priority") != "100" {
			t.Errorf("copies %q, INFO: %s", copies, former.c.do("info", "replication"))
		}
	}
}

func TestOnlyTheNewestDiscardedCopiesAreKept(t *testing.T) {
	n := newReplNode(t)
	leftover := filepath.Join(n.set.Get("dir"), "temp-1-"+filepath.Base(n.e.data.OwnFile(replication.DiscardedName))+"-0001-x.rdb")
	if err := os.WriteFile(leftover, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var saved []string
	for i := range 4 {
		n.c.want("+OK\r\n", "set", "k", strconv.Itoa(i))
		name, err := n.e.repl.SaveDiscarded(2)
		if err != nil {
			t.Fatal(err)
		}
		saved = append(saved, name)
	}
	if copies := n.copies(); !slices.Equal(copies, saved[2:]) {
		t.Errorf("kept %q of %q", copies, saved)
	}
	n.manage(true)
	n.e.repl.Replica.FindDiscarded()
	if got := n.field("repl_discarded_file"); got != saved[3] || valueIn(t, got, "k") != bulk("3") {
		t.Errorf("after a restart INFO shows %q", got)
	}
}
