//go:build linux

package actions

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// placed adds nodes to a Memcached cluster, and returns the host and zone of each, such as 1a.
func placed(s *state.State, c *records.Cache, count int, w zoneRequest) (string, error) {
	zones, err := zonesFor(s, c, count, w)
	if err != nil {
		return "", err
	}
	var told []string
	for _, zone := range zones {
		n := &records.Node{ID: fmt.Sprint(len(c.Shards)), Zone: zone}
		c.Shards = append(c.Shards, &records.Shard{ID: n.ID, Primary: n.ID, Nodes: []*records.Node{n}})
	}
	if err := s.PlaceNodes(c); err != nil {
		return "", err
	}
	for _, sh := range c.Shards {
		told = append(told, sh.Nodes[0].Host+strings.TrimPrefix(sh.Nodes[0].Zone, "us-east-1"))
	}
	return strings.Join(told, " "), nil
}

func TestZonesOfMemcached(t *testing.T) {
	const a, b, c = "us-east-1a", "us-east-1b", "us-east-1c"
	one, two, four := []string(nil), []string{a, b}, []string{a, a, b, c}
	for _, test := range []struct {
		hosts []string
		count int
		ask   zoneRequest
		want  string // or the beginning of the error's code
	}{
		{one, 2, zoneRequest{}, "a a"},
		{one, 3, zoneRequest{mode: crossZones}, "a b c"},
		{two, 2, zoneRequest{}, "1a 2b"}, // separate hosts take precedence over a common zone
		{two, 2, zoneRequest{mode: singleZone}, "1a 1a"},
		{four, 2, zoneRequest{}, "1a 2a"},
		{four, 2, zoneRequest{mode: singleZone}, "1a 2a"},
		{four, 3, zoneRequest{mode: crossZones}, "1a 3b 4c"},
		{four, 2, zoneRequest{all: b}, "3b 3b"},
		{four, 2, zoneRequest{mode: crossZones, each: []string{c, b}}, "4c 3b"},
		{four, 2, zoneRequest{all: multipleZones}, "1a 2a"},
		{four, 3, zoneRequest{each: []string{c, b}}, "InvalidParameterCombination"},
		{four, 2, zoneRequest{mode: singleZone, each: []string{c, b}}, "InvalidParameterCombination"},
		{four, 2, zoneRequest{mode: crossZones, each: []string{b, b}}, "InvalidParameterCombination"},
		{four, 1, zoneRequest{mode: crossZones}, "InvalidParameterCombination"},
		{four, 1, zoneRequest{all: b, each: []string{b}}, "InvalidParameterCombination"},
		{four, 1, zoneRequest{all: "us-east-1d"}, "InvalidParameterValue"},
		{one, 1, zoneRequest{all: "us-west-1"}, "InvalidParameterValue"},
		{four, 1, zoneRequest{all: "us-west-1a"}, "InvalidParameterValue"},
	} {
		s, _ := statetest.WithHosts(t, test.hosts)
		got, err := placed(s, &records.Cache{ID: "items", CacheSpec: records.CacheSpec{Engine: records.EngineMemcached}}, test.count, test.ask)
		var refused *api.Error
		if errors.As(err, &refused) {
			got = refused.Code
		}
		if got != test.want {
			t.Errorf("%v, %d nodes, %+v: %s, %v, want %s", test.hosts, test.count, test.ask, got, err, test.want)
		}
	}

	s, _ := statetest.WithHosts(t, four)
	items := &records.Cache{ID: "items", CacheSpec: records.CacheSpec{Engine: records.EngineMemcached}}
	for _, step := range []struct {
		more int
		ask  zoneRequest
		want string
	}{{1, zoneRequest{}, "1a"}, {1, zoneRequest{}, "1a 2a"}, {1, zoneRequest{mode: crossZones}, "1a 2a 3b"}, {1, zoneRequest{}, "1a 2a 3b 4c"}, {1, zoneRequest{mode: singleZone}, ""}} {
		if got, err := placed(s, items, step.more, step.ask); got != step.want {
			t.Errorf("%+v: %s, %v", step, got, err)
		}
	}
}
