// Session: a connection that has logged in under a grant.

package iam

import (
	"time"

	"github.com/cachesrv/cachesrv/engine"
)

// sessionLifetime is how long a connection lasts without a new token.
const sessionLifetime = 12 * time.Hour

// Connection can be closed from any goroutine.
type Connection interface{ Kill(why string) }

// Session lasts until End, its revocation or its expiry.
type Session struct {
	logins *Logins
	grant  *grant
	conn   Connection
	timer  *time.Timer // nil if it does not expire; guarded by logins.mu
}

// Begin returns the session of a connection, or nil for an identity without a grant. ok is false if the grant has been
// revoked since the identity was verified.
func (l *Logins) Begin(id Identity, conn Connection) (_ *Session, ok bool) {
	if id.grant == nil {
		return nil, true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.inEffect(id.grant) {
		return nil, false
	}
	s := &Session{logins: l, grant: id.grant, conn: conn}
	l.sessions[s] = struct{}{}
	if id.lifetime > 0 {
		s.timer = time.AfterFunc(id.lifetime, func() { engine.Go("IAM expiry", l.log, s.expire) })
	}
	return s, true
}

func (s *Session) expire() {
	l := s.logins
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, open := l.sessions[s]; open {
		l.Expirations.Add(1)
		l.close(s, "the IAM authentication has expired")
	}
}

// End is called when the connection closes or changes its identity. s may be nil.
func (s *Session) End() {
	if s == nil {
		return
	}
	s.logins.mu.Lock()
	defer s.logins.mu.Unlock()
	s.logins.forget(s)
}

// close ends a session and its connection. l.mu is held.
func (l *Logins) close(s *Session, why string) {
	l.forget(s)
	s.conn.Kill(why)
}

// forget is called with l.mu held.
func (l *Logins) forget(s *Session) {
	delete(l.sessions, s)
	if s.timer != nil {
		s.timer.Stop()
	}
}
