// The conditions that both engines have: those of the network server and of the store.

package condition

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// Lifecycle returns the condition of a network server that is starting or stopping. server may be nil.
func Lifecycle(server *engine.Server) Condition {
	if server == nil {
		return Condition{}
	}
	select {
	case <-server.StopAsked():
		return Condition{Name: Stopping, Reason: "stopping", NotReady: true}
	default:
	}
	if !server.Serving() {
		return Condition{Name: Starting, Reason: "starting", NotReady: true}
	}
	return Condition{}
}

// reportAfter is how long an operation may take before it is a stall, unless the timeout is shorter.
const reportAfter = 5 * time.Second

// Timeout is the setting failover-stall-timeout.
type Timeout struct{ value *config.Value }

// TimeoutOf looks the setting up.
func TimeoutOf(s *config.Settings) Timeout { return Timeout{s.Value("failover-stall-timeout")} }

// Expired reports whether a primary that has not served for so long should step down.
func (t Timeout) Expired(d time.Duration) bool {
	ms := t.value.Int()
	return ms > 0 && d.Milliseconds() >= ms
}

// Stall returns the condition for an operation that has been running for d.
func (t Timeout) Stall(name Name, what string, d time.Duration) Condition {
	switch {
	case t.Expired(d):
		return Condition{Name: name, Reason: what + " for longer than failover-stall-timeout", NotReady: true, Election: Never, StepDown: true}
	case d >= reportAfter:
		return Condition{Name: name, Reason: fmt.Sprintf("%s for more than %v", what, reportAfter), NotReady: true, Election: Last}
	}
	return Condition{}
}

// replicaMemory is how long a replica that has disconnected is assumed to return with its data.
const replicaMemory = time.Minute

// WatchStore adds the conditions of a store. replicated reports whether a replica is receiving this server's changes;
// it is also called with shards locked.
func (s *Set) WatchStore(store *core.Store, timeout Timeout, replicated func() bool) {
	s.Watch(func() Condition { return timeout.Stall(Stalled, "a command has locked the data", store.Blocked()) })
	if !store.Tiered() {
		return
	}
	var copied atomic.Pointer[time.Time] // when another server was last known to have the data
	hasCopy := func() bool {
		if !s.IsPrimary() || replicated() {
			now := time.Now()
			copied.Store(&now)
		}
		last := copied.Load()
		return last != nil && time.Since(*last) < replicaMemory
	}
	store.KeepUnreadable(hasCopy) // the eviction would be replicated, and delete a good copy
	s.Watch(func() Condition {
		return timeout.Stall(DiskStalled, "the disk of the data tier has not responded", store.TierHealth().Stalled)
	}, func() Condition {
		hasCopy() // keeps the time current
		h := store.TierHealth()
		if !h.Failing && h.Unreadable == 0 {
			return Condition{}
		}
		// A primary that cannot hand over still serves its other keys.
		return Condition{Name: TierUnreadable, Reason: "values on the disk of the data tier cannot be read",
			NotReady: h.Failing || !s.IsPrimary(), Election: Last, StepDown: true}
	}, func() Condition {
		d := store.TierHealth().Unwritable
		if d == 0 {
			return Condition{}
		}
		return Condition{Name: TierUnwritable, Reason: "the disk of the data tier cannot be written, so keys are evicted or writes refused",
			Election: Last, StepDown: timeout.Expired(d)}
	}, func() Condition {
		if !store.TierHealth().Undersized {
			return Condition{}
		}
		return Condition{Name: TierUndersized, Reason: "the file system of the data tier has no room for tier-size, so the tier holds less data"}
	})
}

// NeedsFullSync reports whether a replica has lost values that only a full sync restores.
func NeedsFullSync(store *core.Store) bool {
	h := store.TierHealth()
	return h.Failing || h.Unreadable > 0
}

// AwaitStore runs drain, which waits for the commands that are in the store, and reports whether it has completed. It
// gives up once the store is stalled. start runs drain in the background, where it may then remain.
func (s *Set) AwaitStore(start func(name string, f func()), drain func()) bool {
	if s.Read().Has(Stalled) { // a request for the whole store would also block the shards that still serve
		return false
	}
	done := make(chan struct{})
	start("wait for running commands", func() {
		defer close(done)
		drain()
	})
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return true
		case <-tick.C:
			if s.Read().Has(Stalled) {
				return false
			}
		}
	}
}
