//go:build linux

// Availability zones: which there are, and those of the nodes of memcached clusters.

package service

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

const (
	singleZone  = "single-az"
	crossZones  = "cross-az"
	severalText = "Multiple" // told as the zone of a cluster that is in several
)

// checkZones refuses zones in which no node can be. s.mu is held.
func (s *Service) checkZones(zones ...string) error {
	known := s.zones()
	for _, z := range zones {
		letter, here := strings.CutPrefix(z, s.options.Region)
		here = here && len(letter) == 1 || s.reign != nil && z == s.reign.h.at.Zone // one host is in all zones
		if z != "" && !slices.Contains(known, z) && (s.several() || !here) {
			return api.InvalidParameterValueException.New("%s is not a valid availability zone. Valid zones: %s.", z, strings.Join(slices.Compact(slices.Clone(known)), ", "))
		}
	}
	return nil
}

// spread is what callers say about the zones of a cluster's new nodes.
type spread struct {
	mode string   // single-az or cross-az
	all  string   // the zone of all of them
	each []string // the zone of each one
}

// zonesFor gives the zone of each of so many new nodes; "": that of the host that suits best. s.mu is held.
func (s *Service) zonesFor(c *cache, count int, w spread) ([]string, error) {
	if w.all == severalText {
		w.all = ""
	}
	if err := s.checkZones(append(w.each, w.all)...); err != nil {
		return nil, err
	}
	has := map[string]int{} // nodes by zone
	for _, sh := range c.Shards {
		has[sh.node(sh.Primary).Zone]++
	}
	before, distinct := len(has), map[string]bool{}
	for _, z := range w.each {
		distinct[z] = true
	}
	switch {
	case w.mode == crossZones && !c.memcached():
		return nil, api.InvalidParameterCombinationException.New("AZMode is supported only for memcached. Use a replication group for nodes in several zones.")
	case w.all != "" && len(w.each) > 0:
		return nil, api.InvalidParameterCombinationException.New("Use PreferredAvailabilityZone or PreferredAvailabilityZones, not both.")
	case len(w.each) > 0 && len(w.each) != count:
		return nil, api.InvalidParameterCombinationException.New("Must specify the same number of preferred availability zones as requested number of nodes.")
	case w.mode == crossZones && len(c.Shards)+count < 2:
		return nil, api.InvalidParameterCombinationException.New("AZMode cross-az requires more than one node.")
	case w.mode == crossZones && (w.all != "" || before == 0 && len(distinct) == 1):
		return nil, api.InvalidParameterCombinationException.New("AZMode is cross-az, but all nodes are in one availability zone.")
	case w.mode == singleZone && (before > 1 || len(distinct) > 1):
		return nil, api.InvalidParameterCombinationException.New("AZMode is single-az, but the nodes are in several availability zones.")
	case len(w.each) > 0:
		return w.each, nil
	}
	zones := make([]string, count)
	for i := range zones {
		switch {
		case w.all != "":
			zones[i] = w.all
		case w.mode == crossZones || w.mode == "" && before > 1:
			zones[i] = slices.MinFunc(s.zones(), func(a, b string) int { return has[a] - has[b] })
			has[zones[i]]++
		case before == 1:
			zones[i] = c.Shards[0].node(c.Shards[0].Primary).Zone
		case w.mode == singleZone:
			zones[i] = s.widestZone()
		case !s.several():
			zones[i] = s.zones()[0]
		}
	}
	return zones, nil
}

// widestZone is the zone with most hosts. s.mu is held.
func (s *Service) widestZone() string {
	hosts := map[string]int{}
	if s.several() {
		for id, h := range s.hosts.rows {
			if !s.silent(id) {
				hosts[h.Zone]++
			}
		}
	}
	return slices.MaxFunc(s.zones(), func(a, b string) int { return hosts[a] - hosts[b] })
}
