// The kernel versions on which a ring is safe to use.

package uring

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// firstSafe is the first release with commit 7e6b638ed501, "io_uring/net: don't lose partial send/recv on fail" (it is in
// 6.1, and was backported to 6.0.3). Before it, a MSG_WAITALL send that fails after a partial write can complete with the
// error instead of the byte count. The caller would send those bytes again and corrupt the client's stream.
var firstSafe = []int{6, 0, 3}

func checkKernel() error {
	var name unix.Utsname
	if err := unix.Uname(&name); err != nil {
		return fmt.Errorf("uname: %w", err)
	}
	return checkRelease(unix.ByteSliceToString(name.Release[:]))
}

// checkRelease takes a release such as 6.1.0-18-amd64. Numbers that are missing count as 0, and distributions' backports
// are not recognized: going without a ring only costs CPU time.
func checkRelease(release string) error {
	version := make([]int, 3)
	if n, _ := fmt.Sscanf(release, "%d.%d.%d", &version[0], &version[1], &version[2]); n < 2 || slices.Compare(version, firstSafe) < 0 {
		return fmt.Errorf("kernel %s is older than 6.0.3 and may lose the byte count of a partial send", release)
	}
	return nil
}
