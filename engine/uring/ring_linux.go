// Package uring makes many socket calls with one system call, through Linux's io_uring.
package uring

import (
	"errors"
	"fmt"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// Call is one recv or send on a non-blocking socket.
type Call struct {
	FD     int
	Send   bool
	Buffer []byte // not empty
	Tag    int    // the caller's
	Moved  int    // set by Do: how many bytes went or came. Whoever wants to know why there are no more repeats the call by itself.
}

// Ring is what the kernel takes the calls from. Any goroutine may use it, one at a time.
type Ring struct {
	fd     int
	memory [2][]byte // shared with the kernel: both queues, and the entries of the first

	entries  []entry // of the submission queue, which is where the calls go
	answers  []answer
	from, to *uint32 // the kernel has taken the entries up to from; those up to to are there
	read     *uint32 // we have read the answers up to read; those up to written are there
	written  *uint32

	calls []Call // of the moment
}

// New makes a ring for so many calls in one go, a power of two. It needs Linux 6.0.3, and many sandboxes forbid it.
func New(size int) (*Ring, error) {
	if err := checkKernel(); err != nil {
		return nil, err
	}
	p := params{flags: submitAll}
	fd, err := setup(size, &p)
	if err != nil {
		return nil, fmt.Errorf("io_uring_setup: %w", err)
	}
	r := &Ring{fd: fd}
	if p.features&oneMapping == 0 || p.features&skipsSuccess == 0 {
		r.Close()
		return nil, errors.New("the kernel's io_uring is too old")
	}
	if err := r.share(&p); err != nil {
		r.Close()
		return nil, fmt.Errorf("io_uring: %w", err)
	}
	if errno := enter(fd, 0); errno != 0 { // a filter may allow setup and fail this
		r.Close()
		return nil, fmt.Errorf("io_uring_enter: %w", errno)
	}
	return r, nil
}

// Close gives everything back.
func (r *Ring) Close() {
	for _, m := range r.memory {
		if m != nil {
			_ = unix.Munmap(m)
		}
	}
	unix.Close(r.fd)
}

// Do makes the calls, in their order, and sets what each has moved. None of them waits, so nothing is under way when it returns: the kernel has let go of every buffer.
func (r *Ring) Do(calls []Call) {
	r.calls = calls // so that neither they nor their buffers are on a stack, which could move
	for len(calls) > 0 {
		n := min(len(calls), len(r.entries))
		r.do(calls[:n])
		calls = calls[n:]
	}
	r.calls = nil
}

// do makes as many calls as there are entries. An answer comes for every recv, and for a send that did not go out whole.
func (r *Ring) do(calls []Call) {
	first, mask := atomic.LoadUint32(r.from), uint32(len(r.entries)-1)
	for i := range calls {
		c := &calls[i]
		e := &r.entries[(first+uint32(i))&mask]
		*e = entry{fd: int32(c.FD), address: address(c.Buffer), length: uint32(len(c.Buffer)), data: uint64(i)}
		if c.Moved = 0; c.Send {
			e.op, e.flags, e.how = opSend, skipSuccess, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL|unix.MSG_WAITALL // the last makes less than all of it no success
		} else {
			e.op, e.how = opRecv, unix.MSG_DONTWAIT
		}
	}
	atomic.StoreUint32(r.to, first+uint32(len(calls)))
	_ = enter(r.fd, len(calls)) // calls that the kernel has not taken show in the queue
	taken := atomic.LoadUint32(r.from)
	atomic.StoreUint32(r.to, taken) // the kernel had no memory for the others, and has not seen them
	for i := range calls[:taken-first] {
		if calls[i].Send {
			calls[i].Moved = len(calls[i].Buffer)
		}
	}
	at, end := *r.read, atomic.LoadUint32(r.written)
	for ; at != end; at++ {
		a := &r.answers[at&uint32(len(r.answers)-1)]
		calls[a.data].Moved = max(int(a.result), 0)
	}
	atomic.StoreUint32(r.read, end)
}
