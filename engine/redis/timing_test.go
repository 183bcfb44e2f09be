// Tests of timing: every command is counted once, however the clock was read.

package redis

import (
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

func TestTimingCountsAll(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	in := strings.Repeat(request("get", "a"), 37) + request("set", "a", "b") + request("get", "a") + request("nosuch") + request("get") +
		request("keys", "*") + request("get", "a") + strings.Repeat(request("ping"), 16) + request("set", "a", "b")
	c.feed(in)
	for name, want := range map[string]int64{"get": 39, "set": 2, "keys": 1, "ping": 16} {
		got := r.e.totals(r.e.table.Find([]byte(name)).ID)
		times := uint64(0)
		for _, n := range got.times {
			times += n
		}
		if got.calls != want || int64(times) != want || got.nanos <= 0 {
			t.Errorf("%s: %d calls, %d times, %d ns; want %d", name, got.calls, times, got.nanos, want)
		}
	}
	if calls, _, _, _ := r.e.sums(); calls != 58 {
		t.Errorf("%d commands in all", calls)
	}
}

// TestTimingGoesOn: a request that follows another one is timed from that one's end.
func TestTimingGoesOn(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	get := c.e.table.Find([]byte("get")).ID
	c.feed(request("get", "a"))
	alone := c.e.totals(get).nanos
	c.worker.Ended -= time.Hour
	if c.feed(request("get", "a")); c.e.totals(get).nanos >= int64(time.Hour) {
		t.Error("a request that follows none was timed from an earlier one's end")
	}
	c.worker.Ended -= time.Hour
	c.worker.Follows = true
	if c.feed(request("get", "a")); c.e.totals(get).nanos < alone+int64(time.Hour) {
		t.Error("the clock was read again")
	}
}
