// Planning the slot migrations that balance a cluster.

package admin

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cachesrv/cachesrv/internal/client"
)

// shift is a planned migration of slots between two primaries.
type shift struct {
	from, to *client.Node
	slots    []int
}

// balance returns the smallest migrations that spread the slots evenly across primaries. Leaving nodes end up with
// none, and nodes that are down are left unchanged.
func balance(nodes []*client.Node, leaving ...string) (list []shift) {
	var stay []*client.Node
	left := map[*client.Node][]int{}
	total := 0
	for _, n := range nodes {
		if !n.Primary || n.Down {
			continue
		}
		left[n] = n.Slots
		total += len(n.Slots)
		if !slices.Contains(leaving, n.ID) {
			stay = append(stay, n)
		}
	}
	if len(stay) == 0 {
		return nil
	}
	slices.SortStableFunc(stay, func(a, b *client.Node) int { return cmp.Compare(len(b.Slots), len(a.Slots)) })
	want := map[*client.Node]int{}
	for i, n := range stay { // the primaries with the most slots keep the remainder
		if want[n] = total / len(stay); i < total%len(stay) {
			want[n]++
		}
	}
	for _, from := range nodes {
		for _, to := range stay {
			n := min(len(left[from])-want[from], want[to]-len(left[to]))
			if !from.Primary || n <= 0 {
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
