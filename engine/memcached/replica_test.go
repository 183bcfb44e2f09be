// Replication across the loss and return of the primary.

package memcached

import (
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
)

// acceptReplica accepts a replica and runs the handshake up to PSYNC, which it leaves unanswered.
func acceptReplica(t *testing.T, socket net.Listener) net.Conn {
	t.Helper()
	conn, err := socket.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	in, buf := make([]byte, 0, 4096), make([]byte, 4096)
	for {
		n, err := conn.Read(buf)
		if err != nil {
			t.Fatal(err)
		}
		for in = append(in, buf[:n]...); ; {
			words, used, err := changelog.CutCommand(in, nil)
			if err != nil {
				t.Fatal(err)
			}
			if used == 0 {
				break
			}
			if string(words[0]) == "PSYNC" {
				return conn
			}
			in = in[used:]
			say(t, conn, "+OK\r\n")
		}
	}
}

func say(t *testing.T, conn net.Conn, text string) {
	t.Helper()
	if _, err := conn.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
}

// Client writes during an outage of the primary are kept, even if the primary is just reconnecting.
func TestClientsTakeOverBeforeThePrimaryIsBack(t *testing.T) {
	r := newRig(t)
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	host, port, _ := net.SplitHostPort(socket.Addr().String())
	r.e.follow(host, port, false)
	replica := r.e.replica.Load()

	id, mark := strings.Repeat("1", 40), strings.Repeat("m", 40)
	item := changelog.AppendCommand(nil, [][]byte{wordItem, []byte("k"), []byte("0"), []byte("0"), []byte("7"), []byte("0"), []byte("old")})
	conn := acceptReplica(t, socket)
	say(t, conn, "+FULLRESYNC "+id+" 0\r\n$EOF:"+mark+"\r\n"+string(item)+mark)
	for end := time.Now().Add(time.Minute); !replica.up.Load(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the replica does not follow")
		}
	}
	_ = conn.Close()

	conn = acceptReplica(t, socket)
	c := r.client()
	if got := c.send("set k 0 0 3\r\nnew\r\n"); got != "STORED\r\n" {
		t.Fatalf("%q", got)
	}
	say(t, conn, "+CONTINUE\r\n")
	select {
	case <-replica.ended:
	case <-time.After(time.Minute):
		t.Fatal("it still follows the primary")
	}
	if got := c.send("get k\r\n"); got != "VALUE k 0 3\r\nnew\r\nEND\r\n" {
		t.Errorf("%q", got)
	}
}

// STATS runs inside the store, and must not deadlock with the first replica, which waits for the exclusive lock.
func TestStatsWhileAReplicaConnects(t *testing.T) {
	r := newRig(t)
	replicas := &r.e.replicas
	tx := r.store.NewTx()
	tx.Enter()
	joined := make(chan bool)
	go func() { joined <- replicas.join(nil) }()
	for replicas.journalMu.TryLock() {
		replicas.journalMu.Unlock()
		runtime.Gosched()
	}
	for replicas.connected() == 0 {
		runtime.Gosched()
	}
	tx.Leave()
	if !<-joined {
		t.Error("the replica was not let in")
	}
	replicas.leave(nil)
}

// A replica that switches primaries reports the new one at once, and never reports itself as a primary.
func TestSwitchingPrimariesNeverReportsThePrimaryRole(t *testing.T) {
	r := newRig(t)
	until := func(what string, f func() bool) {
		t.Helper()
		for end := time.Now().Add(time.Minute); !f(); time.Sleep(time.Millisecond) {
			if time.Now().After(end) {
				t.Fatal("in vain: " + what)
			}
		}
	}
	var orders, said [2]string
	for i := range orders {
		socket, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer socket.Close()
		_, orders[i], _ = net.SplitHostPort(socket.Addr().String())
		said[i] = "role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:" + orders[i] + "\r\n"
	}
	r.e.replicaOf("127.0.0.1", orders[0])
	until("it follows", func() bool { return r.e.replica.Load().follows() })
	first := r.e.replica.Load()
	r.e.replicas.journalMu.Lock() // delays the disconnection of its own replicas
	r.e.replicaOf("127.0.0.1", orders[1])
	until("the first link has ended", func() bool { return !first.follows() })
	if got := r.e.replicationInfo(); !strings.HasPrefix(got, said[1]) {
		t.Errorf("on the way: %q", got)
	}
	r.e.replicas.journalMu.Unlock()
	until("it follows the other one", func() bool { return r.e.replica.Load() != first })
	if got := r.e.replicationInfo(); !strings.HasPrefix(got, said[1]) {
		t.Errorf("then: %q", got)
	}
	r.e.replicaOf("", "")
	until("it is a primary", func() bool { return strings.HasPrefix(r.e.replicationInfo(), "role:master\r\n") })
}
