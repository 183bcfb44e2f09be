// The quiet mode of an event loop, for a server that gets only an occasional request.

package engine

import (
	"fmt"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A wake-up of a busy loop is followed by four ticks of the monitor and, while the loop still holds its processor, by
// some 60 polls of the runtime's sysmon thread: more than 1 ms of CPU time for a replica's acknowledgement or a health
// check. While the monitor sleeps, the loop is therefore quiet: it releases its processor before it waits, and sets an
// alarm that wakes the monitor only if the work is not done within a tick.

// busyWakes is the number of consecutive short sleeps that end the quiet mode.
const busyWakes = 4

// quietState belongs to the thread that runs the loop.
type quietState struct {
	alarmSet    bool
	shortSleeps int
}

// quiet reports whether the loop is in quiet mode. Further loops exist only under load.
func (l *loop) quiet() bool { return l == l.fleet.first && !l.fleet.monitor.armed.Load() }

// pollQuietly waits up to ms milliseconds, or without limit for -1.
func (l *loop) pollQuietly(ms int) {
	if q := &l.quietState; q.alarmSet {
		l.fleet.monitor.alarm.set(0)
		q.alarmSet = false
	}
	l.harvest(pollBlocking(l.epfd, l.events[:], ms))
}

// watchWork makes sure that the monitor sees the work that follows a poll, if it takes long. It costs a busy loop two
// atomic loads.
func (l *loop) watchWork() {
	q, m := &l.quietState, &l.fleet.monitor
	if !l.quiet() {
		m.arm()
		return
	}
	if q.shortSleeps++; l.fleet.srv.now()-l.now > int64(shortNap*time.Millisecond) {
		q.shortSleeps = 0
	}
	if q.shortSleeps >= busyWakes {
		q.shortSleeps = 0
		m.arm()
		return
	}
	m.alarm.set(m.tick())
	q.alarmSet = true
}

// alarm is a timerfd. Unlike a timer of the runtime, it is set and canceled without waking another thread.
type alarm struct {
	fd   int
	file *os.File // owns fd
}

func newAlarm() (alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		return alarm{}, fmt.Errorf("engine: timerfd_create: %w", err)
	}
	return alarm{fd, os.NewFile(uintptr(fd), "alarm")}, nil
}

// set replaces the time after which the alarm fires; 0 cancels it. The call cannot fail for an open timerfd.
func (a alarm) set(after time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(after))}
	_, _, _ = unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(a.fd), 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
}

// wait blocks until the alarm fires, and returns false once it is closed.
func (a alarm) wait() bool {
	var expirations [8]byte
	_, err := a.file.Read(expirations[:])
	return err == nil
}

func (a alarm) close() { _ = a.file.Close() }

// pollBlocking is pollWait for a wait that is expected to be long: the thread releases its processor at once, and not
// after sysmon has watched it for 10 ms.
//
//go:norace
func pollBlocking(epfd int, events []unix.EpollEvent, ms int) (int, syscall.Errno) {
	list, length := unsafe.Pointer(&events[0]), uintptr(len(events))
	entersyscallblock() // the stack must not grow until exitsyscall
	n, _, e := syscall.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(epfd), uintptr(list), length, uintptr(ms), 0, 0)
	exitsyscall()
	return int(n), e
}

// The runtime keeps these two functions and their signatures for use by other packages (go.dev/issue/67401).

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()
