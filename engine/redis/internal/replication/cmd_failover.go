// FAILOVER: a planned transfer of the primary role to a replica.

package replication

import (
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

var errFailoverStalled error = command.ReplyError("BUSY FAILOVER cannot start while a command blocks the server.")

// failoverState tracks a FAILOVER in progress. Writes block until it ends, and are then rejected as writes to a
// replica.
type failoverState struct {
	mu    sync.Mutex // guards the fields below
	phase int
	abort chan string // receives the reason for an abort
}

// The phases of a failover, as INFO reports them.
const (
	failoverNone = iota
	failoverWaiting
	failoverRunning
)

var failoverNames = [...]string{"no-failover", "waiting-for-sync", "failover-in-progress"}

// failoverOptions holds the arguments of FAILOVER.
type failoverOptions struct {
	named   bool // TO host port was given
	host    string
	port    int64
	target  *ReplicaLink // nil: the first replica that catches up
	timeout time.Duration
	force   bool
}

// read parses the options, which may appear in any order, each at most once.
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

// InProgress reports whether a failover is in progress.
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
	links := c.mgr.Primary.localLinks()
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
	if err := c.mgr.host.ScriptBusy(); err != nil { // this server has to become a replica first
		return err
	}
	if c.mgr.Conditions.Read().Has(condition.Stalled) {
		return errFailoverStalled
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

// cancel aborts the failover. It returns false if none is in progress.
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

// runFailover pauses writes, waits until a replica has caught up, and makes this server its replica.
func (mgr *Manager) runFailover(w failoverOptions) {
	h := &mgr.Primary.Failover
	defer h.end()
	mgr.pauseWrites(true)
	defer mgr.pauseWrites(false)
	if why := mgr.awaitRunningWrites(w.timeout); why != "" {
		mgr.log.Warn("Failover aborted", "reason", why)
		return
	}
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

// catchUpPoll is the interval at which replica offsets are polled. Replicas acknowledge immediately on request.
const catchUpPoll = 10 * time.Millisecond

// SendFinalGetAck ends the stream with REPLCONF GETACK and returns the final offset, which the failover target must
// reach. Writes are paused. The stream resumes when the caller lifts the Hush.
func (mgr *Manager) SendFinalGetAck() (end uint64) {
	if mgr.Primary.Active.Load() {
		mgr.Changes.Say([]byte("REPLCONF"), []byte("GETACK"), []byte("*"))
	}
	mgr.Changes.Hush(changelog.HandingOver, true)
	return mgr.Changes.End()
}

// awaitCandidate waits for a replica to catch up. Writes are paused, so the stream ends with the GETACK. The replica
// must have read that too, or it would be behind this server after its promotion.
func (mgr *Manager) awaitCandidate(w failoverOptions) (l *ReplicaLink, why string) {
	ackCounts := map[*ReplicaLink]int64{}
	for _, l := range mgr.Primary.Online() {
		ackCounts[l] = l.ackCount.Load()
	}
	getAckOffset := mgr.Changes.End()
	end := mgr.SendFinalGetAck()
	// redis-server replies with its offset before the GETACK, which a periodic ACK may also have just reported. Only
	// the second such ACK is known to be the reply.
	has := func(l *ReplicaLink) bool {
		before, known := ackCounts[l]
		return l.AckedOffset() >= end || known && l.AckedOffset() >= getAckOffset && l.ackCount.Load() >= before+2
	}
	var timedOut <-chan time.Time
	if w.timeout > 0 {
		timer := time.NewTimer(w.timeout)
		defer timer.Stop()
		timedOut = timer.C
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
		case <-timedOut:
			if w.force {
				return w.target, ""
			}
			return nil, "Replica never caught up before timeout"
		case <-mgr.data.Stopping():
			return nil, engine.ErrStopped.Error()
		}
	}
}

// pauseWrites pauses or resumes all changes to the data, including expiry and the stream of another region. It does not
// wait for writes that are running.
func (mgr *Manager) pauseWrites(on bool) {
	mgr.Global.suspend(on)
	mgr.host.PauseWrites(on)
}

// awaitRunningWrites waits for the commands that began before the pause, or returns why it has given up. One of them may be a
// script that never ends, and a FAILOVER that waits for it keeps the service from replacing this server.
func (mgr *Manager) awaitRunningWrites(timeout time.Duration) (why string) {
	drained := make(chan struct{})
	engine.Go("wait for running commands", mgr.log, func() { // ends with the command, at the latest when a shutdown aborts it
		defer close(drained)
		mgr.shared.Drain()
	})
	var timedOut <-chan time.Time
	if timeout > 0 {
		timedOut = time.After(max(timeout, scriptGrace)) // a short timeout is meant for the replica
	}
	select {
	case <-drained:
		return ""
	case why = <-mgr.Primary.Failover.abort:
		return why
	case <-timedOut:
		return "A running command did not end before timeout"
	}
}
