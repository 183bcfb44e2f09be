// Data tiering in the dispatcher: cold values are fetched before a command runs, while its connection is suspended.

package memcached

import (
	"bytes"
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/budget"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/internal/tierwait"
)

const textUnreadable = "cannot read the value from disk"

// newSession returns the session of a connection or a datagram.
func (e *Engine) newSession(s *session) *session {
	if e.store.Tiered() || e.set.itemMax > largeItem { // tiered also reserves for large replies
		s.tier = new(tierwait.Waiter)
	}
	return s
}

// tiered runs a command on one key once the value, if the command uses it, has been read, and there is room for what it
// adds. rest is the input after the key or the request. If the connection has been suspended instead, wait is set and
// the command has to be retried. Nothing is locked.
func (x *call) tiered(k core.Key, access core.ValueAccess, rest []byte, run func()) (wait bool, err error) {
	w := x.s.tier
	if x.suspended {
		return true, nil
	}
	reading := w.Reading()
	cold := false
	if !reading && access != core.Headers {
		var need int64
		if need, cold = x.workingMemory(k, access); !x.reserve(need) {
			return true, nil
		}
		if cold && need > budget.Free {
			w.Large()
		}
		cold = cold && w.Need(x.tx, 0, k)
	}
	grows := access != core.Borrowed && x.cmd.has(flagBody) || cold && access == core.Resident
	if w.MustRead() || w.MustThrottle(x.tx, grows, itemOverhead+len(k.Name)+len(x.body)) {
		if reading || x.maySuspend() {
			x.suspendForTier(rest)
			return true, nil
		}
		w.Proceed()
	}
	w.Begin(x.tx)
	previous := x.tx.SetAccess(access)
	if cold {
		x.tx.Lock1(k)
		err = x.tx.Prepare(0, k)
		x.tx.Unlock()
	}
	if err == nil {
		run()
	}
	x.tx.SetAccess(previous)
	w.End(x.tx)
	return false, err
}

func (x *call) maySuspend() bool { return !x.s.datagram && !hasLongKey(x.laterKeys) }

// hasLongKey reports whether a retrieval will fail at one of its next keys. Its replies so far are then retracted, so it
// must not be suspended, which would send them.
func hasLongKey(keys []byte) bool {
	for n, pos := 0, 0; n < maxLookahead && len(keys)-pos > maxKey; n++ {
		var name []byte
		if name, pos = nextKey(keys, pos); len(name) == 0 || len(name) > maxKey {
			return len(name) > 0
		}
	}
	return false
}

// runTiered is run or runMeta for a command with a key, and returns the reply.
func (x *call) runTiered(name, rest []byte, run func() string) (reply string, wait bool) {
	wait, err := x.tiered(x.e.store.Key(name), x.access(), rest, func() { reply = run() })
	switch {
	case errors.Is(err, core.ErrFull):
		reply = replyNoMemory
	case err != nil:
		reply = "SERVER_ERROR " + textUnreadable
	}
	return reply, wait
}

// access tells how the current text or meta command gets a cold value. Unless its row says otherwise, it promotes it.
func (x *call) access() core.ValueAccess {
	if row := x.cmd.meta; row != nil && row.access != nil {
		return row.access(&x.meta)
	}
	return headersIf(x.cmd.has(flagHeaders))
}

// access is call.access for an opcode with a key.
func (o *binaryOp) access() core.ValueAccess {
	if o.has(opReturns) {
		return core.Borrowed
	}
	return headersIf(o.as.has(flagHeaders))
}

func headersIf(suffice bool) core.ValueAccess {
	if suffice {
		return core.Headers
	}
	return core.Resident
}

func accessOfMG(m *meta) core.ValueAccess {
	if m.has('v') {
		return core.Borrowed
	}
	return core.Headers
}

func accessOfMS(m *meta) core.ValueAccess { return headersIf(m.mode != 'A' && m.mode != 'P') }

