// Pace: throttling of background work in favor of clients.

package core

import (
	"runtime"
	"time"
)

// A worker that runs for a few hundred µs and then sleeps is scheduled promptly and is rarely preempted while it holds
// a lock. A low-priority thread can be preempted at any time, and clients would then wait for its lock for as long as
// the machine is busy.
const (
	paceWork    = 200 * time.Microsecond // between pauses
	paceRest    = 4                      // the default of Pace.Times
	longestRest = 10 * time.Millisecond  // a cap, because time spent preempted counts as work
	paceIdle    = 2                      // ms without a request after which the worker does not pause
)

// Pace throttles one background worker, which pauses between pieces of work while clients are active.
type Pace struct {
	Times  int // the ratio of pause to work
	s      *Store
	began  time.Time
	urgent func() bool // reports whether to skip a pause; nil: never
}

// Pace returns a throttle that allows a fifth of a CPU, unless the caller sets Times.
func (s *Store) Pace() *Pace { return &Pace{Times: paceRest, s: s, began: time.Now()} }

// filled returns a function that reports whether memory has grown by an eighth since this call.
func (s *Store) filled() func() bool {
	mapped := s.mem.Mapped()
	return func() bool { return s.mem.Mapped() > mapped+mapped/8 }
}

// Rest pauses if a pause is due. Call it after each small piece of work, with nothing locked. It returns false once the
// store is closing.
func (p *Pace) Rest() bool {
	if worked := time.Since(p.began); worked >= paceWork {
		if p.s.now()-p.s.came.Load() >= paceIdle || p.urgent != nil && p.urgent() {
			runtime.Gosched()
		} else {
			select {
			case <-p.s.stop:
			case <-time.After(min(time.Duration(p.Times)*worked, longestRest)):
			}
		}
		p.began = time.Now()
	}
	select {
	case <-p.s.stop:
		return false
	default:
		return true
	}
}
