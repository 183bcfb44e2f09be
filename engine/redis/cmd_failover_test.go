package redis

import (
	"net"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// TestNoGetAckDuringRoleChange: a GETACK for WAIT beyond the next primary's offset would force this server into a full
// sync, and one inside a primary's stream would shift its offsets.
func TestNoGetAckDuringRoleChange(t *testing.T) {
	primary, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer primary.Close()
	r := newRig(t, core.Options{})
	e, c := r.e, r.client()
	e.repl.ExpectReplicas()
	asks := func() bool {
		end := e.repl.Changes.End()
		e.repl.Primary.RequestAcks(end)
		return e.repl.Changes.End() != end
	}
	c.want("+OK\r\n", "set", "k", "v")
	if !asks() {
		t.Fatal("replicas are not asked what they have")
	}
	e.repl.SendFinalGetAck()
	if asks() {
		t.Error("they are asked behind the last question")
	}
	if err := e.repl.Replica.ReplicateFrom("127.0.0.1", primary.Addr().(*net.TCPAddr).Port, false, nil); err != nil {
		t.Fatal(err)
	}
	e.repl.Changes.Hush(changelog.HandingOver, false)
	if asks() {
		t.Error("they are asked in the stream of a primary")
	}
	if err := e.repl.Replica.Promote(); err != nil {
		t.Fatal(err)
	}
	if !asks() {
		t.Error("they are not asked any more")
	}
}

// TestNoHeartbeatWithoutALease: a member that has stalled may have been replaced. One PING beyond its successor's
// offset would force it into a full sync.
func TestNoHeartbeatWithoutALease(t *testing.T) {
	e := newRig(t, core.Options{}).e
	e.repl.ExpectReplicas()
	e.repl.Group.Leases.Store(true)
	for _, leased := range []bool{true, false} {
		until := time.Time{}
		if leased {
			until = time.Now().Add(time.Hour)
		}
		e.repl.Group.Lease(until)
		if e.repl.Changes.Say([]byte("PING")) != leased {
			t.Errorf("leased: %v, and the opposite is done", leased)
		}
	}
}
