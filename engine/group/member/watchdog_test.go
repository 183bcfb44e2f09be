// A Raft cluster whose leader's disk hangs.

package member

import (
	"io"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// hanging is a log whose writes block while it is held.
type hanging struct {
	*raft.InmemStore
	held atomic.Pointer[chan struct{}]
}

func (h *hanging) StoreLogs(entries []*raft.Log) error {
	if wait := h.held.Load(); wait != nil {
		<-*wait
	}
	return h.InmemStore.StoreLogs(entries)
}

// texts is a state machine that counts the applied entries.
type texts struct{ n atomic.Int64 }

func (s *texts) Apply(*raft.Log) any                 { return s.n.Add(1) }
func (s *texts) Snapshot() (raft.FSMSnapshot, error) { return nil, io.EOF }
func (s *texts) Restore(r io.ReadCloser) error       { return r.Close() }

func TestALeaderWhoseDiskHangs(t *testing.T) {
	var nodes [3]*raft.Raft
	var logs [3]*hanging
	var all raft.Configuration
	var wires [3]*raft.InmemTransport
	for i := range nodes {
		_, wires[i] = raft.NewInmemTransport("")
		all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(strconv.Itoa(i)), Address: wires[i].LocalAddr()})
	}
	for i := range nodes {
		for _, o := range wires {
			wires[i].Connect(o.LocalAddr(), o)
		}
		c := raft.DefaultConfig()
		c.LocalID, c.Logger = all.Servers[i].ID, hclog.NewNullLogger()
		c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout, c.CommitTimeout = 200*time.Millisecond, 200*time.Millisecond, 100*time.Millisecond, 10*time.Millisecond
		logs[i] = &hanging{InmemStore: raft.NewInmemStore()}
		guarded := &watched{LogStore: logs[i], most: 200 * time.Millisecond, log: hclog.NewNullLogger()}
		stable, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		if err := raft.BootstrapCluster(c, guarded, stable, snapshots, wires[i], all); err != nil {
			t.Fatal(err)
		}
		n, err := raft.NewRaft(c, &texts{}, guarded, stable, snapshots, wires[i])
		if err != nil {
			t.Fatal(err)
		}
		nodes[i] = n
		t.Cleanup(func() { _ = n.Shutdown().Error() })
	}
	// lead waits until a node other than but has committed an entry.
	lead := func(but int) int {
		for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Millisecond) {
			for i, n := range nodes {
				if i != but && n.State() == raft.Leader && n.Apply([]byte("x"), time.Second).Error() == nil {
					return i
				}
			}
		}
		t.Fatal("nobody leads")
		return 0
	}
	first := lead(-1)
	wait := make(chan struct{})
	logs[first].held.Store(&wait)
	if err := nodes[first].Apply([]byte("lost"), time.Second).Error(); err == nil {
		t.Error("an entry was taken that the disk does not have")
	}
	second := lead(first)
	logs[first].held.Store(nil)
	close(wait)
	last := nodes[second].LastIndex()
	for end := time.Now().Add(time.Minute); nodes[first].AppliedIndex() < last; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("the first leader has %d of %d entries when its disk answers again", nodes[first].AppliedIndex(), last)
		}
	}
}