func accessOfMD(m *meta) core.ValueAccess { return headersIf(!m.has('I') && !m.has('x')) }

// runKeyedTiered is runKeyed, and reports whether the request has to be retried.
func (x *call) runKeyedTiered(rest []byte) (wait bool) {
	x.body = x.f.value
	wait, err := x.tiered(x.e.store.Key(x.f.key), x.op.access(), rest, x.runKeyed)
	switch {
	case errors.Is(err, core.ErrFull):
		x.refuse(statusNoMemory)
	case err != nil:
		x.refuseWith(statusInternal, textUnreadable)
	}
	return wait
}

// answerKeyTiered is answerKey, and reports whether the key has to be retried. keys is the rest of its line.
func (x *call) answerKeyTiered(r *retrieval, k core.Key, keys []byte) (wait bool) {
	x.laterKeys = keys
	wait, err := x.tiered(k, core.Borrowed, x.afterLine, func() { x.answerKey(r, k) })
	x.laterKeys = nil
	r.failed, r.unreadable = err != nil, err != nil
	return wait
}

// suspendForTier suspends the connection. The cold values of the requests that follow are read along with the current
// one.
func (x *call) suspendForTier(rest []byte) {
	if x.s.binary {
		x.prefetchFrames(rest)
	} else {
		x.prefetchLines(rest, x.prefetchKeys(x.laterKeys, 0, 0))
	}
	x.suspended = true
	x.s.suspend(suspension.Tier)
	x.s.tier.Suspend(x.e.store, x.s.reserved.Resuming(x.s.c.Await()))
}

// maxLookahead is the number of keys that are checked for cold values beyond the current one.
const maxLookahead = 256

func (x *call) looksAhead(n int) bool { return n < maxLookahead && x.s.tier.LooksAhead() }

// prefetchKeys prefetches the words of line from pos on. n counts the keys since the current one, and is returned.
func (x *call) prefetchKeys(line []byte, pos, n int) int {
	for x.looksAhead(n) {
		var name []byte
		if name, pos = nextKey(line, pos); len(name) == 0 {
			break
		}
		n++
		x.s.tier.LookAhead(x.tx, 0, x.e.store.Key(name), n)
	}
	return n
}

// prefetchLines prefetches for the retrievals among the complete lines of in. It may mistake a value for a line, which
// at worst wastes a read.
func (x *call) prefetchLines(in []byte, n int) {
	for lines := 0; lines < maxLookahead && x.looksAhead(n); lines++ {
		nl := bytes.IndexByte(in, '\n')
		if nl < 0 {
			return
		}
		line := bytes.TrimSuffix(in[:nl], []byte("\r"))
		in = in[nl+1:]
		word, pos := nextWord(line, 0)
		switch cmd := x.e.commands.find(word); {
		case cmd == nil || cmd.key == 0:
		case cmd.has(flagKeys):
			if cmd.has(flagTouch) {
				_, pos = nextWord(line, pos)
			}
			n = x.prefetchKeys(line, pos, n)
		case cmd.meta != nil && cmd.has(flagRead) && !cmd.has(flagHeaders):
			if _, end := nextKey(line, pos); bytes.Contains(line[end:], []byte(" v")) {
				x.prefetchKeys(line[:end], pos, n)
			}
			n++
		default:
			n++
		}
	}
}

// prefetchFrames is prefetchLines for the binary protocol.
func (x *call) prefetchFrames(in []byte) {
	var f frame
	for n := 1; x.looksAhead(n) && len(in) >= headerLen && in[0] == requestMagic; n++ {
		f.readHeader(in)
		op := x.e.binary.ops[f.opcode]
		if op == nil || !op.has(opKey) || !f.consistent() || uint64(len(in)) < headerLen+uint64(f.body) {
			return
		}
		if op.access() != core.Headers {
			x.s.tier.LookAhead(x.tx, 0, x.e.store.Key(in[headerLen+int(f.extLen):][:f.keyLen]), n)
		}
		in = in[headerLen+int(f.body):]
	}
}
