// Direct I/O on Linux, with batches of reads through the kernel's native asynchronous I/O. Unlike io_uring, that is
// allowed by the default seccomp profiles of container runtimes.

package vfs

import (
	"io"
	"io/fs"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/cpu"
	"golang.org/x/sys/unix"
)

// directFile is a file with O_DIRECT.
type directFile struct {
	file
	fd uint32
}

func openDirect(name string, flags int, perm fs.FileMode) (File, error) {
	f, err := os.OpenFile(name, flags, perm)
	if err != nil {
		return nil, err
	}
	// An open with O_DIRECT would create the file and then fail where the flag is not supported.
	fd := f.Fd()
	status, err := unix.FcntlInt(fd, unix.F_GETFL, 0)
	if err == nil {
		_, err = unix.FcntlInt(fd, unix.F_SETFL, status|unix.O_DIRECT)
	}
	if err == nil {
		return &directFile{file{f}, uint32(fd)}, nil
	}
	return file{f}, nil
}

// iocb and ioEvent are the structures of linux/aio_abi.h. The zero opcode is a read.
type iocb struct {
	data       uint64
	_, _       uint32 // key, read and write flags
	_, _       uint16 // opcode, priority
	fd         uint32
	buf, bytes uint64
	offset     int64
	_          uint64 // reserved
	_, _       uint32 // flags, result descriptor
}

type ioEvent struct {
	data, _   uint64 // the second is the address of the iocb
	result, _ int64
}

const (
	kernelDepth = 256

	// kernelPatience is how long new requests can be delayed by the wait for a slow read.
	kernelPatience = 500 * time.Microsecond
)

// kernelQueue submits the requests that have arrived while it waited for earlier ones with one system call. Under load,
// the reads of a batch therefore share a notification of the device, and often an interrupt.
type kernelQueue struct {
	q       *ReadQueue
	context uintptr
	wake    chan struct{} // closed by close

	mu      sync.Mutex // guards waiting; a leaf lock
	waiting []*ReadRequest

	// These belong to run. A request in slots keeps its buffer alive while the kernel writes to it.
	slots  [kernelDepth]*ReadRequest
	blocks [kernelDepth]iocb
	events [kernelDepth]ioEvent
	batch  []*iocb
	free   []int
}

func newKernelQueue(q *ReadQueue) *kernelQueue {
	k := &kernelQueue{q: q, wake: make(chan struct{}, 1)}
	if cpu.IsBigEndian { // some fields of iocb are in another order
		return nil
	}
	if _, _, errno := unix.Syscall(unix.SYS_IO_SETUP, kernelDepth, uintptr(unsafe.Pointer(&k.context)), 0); errno != 0 {
		return nil
	}
	for i := range kernelDepth {
		k.free = append(k.free, i)
	}
	q.start("disk queue", k.run)
	return k
}

// submit reports whether it has taken the request. k may be nil.
func (k *kernelQueue) submit(r *ReadRequest) bool {
	if _, direct := r.File.(*directFile); !direct || k == nil {
		return false
	}
	k.mu.Lock()
	k.waiting = append(k.waiting, r)
	first := len(k.waiting) == 1
	k.mu.Unlock()
	if first {
		select {
		case k.wake <- struct{}{}:
		default:
		}
	}
	return true
}

func (k *kernelQueue) close() {
	if k != nil {
		close(k.wake)
	}
}

func (k *kernelQueue) run() {
	for open := true; open; {
		_, open = <-k.wake
		for k.startWaiting() || len(k.free) < kernelDepth {
			if len(k.free) < kernelDepth {
				k.complete()
			}
		}
	}
	_, _, _ = unix.Syscall(unix.SYS_IO_DESTROY, k.context, 0, 0)
}

// startWaiting submits as many waiting requests as there are free slots, and reports whether there were any.
func (k *kernelQueue) startWaiting() bool {
	k.batch = k.batch[:0]
	k.mu.Lock()
	n := min(len(k.waiting), len(k.free))
	for _, r := range k.waiting[:n] {
		slot := k.free[len(k.free)-1]
		k.free, k.slots[slot] = k.free[:len(k.free)-1], r
		k.blocks[slot] = iocb{data: uint64(slot), fd: r.File.(*directFile).fd, offset: r.Offset,
			buf: uint64(uintptr(unsafe.Pointer(unsafe.SliceData(r.Buf)))), bytes: uint64(len(r.Buf))}
		k.batch = append(k.batch, &k.blocks[slot])
	}
	left := copy(k.waiting, k.waiting[n:])
	clear(k.waiting[left:])
	k.waiting = k.waiting[:left]
	k.mu.Unlock()
	for batch := k.batch; len(batch) > 0; {
		taken, _, errno := unix.Syscall(unix.SYS_IO_SUBMIT, k.context, uintptr(len(batch)), uintptr(unsafe.Pointer(&batch[0])))
		if errno != 0 || taken == 0 { // the first one was refused: ReadAt either succeeds or finds the reason
			k.q.submitPlain(k.take(batch[0].data))
			taken = 1
		}
		batch = batch[taken:]
	}
	return n > 0
}

func (k *kernelQueue) take(slot uint64) *ReadRequest {
	r := k.slots[slot]
	k.slots[slot], k.free = nil, append(k.free, int(slot))
	return r
}

// complete waits for some reads and calls their Done.
func (k *kernelQueue) complete() {
	timeout := unix.NsecToTimespec(int64(kernelPatience))
	n, _, errno := unix.Syscall6(unix.SYS_IO_GETEVENTS, k.context, 1, kernelDepth, uintptr(unsafe.Pointer(&k.events)), uintptr(unsafe.Pointer(&timeout)), 0)
	if errno != 0 { // a signal
		runtime.Gosched()
		return
	}
	for _, e := range k.events[:n] {
		switch r := k.take(e.data); {
		case e.result < 0:
			r.Done(0, &fs.PathError{Op: "read", Path: r.File.(*directFile).Name(), Err: syscall.Errno(-e.result)})
		case e.result < int64(len(r.Buf)):
			r.Done(int(e.result), io.EOF)
		default:
			r.Done(len(r.Buf), nil)
		}
	}
}
