//go:build linux

// controller: the goroutine that reconciles the nodes of one cache with its record.

package controller

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// controller holds what is known about the nodes of one cache. Apart from wake, done and retired, only its goroutine
// uses the fields.
type controller struct {
	s                    *state.State
	key                  records.Key
	log                  hclog.Logger
	wake                 chan struct{}
	newAdmin             adminFactory // set by the manager
	members              map[string]*member
	portHolders          map[string]*member // by listen address; see closeUnusedPorts
	created              time.Time          // distinguishes the cache from a later one of the same name
	retired              atomic.Bool        // set by the manager when the record is removed
	pace                 pacer
	errs                 []error // of the current Reconcile; see failed
	applied              configRevision
	job                  *job      // nil if none is running
	slotsReadAt          time.Time // when the progress of slot migration was last read
	snapshotWaitReported bool      // the event about a snapshot on another host has been emitted
	splitSince           time.Time // since when all nodes have been up without forming one cluster
	done                 chan struct{}
	newCache             bool            // servers that run under the names of its nodes are leftovers
	predecessorDone      <-chan struct{} // closed when the previous controller of its nodes has stopped; may be nil

	memberState records.MemberState  // as published in State.Observed
	linksDown   map[string]time.Time // by shard; see watchLink

	progress            stallWatch
	faultSince          time.Time      // see watchHealth; zero while the cache is healthy
	impaired            bool           // published through State.Observed
	staleMembersChecked *records.Cache // the record for which forgetStaleMembers last found nothing
	usage               usage          // of a serverless cache
	stopped             bool           // see stopRejected
	finalSave           chan error     // receives the outcome of the final snapshot; nil if none is running
}

func newController(s *state.State, c *records.Cache) *controller {
	return &controller{s: s, key: records.KeyOf(c), created: c.Created,
		log: s.Log.Named(c.ID), wake: make(chan struct{}, 1), members: map[string]*member{}, portHolders: map[string]*member{}, linksDown: map[string]time.Time{}, done: make(chan struct{})}
}

// trigger requests an immediate reconcile. Any goroutine may call it.
func (ctl *controller) trigger() {
	select {
	case ctl.wake <- struct{}{}:
	default:
	}
}

// run reconciles until the cache is deleted or the service stops. In the latter case, the nodes keep running.
func (ctl *controller) run(ctx context.Context) {
	defer close(ctl.done)
	defer ctl.release()
	if ctl.predecessorDone != nil {
		<-ctl.predecessorDone
	}
	if c := ctl.record(); c != nil {
		global.ConfirmPrimary(ctl.s, c)
	}
	for ctx.Err() == nil {
		c := ctl.record()
		if c == nil {
			return
		}
		result, err := ctl.Reconcile(c)
		if result == Deleted {
			return
		}
		delay := ctl.usage.adjust(ctl.pace.next(c, result, err))
		if err != nil && ctx.Err() == nil {
			ctl.log.Error("reconcile failed: retrying", "in", delay, "error", err)
		}
		ctl.sleep(ctx, delay)
	}
}

// Result is the outcome of one Reconcile.
type Result int

// The results.
const (
	InProgress Result = iota // further steps are needed
	Settled                  // the nodes match the record
	Deleted                  // the nodes and the record have been removed
)

// Reconcile observes the nodes of c once and takes the next steps toward its desired state. It does not wait for them
// to complete. The error joins those of all steps that failed, or reports a panic.
func (ctl *controller) Reconcile(c *records.Cache) (result Result, err error) {
	defer func() {
		if r := recover(); r != nil {
			ctl.log.Error("caught a panic", "reason", r, "stack", string(debug.Stack()))
			result, ctl.errs = InProgress, append(ctl.errs, errInterrupted)
		}
		err, ctl.errs = errors.Join(ctl.errs...), nil
	}()
	switch {
	case c.Status == records.StatusDeleting:
		if ctl.deleteCache(c) {
			result = Deleted
		}
	case c.Rejected:
		if ctl.stopRejected(c) {
			result = Settled
		}
	default:
		if ctl.converge(c) {
			result = Settled
		}
		ctl.watchProgress(ctl.record())
		ctl.watchHealth(ctl.record(), time.Now())
	}
	return result, nil
}

