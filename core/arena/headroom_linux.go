// Headroom: what the process's resource limits leave for new mappings.

package arena

import (
	"fmt"
	"math"
	"os"

	"golang.org/x/sys/unix"
)

// Headroom is how many more bytes the process may map: addresses under RLIMIT_AS, and private memory, which counts against
// RLIMIT_DATA too. Both limits count a reservation in full, touched or not. math.MaxInt64: no limit, or none is known.
func Headroom() (addresses, private int64) {
	var size, data, skip int64
	text, err := os.ReadFile("/proc/self/statm")
	if err == nil {
		_, err = fmt.Sscan(string(text), &size, &skip, &skip, &skip, &skip, &data)
	}
	if err != nil {
		return math.MaxInt64, math.MaxInt64
	}
	addresses = below(unix.RLIMIT_AS, size)
	return addresses, min(addresses, below(unix.RLIMIT_DATA, data))
}

func below(resource int, pages int64) int64 {
	var limit unix.Rlimit
	if unix.Getrlimit(resource, &limit) != nil || limit.Cur >= math.MaxInt64 {
		return math.MaxInt64
	}
	return max(int64(limit.Cur)-pages*int64(os.Getpagesize()), 0)
}
