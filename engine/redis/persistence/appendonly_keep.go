// What the append-only file needs while the server runs: it is turned on and off, written anew when it has grown, and tells how it is.

package persistence

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
)

// rewriteRetry is how long a rewrite that the server itself wanted is not tried again after it failed.
const rewriteRetry = 5 * time.Second

// keep runs until the engine ends.
func (a *appendOnly) keep() {
	tick := a.e.store.NewTicker()
	defer tick.Stop()
	for _, name := range []string{"auto-aof-rewrite-percentage", "auto-aof-rewrite-min-size"} {
		a.e.settings.OnChange(name, func(string) { a.e.store.Wake() })
	}
	a.recallHistory()
	a.ring()
	for {
		ticked, limit := false, core.IdleTick
		if a.hasWork() {
			limit = 0
		}
		select {
		case <-a.e.background.stop:
			return
		case <-a.wake:
		case <-tick.Next(limit):
			ticked = true
		}
		a.look(ticked)
	}
}

// hasWork reports whether look has something to retry or to finish, even if no client writes.
func (a *appendOnly) hasWork() bool {
	l := a.log.Load()
	if a.e.settings.Bool("appendonly") != (l != nil) || l != nil && (l.Anew() || !l.Good()) {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.scheduled || a.failures > 0 || a.manifest != nil && len(a.manifest.History) > 0
}

// look does what is due. Old files are removed at a tick only: every job that ends wakes keep, and one that could not remove them would begin anew at once.
func (a *appendOnly) look(ticked bool) {
	a.starting.Lock()
	on := a.e.settings.Bool("appendonly") && !a.resting.Load()
	l := a.log.Load() // after resting: a full sync installs its log before it ends the rest
	var err error
	if on && l == nil {
		err = a.turnOn()
	}
	a.starting.Unlock()
	switch {
	case err != nil:
		a.e.log.Error("Cannot enable the append-only file. Retrying", "error", err)
		return
	case !on && l != nil:
		a.turnOff()
		return
	case !on:
		a.e.server.Synced() // for who began to wait while it was turned off
	}
	a.mu.Lock()
	scheduled := a.scheduled
	rested := time.Since(a.tried) > a.e.RewriteRetry || a.failures == 0
	old := ticked && len(a.oldFiles()) > 0
	a.mu.Unlock()
	if l = a.log.Load(); l != nil && rested && (l.Anew() || a.grown(l)) {
		scheduled = true
	}
	switch {
	case scheduled:
		a.start() // else when the other job is done: finish rings
	case old && a.e.Begin(TidyJob):
		a.collect()
		a.e.Finish()
	}
}

// grown tells that the log is so much longer than after the last rewrite that another one is due.
func (a *appendOnly) grown(l *aof.Log) bool {
	percent := a.e.settings.Int("auto-aof-rewrite-percentage")
	if percent <= 0 || !l.Good() {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	size := a.sizeHeld() + l.Figures().Size
	if size <= a.e.settings.Int("auto-aof-rewrite-min-size") {
		return false
	}
	base := max(a.base, 1)
	if growth := size*100/base - 100; growth < percent {
		return false
	}
	a.e.log.Info("Starting automatic rewriting of AOF", "size", size, "after the last one", base)
	return true
}

// turnOn begins a log with nothing in it. The rewrite that look begins makes it a whole one; until then nothing is promised.
func (a *appendOnly) turnOn() error {
	if err := a.takeLock(); err != nil {
		return err
	}
	if err := a.makeDir(); err != nil {
		return err
	}
	l, err := aof.Open(a.e.changes, nil, "", 0, a.policy(), a.hooks())
	if err != nil {
		return err
	}
	l.SetStamps(a.stamps())
	a.use(l)
	a.mu.Lock()
	a.failures = 0
	a.mu.Unlock()
	return nil
}

// turnOff ends the log. Its files stay as they are.
func (a *appendOnly) turnOff() {
	a.mu.Lock()
	if a.cancel != nil {
		a.cancel()
	}
	a.scheduled = false
	a.mu.Unlock()
	ctx, cancel := a.e.context()
	defer cancel()
	if a.e.Await(ctx, RewriteJob) != nil {
		return // the engine ends, and the log with it
	}
	defer a.e.Finish()
	if err := a.drop(); err != nil && !errors.Is(err, aof.ErrClosed) {
		a.e.log.Error("Cannot sync the append-only file while disabling it", "error", err)
	}
}
