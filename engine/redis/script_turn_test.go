// Tests of scripts that compete for working memory.

//go:build linux

package redis

import (
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// A waiting script keeps what it has allocated, so others must not start beside it.
func TestScriptsDoNotStartWhileOneWaitsForMemory(t *testing.T) {
	r := newRig(t, core.Options{MaxMemory: 32 << 20})
	address := r.listen()
	large, later, admin := dial(t, address), dial(t, address), dial(t, address)
	b := &r.e.shared.Working
	turn := b.New()
	defer turn.Release()
	turn.GrowAtomic(2*b.Size(), func() bool { return false })

	large.send("eval", "for i = 1, 100000 do end return #string.rep('x', 4000000)", "0")
	eventually(t, "the first script waits", func() bool { return b.Stats().Waits > 0 })
	later.send("eval", "return 2", "0")
	r.awaitReason(admin, "working-memory")
	turn.Release()
	large.receive(":4000000\r\n", "the first script")
	later.receive(":2\r\n", "the second script")
}
