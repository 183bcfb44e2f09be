// Tests of writes for which eviction cannot make room.

package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func TestWriteFromBelowTheLimitIsAdmitted(t *testing.T) {
	r := newRig(t, core.Options{Policy: "volatile-random"})
	w := dial3(t, r.listen())
	w.all("+OK\r\n+OK\r\n$1\r\nx\r\n", "client tracking on", "set cached x ex 500", "get cached")
	r.allSent()
	r.store.SetMaxMemory(r.store.Memory().Used + 50_000)
	w.all(":0\r\n"+gone("cached")+":1\r\n", "setbit bitmap 4000000 1", "getbit bitmap 4000000")
	w.expect("-"+command.ErrOOM.Error()+"\r\n", "set", "next", "x")
}

func TestOverdraftIsBounded(t *testing.T) {
	for _, c := range []struct {
		policy, line string
		admitted     bool
	}{
		{"volatile-lru", "setrange new 200000 x", true},
		{"volatile-lru", "copy old new", true},
		{"volatile-lru", "setrange new 2000000 x", false},
		{"allkeys-lru", "setrange new 2000000 x", false},
		{"noeviction", "setrange new 200000 x", false},
		{"noeviction", "copy old new", false},
	} {
		r := newRig(t, core.Options{Policy: c.policy})
		client := r.client()
		client.do("set", "old", strings.Repeat("x", 100_000))
		r.store.SetMaxMemory(r.store.Memory().Used + 50_000)
		if got := client.do(strings.Fields(c.line)...); strings.HasPrefix(got, "-OOM") == c.admitted {
			t.Errorf("%s, %s: %q", c.policy, c.line, got)
		}
		client.want(":1\r\n", "exists", "old")
	}
}
