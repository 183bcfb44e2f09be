// The pause of a handover, in which a shard that gives up its last slots first finishes its background writes.

package clusternode

import (
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

const backlogPoll = time.Millisecond

// pauseWrites pauses all writes to the slots until release, which must also be called after an error. A shard without
// slots has no key to write its backlog to, so the backlog goes into the last slots and moves with them.
func (j *MigrationJob) pauseWrites() (release func(), err error) {
	node := j.Owner.node
	resume := node.host.HoldSlots(&j.Slots, false)
	if _, inUse := node.backlog(); !inUse || j.leavesSlots() {
		return resume, nil
	}
	endDrain, late := node.host.DrainSlots(&j.Slots), time.After(handoverTimeout)
	for { // only under the full pause does an empty backlog mean that the journal has all the writes
		if writes, _ := node.backlog(); writes == 0 {
			return func() { resume(); endDrain() }, nil
		}
		resume()
		if err := j.awaitBacklog(late); err != nil {
			return endDrain, err
		}
		resume = node.host.HoldSlots(&j.Slots, false)
	}
}

func (j *MigrationJob) awaitBacklog(late <-chan time.Time) error {
	tick := time.NewTicker(backlogPoll)
	defer tick.Stop()
	for {
		writes, _ := j.Owner.node.backlog()
		if writes == 0 {
			return nil
		}
		select {
		case <-tick.C:
		case <-late:
			return fmt.Errorf("the source would have no slot left for %d pending key events: see CACHESRV EVENTS LIST", writes)
		case <-j.Decided:
			return replication.ErrSuperseded
		case <-j.Owner.node.data.Stopping():
			return engine.ErrStopped
		}
	}
}

// settleBacklog waits until the backlog is as durable as an acknowledged write. The target has the removals but not their
// events, which a failover of the source would otherwise lose.
func (j *MigrationJob) settleBacklog() error {
	if _, inUse := j.Owner.node.backlog(); !inUse {
		return nil
	}
	return j.settle("the source cannot persist its key events")
}

// backlog combines the families' Aux.Backlog.
func (n *Node) backlog() (writes int, inUse bool) {
	for aux := range n.table.EachAux {
		if aux.Backlog != nil {
			more, used := aux.Backlog(n.shared)
			writes, inUse = writes+more, inUse || used
		}
	}
	return writes, inUse
}

// leavesSlots reports whether the shard keeps a slot if all handovers in progress succeed, this job's included.
func (j *MigrationJob) leavesSlots() bool {
	m := j.Owner
	var leaving core.Slots
	m.Mu.Lock()
	for _, o := range m.Jobs {
		if o.Exports && (o.State == MovePaused || o.State == MoveGranted) {
			leaving.Join(&o.Slots)
		}
	}
	m.Mu.Unlock()
	if !m.node.On {
		return false
	}
	kept := m.node.Routes.Load().Plain // after the jobs: the routes change before a job ends
	kept.Leave(&leaving)
	return kept != core.Slots{}
}
