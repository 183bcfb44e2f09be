// Allowance: how buffers scale with the memory limit.

package buffer

// MaxAllowance is the allowance of a server without a memory limit, or with one of 2 GB or more.
const MaxAllowance = 64 << 20

// Allowance returns the bytes that one kind of buffer may hold beside maxMemory bytes of data; 0 is no limit. The
// default maxmemory leaves a third of its size to the rest of the process, and there are several kinds.
func Allowance(maxMemory int64) int64 {
	if maxMemory <= 0 {
		return MaxAllowance
	}
	return min(max(maxMemory/32, 1<<20), MaxAllowance)
}
