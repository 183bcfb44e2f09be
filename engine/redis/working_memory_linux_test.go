// Tests of large requests that wait for working memory before they are read.

package redis

import (
	"io"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestLargeRequestWaitsBeforeItIsRead(t *testing.T) {
	r := newRig(t, core.Options{MaxMemory: 64 << 20})
	address := r.listen()
	user, stalled, admin := dial(t, address), dial(t, address), dial(t, address)
	user.expect("+PONG\r\n", "ping")
	stalled.expect("+PONG\r\n", "ping")
	set, sent := request("set", "k", strings.Repeat("v", 8<<20)), make(chan struct{})
	release := r.exhaustBudget()
	go func() {
		defer close(sent)
		user.send("set", "k", strings.Repeat("v", 8<<20))
	}()
	r.awaitReason(admin, "working-memory")
	admin.expect(":0\r\n", "exists", "k")
	release()
	<-sent
	user.receive("+OK\r\n", "set")

	// A client that stops sending gives up its turn.
	if _, err := io.WriteString(stalled, set[:len(set)-10]); err != nil {
		t.Fatal(err)
	}
	user.expect("+OK\r\n", "set", "k", strings.Repeat("w", 8<<20))
	eventually(t, "nothing is reserved", func() bool { return r.e.shared.Working.Stats().Used == 0 })
	if _, err := io.WriteString(stalled, set[len(set)-10:]); err != nil {
		t.Fatal(err)
	}
	stalled.receive("+OK\r\n", "set")
}
