// What io_uring shares with the kernel, as linux/io_uring.h lays it out. All that is unsafe is here: the queues are memory that the kernel reads and
// writes, and it is told of buffers by their addresses.

package uring

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	submitAll    = 1 << 7  // IORING_SETUP_SUBMIT_ALL: a call that fails does not hold up those behind it
	oneMapping   = 1 << 0  // IORING_FEAT_SINGLE_MMAP
	skipsSuccess = 1 << 11 // IORING_FEAT_CQE_SKIP
	skipSuccess  = 1 << 6  // IOSQE_CQE_SKIP_SUCCESS
	opSend       = 26
	opRecv       = 27
	entriesAt    = 0x10000000 // IORING_OFF_SQES
)

// params is struct io_uring_params.
type params struct {
	submissions, completions uint32
	flags, cpu, idle         uint32
	features                 uint32
	_                        [4]uint32
	sq                       struct {
		head, tail, mask, entries, flags, dropped, array, _ uint32
		_                                                   uint64
	}
	cq struct {
		head, tail, mask, entries, overflow, answers, flags, _ uint32
		_                                                      uint64
	}
}

// entry is struct io_uring_sqe.
type entry struct {
	op, flags   uint8
	_           uint16
	fd          int32
	_           uint64
	address     uint64
	length, how uint32
	data        uint64
	_           [3]uint64
}

// answer is struct io_uring_cqe.
type answer struct {
	data   uint64
	result int32
	_      uint32
}

func setup(size int, p *params) (fd int, err error) {
	n, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, uintptr(size), uintptr(unsafe.Pointer(p)), 0)
	if errno != 0 {
		return -1, errno
	}
	return int(n), nil
}

// enter has the kernel make n calls. It does not wait, so the scheduler need not know. What the kernel did is seen in the queues.
func enter(fd, n int) unix.Errno {
	_, _, errno := unix.RawSyscall6(unix.SYS_IO_URING_ENTER, uintptr(fd), uintptr(n), 0, 0, 0, 0)
	return errno
}

// share maps the queues. The kernel made them, so they are aligned and stay where they are.
func (r *Ring) share(p *params) (err error) {
	array := p.sq.array + p.submissions*uint32(unsafe.Sizeof(uint32(0)))
	answers := p.cq.answers + p.completions*uint32(unsafe.Sizeof(answer{}))
	if r.memory[0], err = mapped(r.fd, 0, int(max(array, answers))); err != nil {
		return err
	}
	if r.memory[1], err = mapped(r.fd, entriesAt, int(p.submissions)*int(unsafe.Sizeof(entry{}))); err != nil {
		return err
	}
	queues := r.memory[0]
	word := func(at uint32) *uint32 { return (*uint32)(unsafe.Pointer(&queues[at])) }
	r.from, r.to, r.read, r.written = word(p.sq.head), word(p.sq.tail), word(p.cq.head), word(p.cq.tail)
	r.answers = unsafe.Slice((*answer)(unsafe.Pointer(&queues[p.cq.answers])), p.completions)
	r.entries = unsafe.Slice((*entry)(unsafe.Pointer(&r.memory[1][0])), p.submissions)
	order := unsafe.Slice(word(p.sq.array), p.submissions)
	for i := range order {
		order[i] = uint32(i)
	}
	return nil
}

func mapped(fd int, at int64, length int) ([]byte, error) {
	return unix.Mmap(fd, at, length, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_POPULATE)
}

// address is where b begins. Ring.Do sees to it that b is there until the kernel is done with it.
func address(b []byte) uint64 { return uint64(uintptr(unsafe.Pointer(unsafe.SliceData(b)))) }
