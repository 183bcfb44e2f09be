// Tests of clients in WAIT and the cleanup of their waits.

package redis

import (
	"fmt"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// TestTimedOutWaitsDoNotLeak: without replicas nothing is ever acknowledged, but applications still call WAIT.
func TestTimedOutWaitsDoNotLeak(t *testing.T) {
	r := newBlockRig(t, core.Options{})
	waits := &r.e.ackWaits
	for range 100 {
		a := r.block("a", "wait 1 0")
		r.do("p", fmt.Sprint("client unblock ", a.conn.ID), ":1\r\n")
		r.got("a", ":0\r\n")
	}
	waits.mu.Lock()
	n, last := len(waits.list), waits.list[len(waits.list)-1]
	waits.mu.Unlock()
	if n > 10 {
		t.Errorf("one client after the other has waited, and %d waits are kept", n)
	}
	r.block("a", "blpop k 0")
	if last.end() {
		t.Error("a WAIT that is over has ended the client's next command")
	}
	r.do("p", "rpush k v", ":1\r\n")
	r.got("a", list("k", "v"))
}
