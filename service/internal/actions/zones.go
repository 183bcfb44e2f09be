//go:build linux

// Validating availability zones, and choosing those of Memcached nodes.

package actions

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	singleZone    = "single-az"
	crossZones    = "cross-az"
	multipleZones = "Multiple" // the zone of a cluster that spans several
)

// checkZones rejects zones that have no host. A single host counts as being in every zone of every region.
func checkZones(s *state.State, zones ...string) error {
	known := s.Zones()
	for _, z := range zones {
		letter, here := strings.CutPrefix(z, s.Options.Region)
		here = here && len(letter) == 1 || records.IsZoneName(z) || s.Fleet != nil && z == s.OwnZone()
		if z != "" && !slices.Contains(known, z) && (s.MultiHost() || !here) {
			return api.InvalidParameterValueException.New("%s is not a valid availability zone. Valid zones: %s.", z, strings.Join(slices.Compact(slices.Clone(known)), ", "))
		}
	}
	return nil
}

// zoneRequest has the requested zones of a cluster's new nodes.
type zoneRequest struct {
	mode string   // single-az or cross-az
	all  string   // one zone for all nodes
	each []string // one zone per node
}

// zonesFor returns a zone for each of count new nodes. "" leaves the choice to placement.
func zonesFor(s *state.State, c *records.Cache, count int, w zoneRequest) ([]string, error) {
	if w.all == multipleZones {
		w.all = ""
	}
	if err := checkZones(s, append(w.each, w.all)...); err != nil {
		return nil, err
	}
	has := map[string]int{} // nodes by zone
	for _, sh := range c.Shards {
		has[sh.Node(sh.Primary).Zone]++
	}
	before, distinct := len(has), map[string]bool{}
	for _, z := range w.each {
		distinct[z] = true
	}
	switch {
	case w.mode == crossZones && !c.Kind().Partitioned:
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
			zones[i] = slices.MinFunc(s.Zones(), func(a, b string) int { return has[a] - has[b] })
			has[zones[i]]++
		case before == 1:
			zones[i] = c.Shards[0].Node(c.Shards[0].Primary).Zone
		case w.mode == singleZone:
			zones[i] = largestZone(s)
		case !s.MultiHost():
			zones[i] = s.Zones()[0]
		}
	}
	return zones, nil
}

// largestZone is the zone with most hosts.
func largestZone(s *state.State) string {
	hosts := map[string]int{}
	if s.MultiHost() {
		for id, h := range s.Hosts().Rows {
			if s.HostTakesNodes(id) {
				hosts[h.Zone]++
			}
		}
	}
	return slices.MaxFunc(s.Zones(), func(a, b string) int { return hosts[a] - hosts[b] })
}
