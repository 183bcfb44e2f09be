package member

import (
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestAppendToAFollowerWithEntriesAfterItsSnapshot(t *testing.T) {
	entries := func(from, to, term uint64) (list []*raft.Log) {
		for i := from; i <= to; i++ {
			list = append(list, &raft.Log{Index: i, Term: term, Type: raft.LogNoop})
		}
		return list
	}
	at, listener := raft.NewInmemTransport("")
	_, leader := raft.NewInmemTransport("")
	leader.Connect(at, listener)
	logs, snapshots, conf := raft.NewInmemStore(), raft.NewInmemSnapshotStore(), raft.DefaultConfig()
	conf.LocalID, conf.Logger, conf.NoSnapshotRestoreOnStart = "follower", hclog.NewNullLogger(), true
	if _, err := snapshots.Create(raft.SnapshotVersionMax, 5, 1, raft.Configuration{}, 0, listener); err != nil {
		t.Fatal(err)
	}
	if err := logs.StoreLogs(entries(6, 8, 1)); err != nil {
		t.Fatal(err)
	}
	follower, err := raft.NewRaft(conf, &raft.MockFSM{}, logs, logs, snapshots, listener)
	if err != nil {
		t.Fatal(err)
	}
	defer follower.Shutdown()

	for _, c := range []struct {
		term, last uint64
		accepted   bool
	}{{2, 8, false}, {1, 9, true}} {
		q := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, Addr: []byte("leader")},
			Term: 2, PrevLogEntry: 5, PrevLogTerm: 1, Entries: entries(6, 9, c.term)}
		var r raft.AppendEntriesResponse
		if err := appendOrAdvance(leader, "follower", at, q, &r); err != nil || r.Success != c.accepted || follower.LastIndex() != c.last {
			t.Errorf("entries of term %d: accepted %t, last index %d, %v", c.term, r.Success, follower.LastIndex(), err)
		}
	}
}
