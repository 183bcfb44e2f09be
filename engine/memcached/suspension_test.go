// Tests of the reasons that are reported for suspended connections.

package memcached

import (
	"bufio"
	"maps"
	"net"
	"strings"
	"sync"
	"testing"

	diskfaults "github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// suspendedClients returns the samples of the metric that are not zero.
func (n *node) suspendedClients() map[string]float64 {
	counts := map[string]float64{}
	n.e.Samples(func(s stat.Sample) {
		if s.Name == "suspended_clients" && s.Value != 0 {
			counts[s.Labels[0].Value] = s.Value
		}
	})
	return counts
}

func TestReasonsOfSuspension(t *testing.T) {
	n := newNode(t, "CACHESRV_TIER_DIR="+t.TempDir(), "CACHESRV_TIER_SIZE=1mb")
	n.lead()
	value := strings.Repeat("v", 1000)
	n.want("set k 0 0 1000\r\n"+value+"\r\n", "STORED\r\n")
	conn := n.dial()
	suspend := func(reason string) {
		t.Helper()
		say(t, conn, "get k\r\n")
		await(t, "the metric shows "+reason, func() bool { return maps.Equal(n.suspendedClients(), map[string]float64{reason: 1}) })
	}

	must(t, n.e.group.whilePaused(func() error {
		suspend("pause")
		if conns := n.ask("stats conns\r\n"); strings.Count(conns, ":suspended pause\r\n") != 1 {
			t.Error(conns)
		}
		return nil
	}))
	n.wantServed(conn)

	tx := n.e.store.NewTx()
	tx.Enter()
	tx.Exclusive(func() { suspend("lock") })
	tx.Leave()
	n.wantServed(conn)

	tx.Enter()
	tx.DemoteAll()
	tx.Leave()
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	defer release()
	n.tier.Add(&diskfaults.Rule{Op: diskfaults.Read, Wait: func() { <-released }})
	suspend("tier")
	release()
	n.wantServed(conn)
}

// wantServed reads the reply to a get of one item, after which no client is suspended.
func (n *node) wantServed(conn net.Conn) {
	n.t.Helper()
	replies := bufio.NewReader(conn)
	for _, want := range []string{"VALUE k ", "v", "END\r\n"} {
		if line, err := replies.ReadString('\n'); !strings.HasPrefix(line, want) {
			n.t.Fatalf("got %q, %v, want %q", line, err, want)
		}
	}
	if counts := n.suspendedClients(); len(counts) > 0 {
		n.t.Errorf("after the wait: %v", counts)
	}
}
