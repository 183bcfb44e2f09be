// The engine's conditions, and aborting the scripts that block a change of role.

package redis

import (
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// failure records since when a kind of file cannot be written.
type failure struct{ since atomic.Pointer[time.Time] }

func (f *failure) set(on bool) {
	if now := time.Now(); on {
		f.since.CompareAndSwap(nil, &now)
	} else {
		f.since.Store(nil)
	}
}

// watchConditions registers the sources of the engine and its families. Package replication adds its own.
func (e *Engine) watchConditions() {
	set, timeout := &e.repl.Conditions, condition.TimeoutOf(e.settings)
	// A replica still serves reads, but would refuse writes after a promotion.
	refusing := func(f *failure, name condition.Name, reason string) condition.Source {
		return func() condition.Condition {
			since := f.since.Load()
			if since == nil {
				return condition.Condition{}
			}
			return condition.Condition{Name: name, Reason: reason, NotReady: set.IsPrimary(), Election: condition.Last, StepDown: timeout.Expired(time.Since(*since))}
		}
	}
	set.Watch(e.lifecycle,
		func() condition.Condition {
			return timeout.Stall(condition.Stalled, "a script has been running", e.scripts.longest())
		},
		func() condition.Condition {
			if file := e.data.Log(); file != nil {
				return timeout.Stall(condition.DiskStalled, "the disk of the append-only file has not responded", file.Stalled())
			}
			return condition.Condition{}
		},
		refusing(&e.aofFailure, condition.AOFFailing, "writes are refused because the append-only file cannot be written; free disk space"),
		refusing(&e.saveFailure, condition.SnapshotFailing, "writes are refused because snapshots fail; free disk space and run BGSAVE"))
	set.WatchStore(e.store, timeout, func() bool { return len(e.repl.Primary.Online()) > 0 })
	set.Watch(e.shared.ConditionSources()...)
}

// lifecycle returns the condition of a server that is starting, loading or stopping.
func (e *Engine) lifecycle() condition.Condition {
	if e.stopping.begun() { // changes applied from now on may be missing from the final snapshot
		return condition.Condition{Name: condition.Stopping, Reason: "stopping", NotReady: true, Election: condition.Never}
	}
	c := condition.Lifecycle(e.server.Load())
	if c.Name == "" && e.Loading() {
		return condition.Condition{Name: condition.Loading, Reason: "loading the data", NotReady: true}
	}
	return c
}

// NotReady returns why the server is not ready, or "" if it is.
func (e *Engine) NotReady() string { return e.repl.AllConditions().NotReady() }

// noteRefusal keeps the time of the failures for which the dispatcher rejects writes.
func (e *Engine) noteRefusal(alert uint32, on bool) {
	switch alert {
	case command.AlertUnlogged:
		e.aofFailure.set(on)
	case command.AlertUnsaved:
		e.saveFailure.set(on)
	}
}

// longest returns for how long the oldest script has been running.
func (s *scripting) longest() (d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.running {
		d = max(d, time.Since(r.began))
	}
	return d
}

// AbortScripts implements replication.Host.
func (e host) AbortScripts(runningFor time.Duration, before func()) {
	s := e.scripts
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.running {
		if time.Since(r.began) >= runningFor && (before != nil || !r.written.Load()) {
			if before != nil {
				before()
			}
			e.log.Warn("Aborting a script that blocks a change of role or a shutdown", "name", r.name, "has written", r.written.Load())
			r.state.Kill()
		}
	}
}
