package member

import (
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// A member's new address is kept if it times out there, and forgotten if it is not there.
func TestSlowMembersAreNotForgotten(t *testing.T) {
	r := newRig(t)
	m := r.add(r.options(true))
	r.until("it leads", m.consensus.leads)
	l, err := net.Listen("tcp", "127.0.0.1:0") // never responds
	if err != nil {
		t.Fatal(err)
	}
	at, before := l.Addr().String(), control(&m.o.Member)
	m.met.note("other", at)
	look := func() {
		if conn, err := m.consensus.wire.dial(raft.ServerAddress("other@"+before), 50*time.Millisecond); err == nil {
			_ = conn.Close()
			t.Error("a member is found that there is not")
		}
	}
	if look(); m.met.find("other", before) != at {
		t.Error("the place of a slow member is forgotten")
	}
	_ = l.Close()
	if look(); m.met.find("other", before) != before {
		t.Error("a member is looked for where nobody is")
	}
}
