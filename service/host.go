//go:build linux

// The hosts of the service, as the one that leads knows them.

package service

import (
	"path/filepath"
	"slices"
	"strings"
)

// host is what is on record of one.
type host struct {
	Address string
	Zone    string
	Memory  int64  // that caches may have
	Dir     string // the service's directory there
}

// readHosts completes what is on record with what this host knows.
func (s *Service) readHosts() (err error) {
	if s.hosts, err = openTable[host](s.rows("machines")); err != nil {
		return err
	}
	h := s.reign.h
	if err := s.recordHost(h.member.ID(), host{h.at.Address, h.at.Zone, h.o.Memory, h.o.Dir}); err != nil {
		return err
	}
	if err := s.publishOld(); err != nil {
		return err
	}
	for _, c := range s.caches() { // of when this host was the only one
		if c.Shards[0].Nodes[0].Host != "" {
			continue
		}
		if _, err := s.tableOf(c.Group).change(c.ID, func(c *cache) error {
			for _, sh := range c.Shards {
				for _, n := range sh.Nodes {
					n.Host = h.member.ID()
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// grant renews a host's lease, and records what it says of itself. It gives the primaries on that host: while the lease lasts, no other node takes their places.
func (s *Service) grant(id string, what host) (primaries []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.recordHost(id, what); err != nil {
		return nil, err
	}
	s.reign.hear(id)
	away := 0
	for id := range s.hosts.rows {
		if s.silent(id) {
			away++
		}
	}
	if away != s.away { // keepers look by themselves only once a second
		s.away = away
		for _, k := range s.keepers {
			k.stir()
		}
	}
	for _, c := range s.caches() {
		for _, sh := range c.Shards {
			if sh.node(sh.Primary).Host == id {
				primaries = append(primaries, sh.Primary)
			}
		}
	}
	return primaries, nil
}

// recordHost records what a host says of itself. s.mu is held.
func (s *Service) recordHost(id string, what host) error {
	if old := s.hosts.rows[id]; old == nil || *old != what {
		if err := s.hosts.put(id, &what); err != nil {
			return err
		}
		s.log.Info("a host joined the service", "address", what.Address, "zone", what.Zone, "memory", gib(what.Memory))
	}
	var zones []string
	for _, one := range s.hosts.rows {
		if !slices.Contains(zones, one.Zone) {
			zones = append(zones, one.Zone)
		}
	}
	slices.Sort(zones)
	for i := 0; len(zones) < 3; i++ {
		zones = append(zones, zones[i])
	}
	if len(s.hosts.rows) > 1 {
		s.reign.zones.Store(&zones)
	} else {
		s.reign.zones.Store(nil)
	}
	return nil
}

// machineOf is the host with an id.
func (s *Service) machineOf(host string) machine {
	if s.reign == nil || host == "" {
		return s.here
	}
	return s.reign.machine(host)
}

// silent tells that the servers of a host take no writes, since it has not been heard of for too long.
func (s *Service) silent(host string) bool {
	return s.reign != nil && host != "" && s.reign.silent(host)
}

// late tells that a host does not answer at the moment.
func (s *Service) late(host string) bool {
	return s.reign != nil && host != "" && s.reign.late(host)
}

// several tells whether there is more than one host.
func (s *Service) several() bool { return s.reign != nil && s.reign.zones.Load() != nil }

// zones are three where there is one machine: callers name them, and expect them back. Else they are those of the hosts, some of them twice if there are fewer.
func (s *Service) zones() []string {
	if !s.several() {
		return []string{s.options.Region + "a", s.options.Region + "b", s.options.Region + "c"}
	}
	return *s.reign.zones.Load()
}

// memory is what all hosts have for caches; 0: nobody knows. s.mu is held.
func (s *Service) memory() (all int64) {
	if s.reign == nil {
		return s.options.Memory
	}
	for _, h := range s.hosts.rows {
		if h.Memory == 0 {
			return 0
		}
		all += h.Memory
	}
	return all
}

// there changes paths below this host's service directory into those of a node's host. s.mu is held.
func (s *Service) there(n *node, settings map[string]string) {
	if s.reign == nil || s.hosts.rows[n.Host] == nil {
		return
	}
	for name, value := range settings {
		if rest, is := strings.CutPrefix(value, s.options.Dir+"/"); is {
			settings[name] = filepath.Join(s.hosts.rows[n.Host].Dir, rest)
		}
	}
}
