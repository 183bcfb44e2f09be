//go:build linux

// Manager: runs one controller per cache, and triggers it when its inputs change.

package controller

import (
	"maps"
	"slices"
	"sync"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// Manager follows the committed records. API actions never call it: they only change records.
type Manager struct {
	s        *state.State
	newAdmin adminFactory

	mu          sync.Mutex // guards the fields below
	controllers map[records.Key]*controller
	lostHosts   int // at the last heartbeat
}

// StartManager starts a controller for every cache, now and whenever one is created. It must be called before
// anything else changes records. The controllers stop when s is closed.
func StartManager(s *state.State) *Manager { return startManager(s, newAdmin) }

func startManager(s *state.State, newAdmin adminFactory) *Manager {
	m := &Manager{s: s, newAdmin: newAdmin, controllers: map[records.Key]*controller{}}
	m.mu.Lock()
	defer m.mu.Unlock()
	s.Observe(m.committed)
	stored := s.View.Pin()
	for _, c := range stored.Caches() { // groups come first, so a retained primary finds its predecessor
		ctl := newController(s, c)
		ctl.predecessorDone = m.predecessor(c, stored.Groups().All())
		m.add(ctl)
	}
	if s.Fleet != nil {
		s.Start("hosts", func() { collectOrphans(s) })
	}
	return m
}

// add starts a controller. m.mu is held.
func (m *Manager) add(ctl *controller) {
	ctl.newAdmin = m.newAdmin
	m.controllers[ctl.key] = ctl
	m.s.Start("controller of "+ctl.key.Id, func() { ctl.run(m.s.Ctx) })
}

// predecessor returns the channel that is closed when the previous controller of one of c's nodes has stopped, or
// nil. A node changes hands when a cache cluster becomes a group, or a deleted group retains its primary. m.mu is held.
func (m *Manager) predecessor(c *records.Cache, others []*records.Cache) <-chan struct{} {
	for _, other := range others {
		_, adopted := c.Find(other.ID)
		if ctl := m.controllers[records.KeyOf(other)]; ctl != nil && (c.Group && !other.Group && adopted != nil || !c.Group && other.Retained == c.ID) {
			return ctl.done
		}
	}
	return nil
}

// committed starts, triggers and retires the controllers that a commit affects.
func (m *Manager) committed(before, after records.View) {
	m.mu.Lock()
	defer m.mu.Unlock()
	hostsChanged := !maps.Equal(before.Hosts().Rows, after.Hosts().Rows)
	for _, table := range []records.Table[records.Cache]{after.Groups(), after.Clusters(), after.ServerlessCaches()} {
		for _, c := range table.Rows {
			switch ctl := m.controllers[records.KeyOf(c)]; {
			case ctl == nil:
				ctl = newController(m.s, c)
				ctl.predecessorDone, ctl.newCache = m.predecessor(c, append(after.Groups().All(), before.Clusters().All()...)), c.Fresh
				m.add(ctl)
			case c != before.CacheAt(ctl.key) || before.ConfigVersion() != after.ConfigVersion() || hostsChanged:
				ctl.trigger()
			}
		}
	}
	for key, ctl := range m.controllers {
		if after.CacheAt(key) == nil {
			delete(m.controllers, key)
			ctl.retired.Store(true)
			ctl.trigger()
		}
	}
}

// Heartbeat renews the lease of a host and returns the primaries on it. No other node is promoted in their place
// while the lease lasts. It waits for a commit only if the host is new or has changed.
func (m *Manager) Heartbeat(id string, what records.Host) (primaries []string, err error) {
	s := m.s
	if err := s.RecordHost(id, what); err != nil {
		return nil, err
	}
	// A promotion checks in its transaction that the lease has expired. So either it sees this heartbeat and is
	// abandoned, or it is pending by now, and the former primary is left out although the commit may be outstanding.
	s.InspectPending(func(pending records.View) {
		s.Fleet.RecordHeartbeat(id)
		committed := primariesOn(s.View, id)
		primaries = slices.DeleteFunc(primariesOn(pending, id), func(node string) bool { return !slices.Contains(committed, node) })
	})
	lost := 0
	for id := range s.Hosts().Rows {
		if s.HostLost(id) {
			lost++
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if lost != m.lostHosts { // an idle controller would notice only after resyncPeriod
		m.lostHosts = lost
		for _, ctl := range m.controllers {
			ctl.trigger()
		}
	}
	return primaries, nil
}

func primariesOn(v records.View, host string) (ids []string) {
	for _, c := range v.Caches() {
		for _, sh := range c.Shards {
			// A returning host fences the others. The primary of a read-only member may have missed the change of its role.
			if sh.Node(sh.Primary).Host == host && !c.Membership.ReadOnly() {
				ids = append(ids, sh.Primary)
			}
		}
	}
	return ids
}
