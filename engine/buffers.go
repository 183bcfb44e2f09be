// The bytes a connection keeps between two visits of its loop: unparsed input and unsent output.

package engine

import "github.com/cachesrv/cachesrv/engine/internal/buffer"

const (
	keepFirst = 512       // smallest buffer for an unfinished request
	growFirst = 16 << 10  // first size of a buffer that a big request is read into directly
	readChunk = 256 << 10 // most that one read asks for
	stealFrom = 32 << 10  // unsent output from this size on takes the worker's buffer along instead of being copied
)

// The buffer for a request of known length. Doubling alone would copy most of a value that arrives in pieces once more.
const (
	eagerFactor = 8       // it gets its final size once that is at most so many times the bytes received,
	eagerMax    = 2 << 20 // and at most so long; until then it doubles
	wantSlack   = 1 << 10 // room for the arguments behind a large one
)

// keep stores the unparsed rest of the input, which lies in c.in or in a thread's buffer, and forgets the buffer when
// nothing is left. Cost: one copy of rest, none if it lies where it shall stay (or a long request would be copied once per read).
func (c *Conn) keep(rest []byte) {
	if len(rest) == 0 {
		if c.in != nil {
			c.setIn(nil)
		}
		return
	}
	if c.in != nil && cap(c.in) > 0 && &rest[0] == &c.in[:1][0] {
		c.setIn(c.in[:len(rest)])
		return
	}
	if c.inArea.has(rest) && len(rest) > stealFrom {
		c.setIn(rest)
		return
	}
	size := max(len(rest), keepFirst)
	if cap(c.in) < len(rest) || cap(c.in) > 4*max(size, c.want) {
		if c.want > len(rest) && len(rest) >= buffer.MinSize {
			size = max(size, min(c.inputSize(len(rest)), areaFrom))
		}
		c.setIn(append(c.srv.pool.Get(roundUp(size)), rest...))
		return
	}
	c.setIn(append(c.in[:0], rest...)) // overlapping is fine: append moves
}

// inputSize is the capacity for a buffer that holds have bytes of input. It is a multiple of what has arrived, so an
// announced length alone takes no memory. A known length only shortens the way there, and stops the growth.
func (c *Conn) inputSize(have int) int {
	if c.want < have+have/4 { // unknown, or just the next of many arguments
		return 2 * have
	}
	if c.want <= min(eagerFactor*have, eagerMax) {
		return c.want + wantSlack
	}
	return min(c.want+wantSlack, 2*have)
}

// room makes c.in ready to be read into and returns the free part. A long buffer goes on in an area, which grows by itself.
func (c *Conn) room() []byte {
	if len(c.in) == cap(c.in) {
		size := max(c.inputSize(len(c.in)), growFirst)
		var to []byte
		if (size > areaFrom || c.inputIsScarce()) && c.inArea == nil {
			if a := newArea(areaFrom); a != nil { // a huge page would exceed a small reservation
				to = append(a.all[:0], c.in...)
				c.inArea = a
			}
		}
		if to == nil {
			to = append(c.srv.pool.Get(size), c.in...)
		}
		c.setIn(to)
	}
	end := len(c.in) + readChunk
	if c.want >= len(c.in)+growFirst { // stop behind this request: the start of the next one would have to be moved
		end = min(c.want+wantSlack, len(c.in)+eagerMax)
	}
	if c.input != nil && !c.input.lapsed.Load() { // an area has room for more than mayRead has reserved
		end = min(end, max(c.inputSize(len(c.in)), len(c.in)+growFirst))
	}
	return c.in[len(c.in):min(cap(c.in), end)]
}

// setIn replaces the input buffer and accounts for its size. The old buffer is reused, so no slice of it may be read
// afterwards.
func (c *Conn) setIn(b []byte) {
	reused := !c.inArea.has(c.in) && c.srv.recycle(c.in, b)
	held := int64(cap(b))
	if c.inArea != nil {
		if c.inArea.has(b) {
			held = int64(c.inArea.usedUp(b))
		} else {
			c.inArea.free()
			c.inArea = nil
		}
	}
	if d := held - c.queryCap.Load(); d != 0 {
		c.srv.resized(d, reused)
		c.queryCap.Store(held)
	}
	if c.inExempt != 0 {
		c.setInExempt(0)
	}
	c.in = b
	c.queryLen.Store(int64(len(b)))
}

// MaxExemptInput keeps ExemptInput within the memory that a server needs beyond its limit anyway.
const MaxExemptInput = 8 << 20

