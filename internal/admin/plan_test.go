package admin

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/internal/client"
)

func TestBalance(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 2))
		nodes := make([]*client.Node, 2+r.IntN(6))
		for i := range nodes {
			nodes[i] = &client.Node{ID: fmt.Sprint(i), Primary: i < 2 || r.IntN(4) > 0}
		}
		for slot := range core.SlotCount {
			n := nodes[min(r.IntN(2), r.IntN(2))]
			n.Slots = append(n.Slots, slot)
		}
		leaving := ""
		if r.IntN(2) == 0 {
			leaving = "0"
		}
		owner := map[int]*client.Node{}
		for _, n := range nodes {
			for _, slot := range n.Slots {
				owner[slot] = n
			}
		}
		for _, s := range balance(nodes, leaving) {
			for _, slot := range s.slots {
				if owner[slot] != s.from {
					t.Fatalf("seed %d: slot %d moves from who does not have it", seed, slot)
				}
				owner[slot] = s.to
			}
		}
		count := map[*client.Node]int{}
		for _, n := range owner {
			count[n]++
		}
		least, most := core.SlotCount, 0
		for _, n := range nodes {
			if n.Primary && n.ID != leaving {
				least, most = min(least, count[n]), max(most, count[n])
			} else if count[n] > 0 {
				t.Errorf("seed %d: node %s keeps %d slots", seed, n.ID, count[n])
			}
		}
		if most-least > 1 {
			t.Errorf("seed %d: from %d to %d slots", seed, least, most)
		}
	}
	if got := strings.Join(ranges([]int{7, 1, 2, 3}), " "); got != "1 3 7 7" {
		t.Error(got)
	}
}
