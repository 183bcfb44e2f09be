//go:build linux

// The initial data of a new cache: a snapshot, RDB files, a point in time or another cache. The source stays in the
// record until the cache is available, so that another host can start over.

package controller

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// readyToStart reports whether the initial data is available on this host. It stages the data again if that was lost
// with another host.
func (ctl *controller) readyToStart(c *records.Cache) bool {
	switch {
	case c.FromSnapshot != "" && c.StagedData == "" && !backups.HasSnapshot(ctl.s, c.FromSnapshot): // it has yet to be mirrored from another host
		if !ctl.snapshotWaitReported && time.Since(ctl.pace.busySince) > slowThreshold && !ctl.pace.busySince.IsZero() {
			ctl.snapshotWaitReported = true
			ctl.s.Event(c, "%s is waiting for a host that has snapshot %s", c.Title(), records.SnapshotAPIName(c.FromSnapshot))
		}
		return false
	case c.StagedData != "" && ctl.lacksData(c):
		ctl.restage(c)
		return false
	}
	return true
}

// lacksData reports whether a shard still needs staged data that this host does not have.
func (ctl *controller) lacksData(c *records.Cache) bool {
	return slices.ContainsFunc(c.Shards, func(sh *records.Shard) bool {
		m := ctl.members[sh.Primary]
		return !m.hostLost && m.discovered && m.settings == "" && (!ctl.s.HasStagedData(c) || !datadir.Exists(m.dir) && !datadir.Exists(c.DataOf(sh)))
	})
}

// restage removes partial data from the nodes that have not started, and requests that the data be staged on this host.
func (ctl *controller) restage(c *records.Cache) {
	for _, m := range ctl.members {
		if m.settings == "" && !ctl.remove(m) {
			return
		}
	}
	ctl.log.Warn("the host that staged the data is no longer the leader: staging it again")
	ctl.change(func(c *records.Cache) { c.Rewrite, c.StagedData, c.Status = true, "", records.StatusCreating })
}

// replaceLost replaces the lost primary of a new shard with another node, or moves it to another host. It reports
// whether it has acted.
func (ctl *controller) replaceLost(c *records.Cache) bool {
	for _, sh := range c.Shards {
		// The cluster handles the failover.
		if !ctl.members[sh.Primary].hostLost || ctl.candidate(c, sh) != nil || sh.Node(sh.Primary).Joined && !ctl.empty(c, sh) {
			continue
		}
		at := slices.IndexFunc(sh.Nodes, func(n *records.Node) bool { return !ctl.members[n.ID].hostLost })
		if at < 0 {
			if ctl.move(c, sh, sh.Node(sh.Primary)) {
				return true
			}
			continue
		}
		next := sh.Nodes[at].ID
		if ctl.remove(ctl.members[next]) {
			ctl.log.Warn("the host of a new primary is unreachable: starting another node as the primary", "was", sh.Primary, "is", next)
			ctl.change(func(c *records.Cache) {
				sh := c.Shard(sh.ID)
				sh.ResetMembership()
				if sh.Primary = next; c.FromCache != nil {
					c.FromCache.Copied = false
				}
			})
		}
		return true
	}
	return false
}

// placeData puts the initial data into a primary's directory. The settings are written afterwards, so a node that has
// settings has its data.
func (ctl *controller) placeData(c *records.Cache, sh *records.Shard, m *member) error {
	if m.id != sh.Primary || m.settings != "" {
		return nil
	}
	if c.StagedData == "" && c.FromSnapshot == "" {
		return nil
	}
	if err := os.MkdirAll(m.dir, 0o700); err != nil {
		return err
	}
	switch {
	case c.StagedData == "":
		return backups.LinkSnapshot(ctl.s, c, sh, m.dir)
	case c.Kind().Slotted:
		return datadir.LinkFiles(c.DataOf(sh), m.dir)
	}
	return datadir.MoveFiles(c.DataOf(sh), m.dir)
}

