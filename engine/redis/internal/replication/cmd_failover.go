// FAILOVER: this server hands its role to one of its replicas.

package replication

import (
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// failoverState is a FAILOVER under way. Clients that want to write wait until it is over: then they are told that they write to a replica.
type failoverState struct {
	mu    sync.Mutex // guards what follows
	phase int
	abort chan string // why it is given up
}

// The phases of a handover, as INFO names them.
const (
	failoverNone = iota
	failoverWaiting
	failoverRunning
)

var failoverNames = [...]string{"no-failover", "waiting-for-sync", "failover-in-progress"}

// failoverOptions is what FAILOVER was told.
type failoverOptions struct {
	named   bool // the replica is, by host and port
	host    string
	port    int64
	target  *ReplicaLink // nil: whoever has everything first
	timeout time.Duration
	force   bool
}

// read takes the options in any order, each once.
func (w *failoverOptions) read(args [][]byte) error {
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

func (h *failoverState) state() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return failoverNames[h.phase]
}

// InProgress tells that a handover is under way.
func (h *failoverState) InProgress() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.phase != failoverNone
}

// FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]
func cmdFAILOVER(c Request) error {
	if c.mgr.clustered() {
		return command.ReplyError("ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.")
	}
	if c.mgr.Group.On {
		return cmdGroupFAILOVER(c)
	}
	h := &c.mgr.Primary.Failover
	if len(c.Args) == 2 && command.EqualFold(c.Args[1], "abort") {
		if !h.cancel("Failover manually aborted") {
			return errNoFailover
		}
		c.OK()
		return nil
	}
	var w failoverOptions
	if err := w.read(c.Args[1:]); err != nil {
		return err
	}
	links := c.mgr.Primary.links()
	_, _, follows := c.mgr.Replica.PrimaryAddr()
	switch {
	case h.InProgress():
		return ErrFailoverRuns
	case follows:
		return errFailoverReplica
	case len(links) == 0:
		return errFailoverNoReplicas
	case w.force && (w.timeout == 0 || !w.named):
		return errFailoverForce
	}
	if w.named {
		for _, l := range links {
			if l.address() == w.host && l.Handshake.Port == int(w.port) {
				w.target = l
			}
		}
		if w.target == nil {
			return errFailoverTarget
		}
		if w.target.Phase.Load() != PhaseOnline {
			return errFailoverOffline
		}
	}
	if !h.Begin() {
		return ErrFailoverRuns
	}
	if !c.mgr.data.Start("failover", func() { c.mgr.runFailover(w) }) {
		h.end()
		return engine.ErrStopped
	}
	c.OK()
	return nil
}

func (h *failoverState) Begin() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.phase != failoverNone {
		return false
	}
	h.phase, h.abort = failoverWaiting, make(chan string, 1)
	return true
}

func (h *failoverState) end() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.phase = failoverNone
}

// cancel ends a handover; false: there is none.
func (h *failoverState) cancel(why string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.phase == failoverNone {
		return false
	}
	select {
	case h.abort <- why:
	default:
	}
	return true
}

// runFailover holds writes back, waits until a replica has everything, and follows it.
func (mgr *Manager) runFailover(w failoverOptions) {
	h := &mgr.Primary.Failover
	defer h.end()
	mgr.pauseWrites(true)
	defer mgr.pauseWrites(false)
	defer mgr.Changes.Hush(changelog.HandingOver, false)
	mgr.log.Info("FAILOVER requested: writes are paused until a replica has caught up", "replica", w.targetName())
	target, why := mgr.awaitCandidate(w)
	if target == nil {
		mgr.log.Warn("Failover aborted", "reason", why)
		return
	}
	h.mu.Lock()
	h.phase = failoverRunning
	h.mu.Unlock()
	mgr.log.Info("Failover: this server is now a replica of the failover target", "replica", target.name())
	done := make(chan error, 1)
	if err := mgr.Replica.ReplicateFrom(target.address(), target.Handshake.Port, true, func(err error) { done <- err }); err != nil {
		mgr.log.Error("Failover failed: this server remains the primary", "error", err)
		return
	}
	select {
	case err := <-done:
		if err == nil {
			return
		}
		why = err.Error()
	case why = <-h.abort:
	case <-mgr.data.Stopping():
		return
	}
	mgr.log.Error("Failover failed: this server is the primary again", "error", why)
	if err := mgr.Replica.Promote(); err != nil {
		mgr.log.Error("Cannot restore this server's primary role", "error", err)
	}
}

func (w failoverOptions) targetName() string {
	if w.target == nil {
		return "any"
	}
	return w.target.name()
}

// catchUpPoll is how often the replicas are looked at; they acknowledge at once when they are asked.
const catchUpPoll = 10 * time.Millisecond

// SendFinalGetAck ends the stream with the question what the replicas have: nothing is written, and who takes over must have all of it. It goes on when Hush allows that again.
func (mgr *Manager) SendFinalGetAck() (end uint64) {
	if mgr.Primary.Active.Load() {
		mgr.Changes.Say([]byte("REPLCONF"), []byte("GETACK"), []byte("*"))
	}
	mgr.Changes.Hush(changelog.HandingOver, true)
	return mgr.Changes.End()
}

// awaitCandidate waits for a replica that has everything. Nothing is written meanwhile, so the stream ends with the question. That has to be read as well: a replica that takes over
// before would be behind this server.
func (mgr *Manager) awaitCandidate(w failoverOptions) (l *ReplicaLink, why string) {
	answers := map[*ReplicaLink]int64{}
	for _, l := range mgr.Primary.Online() {
		answers[l] = l.ackCount.Load()
	}
	question := mgr.Changes.End()
	end := mgr.SendFinalGetAck()
	// redis-server answers with its offset before the question, as it may have said by itself a moment ago. The second time it is the answer.
	has := func(l *ReplicaLink) bool {
		before, known := answers[l]
		return l.AckedOffset() >= end || known && l.AckedOffset() >= question && l.ackCount.Load() >= before+2
	}
	var late <-chan time.Time
	if w.timeout > 0 {
		timer := time.NewTimer(w.timeout)
		defer timer.Stop()
		late = timer.C
	}
	tick := time.NewTicker(catchUpPoll)
	defer tick.Stop()
	for {
		for _, l := range mgr.Primary.Online() {
			if (w.target == nil || w.target.name() == l.name()) && has(l) {
				return l, ""
			}
		}
		select {
		case <-tick.C:
		case why := <-mgr.Primary.Failover.abort:
			return nil, why
		case <-late:
			if w.force {
				return w.target, ""
			}
			return nil, "Replica never caught up before timeout"
		case <-mgr.data.Stopping():
			return nil, engine.ErrStopped.Error()
		}
	}
}

// pauseWrites holds back everything that changes data, expiry included, or ends that. When it returns nobody is at it any more.
func (mgr *Manager) pauseWrites(on bool) {
	if mgr.host.PauseWrites(on); !on {
		return
	}
	mgr.shared.Drain()
}
