// Large values that are sent from the store.

package redis

import (
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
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
	r := newRig(t, core.Options{})
	address, old, other := r.listen(), largeValue("a"), largeValue("b")
	writer := dial(t, address)
	for _, change := range [][]string{{"SET", "k", other}, {"SETRANGE", "k", "0", other}, {"DEL", "k"}} {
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
		writer.pipeline(request(change...))
		if line, err := writer.r.ReadString('\n'); err != nil || line[0] == '-' {
			t.Fatal(change[0], line, err)
		}
		writer.expect("+OK\r\n", "SET", "j", other) // may take over the block
		for range gets {
			slow.expect(bulk(old))
		}
	}
}
