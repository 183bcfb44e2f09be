package admin

import (
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/internal/client"
)

// TestKeepShares: slots that were given out before stay where they are if they make a cluster of these servers, and only then.
func TestKeepShares(t *testing.T) {
	span := func(from, to int) (slots []int) {
		for ; from <= to; from++ {
			slots = append(slots, from)
		}
		return slots
	}
	const last = core.SlotCount - 1
	for name, c := range map[string]struct {
		has  [2][]int
		keep bool
	}{
		"other shares":                           {[2][]int{span(0, 99), span(100, last)}, true},
		"one has them all":                       {[2][]int{span(0, last), nil}, false},
		"some are missing":                       {[2][]int{span(0, 99), span(101, last)}, false},
		"one is there twice, another not at all": {[2][]int{span(0, 100), span(100, last-1)}, false},
		"none has any":                           {},
	} {
		members, err := planMembers([]string{"127.0.0.1:1", "127.0.0.1:2"}, 0)
		if err != nil {
			t.Fatal(err)
		}
		var planned [2][]int
		for i, l := range members {
			planned[i], l.self = l.slots, &client.Node{Slots: c.has[i]}
		}
		keepShares(members)
		want := planned
		if c.keep {
			want = c.has
		}
		for i, l := range members {
			if !slices.Equal(l.slots, want[i]) {
				t.Errorf("%s: server %d gets %d slots, not %d", name, i, len(l.slots), len(want[i]))
			}
		}
	}
}

// The first shard has failed over before the second got its replica.
func TestKeepRoles(t *testing.T) {
	members, err := planMembers([]string{"h:1", "h:2", "h:3", "h:4"}, 1)
	if err != nil {
		t.Fatal(err)
	}
	nodes := []*client.Node{{ID: "1", PrimaryID: "3"}, {ID: "2", Primary: true, Slots: members[1].slots}, {ID: "3", Primary: true, Slots: members[0].slots}}
	for i, n := range nodes {
		members[i].self, members[i].known = n, nodes
	}
	members[3].self = &client.Node{ID: "4", Primary: true}
	keepRoles(members)
	for i, want := range []*member{members[2], nil, nil, members[1]} {
		if l := members[i]; l.primary != want || !l.fits(members[0]) {
			t.Errorf("%s: %+v", l.address, l)
		}
	}
}
