//go:build linux

// Transactions. The gateway collects the commands, and sends them at EXEC as one call, which can be retried as a whole.

package gateway

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const (
	errNestedMulti  replyError = "ERR MULTI calls can not be nested"
	errWatchInMulti replyError = "ERR WATCH inside MULTI is not allowed"
	errExecAlone    replyError = "ERR EXEC without MULTI"
	errDiscardAlone replyError = "ERR DISCARD without MULTI"
	errExecAbort    replyError = "EXECABORT Transaction discarded because of previous errors."
)

type transaction struct {
	call     call
	requests []byte
	broken   bool  // a command was rejected, so EXEC is too
	sizes    []int // of the client's requests, which are charged at EXEC
}

// watch is the state of WATCH, which lives on one link. If that link no longer serves the slot, EXEC reports a change.
type watch struct {
	link   *link // nil if no key is watched
	slot   int
	broken bool
}

// MULTI
func cmdMULTI(s *redisSession, _ [][]byte) error {
	t := &transaction{call: call{slot: -1, replies: 2, repeatable: true}}
	if s.watch.link != nil {
		t.call.slot = s.watch.slot
	}
	t.requests = changelog.AppendText(s.tracking.appendPrefix(nil, &t.call), "MULTI")
	s.multi = t
	return s.answer(replyOK)
}

// DISCARD
func cmdDISCARD(s *redisSession, _ [][]byte) error {
	s.multi = nil
	return cmdUNWATCH(s, nil)
}

// enqueue adds a request to the transaction.
func enqueue(s *redisSession, args [][]byte) error {
	t, r := s.multi, s.route
	switch {
	case r.Slot >= 0 && t.call.slot >= 0 && r.Slot != t.call.slot:
		return errCrossSlot
	case len(t.requests)+s.size > maxRequest:
		return errTooLarge
	}
	if !t.broken {
		t.requests, t.sizes = changelog.AppendCommand(t.requests, args), append(t.sizes, s.size)
		t.call.slot, t.call.replies = max(t.call.slot, r.Slot), t.call.replies+1
		t.call.kind, t.call.repeatable = max(t.call.kind, callOf(r).kind), t.call.repeatable && !r.Writes
		if !t.call.needs.covers(s.needs) {
			t.call.needs = s.needs
		}
	}
	s.c.batch.addReply(replyQueued, call{})
	return nil
}

// EXEC. It is throttled as a whole, so the limit never cuts a transaction.
func cmdEXEC(s *redisSession, _ [][]byte) error {
	t := s.multi
	s.multi = nil
	switch {
	case t.broken:
		s.unwatch()
		return errExecAbort
	case s.watch.broken:
		s.unwatch()
		return s.answer(resp.AppendNullArray(nil, s.v3))
	case !s.c.Admit():
		s.unwatch()
		return errThrottled
	}
	for _, size := range t.sizes {
		s.c.chargeQueued(size)
	}
	t.requests = changelog.AppendText(t.requests, "EXEC")
	t.call.size, t.call.pinned = s.size, s.watch.link
	if t.call.pinned == nil {
		if len(t.requests) >= maxBatchBytes {
			s.run()
		}
		s.c.batch.add(append(s.c.batch.requests, t.requests...), t.call)
		return nil
	}
	reply, _ := s.roundTrip(t.call, t.requests)
	if err := errorOf(reply); err != nil {
		if s.unwatch(); errors.Is(err, errLinkChanged) {
			reply = resp.AppendNullArray(nil, s.v3)
		}
	}
	s.watch = watch{}
	s.chooseReadSource()
	s.c.batch.addReply(reply, call{kind: t.call.kind, size: s.size})
	return nil
}

// WATCH key [key ...]
func cmdWATCH(s *redisSession, args [][]byte) error {
	if s.watch.link != nil && s.watch.slot != s.route.Slot {
		return errCrossSlot
	}
	reply, served := s.roundTrip(call{slot: s.route.Slot, replies: 1, repeatable: true}, changelog.AppendCommand(nil, args))
	if errorOf(reply) == nil {
		s.watch = watch{served, s.route.Slot, s.watch.broken || s.watch.link != nil && s.watch.link != served}
		s.chooseReadSource()
	}
	return s.answer(reply)
}

// UNWATCH
func cmdUNWATCH(s *redisSession, _ [][]byte) error {
	s.unwatch()
	return s.answer(replyOK)
}

func (s *redisSession) unwatch() {
	watched := s.watch.link
	if watched == nil {
		return
	}
	reply, _ := s.roundTrip(call{slot: s.watch.slot, pinned: watched, replies: 1, repeatable: true}, changelog.AppendText(nil, "UNWATCH"))
	if errorOf(reply) != nil {
		s.c.dropLinks(func(l *link) bool { return l == watched })
	}
	s.watch = watch{}
	s.chooseReadSource()
}
