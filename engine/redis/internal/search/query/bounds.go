// The ends of numeric ranges.

package query

import "math"

// Bound is one end of a range.
type Bound struct {
	Value     float64
	Exclusive bool
}

// Between returns the least and the greatest number of a range. In an empty one, the least is the greater.
func Between(low, high Bound) (least, greatest float64) {
	if low.Exclusive && math.IsInf(low.Value, 1) || high.Exclusive && math.IsInf(high.Value, -1) {
		return math.Inf(1), math.Inf(-1) // no number lies beyond these
	}
	least, greatest = low.Value, high.Value
	if low.Exclusive {
		least = math.Nextafter(least, math.Inf(1))
	}
	if high.Exclusive {
		greatest = math.Nextafter(greatest, math.Inf(-1))
	}
	return least, greatest
}
