// Large values that are sent from the store.

package redis

import (
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
)

// largeValue returns about 200 KB that differ for each seed and at each position.
func largeValue(seed string) string {
	var b strings.Builder
	for i := 0; b.Len() < 200<<10; i++ {
		b.WriteString(seed + strconv.Itoa(i) + "...............................")
	}
	return b.String()
}

func (w *wire) pipeline(requests ...string) {
	w.t.Helper()
	if _, err := io.WriteString(w, strings.Join(requests, "")); err != nil {
		w.t.Fatal(err)
	}
}

func TestLargeRepliesAmongOthers(t *testing.T) {
	w, v := dial(t, newRig(t, core.Options{}).listen()), largeValue("a")
	w.expect("+OK\r\n", "SET", "k", v)
	w.expect(":1\r\n", "HSET", "h", "f", v)
	get := request("GET", "k")
	w.pipeline(request("PING"), get, request("INCR", "k"), request("HGET", "h", "f"), request("GETRANGE", "k", "1", "-1"), get)
	w.expect("+PONG\r\n" + bulk(v) + "-ERR value is not an integer or out of range\r\n" + bulk(v) + bulk(v[1:]) + bulk(v))
	w.pipeline(request("CLIENT", "REPLY", "SKIP"), get, request("CLIENT", "REPLY", "OFF"), get, request("CLIENT", "REPLY", "ON"))
	w.expect("+OK\r\n")
	w.pipeline(request("MULTI"), get, get, request("EXEC"))
	w.expect("+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n" + bulk(v) + bulk(v))
	w.expect(bulk(v[:3]), "EVAL", "return redis.call('GET', KEYS[1]):sub(1, 3)", "1", "k")
}

// A reply that waits for a slow reader keeps the value as it was, whatever happens to the item and its block.
func TestLargeReplyOutlivesItsItem(t *testing.T) {
	r := newRig(t, core.Options{Policy: "allkeys-lru"})
	address, old, other := r.listen(), largeValue("a"), largeValue("b")
	writer := dial(t, address)
	for _, change := range []func(){
		func() { writer.expect("+OK\r\n", "SET", "k", other) },
		func() { writer.expect(":"+strconv.Itoa(len(other))+"\r\n", "SETRANGE", "k", "0", other) },
		func() { writer.expect(":1\r\n", "DEL", "k") },
		func() { // eviction
			r.store.SetMaxMemory(1)
			tx := r.store.NewTx()
			tx.Enter()
			tx.Trim()
			tx.Leave()
			r.store.SetMaxMemory(0)
			writer.expect(":0\r\n", "EXISTS", "k")
		},
	} {
		writer.expect("+OK\r\n", "SET", "k", old)
		slow := dial(t, address)
		slow.expect("+PONG\r\n", "PING")
		conn, gets := slow.serverSide(r), 0
		for end := time.Now().Add(longestWait); conn.Stats().OutPending == 0; gets++ { // until the socket is full
			slow.pipeline(request("GET", "k"))
			for s := conn.Stats(); s.BytesOut+int64(s.OutPending) < int64((gets+1)*len(bulk(old))); s = conn.Stats() {
				if time.Now().After(end) {
					t.Fatal("no reply to GET")
				}
				time.Sleep(100 * time.Microsecond)
			}
		}
		change()
		writer.expect("+OK\r\n", "SET", "j", other) // may take over the block
		for range gets {
			slow.expect(bulk(old))
		}
	}
}

// A large reply must not take the acknowledgement of an earlier write past the reply barrier.
func TestLargeReplyWaitsBehindAnUnsyncedWrite(t *testing.T) {
	l := mustStart(t, t.TempDir(), "appendfsync", "always")
	c, v := dial(t, l.address), largeValue("a")
	c.expect("+OK\r\n", "SET", "k", v)
	conn, entered := c.serverSide(l.rig), make(chan struct{})
	gate, open := latch(t)
	l.disk.Add(&faults.Rule{Op: faults.Sync, Once: true, Wait: func() { close(entered); <-gate }})
	c.pipeline(request("SET", "slow", "1"), request("GET", "k"))
	receive(t, "the Sync", entered)
	if sent := conn.Stats().BytesOut; sent > int64(len(v)/20) {
		t.Errorf("%d bytes were sent before the write was synced", sent)
	}
	open()
	c.expect("+OK\r\n" + bulk(v))
}