// failed adds an error to the outcome of the current Reconcile, which continues: a fault on one node must not hold up
// the failover of another. node may be empty.
func (ctl *controller) failed(what, node string, err error) {
	if node != "" {
		what = node + ": " + what
	}
	ctl.errs = append(ctl.errs, fmt.Errorf("%s: %w", what, err))
}

// record returns the committed record of the cache, or nil if it has been removed.
func (ctl *controller) record() *records.Cache {
	c := ctl.s.CacheAt(ctl.key)
	if ctl.retired.Load() { // checked second: the manager sets it before the name can be used again
		return nil
	}
	return c
}

// change applies f to the record and returns the committed result. After a failure it returns nil, and Reconcile fails.
func (ctl *controller) change(f func(c *records.Cache)) *records.Cache {
	return ctl.changeIf(func(*state.State, *records.Cache) bool { return true }, f)
}

// changeIf is change with a precondition, which is evaluated in the transaction with the pending record.
func (ctl *controller) changeIf(holds func(s *state.State, now *records.Cache) bool, f func(c *records.Cache)) (c *records.Cache) {
	if !ctl.update(func(s *state.State, now *records.Cache) (err error) {
		if holds(s, now) {
			c, err = s.ChangeCacheAt(ctl.key, func(c *records.Cache) error {
				f(c)
				return nil
			})
		}
		return err
	}) {
		return nil
	}
	return c
}

// update calls f in a transaction with the pending record, and reports whether it was called and committed.
func (ctl *controller) update(f func(s *state.State, now *records.Cache) error) (committed bool) {
	err := ctl.s.Update(func(s *state.State) error {
		now := s.CacheAt(ctl.key)
		if now == nil || !now.Created.Equal(ctl.created) {
			return nil
		}
		committed = true
		return f(s, now)
	})
	if err != nil {
		ctl.failed("cannot save a state change", "", err)
	}
	return committed && err == nil
}

// sleep waits for the delay or for a trigger.
func (ctl *controller) sleep(ctx context.Context, delay time.Duration) {
	timer := time.NewTimer(delay)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-ctl.wake:
	case <-timer.C:
	}
}

// converge observes the nodes and takes the next steps. It reports whether none is left.
func (ctl *controller) converge(c *records.Cache) (settled bool) {
	ctl.removeDeparted(c)
	ctl.observe(c)
	if c.Fresh && !ctl.readyToStart(c) || (c.Fresh || c.Formed) && ctl.replaceLost(c) {
		return false
	}
	if ctl.recordConditions(c) {
		return false
	}
	if c.Rewrite {
		return ctl.rewrite(c)
	}
	if !ctl.restoreFits(c) {
		return false
	}
	if c.Compatible && ctl.rebuildWrongMode(c) {
		return false
	}
	if !ctl.assignUpstreams(c) {
		return false
	}
	member := ctl.reconcileMember(c)
	settled = driverOf(c).reconcile(ctl, c) && member
	settled = ctl.syncSettings(c) && settled
	if settled && c.Standby && !c.Fenceable && ctl.allFenceable() {
		ctl.change(func(c *records.Cache) { c.Fenceable = true })
	} else if settled && c.Leased != needsLease(ctl.s, c) {
		ctl.change(func(c *records.Cache) { c.Leased = needsLease(ctl.s, c) })
	}
	ctl.relocate(c, settled)
	settled = driverOf(c).scale(ctl, c, settled)
	if now := ctl.record(); now != c { // changed by a step or by an API action
		return false
	}
	settled = ctl.assignEndpoints(c) && settled
	if settled && c.FromCache != nil && !c.FromCache.Copied {
		return ctl.copyFromCache(c)
	}
	if c.Enabling {
		ctl.enableCluster(c, settled)
		return false
	}
	if settled && (c.Status == records.StatusCreating || c.Status == records.StatusModifying || c.Status == records.StatusFailed) {
		ctl.finish(c)
	} else if settled && c.Status == records.StatusAvailable && !ctl.evacuate(c) {
		driverOf(c).maintain(ctl, c)
	}
	return settled
}

