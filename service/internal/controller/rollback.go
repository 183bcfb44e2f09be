//go:build linux

// Every operation ends: one that makes no progress is rolled back, with an event.

package controller

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	stallLimit = 10 * time.Minute // without progress, while no data is being loaded or copied

	longJob = time.Minute // a job that has run this long is moving data, not failing repeatedly
)

// stallWatch tracks the progress of the current operation. It is not stored, so a new controller restarts the timers.
type stallWatch struct {
	state   string    // see progressKey
	stepped time.Time // when state last changed
	active  time.Time // when it last changed, or data was being transferred
}

// progressKey returns a string that changes with each step of an operation.
func progressKey(c *records.Cache) string {
	var b strings.Builder
	fmt.Fprint(&b, c.Status, c.Switchover, len(c.Reboot), c.Rewrite, c.Formed, c.Unbalanced, c.RollingBack, c.Enabling, c.Kind().Slotted, c.Migration, c.Changes)
	for _, sh := range c.Shards {
		fmt.Fprint(&b, sh.Slots)
		for _, n := range sh.Nodes {
			fmt.Fprint(&b, n.ID, n.Joined, n.Leaving, n.ClusterMode, n.Rank() > records.RankEmpty)
		}
	}
	return b.String()
}

// watchProgress rolls back an operation that has stalled.
func (ctl *controller) watchProgress(c *records.Cache) {
	now, p := time.Now(), &ctl.progress
	if c == nil || c.Status != records.StatusCreating && c.Status != records.StatusModifying {
		*p = stallWatch{}
		return
	}
	if key := progressKey(c); key != p.state {
		*p = stallWatch{key, now, now}
	} else if ctl.transferring() {
		p.active = now
	}
	if now.Sub(p.active) < stallLimit && now.Sub(p.stepped) < backups.TransferLimit {
		return
	}
	if ctl.cancelJob() {
		ctl.rollBack(c, fmt.Sprintf("it has made no progress for %s%s", now.Sub(p.stepped).Round(time.Minute), ctl.obstacle(c)))
		*p = stallWatch{}
	}
}

func (ctl *controller) transferring() bool {
	for _, m := range ctl.members {
		if m.info.Loading || m.info.FullSync || m.info.Global.Syncing {
			return true
		}
	}
	return ctl.job != nil && time.Since(ctl.job.startedAt) > longJob
}

// obstacle names the first node that an operation may be waiting for, as the end of a sentence.
func (ctl *controller) obstacle(c *records.Cache) string {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			switch m := ctl.members[n.ID]; {
			case m == nil:
			case m.hostLost:
				return ": the host of " + n.ID + " does not respond"
			case !m.up():
				return ": " + n.ID + " is not running"
			case m.info.Replica && !m.info.InSync:
				return ": " + n.ID + " is not in sync with " + m.info.Primary
			}
		}
	}
	return ""
}

// rollBack undoes what is pending of the operation that c is in, unless the record has changed meanwhile.
func (ctl *controller) rollBack(c *records.Cache, why string) {
	var outcome string
	unfinished := ctl.unfinishedNodes(c)
	if ctl.changeIf(func(_ *state.State, now *records.Cache) bool { return now == c }, func(c *records.Cache) { outcome = rollBackRecord(c, unfinished) }) == nil {
		return
	}
	ctl.log.Error("an operation failed", "reason", why, "outcome", outcome)
	if c.Status == records.StatusCreating {
		ctl.s.Event(c, "Creating %s failed, because %s", c.ID, why)
		return
	}
	ctl.s.Event(c, "Modifying %s failed, because %s. %s", c.ID, why, outcome)
}

// unfinishedNodes are the nodes that the operation has added, and that certainly hold no data of their own.
func (ctl *controller) unfinishedNodes(c *records.Cache) (ids []string) {
	for _, id := range c.Added {
		if sh, n := c.Find(id); n != nil && driverOf(c).unfinished(ctl, c, sh, n) {
			ids = append(ids, id)
		}
	}
	return ids
}

// rollBackRecord changes the record, and describes the outcome. It never removes a node that may hold data.
func rollBackRecord(c *records.Cache, unfinished []string) string {
	if c.Status == records.StatusCreating {
		c.Status = records.StatusFailed
		return "The cache has failed."
	}
	driverOf(c).rolledBack(c)
	if c.Enabling && c.Clustered(c.Shards[0].Node(c.Shards[0].Primary)) {
		return "The primary is already in cluster mode, which cannot be undone: the modification continues."
	}
	var undone []string
	undo := func(pending bool, what string) {
		if pending {
			undone = append(undone, what)
		}
	}
	undo(c.Switchover != nil, "the change of the primary")
	undo(len(c.Reboot) > 0, "the reboot")
	undo(c.Enabling, "enabling cluster mode")
	c.Switchover, c.Reboot, c.FailoverTest, c.Changes, c.Added = nil, nil, "", nil, nil
	if c.Enabling {
		c.StopEnabling()
	}
	if c.Migration != nil && !c.Migrated {
		undo(true, "the migration from "+c.Migration.Host)
		c.Migration = nil
	}
	undo(len(unfinished) > 0, "adding "+strings.Join(unfinished, ", "))
	dropUnfinished(c, unfinished)
	scaleIn := c.Unbalanced && c.LosesShards()
	var kept, emptied []string
	for _, sh := range c.Shards {
		if len(sh.Staying()) == 0 && !c.Unbalanced {
			emptied = append(emptied, sh.ID)
			continue
		}
		for _, n := range sh.Nodes {
			if n.Leaving {
				n.Leaving, kept = false, append(kept, n.ID)
			}
		}
	}
	undo(len(kept) > 0, "removing "+strings.Join(kept, ", "))
	outcome := "New settings take effect on each node when it has recovered."
	if len(undone) > 0 {
		outcome = "Rolled back: " + strings.Join(undone, "; ") + "."
	}
	if len(emptied) > 0 {
		outcome += " Node groups without slots are removed as soon as possible: " + strings.Join(emptied, ", ") + "."
	}
	if c.Misplaced = c.MisplacedSlots(); scaleIn && c.Misplaced > 0 {
		c.RollingBack, c.Changes = true, []string{"Rollback completed: the slots are spread over all node groups again"}
		return outcome + " Migrated slots are being moved back."
	}
	if c.Unbalanced && c.Misplaced > 0 {
		outcome += " The slot distribution stays as it is."
	}
	if c.Status != records.StatusDeleting { // a serverless cache keeps scaling while its deletion waits for a snapshot
		c.Status = records.StatusAvailable
	}
	c.Unbalanced, c.RollingBack = false, false
	return outcome
}

// dropUnfinished removes nodes from the record. A primary is removed only with its whole shard.
func dropUnfinished(c *records.Cache, ids []string) {
	for _, id := range ids {
		sh, _ := c.Find(id)
		if id == sh.Primary && slices.ContainsFunc(sh.Nodes, func(n *records.Node) bool { return !slices.Contains(ids, n.ID) }) {
			continue
		}
		if c.RemoveNode(id); c.Kind().Partitioned {
			c.LastNode++ // clients with auto discovery watch it
		}
	}
	if c.Standby && !slices.ContainsFunc(c.Shards, func(sh *records.Shard) bool { return len(sh.Nodes) > 1 }) {
		c.Standby = false
	}
}
