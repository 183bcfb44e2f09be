//go:build linux

// Every operation ends: one that makes no progress is rolled back, with an event.

package service

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	stallLimit    = 10 * time.Minute // without a step, while no data is being loaded or copied
	transferLimit = 6 * time.Hour    // without a step, whatever is going on: a full sync may restart for ever
	longJob       = time.Minute      // a job that has run for so long is moving data, not failing again and again
)

// stallWatch watches the operation that a cache is in. It is not on record: a new keeper starts counting anew.
type stallWatch struct {
	state   string    // see steps
	stepped time.Time // when state last changed
	active  time.Time // when it last changed, or data was being transferred
}

// steps is a text that changes with each step of an operation.
func (c *cache) steps() string {
	var b strings.Builder
	fmt.Fprint(&b, c.Status, c.Wish, len(c.Reboot), c.Rewrite, c.Formed, c.Unbalanced, c.RollingBack, c.Enabling, c.Cluster, c.Migration, c.Changes)
	for _, sh := range c.Shards {
		fmt.Fprint(&b, sh.Slots)
		for _, n := range sh.Nodes {
			fmt.Fprint(&b, n.ID, n.Joined, n.Leaving, n.Over, n.rank() > rankEmpty)
		}
	}
	return b.String()
}

// watchProgress ends an operation that has stalled.
func (k *keeper) watchProgress(c *cache) {
	now, p := time.Now(), &k.progress
	if c == nil || c.Status != statusCreating && c.Status != statusModifying {
		*p = stallWatch{}
		return
	}
	if state := c.steps(); state != p.state {
		*p = stallWatch{state, now, now}
	} else if k.transferring() {
		p.active = now
	}
	if now.Sub(p.active) < stallLimit && now.Sub(p.stepped) < transferLimit {
		return
	}
	if k.abandon() {
		k.rollBack(c, fmt.Sprintf("it has made no progress for %s%s", now.Sub(p.stepped).Round(time.Minute), k.obstacle(c)))
		*p = stallWatch{}
	}
}

func (k *keeper) transferring() bool {
	for _, m := range k.members {
		if m.now.loading || m.now.copying {
			return true
		}
	}
	return k.job != nil && time.Since(k.job.begun) > longJob
}

// obstacle names the first node that an operation may be waiting for, as the end of a sentence.
func (k *keeper) obstacle(c *cache) string {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			switch m := k.members[n.ID]; {
			case m == nil:
			case m.away:
				return ": the host of " + n.ID + " does not respond"
			case !m.up():
				return ": " + n.ID + " is not running"
			case m.now.replica && !m.now.inStep:
				return ": " + n.ID + " is not in sync with " + m.now.primary
			}
		}
	}
	return ""
}

// rollBack undoes what is pending of the operation that c is in, unless the record has changed meanwhile.
func (k *keeper) rollBack(c *cache, why string) {
	var outcome string
	unfinished := k.unfinishedNodes(c)
	if k.changeIf(func() bool { return k.s.tableOf(k.group).rows[k.id] == c }, func(c *cache) { outcome = c.rollBack(unfinished) }) == nil {
		return
	}
	k.log.Error("an operation failed", "reason", why, "outcome", outcome)
	if c.Status == statusCreating {
		k.s.tell(c, "Creating %s failed, because %s", c.ID, why)
		return
	}
	k.s.tell(c, "Modifying %s failed, because %s. %s", c.ID, why, outcome)
}

// unfinishedNodes are the nodes that the operation has added, and that certainly hold no data of their own.
func (k *keeper) unfinishedNodes(c *cache) (ids []string) {
	for _, id := range c.Added {
		switch sh, n := c.find(id); {
		case n == nil:
		case c.Cluster:
			if !n.Joined && !k.belongs(c, n) {
				ids = append(ids, id)
			}
		case id == sh.Primary: // a new node of a memcached
			if m := k.members[id]; c.memcached() && len(c.Shards) > 1 && (m == nil || m.process == nil && !m.lost) {
				ids = append(ids, id)
			}
		case n.rank() == rankEmpty:
			ids = append(ids, id)
		}
	}
	return ids
}

// rollBack changes the record, and describes the outcome. It never removes a node that may hold data.
func (c *cache) rollBack(unfinished []string) string {
	if c.Status == statusCreating {
		c.Status = statusFailed
		return "The cache has failed."
	}
	if c.Enabling && c.clustered(c.Shards[0].node(c.Shards[0].Primary)) {
		return "The primary is already in cluster mode, which cannot be undone: the modification continues."
	}
	var undone []string
	undo := func(pending bool, what string) {
		if pending {
			undone = append(undone, what)
		}
	}
	undo(c.Wish != nil, "the change of the primary")
	undo(len(c.Reboot) > 0, "the reboot")
	undo(c.Enabling, "enabling cluster mode")
	c.Wish, c.Reboot, c.Tested, c.Changes, c.Added = nil, nil, "", nil, nil
	if c.Enabling {
		c.stopEnabling()
	}
	if c.Migration != nil && !c.Migrated {
		undo(true, "the migration from "+c.Migration.Host)
		c.Migration = nil
	}
	undo(len(unfinished) > 0, "adding "+strings.Join(unfinished, ", "))
	c.dropUnfinished(unfinished)
	scaleIn := c.Unbalanced && c.losesShards()
	var kept, emptied []string
	for _, sh := range c.Shards {
		if len(sh.staying()) == 0 && !c.Unbalanced {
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
	if c.Misplaced = c.misplaced(); scaleIn && c.Misplaced > 0 {
		c.RollingBack, c.Changes = true, []string{"Rollback completed: the slots are spread over all node groups again"}
		return outcome + " Migrated slots are being moved back."
	}
	if c.Unbalanced && c.Misplaced > 0 {
		outcome += " The slot distribution stays as it is."
	}
	c.Status, c.Unbalanced, c.RollingBack = statusAvailable, false, false
	return outcome
}

// dropUnfinished forgets nodes. A primary goes only with its whole shard.
func (c *cache) dropUnfinished(ids []string) {
	for _, id := range ids {
		sh, _ := c.find(id)
		if id == sh.Primary && slices.ContainsFunc(sh.Nodes, func(n *node) bool { return !slices.Contains(ids, n.ID) }) {
			continue
		}
		if c.drop(id); c.memcached() {
			c.LastNode++ // clients with auto discovery watch it
		}
	}
	if c.Standby && !slices.ContainsFunc(c.Shards, func(sh *shard) bool { return len(sh.Nodes) > 1 }) {
		c.Standby = false
	}
}

// addedNodes are the nodes that is has and was has not.
func addedNodes(was, is *cache) (ids []string) {
	for _, sh := range is.Shards {
		for _, n := range sh.Nodes {
			if _, old := was.find(n.ID); old == nil {
				ids = append(ids, n.ID)
			}
		}
	}
	return ids
}
