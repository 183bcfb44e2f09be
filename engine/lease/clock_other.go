// The lease clock on systems without CLOCK_BOOTTIME.

//go:build !linux

package lease

import "time"

// Now reads the wall clock. The service does not run on these systems.
func Now() time.Duration { return time.Duration(time.Now().UnixNano()) }

func boot() []byte { return nil }
