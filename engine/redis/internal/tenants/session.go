// Session: how a user's limits apply to the requests of one connection.

package tenants

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// refusalWindow is for how long after a refusal a connection's excess is refused without the usual delay. It lets the
// rest of a pipeline fail quickly, while a flood of refusals takes only a small share of a loop's time.
const refusalWindow = time.Millisecond

// ErrConnections refuses a connection, which must then be closed.
var ErrConnections error = command.ReplyError("THROTTLED the user has too many connections, retry after 1000 ms")

// Session belongs to the loop that owns its connection.
type Session struct {
	admitted *user     // the current request has passed this user's limits; it comes again after a suspension
	counted  *counters // where the connection is counted

	now, refuseUntil time.Duration
	waited           bool  // the current request has been delayed without a reservation
	commands, bytes  int64 // of the transaction that is being queued
}

// Request is what Admit needs to know.
type Request struct {
	User    string
	Cmd     *command.Row
	Args    [][]byte
	InMulti bool
}

// Admit decides about a request. With a delay, the caller suspends the connection and then calls Admit again.
//
// A transaction is charged, delayed or refused as a whole, at its EXEC.
func (s *Session) Admit(ls *Limits, r Request, clock func() time.Duration) (delay time.Duration, err error) {
	u := ls.find(r.User)
	if u == nil || s.admitted != nil || r.Cmd.Flags&command.Admin != 0 || ls.exempt(r.User) {
		return 0, nil
	}
	vital := neverRefused(r.Cmd)
	if !vital {
		if err := s.check(u, r); err != nil {
			u.refused.Add(1)
			return 0, err
		}
	}
	commands, bytes := int64(1), int64(0)
	for _, a := range r.Args {
		bytes += int64(len(a))
	}
	if r.InMulti {
		if commands, bytes = commands+s.commands, bytes+s.bytes; r.Cmd.Flags&command.Immediate == 0 {
			s.commands, s.bytes, s.admitted = commands, bytes, u
			s.now = clock()
			return 0, nil
		}
	} else {
		s.commands, s.bytes = 0, 0
	}
	s.now = clock()
	wait := u.reserve(s.now, commands, bytes)
	switch {
	case wait <= maxDelay || vital:
		s.admitted, s.waited = u, false
	case s.waited || s.now < s.refuseUntil:
		if s.waited {
			s.waited, s.refuseUntil = false, s.now+refusalWindow
		}
		u.refused.Add(1)
		return 0, command.Errorf("THROTTLED the user has exceeded its rate limit, retry after %d ms", int64((wait-1)/time.Millisecond)+1)
	default:
		s.waited = true
	}
	if wait <= 0 {
		return 0, nil
	}
	u.delayed.Add(1)
	return min(wait, maxDelay), nil
}

// neverRefused reports a command on whose effect the rest of a pipeline relies, such as SELECT or MULTI, or by which
// other nodes check this one.
func neverRefused(cmd *command.Row) bool {
	return cmd.Cats&(command.CatConnection|command.CatTransaction) != 0 && cmd.Flags&command.RunsMulti == 0 || cmd.Flags&command.Unlimited != 0
}

// check applies the limits that are not rates.
func (s *Session) check(u *user, r Request) error {
	if s.counted != u.counters {
		s.Release()
		if n := u.connected.Add(1); u.connections > 0 && n > u.connections {
			u.connected.Add(-1)
			return ErrConnections
		}
		s.counted = u.counters
	}
	if u.valueSize == 0 || r.Cmd.Flags&(command.Write|command.MayReplicate) == 0 && r.Cmd.Declares == nil {
		return nil
	}
	longest, args := 0, r.Args[1:]
	if r.Cmd.Declares != nil { // a script's text is not a value
		args = args[1:]
	}
	if r.Cmd.Grows != nil {
		longest = r.Cmd.Grows(r.Args)
	}
	for _, a := range args {
		longest = max(longest, len(a))
	}
	if int64(longest) > u.valueSize {
		return command.Errorf("ERR value exceeds the user's VALUE-SIZE limit of %d bytes", u.valueSize)
	}
	return nil
}

// Done ends a request, whose reply has n bytes that Sent has not counted.
func (s *Session) Done(n int) {
	if s.admitted != nil {
		s.Sent(n)
		s.admitted = nil
	}
}

// Sent charges a part of the current request's reply.
func (s *Session) Sent(n int) {
	if u := s.admitted; u != nil && u.bytes > 0 && n > 0 {
		u.chargeBytes(s.now, int64(n))
	}
}

// Release stops counting the connection, which is closed or changes its user.
func (s *Session) Release() {
	if s.counted != nil {
		s.counted.connected.Add(-1)
		s.counted = nil
	}
}
