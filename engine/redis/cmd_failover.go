// FAILOVER: this server hands its role to one of its replicas.

package redis

import (
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// handover is a FAILOVER under way. Clients that want to write wait until it is over: then they are told that they write to a replica.
type handover struct {
	mu    sync.Mutex // guards what follows
	phase int
	abort chan string // why it is given up
}

// The phases of a handover, as INFO names them.
const (
	handNone = iota
	handWaits
	handRuns
)

var handNames = [...]string{"no-failover", "waiting-for-sync", "failover-in-progress"}

// failoverWish is what FAILOVER was told.
type failoverWish struct {
	named   bool // the replica is, by host and port
	host    string
	port    int64
	target  *replicaLink // nil: whoever has everything first
	timeout time.Duration
	force   bool
}

// read takes the options in any order, each once.
func (w *failoverWish) read(args [][]byte) error {
	s := command.Scanner{Args: args}
	for s.More() {
		if v, is := s.Option("timeout"); is && w.timeout == 0 {
			ms := s.Integer(v, command.ErrNotInt)
			if s.Err == nil && ms <= 0 {
				s.Fail(errFailoverTimeout)
			}
			w.timeout = command.Milliseconds(ms)
		} else if !is && len(s.Args) > 2 && s.Word("to") && !w.named {
			w.port = s.Integer(s.Args[1], command.ErrNotInt)
			w.host, s.Args, w.named = string(s.Args[0]), s.Args[2:], true
		} else if !is && !w.force && s.Word("force") {
			w.force = true
		} else {
			s.Fail(command.ErrSyntax)
		}
	}
	return s.Err
}

func (h *handover) state() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return handNames[h.phase]
}

// waits tells that a handover is under way.
func (h *handover) waits() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.phase != handNone
}

// FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]
func cmdFAILOVER(c *client) error {
	if c.e.cluster.on {
		return command.ReplyError("ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.")
	}
	if c.e.group.on {
		return cmdGroupFAILOVER(c)
	}
	h := &c.e.replicas.hand
	if len(c.Args) == 2 && command.EqualFold(c.Args[1], "abort") {
		if !h.giveUp("Failover manually aborted") {
			return errNoFailover
		}
		c.OK()
		return nil
	}
	var w failoverWish
	if err := w.read(c.Args[1:]); err != nil {
		return err
	}
	links := c.e.replicas.links()
	_, _, follows := c.e.follower.primary()
	switch {
	case h.waits():
		return errFailoverRuns
	case follows:
		return errFailoverReplica
	case len(links) == 0:
		return errFailoverNobody
	case w.force && (w.timeout == 0 || !w.named):
		return errFailoverForce
	}
	if w.named {
		for _, l := range links {
			if l.address() == w.host && l.wish.port == int(w.port) {
				w.target = l
			}
		}
		if w.target == nil {
			return errFailoverTarget
		}
		if w.target.phase.Load() != phaseOnline {
			return errFailoverOffline
		}
	}
	if !h.begin() {
		return errFailoverRuns
	}
	if !c.e.data.Start("failover", func() { c.e.handOver(w) }) {
		h.end()
		return errClosing
	}
	c.OK()
	return nil
}

func (h *handover) begin() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.phase != handNone {
		return false
	}
	h.phase, h.abort = handWaits, make(chan string, 1)
	return true
}

func (h *handover) end() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.phase = handNone
}

// giveUp ends a handover; false: there is none.
func (h *handover) giveUp(why string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.phase == handNone {
		return false
	}
	select {
	case h.abort <- why:
	default:
	}
	return true
}

// handOver holds writes back, waits until a replica has everything, and follows it.
func (e *Engine) handOver(w failoverWish) {
	h := &e.replicas.hand
	defer h.end()
	e.holdStream(true)
	defer e.holdStream(false)
	defer e.changelog.Hush(changelog.HandingOver, false)
	e.log.Info("FAILOVER requested: writes are paused until a replica has caught up", "replica", w.targetName())
	target, why := e.awaitHeir(w)
	if target == nil {
		e.log.Warn("Failover aborted", "reason", why)
		return
	}
	h.mu.Lock()
	h.phase = handRuns
	h.mu.Unlock()
	e.log.Info("Failover: this server is now a replica of the failover target", "replica", target.name())
	done := make(chan error, 1)
	if err := e.follower.replicateFrom(target.address(), target.wish.port, true, func(err error) { done <- err }); err != nil {
		e.log.Error("Failover failed: this server remains the primary", "error", err)
		return
	}
	select {
	case err := <-done:
		if err == nil {
			return
		}
		why = err.Error()
	case why = <-h.abort:
	case <-e.data.Stopping():
		return
	}
	e.log.Error("Failover failed: this server is the primary again", "error", why)
	if err := e.follower.promote(); err != nil {
		e.log.Error("Cannot restore this server's primary role", "error", err)
	}
}

func (w failoverWish) targetName() string {
	if w.target == nil {
		return "any"
	}
	return w.target.name()
}

// heirTick is how often the replicas are looked at; they acknowledge at once when they are asked.
const heirTick = 10 * time.Millisecond

// lastQuestion ends the stream with the question what the replicas have: nothing is written, and who takes over must have all of it. It goes on when Hush allows that again.
func (e *Engine) lastQuestion() (end uint64) {
	if e.replicas.fed.Load() {
		e.changelog.Say([]byte("REPLCONF"), []byte("GETACK"), []byte("*"))
	}
	e.changelog.Hush(changelog.HandingOver, true)
	return e.changelog.End()
}

// awaitHeir waits for a replica that has everything. Nothing is written meanwhile, so the stream ends with the question. That has to be read as well: a replica that takes over
// before would be behind this server.
func (e *Engine) awaitHeir(w failoverWish) (l *replicaLink, why string) {
	answers := map[*replicaLink]int64{}
	for _, l := range e.replicas.online() {
		answers[l] = l.answers.Load()
	}
	question := e.changelog.End()
	end := e.lastQuestion()
	// redis-server answers with its offset before the question, as it may have said by itself a moment ago. The second time it is the answer.
	has := func(l *replicaLink) bool {
		before, known := answers[l]
		return l.has() >= end || known && l.has() >= question && l.answers.Load() >= before+2
	}
	var late <-chan time.Time
	if w.timeout > 0 {
		timer := time.NewTimer(w.timeout)
		defer timer.Stop()
		late = timer.C
	}
	tick := time.NewTicker(heirTick)
	defer tick.Stop()
	for {
		for _, l := range e.replicas.online() {
			if (w.target == nil || w.target.name() == l.name()) && has(l) {
				return l, ""
			}
		}
		select {
		case <-tick.C:
		case why := <-e.replicas.hand.abort:
			return nil, why
		case <-late:
			if w.force {
				return w.target, ""
			}
			return nil, "Replica never caught up before timeout"
		case <-e.data.Stopping():
			return nil, errClosing.Error()
		}
	}
}

// holdStream holds back everything that changes data, expiry included, or ends that. When it returns nobody is at it any more.
func (e *Engine) holdStream(on bool) {
	if e.holdChanges(on); !on {
		return
	}
	e.awaitAll()
}

// holdChanges is holdStream that waits for nobody.
func (e *Engine) holdChanges(on bool) {
	if on {
		e.holdClients(holdWrites)
	}
	e.pause.mu.Lock()
	if e.pause.still = on; on {
		e.store.HoldExpiry(true)
	}
	e.pause.mu.Unlock()
	if !on {
		e.letGo(holdWrites)
	}
}
