// Windows cannot pause a process with a signal. Unit tests use the rest of this package there.

package harness

import "syscall"

// sigStop matches no signal.
const sigStop = syscall.Signal(-1)
