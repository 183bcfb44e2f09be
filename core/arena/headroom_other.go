//go:build !linux

// Headroom where the size of the process is not known.

package arena

import "math"

// Headroom reports no limits here; New finds them by trying.
func Headroom() (addresses, private int64) { return math.MaxInt64, math.MaxInt64 }
