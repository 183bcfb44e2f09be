//go:build linux

// Client-side caching. Each link to a primary tracks the keys that the client has read there.

package gateway

import (
	"bytes"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
)

const maxTrackingCommands = 1024

const errTrackingRESP2 replyError = "ERR a serverless cache supports CLIENT TRACKING only with RESP3 and without REDIRECT"

type tracking struct {
	commands  [][]byte // the encoded CLIENT TRACKING ON commands, which every new link repeats
	broadcast bool
	choice    string // the argument of CLIENT CACHING that the mode allows: "yes" for OPTIN, "no" for OPTOUT
	chosen    bool   // CLIENT CACHING applies to the next request
	epoch     uint64 // of the topology under which the client's cache is valid
}

func (t *tracking) on() bool { return len(t.commands) > 0 }

// appendPrefix appends a pending CLIENT CACHING, as a part of a call.
func (t *tracking) appendPrefix(b []byte, k *call) []byte {
	if !t.chosen {
		return b
	}
	t.chosen = false
	k.replies++
	return changelog.AppendText(b, "CLIENT", "CACHING", t.choice)
}

// CLIENT TRACKING ON | OFF [PREFIX prefix ...] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]
func cmdCLIENTTRACKING(s *redisSession, args [][]byte) error {
	s.run()
	if bytes.EqualFold(args[2], []byte("off")) {
		s.tracking = tracking{}
		s.c.dropLinks(func(l *link) bool { return l.mode == toPrimary && l.frames != nil })
		s.chooseReadSource()
		return s.answer(replyOK)
	}
	if !bytes.EqualFold(args[2], []byte("on")) {
		return errSyntax
	}
	before, next := s.tracking, s.tracking
	for i := 3; i < len(args); i++ {
		switch string(bytes.ToLower(args[i])) {
		case "redirect":
			return errTrackingRESP2
		case "prefix":
			i++
		case "bcast":
			next.broadcast = true
		case "optin":
			next.choice = "yes"
		case "optout":
			next.choice = "no"
		}
	}
	if !s.v3 {
		return errTrackingRESP2
	}
	if len(before.commands) == maxTrackingCommands {
		return replyError("ERR too many CLIENT TRACKING ON commands on this connection")
	}
	s.c.dropLinks(func(l *link) bool { return l.mode == toPrimary })
	next.commands, next.epoch = append(slices.Clip(before.commands), changelog.AppendCommand(nil, args)), s.c.g.topology.Load().epoch
	s.tracking = next
	if err := s.connectTracking(); err != nil {
		s.tracking = before
		s.reconnect()
		return err
	}
	s.chooseReadSource()
	return s.answer(replyOK)
}

// connectTracking opens the links that tracking needs before any read: one to every primary in broadcast mode, and
// otherwise one that validates the options.
func (s *redisSession) connectTracking() error {
	for wait := (backoff{}); ; {
		t := s.c.g.topology.Load()
		done := t.complete
		s.c.rounds++
		for i, n := range t.primaries {
			if i > 0 && !s.tracking.broadcast {
				break
			}
			_, err := s.c.linkTo(n, toPrimary, time.Now())
			if rejected(err) {
				return err
			}
			done = done && err == nil
		}
		if done {
			return nil
		}
		if !s.c.hold(&wait) {
			return errUnavailable
		}
	}
}

// CLIENT CACHING YES | NO
func cmdCLIENTCACHING(s *redisSession, args [][]byte) error {
	if s.tracking.choice == "" || !bytes.EqualFold(args[2], []byte(s.tracking.choice)) {
		return replyError("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode, and NO in OPTOUT mode")
	}
	s.tracking.chosen = true
	return s.answer(replyOK)
}

// retrack empties the client's cache after slots have moved, because their new node does not know what it has read.
func (s *redisSession) retrack() error {
	if !s.tracking.on() {
		return nil
	}
	epoch := s.c.g.topology.Load().epoch
	if s.tracking.broadcast {
		if err := s.connectTracking(); err != nil {
			return err
		}
	}
	if epoch != s.tracking.epoch {
		s.tracking.epoch = epoch
		s.invalidateAll()
	}
	return nil
}

func (s *redisSession) invalidateAll() { s.c.push(nil, []byte(">2\r\n$10\r\ninvalidate\r\n_\r\n")) }
