// Tests of maxmemory-wait over real connections.

package redis

import (
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestWriteWaitsForHigherLimit(t *testing.T) {
	const mb = 1 << 20
	value := strings.Repeat("x", 1000)
	for name, test := range map[string]struct {
		limit         int64 // above the usage
		sent, replies string
	}{
		"command":     {mb, request("set", "k", value), "+OK\r\n"},
		"transaction": {mb, request("multi") + request("set", "k", value) + request("exec"), "+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n"},
		"script":      {mb, request("eval", "return redis.call('set', KEYS[1], ARGV[1])", "1", "k", value), "+OK\r\n"},
		"copy":        {3 * mb, request("copy", "big", "k"), ":1\r\n"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, core.Options{})
			address := r.listen()
			me, watcher, writer := dial(t, address), dial(t, address), dial(t, address)
			me.expect(":4194304\r\n", "setrange", "big", strconv.Itoa(4*mb-1), "x")
			r.store.SetMaxMemory(r.store.Memory().Used + test.limit)
			me.expect("+OK\r\n", "config", "set", "maxmemory-wait", "1000000")
			watcher.expect("+OK\r\n", "cachesrv", "watch-memory")
			io.WriteString(writer, test.sent+request("exists", "k"))
			watcher.expect(":")
			me.expect(":0\r\n", "exists", "k")
			me.expect(":0\r\n", "del", "other") // what frees memory does not wait
			r.store.SetMaxMemory(100 * mb)
			writer.expect(test.replies + ":1\r\n")
		})
	}
}

func TestWaitForMemoryEnds(t *testing.T) {
	r := newRig(t, core.Options{})
	r.store.SetMaxMemory(20 << 20)
	me := dial(t, r.listen())
	me.expect("+OK\r\n", "config", "set", "maxmemory-wait", "30")
	me.expect("-OOM ", "setrange", "k", "50000000", "x")
}
