// Direct sends: a large value goes from the store to the socket without a copy in the output buffer.

package engine

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// sendDirect sends the worker's unsent output, value and tail with one system call that does not block, and returns
// how many bytes the kernel took. It returns 0 if the socket is full, and on an error, which the flush that
// follows runs into again.
//
// It runs inside a session, possibly on a thread that has lost its loop, so it touches nothing of the loop.
func (c *Conn) sendDirect(w *Worker, value []byte, tail string) int {
	head := w.Out[w.sent:]
	parts := [3]unix.Iovec{{Base: unsafe.SliceData(head)}, {Base: unsafe.SliceData(value)}, {Base: unsafe.StringData(tail)}}
	parts[0].SetLen(len(head))
	parts[1].SetLen(len(value))
	parts[2].SetLen(len(tail))
	msg := unix.Msghdr{Iov: &parts[0]}
	msg.SetIovlen(len(parts))
	n, _, e := unix.RawSyscall(unix.SYS_SENDMSG, uintptr(c.fd), uintptr(unsafe.Pointer(&msg)), unix.MSG_NOSIGNAL)
	w.writes++
	if e != 0 {
		return 0
	}
	c.bytesOut.Store(c.bytesOut.Load() + int64(n))
	return int(n)
}
