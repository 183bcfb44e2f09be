// Sessions: logins, identified by an opaque cookie.

package page

import (
	"crypto/rand"
	"net/http"
	"sync"
	"time"
)

const (
	idleTime    = time.Hour // a session expires after this long without a request
	maxSessions = 1000      // of all users; the longest idle one is evicted
)

// Sessions holds the state of logged-in users. Each console needs its own cookie name, because cookies are shared
// between ports.
type Sessions[T any] struct {
	Cookie, Path string
	Now          func() time.Time

	mu   sync.Mutex // guards the fields below
	list map[string]*session[T]
}

type session[T any] struct {
	of   T
	seen time.Time
}

// Begin starts a session.
func (s *Sessions[T]) Begin(w http.ResponseWriter, r *http.Request, of T) {
	s.End(w, r)
	token := rand.Text()
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Now()
	if s.list == nil {
		s.list = map[string]*session[T]{}
	}
	oldest := ""
	for name, one := range s.list {
		switch {
		case now.Sub(one.seen) > idleTime:
			delete(s.list, name)
		case oldest == "" || one.seen.Before(s.list[oldest].seen):
			oldest = name
		}
	}
	if len(s.list) >= maxSessions {
		delete(s.list, oldest)
	}
	s.list[token] = &session[T]{of, now}
	http.SetCookie(w, s.cookie(r, token, 0))
}

// Find returns the state of the request's session.
func (s *Sessions[T]) Find(r *http.Request) (of T, in bool) {
	sent, err := r.Cookie(s.Cookie)
	if err != nil {
		return of, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	one := s.list[sent.Value]
	if one == nil || s.Now().Sub(one.seen) > idleTime {
		delete(s.list, sent.Value)
		return of, false
	}
	one.seen = s.Now()
	return one.of, true
}

// End ends the request's session.
func (s *Sessions[T]) End(w http.ResponseWriter, r *http.Request) {
	sent, err := r.Cookie(s.Cookie)
	if err != nil {
		return
	}
	s.mu.Lock()
	delete(s.list, sent.Value)
	s.mu.Unlock()
	http.SetCookie(w, s.cookie(r, "", -1))
}

// cookie returns a cookie that scripts and other sites cannot use. Behind a TLS proxy it is marked Secure.
func (s *Sessions[T]) cookie(r *http.Request, value string, age int) *http.Cookie {
	return &http.Cookie{Name: s.Cookie, Value: value, Path: s.Path, MaxAge: age, HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https"}
}
