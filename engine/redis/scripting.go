// scripting: what all scripts and functions share: the cache, interpreters, and who is running.

package redis

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

const (
	scriptMemory = 256 << 20 // bytes by which loading a library may make the heap grow
	keepStates   = 16        // interpreters of each kind that wait for work
)

// scripting belongs to the engine. mu guards running.
type scripting struct {
	e         *Engine
	cache     *scriptstore.Cache
	functions scriptstore.Functions
	threshold *config.Value // busy-reply-threshold
	limit     *config.Value // script-memory-limit
	spare     func() int64  // see spareMemory
	idle      [2]atRest
	states    [2]atomic.Int64 // interpreters that there are

	mu      sync.Mutex
	running []*runner    // those that have run for a while
	busy    atomic.Int32 // of them, those past the threshold

	reserving atomic.Int32 // scripts that wait for working memory
}

func newScripting(e *Engine) *scripting {
	s := &scripting{e: e, threshold: e.settings.Value("busy-reply-threshold")}
	s.limit, s.spare = e.settings.Value("script-memory-limit"), spareMemory
	s.cache = scriptstore.NewCache(e.keyPositions, s.charge)
	s.functions.Charge = s.charge
	return s
}

var scriptVersion = script.Version{Text: Version, Number: 7<<16 | 2<<8 | 0}

// atRest are interpreters that wait for work. A loop finds the one that it had last without a lock, and with its memory in the processor's cache.
type atRest [keepStates]atomic.Pointer[runner]

// take gives the worker of that number an interpreter, nil if there is none.
func (p *atRest) take(serial int) *runner {
	for i := range p {
		if at := &p[(serial+i)%keepStates]; at.Load() != nil {
			if r := at.Swap(nil); r != nil {
				return r
			}
		}
	}
	return nil
}

// put keeps one; false: there are enough.
func (p *atRest) put(serial int, r *runner) bool {
	for i := range p {
		if at := &p[(serial+i)%keepStates]; at.Load() == nil && at.CompareAndSwap(nil, r) {
			return true
		}
	}
	return false
}

// runner takes an interpreter that rests, or makes one, for the worker of that number.
func (s *scripting) runner(k script.Kind, serial int) *runner {
	r := s.idle[k].take(serial)
	if r == nil {
		paceHeap()
		s.states[k].Add(1)
		r = &runner{scripting: s, kind: k, state: script.NewState(k, scriptVersion), agent: new(agent)}
		r.call.Host, r.call.Limits = r, script.Limits{Slow: r, Budget: r}
	}
	r.serial = serial
	return r
}

// giveBack keeps an interpreter for the next script, if the last one left it as it was.
func (s *scripting) giveBack(r *runner) {
	r.c, r.words = nil, nil
	if !r.state.Reusable() || !s.idle[r.kind].put(r.serial, r) {
		s.states[r.kind].Add(-1)
	}
}

// slow notes a script that runs for a while: it can be killed from now on, and past the threshold others are told. It is called by the
// script's own thread, once.
func (s *scripting) slow(r *runner) {
	r.timer = nil
	if ms := s.threshold.Int(); ms > 0 {
		left := time.Duration(ms)*time.Millisecond - time.Since(r.began)
		r.timer = time.AfterFunc(max(left, 0), func() { s.overdue(r) })
	}
	s.mu.Lock()
	r.listed = true
	s.running = append(s.running, r)
	s.mu.Unlock()
}

// overdue makes everybody who waits for the store ask again, to be told that it is busy.
func (s *scripting) overdue(r *runner) {
	s.mu.Lock()
	late := r.listed && !r.busy
	if late {
		r.busy = true
		s.busy.Add(1)
	}
	s.mu.Unlock()
	if late {
		s.e.log.Warn("Slow script detected: still in execution. You can kill it with SCRIPT KILL or FUNCTION KILL", "name", r.name, "milliseconds", time.Since(r.began).Milliseconds())
		s.e.store.Nudge()
	}
}

// ended takes a script off the list.
func (s *scripting) ended(r *runner) {
	if r.timer != nil {
		r.timer.Stop()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, o := range s.running {
		if o == r {
			s.running = append(s.running[:i], s.running[i+1:]...)
			break
		}
	}
	if r.busy {
		s.busy.Add(-1)
	}
	r.listed, r.busy = false, false
}

// busyError is what a client gets that cannot be served because of a script.
func (s *scripting) busyError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.running {
		if r.busy && r.kind == script.ForFunctions {
			return errBusyFunction
		}
	}
	return errBusyScript
}

// killableAfter is when a script can be killed whose time is not up yet: whoever asks for that has noticed it, so it does not mean one that has just begun.
const killableAfter = time.Second

// kill ends the oldest script, or function, that others suffer from and that has not written yet.
func (s *scripting) kill(k script.Kind) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := errNotBusy
	for _, r := range s.running {
		switch {
		case !r.busy && time.Since(r.began) < killableAfter:
		case r.kind != k && err == errNotBusy:
			err = errBusyScript
			if r.kind == script.ForFunctions {
				err = errBusyFunction
			}
		case r.kind != k:
		case r.written.Load():
			err = errUnkillable
		default:
			r.state.Kill()
			return nil
		}
	}
	return err
}

// killAll ends whatever runs: the server is going down.
func (s *scripting) killAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.running {
		r.state.Kill()
	}
}

// current is the function that runs, for FUNCTION STATS: a copy of its words, nil for none.
func (s *scripting) current() (name string, words [][]byte, ran time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.running {
		if r.kind == script.ForFunctions {
			return r.name, r.words, time.Since(r.began)
		}
	}
	return "", nil, 0
}

// What an interpreter takes, and a function beside its text, about.
const (
	stateBytes = 48 << 10
)

// figures are what INFO tells of scripts and functions.
func (s *scripting) figures() (f scriptFigures) {
	n, texts := s.cache.Sums()
	set := s.functions.Load()
	f.cached, f.functions, f.libraries = n, set.Functions(), len(set.Libs)
	f.evalVM, f.functionVM = stateBytes*s.states[script.ForScripts].Load(), stateBytes*s.states[script.ForFunctions].Load()
	f.evalTexts, f.functionTexts = int64(texts+n*scriptstore.CacheEntryBytes), set.Size()
	f.evalVM += int64(s.cache.CodeSize())
	f.evicted = s.cache.Evicted.Load()
	return f
}

// compile makes a library of a text. It runs the text, in an interpreter that has no host.
func (s *scripting) compile(source string) (*script.Library, error) {
	r := s.runner(script.ForFunctions, 0)
	defer s.giveBack(r)
	r.forget(s.functions.Load())
	lib, err := r.state.Load(source, s.e.keyPositions, nil, script.Limits{Memory: scriptMemory})
	if err != nil {
		return nil, command.ReplyError(err.Error())
	}
	return lib, nil
}

// forget has the interpreter drop what it has of libraries that are gone, once that is more than a little: among thousands of libraries a look at all of them takes its time.
func (r *runner) forget(set *scriptstore.LibrarySet) {
	r.state.Forget(len(set.Libs)+len(set.Libs)/4, set.Has)
}
