//go:build linux

// Process: one running server, started by this process or by one before it.

package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/engine"
)

const (
	lockFile   = "lock"
	outputFile = "output" // output before the log is open, and crash reports
)

// PIDFile is written by a server in its directory, and removed unless it crashes.
const PIDFile = "pid"

// Process is a server that runs independently of the service.
type Process struct {
	PID   int
	watch *os.File // a pidfd, which can be waited for without being the parent
	ended chan struct{}
	how   string // how it exited; read after ended is closed
}

// Start runs program in dir. It returns ErrRuns if a process is already running there.
func Start(dir, program string, log hclog.Logger, args ...string) (*Process, error) {
	lock, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	defer lock.Close() // the child has inherited it
	if err := locked(lock); err != nil {
		return nil, err
	}
	pid := filepath.Join(dir, PIDFile)
	if err := os.Remove(pid); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	output, err := os.Create(filepath.Join(dir, outputFile))
	if err != nil {
		return nil, err
	}
	defer output.Close()
	c := exec.Command(program, append(args, "--pidfile="+pid)...)
	c.Dir, c.Env = dir, environment()
	c.Stdout, c.Stderr = output, output
	c.ExtraFiles = []*os.File{lock}
	c.SysProcAttr = &unix.SysProcAttr{Setsid: true}
	if err := c.Start(); err != nil {
		return nil, err
	}
	p := &Process{PID: c.Process.Pid, ended: make(chan struct{})}
	if p.watch, err = open(p.PID); err != nil {
		return nil, errors.Join(err, c.Process.Kill(), c.Wait())
	}
	engine.Go("process", log, func() {
		p.wait()
		_ = c.Wait()
		p.how = c.ProcessState.String()
		if words := outputTail(dir); words != "" && !c.ProcessState.Success() {
			p.how += ": " + words
		}
		close(p.ended)
	})
	return p, nil
}

// Find returns the process that runs in dir, or nil. It waits for a starting process to write its PID file.
func Find(dir string, log hclog.Logger) (*Process, error) {
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		switch runs, err := Runs(dir); {
		case err != nil:
			return nil, err
		case !runs:
			return nil, nil
		case time.Now().After(deadline):
			return nil, fmt.Errorf("a process has locked %s but has not recorded its process ID", filepath.Join(dir, lockFile))
		}
		text, _ := os.ReadFile(filepath.Join(dir, PIDFile))
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil {
			continue
		}
		watch, err := open(pid)
		if err != nil {
			continue
		}
		// The lock has been held throughout, so the PID has not been reused.
		if runs, err := Runs(dir); err != nil || !runs {
			watch.Close()
			continue
		}
		p := &Process{PID: pid, watch: watch, ended: make(chan struct{}), how: "ended"}
		engine.Go("process", log, func() {
			p.wait()
			close(p.ended)
		})
		return p, nil
	}
}

// Runs reports whether a process is running in dir.
func Runs(dir string) (bool, error) {
	lock, err := os.Open(filepath.Join(dir, lockFile))
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer lock.Close()
	if err = locked(lock); errors.Is(err, ErrRuns) {
		return true, nil
	}
	if err == nil { // closing is not enough: a concurrently forked child shares all descriptors until it calls exec
		err = os.NewSyscallError("flock", unix.Flock(int(lock.Fd()), unix.LOCK_UN))
	}
	return false, err
}

// ErrRuns means that a process is already running in the directory.
var ErrRuns = errors.New("a process is already running in that directory")

func locked(f *os.File) error {
	err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return ErrRuns
	}
	return os.NewSyscallError("flock", err)
}

// open registers a process with the runtime's poller, so that waiting needs no thread.
func open(pid int) (*os.File, error) {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return nil, os.NewSyscallError("pidfd_open", err)
	}
	if err := unix.SetNonblock(fd, true); err != nil {
		unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), "process "+strconv.Itoa(pid)), nil
}

// wait returns when the process has exited.
func (p *Process) wait() {
	defer p.watch.Close()
	raw, err := p.watch.SyscallConn()
	if err == nil {
		err = raw.Read(func(fd uintptr) bool {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
			return n > 0 || err != nil && !errors.Is(err, unix.EINTR)
		})
	}
	for err != nil && unix.Kill(p.PID, 0) == nil { // waiting is not supported
		time.Sleep(100 * time.Millisecond)
	}
}

// Ended is closed when the process has certainly exited.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// Alive reports whether the process is running, as far as is known.
func (p *Process) Alive() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// How describes how the process exited.
func (p *Process) How() string {
	<-p.ended
	return p.how
}

// Kill sends SIGKILL and waits for the exit.
func (p *Process) Kill() { p.end(unix.SIGKILL, time.Minute) }

// Stop requests a clean exit, and kills the process after the timeout.
func (p *Process) Stop(timeout time.Duration) { p.end(unix.SIGTERM, timeout) }

// Terminate requests a clean exit, and reports whether it happened within the timeout. The process is never killed: it
// may be saving the only copy of its data.
func (p *Process) Terminate(timeout time.Duration) bool {
	p.signal(unix.SIGTERM)
	select {
	case <-p.ended:
		return true
	case <-time.After(timeout):
		return false
	}
}

func (p *Process) end(signal unix.Signal, timeout time.Duration) {
	for ; p.Alive(); signal, timeout = unix.SIGKILL, time.Minute {
		p.signal(signal)
		select {
		case <-p.ended:
		case <-time.After(timeout):
		}
	}
}

// Shutdown requests a clean exit without waiting.
func (p *Process) Shutdown() bool {
	p.signal(unix.SIGTERM)
	return true
}

// Reload asks the process to read its settings again.
func (p *Process) Reload() { p.signal(unix.SIGHUP) }

// signal sends a signal to this process, even if its PID has been reused.
func (p *Process) signal(s unix.Signal) {
	raw, err := p.watch.SyscallConn()
	if err != nil {
		return // it has exited
	}
	_ = raw.Control(func(fd uintptr) { _ = unix.PidfdSendSignal(int(fd), s, nil, 0) })
}

// environment omits the service's own settings, and the variables from its supervisor.
func environment() (list []string) {
	for _, name := range []string{"PATH", "HOME", "TMPDIR", "TZ", "GOMAXPROCS"} {
		if value, is := os.LookupEnv(name); is {
			list = append(list, name+"="+value)
		}
	}
	return list
}

// outputTail returns the end of a process's output outside its log.
func outputTail(dir string) string {
	text, _ := os.ReadFile(filepath.Join(dir, outputFile))
	return strings.TrimSpace(string(text[max(0, len(text)-500):]))
}
