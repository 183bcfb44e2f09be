//go:build linux

// Recovery after a crash of the service.

package state_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestNodeHasOneOwner: after a crash during the conversion between a cluster and a group, only one of them has the node.
func TestNodeHasOneOwner(t *testing.T) {
	of := func(id string) []*records.Shard {
		return []*records.Shard{{ID: "0001", Primary: id, Nodes: []*records.Node{{ID: id}}}}
	}
	s := statetest.New(t, &records.Cache{ID: "extended", Group: true, Shards: of("solo")}, &records.Cache{ID: "solo", Shards: of("solo")},
		&records.Cache{ID: "stays", Group: true, Shards: of("stays-001")}, &records.Cache{ID: "stays-001", Shards: of("stays-001")},
		&records.Cache{ID: "ends", Group: true, Shards: of("ends-001"), Operations: records.Operations{Retained: "ends-001"}}, &records.Cache{ID: "ends-001", Shards: of("ends-001")}, &records.Cache{ID: "other", Shards: of("other")})
	if err := s.ResolveNodeOwners(); err != nil {
		t.Fatal(err)
	}
	if left := slices.Sorted(maps.Keys(s.Clusters().Rows)); strings.Join(left, " ") != "ends-001 other" {
		t.Errorf("the clusters are %v", left)
	}
}