// room is the memory that a shard has for its initial data.
type room struct {
	limit   int64  // the most that it can get
	granted int64  // data beyond this is checked again, because the shard has yet to grow
	advice  string // completes "needs more than the <limit> that"
}

// restoreFits watches the primaries of a new cache while they load, and fails the cache if the data exceeds maxmemory.
// File size is a poor predictor of memory usage. It returns false if the reconcile must stop.
func (ctl *controller) restoreFits(c *records.Cache) bool {
	if !c.Fresh || c.FromSnapshot == "" && c.StagedData == "" {
		return true
	}
	for _, sh := range c.Shards {
		m := ctl.members[sh.Primary]
		if !m.info.Responding || m.conn == nil || m.restoreChecked {
			continue
		}
		r := driverOf(c).restoreRoom(ctl, c, sh)
		text, err := m.conn.Do(machine.PollTimeout, "INFO", "memory", "stats")
		if err != nil {
			m.disconnect()
			return false
		}
		// A cache that was full must be restorable into the same node type, where its data may take a little more.
		used := machine.InfoNumber(text, "used_memory") - machine.InfoNumber(text, "mem_clients_normal")
		if m.info.Loading && used > max(c.Memory, r.limit+r.limit/4) || !m.info.Loading && (used > r.limit+r.limit/100 || machine.InfoNumber(text, "evicted_keys") > 0) {
			ctl.reject(c, fmt.Sprintf("the data of node group %s needs more than the %s that %s", sh.ID, state.Mib(r.limit), r.advice))
			return false
		}
		m.restoreChecked = !m.info.Loading && used <= r.granted
	}
	return true
}

// reject fails a new cache permanently. Its servers are removed, so that no client sees partial data.
func (ctl *controller) reject(c *records.Cache, why string) {
	if ctl.changeIf(func(_ *state.State, now *records.Cache) bool { return now.Status != records.StatusDeleting }, func(c *records.Cache) { c.Status, c.Rejected = records.StatusFailed, true }) != nil {
		ctl.log.Error("cannot restore the cache", "reason", why)
		ctl.s.Event(c, "%s cannot be restored: %s", c.Title(), why)
	}
}

// stopRejected removes the servers and endpoints of a rejected cache, and reports whether that is complete.
func (ctl *controller) stopRejected(c *records.Cache) bool {
	if ctl.stopped {
		return true
	}
	if ctl.observe(c); !ctl.cancelJob() {
		return false
	}
	for _, m := range ctl.members {
		if !ctl.remove(m) {
			return false
		}
	}
	ctl.closeEndpoints(c)
	ctl.stopped = true
	return true
}

// rewrite stages the initial data of a new cache before its first server starts.
func (ctl *controller) rewrite(c *records.Cache) (settled bool) {
	dir, what := backups.StagingDir(ctl.s, c), "snapshot "+records.SnapshotAPIName(c.FromSnapshot)
	switch {
	case len(c.FromFiles) > 0:
		what = strings.Join(c.FromFiles, ", ")
	case c.FromTime != nil:
		what = "the data of " + c.FromTime.Of
	}
	return ctl.loadInitialData(c, what, func(ctx context.Context) error { return backups.StageData(ctx, ctl.s, c, dir) }, func(c *records.Cache) { c.Rewrite, c.StagedData, c.StagedOn = false, dir, ctl.s.HostID() })
}

// copyFromCache copies the strings of the source cache into a new one.
func (ctl *controller) copyFromCache(c *records.Cache) (settled bool) {
	primary := c.Shards[0].Primary
	return ctl.loadInitialData(c, "the keys of "+c.FromCache.ID, func(ctx context.Context) error { return backups.CopyStrings(ctx, ctl.s, c) }, func(c *records.Cache) { c.FromCache.Copied = c.Shards[0].Primary == primary })
}
