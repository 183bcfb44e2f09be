// Module types are replicated only to replicas that have shown support for them.

//go:build linux

package redis

import (
	"errors"
	"io"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// fullSyncAs connects a replica with a capability, which loads whatever it gets.
func fullSyncAs(t *testing.T, primary *replNode, port, capability string) *wire {
	t.Helper()
	w := dial(t, "127.0.0.1:"+primary.port)
	w.expect("+OK\r\n", "replconf", "listening-port", port, "capa", capability)
	w.send("sync")
	size, err := strconv.Atoi(strings.Trim(w.head(), "$\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.r.Discard(size); err != nil {
		t.Fatal(err)
	}
	w.send("replconf", "ack", "0")
	return w
}

// receives reports whether a line arrives before the primary closes the connection.
func receives(t *testing.T, w *wire, want string) bool {
	t.Helper()
	for {
		line, err := w.r.ReadString('\n')
		switch {
		case line == want+"\r\n":
			return true
		case errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET):
			return false
		case err != nil:
			t.Fatal(err)
		}
	}
}

func TestModuleWritesNeedAFullSyncWithTheirType(t *testing.T) {
	for name, capability := range map[string]string{"Redis": "psync2", "earlier release": "rdb12"} {
		t.Run(name, func(t *testing.T) {
			primary := newReplNode(t)
			w := fullSyncAs(t, primary, "1", capability)
			primary.c.must("JSON.SET", "k", "$", "1")
			if receives(t, w, "JSON.SET") {
				t.Fatal("the first JSON write was sent")
			}

			primary.c.must("DEL", "k")
			w = fullSyncAs(t, primary, "1", capability)
			primary.c.must("JSON.SET", "k", "$", "2")
			if receives(t, w, "JSON.SET") {
				t.Fatal("a JSON write was sent after a full sync without documents")
			}

			w = fullSyncAs(t, primary, "1", capability)
			primary.c.must("JSON.SET", "k", "$", "3")
			if !receives(t, w, "JSON.SET") {
				t.Fatal("a JSON write was withheld after a full sync with a document")
			}
			primary.c.must("CF.ADD", "f", "x")
			if receives(t, w, "CF.RESERVE") {
				t.Fatal("a document was taken as proof of another module")
			}
		})
	}
}

func TestBloomFormatsAreProvenSeparately(t *testing.T) {
	for format, other := range map[string]string{"redis": "valkey", "valkey": "redis"} {
		primary := newReplNode(t)
		primary.c.must("CONFIG", "SET", "bf-format", format)
		primary.c.must("BF.ADD", "first", "x")
		w := fullSyncAs(t, primary, "1", "psync2")
		primary.c.must("BF.ADD", "second", "SEED")
		primary.c.must("BF.RESERVE", "third", "0.1", "10")
		primary.c.must("BF.INSERT", "first", "CAPACITY", "5", "ITEMS", "y")
		primary.c.must("BF.INSERT", "first", "TIGHTENING", "0.5", "ITEMS", "same format")
		if !receives(t, w, "same format") {
			t.Errorf("a replica that has loaded a %s filter does not get writes to such filters", format)
		}
		primary.c.must("CONFIG", "SET", "bf-format", other)
		primary.c.must("BF.ADD", "fourth", "other format")
		if receives(t, w, "other format") {
			t.Errorf("a %s filter was taken as proof of the %s format", format, other)
		}
	}
}

func TestModuleWritesCostNoFullSyncOfACurrentReplica(t *testing.T) {
	primary, replica := newReplNode(t), newReplNode(t)
	replica.follow(primary)
	replica.awaitSync(primary)
	primary.c.must("JSON.SET", "k", "$", "1")
	wantSameData(t, primary, replica)
	if n := primary.e.repl.Primary.Stats.Full.Load(); n != 1 {
		t.Errorf("%d full syncs, want 1", n)
	}
}