// finish makes the cache available and emits the events of the operation, unless the record has changed since c.
func (ctl *controller) finish(c *records.Cache) {
	finished := false
	if !ctl.update(func(s *state.State, now *records.Cache) error {
		if finished = now == c; !finished {
			return nil
		}
		for _, text := range c.Changes {
			s.Event(c, "%s", text)
		}
		if c.Status != records.StatusModifying {
			s.Event(c, "%s created", c.Title())
			s.FailoverEvent(c, false)
		}
		_, err := s.ChangeCacheAt(ctl.key, func(c *records.Cache) error {
			// The primary under test may have exited before it was killed.
			c.Status, c.Changes, c.FailoverTest = records.StatusAvailable, nil, ""
			c.Added, c.RollingBack = nil, false
			c.Fresh, c.FromSnapshot, c.FromFiles, c.FromTime, c.FromCache, c.StagedData, c.StagedOn = false, "", nil, nil, nil, "", ""
			return nil
		})
		return err
	}) || !finished || c.StagedData == "" {
		return
	}
	if err := os.RemoveAll(c.StagedData); err != nil { // the nodes have their copies
		ctl.log.Warn("cannot remove staged data", "error", err)
	}
}

// observe polls all nodes concurrently, so that an unresponsive one does not delay the others.
func (ctl *controller) observe(c *records.Cache) {
	var all sync.WaitGroup
	for _, n := range c.Processes() {
		m := ctl.members[n.ID]
		// A host that has rejoined keeps its nodes; see adoptNode.
		wipe := ctl.newCache && (m == nil || c.Fresh)
		// It has moved to another host.
		if m != nil && m.host != n.Host && (m.hostLost || ctl.s.HostLost(m.host) || ctl.remove(m)) {
			m.disconnect()
			m = nil
		}
		if m == nil {
			on := ctl.s.MachineOf(n.Host)
			m = &member{id: n.ID, host: n.Host, machine: on, dir: on.StagingDir(n.ID), log: ctl.log.With("node", n.ID), trigger: ctl.trigger, ctx: ctl.s.Ctx, needsWipe: wipe}
			ctl.members[n.ID] = m
		}
		all.Add(1)
		engine.Go("look at a node", ctl.log, func() {
			defer all.Done()
			m.observe(c, ctl.s.HostLost(n.Host), ctl.s.HostLate(n.Host))
		})
	}
	all.Wait()
	ctl.publishDown()
	for _, m := range ctl.members {
		if m.hostLost && !m.lossReported {
			ctl.s.NodeEvent(c, m.id, "The host of cache node %s does not respond", m.id)
		}
		if m.lossReported = m.hostLost; m.hostReturned { // it may have missed new settings
			m.hostReturned, ctl.applied = false, configRevision{}
		}
		if m.hung() {
			m.log.Error("the server does not respond: killing it", "pid", m.process.PID)
			m.process.Kill()
			m.detach()
		}
	}
}

// publishDown publishes which nodes are out of service, for API responses.
func (ctl *controller) publishDown() {
	for _, m := range ctl.members {
		if down := !m.serves(); down != m.down {
			m.down = down
			ctl.s.Observed.SetDown(m.id, down)
		}
	}
}

// release closes the controller's connections. The nodes keep their sockets, and the next controller observes them
// afresh.
func (ctl *controller) release() {
	ctl.forgetMemberState()
	for id := range ctl.members {
		ctl.s.Observed.SetDown(id, false)
	}
	if ctl.impaired {
		ctl.s.Observed.SetImpaired(ctl.key, false)
	}
	for _, m := range ctl.members {
		if m.control != nil {
			m.control.Close()
			m.control = nil
		}
		m.disconnect()
	}
}

func (ctl *controller) changeNode(id string, f func(n *records.Node)) {
	ctl.change(func(c *records.Cache) {
		if _, n := c.Find(id); n != nil {
			f(n)
		}
	})
}
