// Tests of the working memory for large values.

package memcached

import (
	"io"
	"strings"
	"testing"
)

func TestLargeValuesWaitForWorkingMemory(t *testing.T) {
	const size = 300_000
	for name, settings := range map[string][]string{
		"large items": {"CACHESRV_ITEM_SIZE_MAX=4mb"},
		"cold":        {"CACHESRV_TIER_DIR=" + t.TempDir(), "CACHESRV_TIER_SIZE=4mb"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, settings...)
			n.lead()
			value := strings.Repeat("v", size)
			n.want("set k 0 0 300000\r\n"+value+"\r\nset small 0 0 1\r\nx\r\n", "STORED\r\nSTORED\r\n")
			if n.e.store.Tiered() {
				tx := n.e.store.NewTx()
				tx.Enter()
				tx.DemoteAll()
				tx.Leave()
			}
			within, turn := n.e.working.New(), n.e.working.New()
			if !within.Grow(n.e.working.Size()) || !turn.Grow(1) {
				t.Fatal("the budget is in use")
			}
			conn, closed := n.dial(), n.dial()
			say(t, conn, "get small k small\r\n")
			say(t, closed, "mg k v\r\n")
			await(t, "both wait", func() bool { return n.suspendedClients()["working-memory"] == 2 })
			small := "VALUE small 0 1\r\nx\r\n"
			n.want("get small\r\n", small+"END\r\n")
			must(t, closed.Close())
			turn.Release()
			within.Release()
			want := small + "VALUE k 0 300000\r\n" + value + "\r\n" + small + "END\r\n"
			got := make([]byte, len(want))
			if _, err := io.ReadFull(conn, got); err != nil || string(got) != want {
				t.Errorf("%.100q, %v", got, err)
			}
			await(t, "the budget is free", func() bool { return strings.Contains(n.ask("stats\r\n"), "STAT working_memory_used 0\r\n") })
		})
	}
}
