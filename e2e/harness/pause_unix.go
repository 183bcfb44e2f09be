// Pausing a process.

//go:build unix

package harness

import (
	"syscall"
	"testing"
)

const sigStop = syscall.SIGSTOP

// Still has any process stand still while f is done.
func Still(t testing.TB, pid int, f func()) {
	t.Helper()
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Kill(pid, syscall.SIGCONT) }()
	awaitStill(t, pid)
	f()
}
