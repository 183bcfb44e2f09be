// Ranges: sets of slots in the form used by commands and log entries.

package cluster

import (
	"math/bits"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
)

// Range is the slots from First to Last.
type Range struct{ First, Last int }

// Ranges are in ascending order, and neither overlap nor adjoin.
type Ranges []Range

// RangesOf converts a set to ranges. Every node calls it for every shard at each change, so it iterates over runs of
// bits instead of slots.
func RangesOf(s *core.Slots) (list Ranges) {
	for i, word := range s {
		for at := i * 64; word != 0; {
			skip := bits.TrailingZeros64(word)
			word >>= skip
			run := bits.TrailingZeros64(^word)
			word >>= run
			first := at + skip
			at = first + run
			if n := len(list); n > 0 && list[n-1].Last == first-1 {
				list[n-1].Last = at - 1
			} else {
				list = append(list, Range{first, at - 1})
			}
		}
	}
	return list
}

// Set converts the ranges to a set.
func (r Ranges) Set() (s core.Slots) {
	for _, one := range r {
		s.Add(max(one.First, 0), min(one.Last, core.SlotCount-1))
	}
	return s
}

// Len is the number of slots.
func (r Ranges) Len() (n int) {
	for _, one := range r {
		n += one.Last - one.First + 1
	}
	return n
}

// String formats the ranges as CLUSTER NODES does: 0-5460 7000.
func (r Ranges) String() string {
	var b strings.Builder
	for i, one := range r {
		if i > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(strconv.Itoa(one.First))
		if one.Last > one.First {
			b.WriteByte('-')
			b.WriteString(strconv.Itoa(one.Last))
		}
	}
	return b.String()
}

// subtract removes the slots of b from a.
func subtract(a, b *core.Slots) {
	for i := range a {
		a[i] &^= b[i]
	}
}

// addAll adds the slots of b to a.
func addAll(a, b *core.Slots) {
	for i := range a {
		a[i] |= b[i]
	}
}

// firstCommon returns the lowest slot that is in both sets, or -1.
func firstCommon(a, b *core.Slots) int {
	for i := range a {
		if both := a[i] & b[i]; both != 0 {
			return i*64 + bits.TrailingZeros64(both)
		}
	}
	return -1
}
