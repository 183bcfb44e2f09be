//go:build linux

// The conditions that nodes report: their events, and replacing a primary that cannot serve.
//
// Such a primary is still running, and may be unable to complete a FAILOVER. So it is fenced by taking its lease away,
// and a replica is promoted once it has the primary's last write. Node.Fenced is committed first, so that any later
// controller completes or undoes this.

package controller

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// routineConditions are part of every restart or failover, which have events of their own.
var routineConditions = []string{"stopping", "starting", "loading", "group"}

// recordConditions stores the conditions of the nodes, and emits an event when one begins or ends. It reports whether it
// has changed the record.
func (ctl *controller) recordConditions(c *records.Cache) (changed bool) {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			m := ctl.members[n.ID]
			now := slices.DeleteFunc(slices.Clone(m.info.Health.Conditions), func(name string) bool { return slices.Contains(routineConditions, name) })
			if !m.info.Responding || slices.Equal(now, n.Conditions) {
				continue
			}
			changed = ctl.update(func(s *state.State, _ *records.Cache) error {
				_, err := s.ChangeCacheAt(ctl.key, func(c *records.Cache) error {
					if _, n := c.Find(n.ID); n != nil {
						conditionEvents(s, c, n, now, m.info.Health.Reason)
						n.Conditions = now
					}
					return nil
				})
				return err
			}) || changed
		}
	}
	return changed
}

func conditionEvents(s *state.State, c *records.Cache, n *records.Node, now []string, reason string) {
	emit := func(format string, values ...any) {
		if c.Kind().Gateway { // it has no node events
			s.Event(c, format, values...)
		} else {
			s.NodeEvent(c, n.ID, format, values...)
		}
	}
	if begun := faultsBeyond(now, n.Conditions); begun != "" {
		emit("Cache node %s has the condition %s (%s)", n.ID, begun, reason)
	}
	if ended := faultsBeyond(n.Conditions, now); ended != "" {
		emit("Cache node %s no longer has the condition %s", n.ID, ended)
	}
}

// faultsBeyond lists the conditions that are not among others. Building indexes is no fault.
func faultsBeyond(conditions, others []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(conditions), func(name string) bool {
		return name == records.ConditionIndexing || slices.Contains(others, name)
	}), ", ")
}

// handoverTarget returns the best replica for a planned change of the primary, or nil. It is in sync and healthy.
func (ctl *controller) handoverTarget(sh *records.Shard) (best *records.Node) {
	for _, n := range sh.Staying() {
		m := ctl.members[n.ID]
		if n.ID == sh.Primary || !m.up() || !m.info.InSync || m.info.Health.Election >= machine.ElectLast {
			continue
		}
		if best == nil || ctl.preference(m) < ctl.preference(ctl.members[best.ID]) {
			best = n
		}
	}
	return best
}

// readyTarget is handoverTarget for a change that can wait: the replica is also ready, and its host is not drained.
func (ctl *controller) readyTarget(sh *records.Shard) *records.Node {
	if n := ctl.handoverTarget(sh); n != nil && ctl.preference(ctl.members[n.ID]) == 0 {
		return n
	}
	return nil
}

// preference orders replicas that have the same data. The lowest is promoted, and 0 means that nothing is against it.
func (ctl *controller) preference(m *member) (p int) {
	if m.info.Health.NotReady || m.info.Health.Election > machine.ElectNormal {
		p += 2
	}
	if ctl.s.HostDrained(m.host) {
		p++
	}
	return p
}

// replacement returns the replica that is to take over from a running primary because of its conditions, or nil.
func (ctl *controller) replacement(c *records.Cache, sh *records.Shard, primary *member) *records.Node {
	if !primary.up() || primary.info.Replica || primary.info.FailingOver || primary.info.Cluster { // a cluster node has no lease file
		return nil
	}
	var to *records.Node
	w, health := c.Switchover, primary.info.Health
	switch {
	case w != nil && w.Shard == sh.ID && w.Node != sh.Primary && (health.Stalled() || health.StepDown):
		to = sh.Node(w.Node)
	case health.StepDown && failsOver(c):
		to = ctl.handoverTarget(sh)
	}
	if to == nil {
		return nil
	}
	if m := ctl.members[to.ID]; !m.info.InSync || m.info.Primary != c.HostPort(sh.Node(sh.Primary).Address) || m.wouldAcceptWrites(c) {
		return nil
	}
	return to
}

// stepDown takes the next step of replacing a primary that cannot serve. It returns false if there is none to take.
func (ctl *controller) stepDown(c *records.Cache, sh *records.Shard, primary *member) bool {
	to, n := ctl.replacement(c, sh, primary), sh.Node(sh.Primary)
	switch {
	case to == nil:
		return n.Fenced && ctl.unfence(c, n)
	case !c.Kind().Persistent: // the controller carries out its switchovers without the primary's help
		return c.Switchover == nil && ctl.change(func(c *records.Cache) { c.Switchover = &records.Switchover{Shard: sh.ID, Node: to.ID} }) != nil
	case !n.Fenced:
		primary.log.Warn("the primary cannot serve: fencing it", "reason", primary.info.Health.Reason)
		primary.fencedAt = 0
		ctl.changeNode(n.ID, func(n *records.Node) { n.Fenced = true })
		return true
	}
	if err := primary.command("CONFIG", "SET", "lease-file", os.DevNull); err != nil {
		ctl.failed("cannot fence the primary", primary.id, err)
		return true
	}
	if primary.update(c); !primary.up() {
		return true
	}
	if primary.fencedAt == 0 { // the offset may still grow, but not by acknowledged writes
		primary.fencedAt = primary.info.Offset
	}
	m := ctl.members[to.ID]
	if m.update(c); m.info.InSync && m.info.Offset >= primary.fencedAt {
		ctl.promote(c, sh, m)
	}
	return true
}

// unfence gives a node its lease back. It reports whether that has been recorded.
func (ctl *controller) unfence(c *records.Cache, n *records.Node) bool {
	m := ctl.members[n.ID]
	if !m.up() {
		return false
	}
	settings := nodeSettings(ctl.s.Pin(), c, n)
	ctl.s.TranslatePaths(n, settings)
	m.fencedAt = 0
	if err := m.command("CONFIG", "SET", "lease-file", settings["lease-file"]); err != nil {
		ctl.failed("cannot restore the lease of the server", m.id, err)
		return false
	}
	ctl.changeNode(n.ID, func(n *records.Node) { n.Fenced = false })
	return true
}

// killIfStuck kills a former primary whose change of role has timed out. The controller does not wait for that, because
// a process on a hung disk does not exit.
func (ctl *controller) killIfStuck(n *records.Node, m *member, err error) {
	if n.Fenced && !m.stopping && errors.Is(err, os.ErrDeadlineExceeded) {
		m.log.Error("the former primary cannot become a replica: killing it", "pid", m.process.PID)
		m.stopping = true
		ctl.s.Start("end of a server", m.process.Kill)
	}
}
