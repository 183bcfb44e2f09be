package redis

import (
	"net"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// TestReplicaofInATransaction: commands after EXEC see the new role.
func TestReplicaofInATransaction(t *testing.T) {
	primary, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer primary.Close()
	_, port, _ := net.SplitHostPort(primary.Addr().String())
	c := newRig(t, core.Options{}).client()
	transaction := func(want string, orders ...[]string) {
		t.Helper()
		c.want("+OK\r\n", "multi")
		c.want("+QUEUED\r\n", "get", "k") // the role change has to wait for its lock
		for _, order := range orders {
			c.want("+QUEUED\r\n", order...)
		}
		c.do("exec")
		c.want(want, "set", "k", "v")
	}
	follow, lead := []string{"replicaof", "127.0.0.1", port}, []string{"replicaof", "no", "one"}
	transaction("-READONLY You can't write against a read only replica.\r\n", follow)
	transaction("+OK\r\n", lead)
	transaction("+OK\r\n", follow, lead)
	transaction("-READONLY You can't write against a read only replica.\r\n", follow, lead, follow)
}

// TestExecIsRedirected: a transaction that began on a primary is aborted if the server has become a replica, and the
// client is redirected.
func TestExecIsRedirected(t *testing.T) {
	primary, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer primary.Close()
	r := newRig(t, core.Options{})
	c := r.client()
	c.want("+OK\r\n", "client", "capa", "redirect")
	c.want("+OK\r\n", "multi")
	c.want("+QUEUED\r\n", "set", "k", "v")
	_, port, _ := net.SplitHostPort(primary.Addr().String())
	r.client().want("+OK\r\n", "replicaof", "127.0.0.1", port)
	c.want("-REDIRECT "+primary.Addr().String()+"\r\n", "exec")
	c.want("-ERR EXEC without MULTI\r\n", "exec")
}

// TestRoleIsReportedOnceEffective: a client that sees the primary role can write at once, and a replica that switches
// primaries never reports that role in between.
func TestRoleIsReportedOnceEffective(t *testing.T) {
	primary, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer primary.Close()
	port := primary.Addr().(*net.TCPAddr).Port
	r := newRig(t, core.Options{})
	c, f := r.client(), r.e.repl.Replica
	follow := func(host string) error { return f.ReplicateFrom(host, port, false, nil) }
	if err := follow("127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	for _, change := range []func() error{func() error { return follow("localhost") }, f.Promote} {
		f.Step.Lock() // simulates the applier at work
		changed := make(chan error, 1)
		go func() { changed <- change() }()
		eventually(t, "the link is to end", f.Switching)
		if got := c.do("info", "replication"); !strings.Contains(got, "role:slave\r\nmaster_host:127.0.0.1\r\n") {
			t.Errorf("while the role changes: %s", got)
		}
		if got := c.do("role"); !strings.Contains(got, "slave") {
			t.Errorf("while the role changes: %s", got)
		}
		f.Step.Unlock()
		if err := receive(t, "the change", changed); err != nil {
			t.Error(err)
		}
		if host, _, follows := f.PrimaryAddr(); follows && host != "localhost" {
			t.Errorf("it follows %s", host)
		}
		if !f.Following.Load() {
			break
		}
		if err := follow("127.0.0.1"); err != nil {
			t.Fatal(err)
		}
	}
	c.want("+OK\r\n", "set", "k", "v")
	if got := c.do("role"); !strings.Contains(got, "master") {
		t.Errorf("in the end: %s", got)
	}
}

// TestMemberWithoutRoleIsNotPrimary: a group member that cannot reach the others may never learn the primary, and
// clients that search for the primary must not mistake it for one.
func TestMemberWithoutRoleIsNotPrimary(t *testing.T) {
	r := newRig(t, core.Options{})
	c, f := r.client(), r.e.repl.Replica
	r.e.repl.Group.On = true
	f.Demote()
	c.want("*5\r\n$5\r\nslave\r\n$0\r\n\r\n:0\r\n$4\r\nnone\r\n:-1\r\n", "role")
	for _, command := range [][]string{{"info", "replication"}, {"hello"}} {
		if got := c.do(command...); strings.Contains(got, "master\r\n") {
			t.Errorf("%s: %s", command[0], got)
		}
	}
	if err := f.Promote(); err != nil {
		t.Fatal(err)
	}
	if got := c.do("info", "replication") + c.do("role"); !strings.Contains(got, "role:master\r\n") || !strings.Contains(got, "$6\r\nmaster\r\n") {
		t.Errorf("as the primary: %s", got)
	}
}

// A group's planned failover waits for a replica to catch up, which that cannot do without a link.
func TestSyncDuringAPlannedFailover(t *testing.T) {
	for group, want := range map[bool]string{false: "-NOMASTERLINK Can't SYNC while failing over", true: "+FULLRESYNC "} {
		r := newRig(t, core.Options{})
		r.setting("repl-diskless-sync-delay", "0")
		r.e.repl.Group.On = group
		r.e.repl.Primary.Failover.Begin()
		dial(t, r.listen()).expect(want, "psync", "?", "-1")
	}
}
