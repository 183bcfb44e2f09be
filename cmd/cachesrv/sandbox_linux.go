// Probing which system calls a seccomp filter allows. Some filters kill the process at a forbidden call, so a child
// process tries it.

package main

import (
	"os"
	"os/exec"

	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/engine"
)

// tryEnv is the environment variable that tells the child which call to try. It is no setting.
const tryEnv = "_CACHESRV_TRY"

// tries are the calls that the engine probes. Only the survival of the process matters, not their result.
var tries = map[string]func(){
	"setpriority":    func() { _ = unix.Setpriority(unix.PRIO_PROCESS, 0, 19) },
	"io_uring_setup": func() { _, _, _ = unix.Syscall(unix.SYS_IO_URING_SETUP, 0, 0, 0) },
	"io_uring_enter": func() { _, _, _ = unix.Syscall6(unix.SYS_IO_URING_ENTER, ^uintptr(0), 0, 0, 0, 0, 0) },
}

// tryCall is called first by main. In the child it does not return.
func tryCall() {
	if try := tries[os.Getenv(tryEnv)]; try != nil {
		_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) // no core file
		try()
		os.Exit(0)
	}
	engine.Sandboxed = func(call string) bool {
		if call == "setpriority" && os.Getenv("INVOCATION_ID") != "" {
			return false // started by systemd, whose usual filters kill the process, and each kill is a line in the audit log
		}
		child := exec.Command("/proc/self/exe")
		child.Env = append(os.Environ(), tryEnv+"="+call)
		return child.Run() == nil
	}
}
