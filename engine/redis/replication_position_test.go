// A replica's position must describe the data that it has.

package redis

import (
	"bytes"
	"io"
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
)

func TestReplicaThatWasNeverSynchronizedSavesNoPosition(t *testing.T) {
	r := newRig(t, core.Options{})
	r.client().want("+OK\r\n", "replicaof", "127.0.0.1", "0")
	if o := (host{r.e}).Origin(); o.Known() {
		t.Errorf("its snapshots record %+v", o)
	}
}

// unstagedPair returns a primary, and a server with a key of its own that must discard its data before a full sync.
func unstagedPair(t *testing.T) (primary, replica *replNode) {
	primary, replica = newReplNode(t), newReplNodeWith(t, core.Options{Databases: 1025})
	if _, can := replica.store.Beside(0); can {
		t.Fatal("the replica can stage a full sync")
	}
	primary.c.want("+OK\r\n", "set", "k", "primary")
	replica.c.want("+OK\r\n", "set", "k", "own")
	replica.manage(true)
	return primary, replica
}

func TestFullSyncThatEndsBeforeItDiscardsKeepsTheData(t *testing.T) {
	primary, replica := unstagedPair(t)
	saving, proceed := make(chan struct{}), make(chan struct{})
	release := sync.OnceFunc(func() { close(proceed) })
	defer release()
	replica.disk.Add(&faults.Rule{Op: faults.Rename, Name: "discarded-*", Once: true, Wait: func() { close(saving); <-proceed }})
	replica.follow(primary)
	<-saving
	next, port := listenAsPrimary(t)
	replica.c.want("+OK\r\n", "replicaof", "127.0.0.1", port)
	release()
	accept(t, next) // a link starts when its predecessor has ended
	replica.c.want(bulk("own"), "get", "k")
}

// An append-only file records the log's position even then, and must look like a new one.
func TestFailedFullSyncLeavesNoOffsetOfTheDiscardedData(t *testing.T) {
	primary, replica := unstagedPair(t)
	relay, port := listenAsPrimary(t)
	replica.c.want("+OK\r\n", "replicaof", "127.0.0.1", port)
	relayUntilSnapshot(t, accept(t, relay), primary.port)
	accept(t, relay) // the next attempt
	replica.c.want("$-1\r\n", "get", "k")
	if end, o := replica.e.repl.Changes.End(), (host{replica.e}).Origin(); end != 0 || o.Known() {
		t.Errorf("offset %d, snapshots record %+v", end, o)
	}
}

// listenAsPrimary returns a listener that the test answers itself.
func listenAsPrimary(t *testing.T) (l *net.TCPListener, port string) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l, strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
}

func accept(t *testing.T, l *net.TCPListener) net.Conn {
	t.Helper()
	_ = l.SetDeadline(time.Now().Add(time.Minute))
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// relayUntilSnapshot connects a replica to a primary, and hangs up when the snapshot has begun.
func relayUntilSnapshot(t *testing.T, replica net.Conn, port string) {
	defer replica.Close()
	primary, err := net.Dial("tcp", "127.0.0.1:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer primary.Close()
	go func() { _, _ = io.Copy(primary, replica) }()
	for sent := new(bytes.Buffer); !bytes.HasSuffix(sent.Bytes(), []byte("REDIS")); {
		if _, err := io.CopyN(io.MultiWriter(replica, sent), primary, 1); err != nil {
			t.Fatalf("%v after %q", err, sent)
		}
	}
}
