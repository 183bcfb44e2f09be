// The quota of one run: steps, time, memory, and the request to stop.

package script

import (
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/lua"
)

// Limits are what one run may use. Zero: no limit.
type Limits struct {
	Memory int64         // bytes by which the heap may grow while the script runs
	Steps  int64         // jumps back and calls
	Time   time.Duration // a deadline, for tests: the server waits until somebody kills the script
	Slow   Slow          // told once when the run takes longer than a millisecond, nil: nobody is
	Budget Budget        // asked when the script needs more than Memory; nil: it gets no more
}

// Budget decides whether a script may outgrow its memory limit. It is called on the script's thread.
type Budget interface {
	// Extend returns a new limit of at least held+more bytes, or the reason why there is none.
	Extend(held, more int64) (limit int64, refusal error)
}

// Slow is told that a script runs for a while, on the script's thread.
type Slow interface{ Late() }

const (
	fuel       = 1000                   // jumps back and calls between two looks at the clock, some µs
	lookEvery  = 5 * time.Millisecond   // between two looks at the heap, which are closer in a script's first milliseconds
	lookAfter  = time.Millisecond       // shorter scripts never look
	slowBatch  = 200 * time.Microsecond // steps that took so long allocate much: the next look comes soon
	bigBlock   = 64 << 10               // a library announces what it allocates from here on
	owedAtMost = 16 << 20               // see owedLimit
)

// The reasons to stop.
const (
	stopKilled = iota + 1
	stopMemory
	stopSteps
	stopTime
)

var stopTexts = [...]string{
	stopKilled: "Script killed by user with SCRIPT KILL...",
	stopMemory: "not enough memory",
	stopSteps:  "FUNCTION LOAD timeout",
	stopTime:   "Script exceeded its time limit",
}

// quota is the interpreter's lua.Limits. Only killed may be touched by other goroutines.
type quota struct {
	limits Limits
	host   Host // whose clock it is
	steps  int64
	began  time.Duration // on that clock
	ran    time.Duration // at the last check
	looked time.Duration // after began
	base   int64         // the fewest bytes that the heap had at any look
	early  int64         // announced before the first look, and so missing from the growth since
	owed   int64         // announced since the last look
	slack  int64         // up to here the heap may hold garbage above the limit before the next collection
	late   bool          // Slow has been notified
	why    int           // set once: the script must end
	denied error         // with stopMemory: the budget's reason, if there is a budget
	killed atomic.Bool
	sample [1]metrics.Sample
}

func (q *quota) start(c *Call) {
	q.limits, q.host, q.began = c.Limits, c.Host, c.Began
	q.steps, q.ran, q.looked, q.base, q.owed, q.why = 0, 0, 0, 0, 0, 0
	q.denied, q.late, q.slack, q.early = nil, false, 0, 0
	if c.Host == nil {
		q.began = q.now()
	}
	if q.killed.Load() {
		q.killed.Store(false)
	}
}

var started = time.Now()

// now reads the clock: the host's, or one of our own where there is none.
func (q *quota) now() time.Duration {
	if q.host != nil {
		return q.host.Clock()
	}
	return time.Since(started)
}

// Tick is called by the interpreter after each portion of fuel.
func (q *quota) Tick(L *lua.Thread) int {
	before := q.ran
	q.worked(L, fuel)
	if q.ran-before > slowBatch {
		return fuel / 50
	}
	return fuel
}

// check looks at everything that may end the script.
func (q *quota) check() { q.checkAt(q.now()) }

// checkAt is check for who has just read the clock.
func (q *quota) checkAt(now time.Duration) {
	if q.why != 0 {
		return
	}
	ran := now - q.began
	q.ran = ran
	switch {
	case q.killed.Load():
		q.why = stopKilled
	case q.limits.Steps > 0 && q.steps > q.limits.Steps:
		q.why = stopSteps
	case q.limits.Time > 0 && ran > q.limits.Time:
		q.why = stopTime
	case ran > lookAfter && !q.late:
		q.late = true
		q.look(0)
		if q.limits.Slow != nil {
			q.limits.Slow.Late()
		}
	case ran-q.looked > min(lookEvery, q.looked/2) && q.looked > 0:
		q.look(0)
	}
}

// look compares the heap with what it was. What others allocate meanwhile counts too, and so does garbage: only when the limit is
// passed, which garbage alone could have done, is it collected and looked at again.
func (q *quota) look(more int64) {
	allocated := max(q.owed-more, 0)
	q.looked, q.owed = max(q.now()-q.began, 1), 0
	if q.limits.Memory <= 0 {
		return
	}
	now := q.heap()
	if q.base == 0 {
		q.early = allocated
	}
	if q.base == 0 || now < q.base { // garbage from before the script, once collected, is no credit for it
		q.base = now
	}
	if held := now - q.base + q.early; held+more <= q.slack || q.fits(held, more) {
		return
	}
	q.early = 0          // it may have been garbage, for which no script is stopped
	debug.FreeOSMemory() // and not just a collection: a budget may go by the resident size
	if now = q.heap(); now < q.base {
		q.base = now
	}
	if held := now - q.base; q.fits(held, more) {
		// Without room for garbage, a script just below its limit would force a collection at every check.
		q.slack = held + held/8
	} else {
		q.why = stopMemory
	}
	q.looked = q.now() - q.began
}

// fits reports whether the script may allocate more bytes on top of those it holds, extending its limit if necessary.
func (q *quota) fits(held, more int64) bool {
	if held+more <= q.limits.Memory {
		return true
	}
	if q.limits.Budget == nil {
		return false
	}
	var limit int64
	if limit, q.denied = q.limits.Budget.Extend(held, more); q.denied != nil {
		return false
	}
	q.limits.Memory = limit
	return true
}

// reason is the error text of a script that has to stop.
func (q *quota) reason() string {
	if q.why == stopMemory && q.denied != nil {
		return stopTexts[q.why] + ": " + q.denied.Error()
	}
	return stopTexts[q.why]
}

// heap is the bytes of all objects but those that hold the script's changes, about 2 µs.
func (q *quota) heap() int64 {
	q.sample[0].Name = "/memory/classes/heap/objects:bytes"
	metrics.Read(q.sample[:])
	bytes := int64(q.sample[0].Value.Uint64())
	if q.host != nil {
		bytes -= q.host.Kept()
	}
	return bytes
}

// Room ends the script if n bytes more are too many. Who allocates much for one value calls it before.
func (q *quota) Room(L *lua.Thread, n int) {
	tooLarge := q.limits.Memory > 0 && int64(n) > q.limits.Memory
	if tooLarge && q.why == 0 && !q.fits(0, int64(n)) {
		q.why = stopMemory
	} else if q.owed += int64(n); q.owed > q.owedLimit() && q.why == 0 {
		q.look(int64(n))
	}
	q.mustGoOn(L)
}

// owedLimit is how many announced bytes make it look at once.
func (q *quota) owedLimit() int64 {
	if q.limits.Memory > 0 {
		return min(q.limits.Memory/2, owedAtMost)
	}
	return owedAtMost
}

// worked counts n steps, of a library function too, and ends the script if it has to end.
func (q *quota) worked(L *lua.Thread, n int) {
	q.steps += int64(n)
	q.check()
	q.mustGoOn(L)
}

// mustGoOn raises the reason to stop, again and again if the script catches it.
func (q *quota) mustGoOn(L *lua.Thread) {
	if q.why != 0 {
		L.Exhaust()
		L.Failf("%s", q.reason())
	}
}