// ExemptInput stops counting the input buffer toward the store's limit until Feed has returned and the buffer is
// replaced. It is for a request that overwrites as much as it brings: nothing should be evicted for that. Call it in Feed.
func (c *Conn) ExemptInput() {
	if c != nil && c.in != nil {
		c.setInExempt(min(c.queryCap.Load(), MaxExemptInput))
	}
}

func (c *Conn) setInExempt(n int64) {
	if c.srv.store != nil {
		c.srv.store.AddForeign(c.inExempt - n)
	}
	c.inExempt = n
}

// recycle returns a heap buffer to the pool unless its successor is a slice of it, and reports whether the pool kept it.
func (s *Server) recycle(old, next []byte) bool {
	if cap(old) < buffer.MinSize || cap(next) > 0 && &old[:cap(old)][cap(old)-1] == &next[:cap(next)][cap(next)-1] {
		return false
	}
	return s.pool.Put(old)
}

// resized accounts for a connection buffer that grew by n bytes. reused: the old one went to the pool, and is no garbage.
func (s *Server) resized(n int64, reused bool) {
	if reused {
		s.countBuffers(n)
	} else {
		s.addBuffers(n)
	}
}

// pending is what waits to be sent.
func (c *Conn) pending() int { return len(c.out) - c.sent }

// stash keeps the worker's unsent output, except for its first from bytes. Large output takes the worker's buffer over, and the worker gets a new one.
func (c *Conn) stash(w *Worker, from int) {
	from += w.sent
	rest := w.Out[from:]
	scarce := w.outIsScarce()
	if w.reserved != nil && len(rest) > 0 {
		c.holdReply(w, len(rest))
	}
	switch {
	case len(rest) == 0:
	case c.out == nil && w.area.has(rest) && (len(rest) >= areaFrom || scarce):
		out := w.Out
		c.outArea = w.area
		w.area = nil
		w.makeOut(true)
		c.setOut(out, from)
	case c.out == nil && w.area == nil && len(rest) >= stealFrom && len(rest) >= cap(w.Out)/4:
		c.setOut(w.Out, from)
		w.Out = make([]byte, 0, outFirst)
	default:
		if c.append(rest); scarce {
			w.area.shrink()
		}
	}
	w.reset()
}

// append keeps a copy of bytes that the kernel did not take.
func (c *Conn) append(rest []byte) {
	b := c.out
	switch {
	case c.outArea != nil:
	case c.stream == nil && c.pending()+len(rest) > areaFrom:
		if a := newArea(0); a != nil {
			b = append(a.all[:0], b[c.sent:]...)
			c.outArea, c.sent = a, 0
		}
	case c.sent > len(b)/2: // what is gone already makes room
		b, c.sent = append(b[:0], b[c.sent:]...), 0
	}
	if need := len(b) - c.sent + len(rest); c.stream == nil && need >= buffer.MinSize && len(rest) > cap(b)-len(b) {
		b, c.sent = append(c.srv.pool.Get(need+(len(b)-c.sent)/2), b[c.sent:]...), 0
	}
	c.setOut(append(b, rest...), c.sent)
}

// setOut replaces the output buffer and accounts for its size; nothing left to send frees it.
func (c *Conn) setOut(b []byte, sent int) {
	if sent == len(b) {
		b, sent = nil, 0
	}
	reused := c.stream == nil && !c.outArea.has(c.out) && c.srv.recycle(c.out, b) // a stream's writer is still using the old one
	held := int64(cap(b))
	if c.outArea != nil {
		if c.outArea.has(b) {
			held = int64(c.outArea.usedUp(b[sent:]))
		} else {
			c.outArea.free()
			c.outArea = nil
		}
	}
	if d := held - c.outHeld; d != 0 {
		c.srv.resized(d, reused)
		c.outHeld = held
	}
	if c.reply != nil {
		c.replyDrained(held)
	}
	c.out, c.sent = b, sent
	c.pendings.Store(int64(len(b) - sent))
}

// drop frees both buffers.
func (c *Conn) drop() {
	if c.input != nil {
		c.releaseInput()
	}
	if c.in != nil {
		c.setIn(nil)
	}
	if c.out != nil {
		c.setOut(nil, 0)
	}
}

// roundUp rounds a small size to a power of two, a large one to 4 KB.
func roundUp(n int) int {
	if n > buffer.MinSize {
		return (n + 4095) &^ 4095
	}
	size := keepFirst
	for size < n {
		size *= 2
	}
	return size
}
