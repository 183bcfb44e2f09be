// Invalidation and key events that any node applies to the whole cluster.

package cluster

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestInvalidation(t *testing.T) {
	s := newTrio(t)
	tell(t, s.nodes[0], "CACHESRV", "EVENTS", "SET", "log", "PREFIX", "k")
	const keys = 40
	for i := range keys {
		key := fmt.Sprint("k", i)
		if err := s.c.Eval(t.Context(), "redis.call('SET', KEYS[1], 1) return redis.call('CACHESRV', 'TAG', KEYS[1], ARGV[1])", []string{key}, i%2).Err(); err != nil {
			t.Fatal(err)
		}
	}
	// k3 is in slot 4576, and takes its tag along when it migrates key by key.
	tell(t, s.nodes[1], "CLUSTER", "SETSLOT", 4576, "IMPORTING", s.ids[0])
	tell(t, s.nodes[0], "CLUSTER", "SETSLOT", 4576, "MIGRATING", s.ids[1])
	host, port, _ := net.SplitHostPort(s.nodes[1].Addr)
	if got := tell(t, s.nodes[0], "MIGRATE", host, port, "k3", 0, harness.Patience.Milliseconds()); got != "OK" {
		t.Fatal("MIGRATE: ", got)
	}
	for _, i := range []int{1, 0, 2} {
		tell(t, s.nodes[i], "CLUSTER", "SETSLOT", 4576, "NODE", s.ids[1])
	}
	s.well()
	if got := tell(t, s.nodes[1], "CACHESRV", "INVALIDATE", "1"); got != "20" {
		t.Errorf("%s keys were invalidated", got)
	}
	tell(t, s.nodes[2], "CACHESRV", "INVALIDATE-PREFIX", "k")
	harness.Eventually(t, harness.Patience, "each key has an event on its shard", func() (bool, string) {
		total := int64(0)
		for _, n := range s.nodes {
			stream := strings.Fields(tell(t, n, "CACHESRV", "EVENTS", "LIST"))[3]
			total += s.c.XLen(t.Context(), stream).Val()
		}
		return total == keys, fmt.Sprint(total)
	})
}
