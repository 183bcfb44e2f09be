// The size limit of a value.

package sketch

import "errors"

// MaxSize is the size limit of one value in bytes, the same as that of a string.
const MaxSize = 512 << 20

// ErrTooLarge reports a value that would exceed MaxSize.
var ErrTooLarge = errors.New("value exceeds the limit of 512 MB")

// Size returns base plus the product of the factors, or ErrTooLarge if that exceeds MaxSize. It does not overflow.
func Size(base int, factors ...uint64) (int, error) {
	product := uint64(1)
	for _, f := range factors {
		if f > MaxSize {
			return 0, ErrTooLarge
		}
		if product *= f; product > MaxSize {
			return 0, ErrTooLarge
		}
	}
	if uint64(base)+product > MaxSize {
		return 0, ErrTooLarge
	}
	return base + int(product), nil
}
