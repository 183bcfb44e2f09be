package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestReadNodes(t *testing.T) {
	const text = "aa 10.0.0.1:7000@17000,name myself,master - 0 0 3 connected 0-2 7 [9->-bb]\nbb 10.0.0.2:7000@17000 slave,fail aa 0 0 3 disconnected\n" +
		"cccccccccc :0@0 slave,fail,noaddr aa 0 0 3 disconnected\ndd fd00::1:7000@17000,six.example,shard-id=ee master - 0 0 3 connected\n"
	nodes, err := readNodes(text)
	if err != nil || len(nodes) != 4 || nodes[2].address != "cccccccc" {
		t.Fatal(nodes, err)
	}
	if d := nodes[3]; d.address != "[fd00::1]:7000" || d.name != "six.example:7000" {
		t.Errorf("%+v", d)
	}
	if a := nodes[0]; !a.primary || a.down || a.address != "10.0.0.1:7000" || !slices.Equal(a.slots, []int{0, 1, 2, 7}) {
		t.Errorf("%+v", a)
	}
	if b := nodes[1]; b.primary || !b.down || b.primaryID != "aa" {
		t.Errorf("%+v", b)
	}
	for _, bad := range []string{"aa\n", "aa h:1@2 master - 0 0 3 connected 0-16384\n", "aa h:1@2 master - 0 0 3 connected x\n"} {
		if _, err := readNodes(bad); err == nil {
			t.Errorf("%q was read", bad)
		}
	}
}

func TestBalance(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 2))
		nodes := make([]*clusterNode, 2+r.IntN(6))
		for i := range nodes {
			nodes[i] = &clusterNode{id: fmt.Sprint(i), primary: i < 2 || r.IntN(4) > 0}
		}
		for slot := range core.SlotCount {
			n := nodes[min(r.IntN(2), r.IntN(2))]
			n.slots = append(n.slots, slot)
		}
		leaving := ""
		if r.IntN(2) == 0 {
			leaving = "0"
		}
		owner := map[int]*clusterNode{}
		for _, n := range nodes {
			for _, slot := range n.slots {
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
		count := map[*clusterNode]int{}
		for _, n := range owner {
			count[n]++
		}
		least, most := core.SlotCount, 0
		for _, n := range nodes {
			if n.primary && n.id != leaving {
				least, most = min(least, count[n]), max(most, count[n])
			} else if count[n] > 0 {
				t.Errorf("seed %d: node %s keeps %d slots", seed, n.id, count[n])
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

func TestOnlyTheFailFlagMeansDown(t *testing.T) {
	for flags, want := range map[string]bool{"master,fail": true, "slave,fail,nofailover": true, "master,fail?": false, "slave,nofailover": false} {
		nodes, err := readNodes("id 10.0.0.1:6379@16379 " + flags + " - 0 0 1 connected\n")
		if err != nil || len(nodes) != 1 || nodes[0].down != want {
			t.Errorf("%s: %+v, %v", flags, nodes, err)
		}
	}
}
