// The cluster's topology as CLUSTER NODES reports it, and the slot migrations that balance it.

package main

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/core"
)

// clusterNode is one line of CLUSTER NODES.
type clusterNode struct {
	id, address string
	name        string // the address with the host name that the node announces
	control     string // its port for other nodes
	self        bool   // the node that was queried
	primary     bool
	primaryID   string // of a replica: its primary's id
	down        bool
	slots       []int

	keys   int64 // filled in by count
	silent error // the error if count could not query it
}

// readNodes parses CLUSTER NODES.
func readNodes(text string) (nodes []*clusterNode, err error) {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) < 8 {
			return nil, fmt.Errorf("a node describes the cluster as %q", line)
		}
		at, more, _ := strings.Cut(words[1], "@")
		control, more, _ := strings.Cut(more, ",")
		host, port := at, ""
		if i := strings.LastIndexByte(at, ':'); i >= 0 { // an IPv6 address has no brackets here
			host, port = at[:i], at[i+1:]
		}
		n := &clusterNode{id: words[0], address: net.JoinHostPort(host, port), control: control, self: strings.Contains(words[2], "myself"), primaryID: words[3], primary: strings.Contains(words[2], "master"), down: slices.Contains(strings.Split(words[2], ","), "fail")}
		if name, _, _ := strings.Cut(more, ","); name != "" {
			n.name = net.JoinHostPort(name, port)
		}
		if strings.Contains(words[2], "noaddr") { // another node has taken its address
			n.address = n.id[:min(8, len(n.id))]
		}
		for _, word := range words[8:] {
			var first, last int
			if strings.HasPrefix(word, "[") {
				continue
			}
			if _, err := fmt.Sscanf(word, "%d-%d", &first, &last); err != nil {
				if _, err := fmt.Sscan(word, &first); err != nil {
					return nil, fmt.Errorf("a node describes the cluster as %q", line)
				}
				last = first
			}
			if first < 0 || last >= core.SlotCount {
				return nil, fmt.Errorf("a node describes the cluster as %q", line)
			}
			for slot := first; slot <= last; slot++ {
				n.slots = append(n.slots, slot)
			}
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

// shift is a planned migration of slots between two primaries.
type shift struct {
	from, to *clusterNode
	slots    []int
}

// balance returns the smallest migrations that spread the slots evenly across primaries. Leaving nodes end up with
// none, and nodes that are down are left unchanged.
func balance(nodes []*clusterNode, leaving ...string) (list []shift) {
	var stay []*clusterNode
	left := map[*clusterNode][]int{}
	total := 0
	for _, n := range nodes {
		if !n.primary || n.down {
			continue
		}
		left[n] = n.slots
		total += len(n.slots)
		if !slices.Contains(leaving, n.id) {
			stay = append(stay, n)
		}
	}
	if len(stay) == 0 {
		return nil
	}
	slices.SortStableFunc(stay, func(a, b *clusterNode) int { return cmp.Compare(len(b.slots), len(a.slots)) })
	want := map[*clusterNode]int{}
	for i, n := range stay { // the primaries with the most slots keep the remainder
		if want[n] = total / len(stay); i < total%len(stay) {
			want[n]++
		}
	}
	for _, from := range nodes {
		for _, to := range stay {
			n := min(len(left[from])-want[from], want[to]-len(left[to]))
			if !from.primary || n <= 0 {
				continue
			}
			at := len(left[from]) - n
			moved := left[from][at:]
			list = append(list, shift{from, to, moved})
			left[from] = left[from][:at]
			left[to] = append(slices.Clone(left[to]), moved...)
		}
	}
	return list
}

// ranges formats slots as pairs of first and last.
func ranges(slots []int) (words []string) {
	slots = slices.Sorted(slices.Values(slots))
	for i := 0; i < len(slots); {
		j := i
		for j+1 < len(slots) && slots[j+1] == slots[j]+1 {
			j++
		}
		words = append(words, fmt.Sprint(slots[i]), fmt.Sprint(slots[j]))
		i = j + 1
	}
	return words
}
