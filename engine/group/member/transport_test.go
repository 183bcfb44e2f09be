// The transport is compatible with raft.NetworkTransport in both directions: a group has both kinds during an upgrade.

package member

import (
	"bytes"
	"errors"
	"io"
	"net"
	"reflect"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// layer adapts a plain listener to raft.NetworkTransport.
type layer struct{ net.Listener }

func (layer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", string(to), timeout)
}

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// ours is a transport without a member.
func ours(t *testing.T) *transport {
	l, quit := listen(t), make(chan struct{})
	t.Cleanup(func() { close(quit) })
	o := newTransport(layer{}.Dial, func() raft.ServerAddress { return raft.ServerAddress(l.Addr().String()) }, quit)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				_ = o.serve(conn)
			}()
		}
	}()
	return o
}

type side interface {
	raft.Transport
	raft.WithPreVote
}

func TestTransportIsCompatibleWithNetworkTransport(t *testing.T) {
	theirs := raft.NewNetworkTransport(layer{listen(t)}, 2, time.Minute, io.Discard)
	t.Cleanup(func() { _ = theirs.Close() })
	for name, pair := range map[string][2]side{"ours asks": {ours(t), theirs}, "theirs asks": {theirs, ours(t)}, "both ours": {ours(t), ours(t)}} {
		t.Run(name, func(t *testing.T) { converse(t, pair[0], pair[1]) })
	}
}

// converse sends every kind of request from one side to the other.
func converse(t *testing.T, from, to side) {
	about := raft.RPCHeader{ProtocolVersion: 3, ID: []byte("one"), Addr: []byte("one@there")}
	at := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
	entries := &raft.AppendEntriesRequest{RPCHeader: about, Term: 7, PrevLogEntry: 5, PrevLogTerm: 6, LeaderCommitIndex: 4, Entries: []*raft.Log{
		{Index: 6, Term: 7, Type: raft.LogCommand, Data: bytes.Repeat([]byte("data"), 100_000), AppendedAt: at}, {Index: 7, Term: 7, Type: raft.LogNoop, Extensions: []byte{1}, AppendedAt: at}}}
	sign := &raft.AppendEntriesRequest{RPCHeader: about, Term: 7, Leader: []byte("one@there")}
	vote := &raft.RequestVoteRequest{RPCHeader: about, Term: 8, LastLogIndex: 7, LastLogTerm: 7, LeadershipTransfer: true}
	before := &raft.RequestPreVoteRequest{RPCHeader: about, Term: 8, LastLogIndex: 7, LastLogTerm: 7}
	now := &raft.TimeoutNowRequest{RPCHeader: about}
	state := bytes.Repeat([]byte("a state"), 50_000)
	snapshot := &raft.InstallSnapshotRequest{RPCHeader: about, Term: 8, LastLogIndex: 9, Configuration: []byte("who"), Size: int64(len(state))}

	heartbeatHandler := make(chan raft.RPC, 1)
	to.SetHeartbeatHandler(func(q raft.RPC) { heartbeatHandler <- q })
	id, address := raft.ServerID("two"), to.LocalAddr()
	for _, c := range []struct {
		request, reply, got any
		ask                 func(reply any) error
	}{
		{entries, &raft.AppendEntriesResponse{RPCHeader: about, Term: 7, LastLog: 7, Success: true}, &raft.AppendEntriesResponse{}, func(r any) error {
			return from.AppendEntries(id, address, entries, r.(*raft.AppendEntriesResponse))
		}},
		{sign, &raft.AppendEntriesResponse{RPCHeader: about, Term: 9, NoRetryBackoff: true}, &raft.AppendEntriesResponse{}, func(r any) error {
			return from.AppendEntries(id, address, sign, r.(*raft.AppendEntriesResponse))
		}},
		{vote, &raft.RequestVoteResponse{RPCHeader: about, Term: 8, Granted: true}, &raft.RequestVoteResponse{}, func(r any) error {
			return from.RequestVote(id, address, vote, r.(*raft.RequestVoteResponse))
		}},
		{before, &raft.RequestPreVoteResponse{RPCHeader: about, Term: 8, Granted: true}, &raft.RequestPreVoteResponse{}, func(r any) error {
			return from.RequestPreVote(id, address, before, r.(*raft.RequestPreVoteResponse))
		}},
		{now, &raft.TimeoutNowResponse{RPCHeader: about}, &raft.TimeoutNowResponse{}, func(r any) error {
			return from.TimeoutNow(id, address, now, r.(*raft.TimeoutNowResponse))
		}},
		{snapshot, &raft.InstallSnapshotResponse{RPCHeader: about, Term: 8, Success: true}, &raft.InstallSnapshotResponse{}, func(r any) error {
			return from.InstallSnapshot(id, address, snapshot, r.(*raft.InstallSnapshotResponse), bytes.NewReader(state))
		}},
	} {
		for _, refusal := range []error{nil, errors.New("not 100%s now")} {
			asked := make(chan error, 1)
			go func() { asked <- c.ask(c.got) }()
			var q raft.RPC
			select {
			case q = <-to.Consumer():
				if c.request == sign {
					t.Error("a sign of life waits behind other requests")
				}
			case q = <-heartbeatHandler:
			case <-time.After(time.Minute):
				t.Fatalf("%T does not arrive", c.request)
			}
			if !reflect.DeepEqual(q.Command, c.request) {
				t.Errorf("%+v arrives as %+v", c.request, q.Command)
			}
			if q.Reader != nil {
				if got, err := io.ReadAll(q.Reader); err != nil || !bytes.Equal(got, state) {
					t.Errorf("%d bytes of a snapshot of %d arrive, %v", len(got), len(state), err)
				}
			}
			q.Respond(c.reply, refusal)
			if err := <-asked; (err == nil) != (refusal == nil) || err != nil && from != nil && err.Error() != refusal.Error() && name(from) == "ours" {
				t.Errorf("%T: %v instead of %v", c.request, err, refusal)
			}
			if !reflect.DeepEqual(c.got, c.reply) {
				t.Errorf("%T: the reply %+v arrives as %+v", c.request, c.reply, c.got)
			}
		}
	}
}

func name(s side) string {
	if _, is := s.(*transport); is {
		return "ours"
	}
	return "theirs"
}
