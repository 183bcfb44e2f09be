//go:build linux

// Starting a node's server.

package controller

import (
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// start launches a node's server, subject to restartBackoff.
func (ctl *controller) start(c *records.Cache, sh *records.Shard, n *records.Node) {
	m := ctl.members[n.ID]
	if m.hostLost || time.Now().Before(m.retry) {
		return
	}
	if m.recovering && m.failures == 0 {
		ctl.s.NodeEvent(c, n.ID, "Recovering cache nodes %s", n.ID)
	}
	if n.ID != sh.Primary && !c.Kind().Consensus {
		_, now := ctl.record().Find(n.ID) // the record may have changed in this reconcile
		if now == nil {
			return
		}
		ctl.recordRank(now, ctl.rankAtStart(c, sh, now))
	}
	if !ctl.launchMember(c, m, func() (*machine.Server, error) { return ctl.launch(c, sh, n, m) }) {
		return
	}
	if n.PendingReboot {
		ctl.changeNode(n.ID, func(n *records.Node) { n.PendingReboot = false })
	}
}

// launchMember starts a process, and reports whether that has succeeded. It counts and reports failures.
func (ctl *controller) launchMember(c *records.Cache, m *member, launch func() (*machine.Server, error)) bool {
	m.failures++
	m.retry = time.Now().Add(restartBackoff.after(m.failures))
	m.startedAt = time.Now()
	p, err := launch()
	if err != nil {
		ctl.failed("cannot start the server", m.id, err)
		m.discovered, m.exitReason = false, err.Error() // it may have started although the request failed
	} else {
		m.attach(p)
		primary := slices.ContainsFunc(c.Shards, func(sh *records.Shard) bool { return sh.Primary == m.id })
		m.log.Info("server started", "pid", p.PID, "address", c.HostPort(c.Process(m.id).Address), "primary", primary)
	}
	if m.failures == maxStartFailures {
		ctl.s.Event(c, "Cannot start cache node %s: %s", m.id, m.exitReason)
	}
	if m.failures == maxStartFailures && c.Status == records.StatusCreating {
		ctl.change(func(c *records.Cache) {
			if c.Status == records.StatusCreating {
				c.Status = records.StatusFailed
			}
		})
	}
	return err == nil
}

// maxStartFailures is the number of consecutive failed starts after which a new cache is reported as failed. The
// controller keeps retrying.
const maxStartFailures = 6

func (ctl *controller) launch(c *records.Cache, sh *records.Shard, n *records.Node, m *member) (*machine.Server, error) {
	if err := ctl.placeData(c, sh, m); err != nil {
		return nil, err
	}
	if err := writeSettings(ctl.s, c, n, m); err != nil {
		return nil, err
	}
	if c.TLS {
		if err := m.certify(ctl.s.CA, c); err != nil {
			return nil, err
		}
	}
	if err := m.machine.Deliver(m.id); err != nil {
		return nil, err
	}
	return m.machine.Launch(m.id, driverOf(c).launchArgs(c, sh, n)...)
}
