// Microsecond sleeps on Linux.

package core

import (
	"syscall"
	"time"
)

// nap puts the thread to sleep. time.Sleep parks the goroutine, and waking an event loop that is locked to its thread
// involves two other threads, which turns 20 µs into 1 to 20 ms on a busy CPU.
func nap(d time.Duration) {
	t := syscall.NsecToTimespec(int64(d))
	_ = syscall.Nanosleep(&t, nil)
}
