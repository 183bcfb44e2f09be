// The conditions of a replica, and role changes of a server that is stuck in a script.

package replication

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func (mgr *Manager) watchConditions() {
	mgr.Conditions.IsPrimary = func() bool { return mgr.alert.Load()&command.AlertReplica == 0 || mgr.Replica.head.Load() }
	mgr.Conditions.Watch(mgr.replicaFault, mgr.overMemory)
}

// AllConditions returns the server's conditions with the status in its group, which is derived from the others.
func (mgr *Manager) AllConditions() condition.List {
	list := mgr.Conditions.Read()
	if g := &mgr.Group; g.On {
		return list.With(g.Condition(g.Health()))
	}
	return list
}

const abortedScript = "the data has the writes of an aborted script. Waiting for a full sync"

func (mgr *Manager) replicaFault() condition.Condition {
	var reason string
	if mgr.Changes.Fenced() { // checked first: the fault is set before the fence is lifted
		reason = "a script is being aborted"
	} else if reason = mgr.Replica.Fault(); reason == "" {
		return condition.Condition{}
	}
	return condition.Condition{Name: condition.ReplicaFault, Reason: reason, NotReady: true, Election: condition.Never}
}

// memorySlack keeps a server with a tiny maxmemory from being over it by its fixed overhead.
const memorySlack = 1 << 20

// overMemory reports a replica that would evict a third of its data, or refuse writes, after a promotion. A full sync
// holds two datasets for a while, and buffers are not data.
func (mgr *Manager) overMemory() condition.Condition {
	limit := mgr.store.MaxMemory()
	if limit == 0 || !mgr.Replica.Following.Load() || mgr.Replica.LoadsStaged() {
		return condition.Condition{}
	}
	if m := mgr.store.Memory(); m.Items+m.Tables+m.Derived <= limit+limit/2+memorySlack {
		return condition.Condition{}
	}
	return condition.Condition{Name: condition.OverMemory, NotReady: true, Election: condition.Last,
		Reason: "the data is more than 1.5 times the size of maxmemory; give this replica the maxmemory of its primary"}
}

// scriptGrace is how long a script may run on a server whose role has to change.
const scriptGrace = time.Second

// Unblock implements member.Unblocker. A role change needs the store exclusively.
func (g *Group) Unblock(lead, follow bool) {
	switch mgr, replica := g.mgr, g.mgr.Changes.isForeign(); {
	case lead && replica && !mgr.Global.ReadOnly() && !mgr.takingOver():
		mgr.host.AbortScripts(scriptGrace, nil)
	case follow && !replica:
		mgr.AbortScripts(scriptGrace)
	}
}

// AbortScripts ends the scripts that have been running for some time, on a server that acknowledges no more writes.
// What they have written reaches neither replicas nor the append-only file.
func (mgr *Manager) AbortScripts(runningFor time.Duration) {
	mgr.host.AbortScripts(runningFor, mgr.Changes.Fence)
}

// unfence is called when the role changes, after aborted scripts have ended.
func (mgr *Manager) unfence(replica bool) {
	if !mgr.Changes.Fenced() {
		return
	}
	if replica && mgr.Changes.Dropped() {
		mgr.Changes.aborted.Store(true)
		mgr.Replica.setDiverged(abortedScript)
		mgr.log.Warn("Replica is not ready: " + abortedScript)
	}
	if mgr.Changes.Unfence() && !replica {
		mgr.log.Warn("This server stays the primary with the writes of an aborted script. Its replicas need a full sync")
		mgr.Primary.Drop("the replication ID changed")
	}
}
