// Neighbors: the numbers next to a time, which the time-weighted average needs.

package series

import (
	"math"
	"slices"
)

// neighbors finds the samples next to a time, skipping NaN. It keeps what it has decoded, so that a query which asks for
// every bucket does not decode a chunk, or cross a run of NaN, each time. The series must not change meanwhile.
type neighbors struct {
	series   *Series
	loaded   bool
	list     []Sample // consecutive numbers of the series
	from, to int64    // the times for which list has the answer
}

// before returns up to two numbers that are earlier than t, the closest first.
func (n *neighbors) before(t int64) []Sample {
	i := n.seek(t)
	found := slices.Clone(n.list[max(i-2, 0):i])
	slices.Reverse(found)
	return found
}

// after returns up to two numbers that are not earlier than t, the closest first.
func (n *neighbors) after(t int64) []Sample {
	i := n.seek(t)
	return slices.Clone(n.list[i:min(i+2, len(n.list))])
}

// seek returns the position of t in list.
func (n *neighbors) seek(t int64) int {
	if !n.loaded || t < n.from || t > n.to {
		n.loaded, n.list, n.from, n.to = true, n.list[:0], 0, math.MaxInt64
		enough := n.load(0, t-1, true)
		if slices.Reverse(n.list); enough {
			n.from = n.list[1].Time + 1
		}
		if n.load(t, math.MaxInt64, false) {
			n.to = n.list[len(n.list)-2].Time
		}
	}
	return firstFrom(n.list, t)
}

// load appends the numbers of a range, a chunk at a time, until it has two. It reports false if there are fewer.
func (n *neighbors) load(from, to int64, reverse bool) bool {
	want := len(n.list) + 2
	return !n.series.Scan(from, to, reverse, func(list []Sample) bool {
		n.list = append(n.list, slices.DeleteFunc(list, func(x Sample) bool { return math.IsNaN(x.Value) })...)
		return len(n.list) < want
	})
}
