//go:build linux

// The hosts of the service, as the leader sees them.

package state

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// Fleet is the leader's view of the hosts of a multi-host service, for one term. It is safe for concurrent use.
type Fleet interface {
	records.Backend
	// Self returns the ID and the description of this host.
	Self() (id string, self records.Host)
	// Machine returns the host with an ID.
	Machine(id string) machine.Machine
	// RecordHeartbeat records a heartbeat.
	RecordHeartbeat(id string)
	// Late reports whether a host has missed heartbeats, so that a request to it would probably time out.
	Late(id string) bool
	// Lost reports whether the lease of a host has expired, so that none of its primaries accepts writes.
	Lost(id string) bool
	// ExpiredFor returns the time since the lease of a host ran out. It is negative while the lease lasts.
	ExpiredFor(id string) time.Duration
	// Forget removes a host from the Raft configuration.
	Forget(id string) error
}

// registerSelf records this host, and assigns it the nodes and files from when it was the only one.
func (s *State) registerSelf() error {
	if err := s.RecordHost(s.Fleet.Self()); err != nil {
		return err
	}
	if err := s.replicateExistingFiles(); err != nil {
		return err
	}
	for _, c := range s.Caches() { // created when this host was the only one
		if c.Shards[0].Nodes[0].Host != "" {
			continue
		}
		if _, err := s.TableAt(records.KeyOf(c)).Change(c.ID, func(c *records.Cache) error {
			for _, n := range c.Processes() {
				n.Host = s.HostID()
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// RecordHost stores the description of a host if it has changed.
func (s *State) RecordHost(id string, what records.Host) (err error) {
	if old := s.Hosts().Rows[id]; old != nil {
		if what.Drained = old.Drained; *old == what {
			return nil
		}
	}
	s = s.Begin()
	defer s.End(&err)
	old := *cmp.Or(s.Hosts().Rows[id], &records.Host{})
	// By address, because a host that has lost its Raft log rejoins under a new ID.
	what.Drained = old.Drained || slices.ContainsFunc(s.Hosts().All(), func(h *records.Host) bool { return h.Drained && h.Address == what.Address })
	if err := s.Hosts().Put(id, &what); err != nil {
		return err
	}
	if err := s.recordRevocations(old.Grants, what.Grants); err != nil {
		return err
	}
	if old.Grants = what.Grants; old != what {
		s.AfterCommit(func() {
			s.Log.Info("a host joined the service", "address", what.Address, "zone", what.Zone, "memory", Gib(what.Memory))
		})
	}
	return nil
}

// MachineOf returns the host with an ID.
func (s *State) MachineOf(host string) machine.Machine {
	if s.Fleet == nil || host == "" {
		return s.Local
	}
	return s.Fleet.Machine(host)
}

// HostLost reports whether the lease of a host has expired.
func (s *State) HostLost(host string) bool {
	return s.Fleet != nil && host != "" && s.Fleet.Lost(host)
}

// HostDrained reports whether the operator has drained a host.
func (s *State) HostDrained(host string) bool {
	h := s.Hosts().Rows[host]
	return h != nil && h.Drained
}

// HostTakesNodes reports whether new nodes may be placed on a host.
func (s *State) HostTakesNodes(host string) bool { return !s.HostLost(host) && !s.HostDrained(host) }

// HostLate reports whether a host has missed heartbeats.
func (s *State) HostLate(host string) bool {
	return s.Fleet != nil && host != "" && s.Fleet.Late(host)
}

// MultiHost reports whether there is more than one host.
func (s *State) MultiHost() bool { return len(s.Hosts().Rows) > 1 }

// Zones returns at least three zones, because callers expect that many. A single host has three nominal ones. Otherwise
// they are the hosts' zones, repeated if necessary.
func (s *State) Zones() []string {
	if !s.MultiHost() {
		return []string{s.Options.Region + "a", s.Options.Region + "b", s.Options.Region + "c"}
	}
	var zones []string
	for _, h := range s.Hosts().Rows {
		zones = append(zones, h.Zone)
	}
	slices.Sort(zones)
	zones = slices.Compact(zones)
	for i := 0; len(zones) < 3; i++ {
		zones = append(zones, zones[i])
	}
	return zones
}

// TotalMemory returns the memory of all hosts that is available for caches, or 0 if it is unknown.
func (s *State) TotalMemory() (all int64) {
	if s.Fleet == nil {
		return s.Options.Memory
	}
	for _, h := range s.Hosts().Rows {
		if h.Memory == 0 {
			return 0
		}
		all += h.Memory
	}
	return all
}

// TranslatePaths rewrites the paths in settings from this host's service directory to that of the node's host.
func (s *State) TranslatePaths(n *records.Node, settings map[string]string) {
	if s.Fleet == nil || s.Hosts().Rows[n.Host] == nil {
		return
	}
	for name, value := range settings {
		if rest, is := strings.CutPrefix(value, s.Options.Dir+"/"); is {
			settings[name] = filepath.Join(s.Hosts().Rows[n.Host].Dir, rest)
		}
	}
}

// OwnZone returns the zone of this host in a multi-host service.
func (s *State) OwnZone() string {
	_, self := s.Fleet.Self()
	return self.Zone
}

// DialNode opens a new connection to a node.
func (s *State) DialNode(c *records.Cache, id string, timeout time.Duration) (*machine.Conn, error) {
	_, n := c.Find(id)
	if n == nil {
		return nil, fmt.Errorf("%s no longer has a node %s", c.ID, id)
	}
	return machine.Connect(s.MachineOf(n.Host), c, id, timeout)
}

// HostID returns the ID of this host, or "" in a single-host service.
func (s *State) HostID() string {
	if s.Fleet == nil {
		return ""
	}
	id, _ := s.Fleet.Self()
	return id
}
