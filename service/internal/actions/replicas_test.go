//go:build linux

// Changing the number of replicas per shard.

package actions

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestReplicasByShard(t *testing.T) {
	two := new(2)
	for name, test := range map[string]struct {
		before []int
		more   bool
		count  *int
		shards []api.ConfigureShard
		remove string
		want   string // the resulting replicas, or an error code
	}{
		"more in each":                    {before: []int{1, 1}, more: true, count: two, want: "[2 2]"},
		"one has them already":            {before: []int{2, 1}, more: true, count: two, want: "[2 2]"},
		"all have them already":           {before: []int{2, 2}, more: true, count: two, want: "NoOperationFault"},
		"fewer are not more":              {before: []int{3, 1}, more: true, count: two, want: "InvalidParameterValue"},
		"one shard":                       {before: []int{1, 1}, more: true, shards: []api.ConfigureShard{{NodeGroupId: "0002", NewReplicaCount: 3}}, want: "[1 3]"},
		"a shard that there is not":       {before: []int{1}, more: true, shards: []api.ConfigureShard{{NodeGroupId: "0007", NewReplicaCount: 3}}, want: "NodeGroupNotFoundFault"},
		"a certain one":                   {before: []int{2, 2}, remove: "shop-0002-002", want: "[2 1]"},
		"certain ones of several shards":  {before: []int{2, 2}, remove: "shop-0002-002 shop-0001-003", want: "[1 1]"},
		"a certain one, and as many each": {before: []int{2, 2}, count: new(1), remove: "shop-0002-002", want: "[1 1]"},
		"a primary":                       {before: []int{1, 1}, remove: "shop-0002-001", want: "InvalidParameterValue"},
	} {
		s := statetest.New(t, statetest.Sharded(test.before...))
		_, err := changeReplicas(s, "shop", test.count, test.shards, strings.Fields(test.remove), test.more)
		var got []int
		for _, sh := range s.Groups().Rows["shop"].Shards {
			got = append(got, len(sh.Staying())-1)
			for id := range strings.FieldsSeq(test.remove) {
				if n := sh.Node(id); err == nil && n != nil && !n.Leaving {
					t.Errorf("%s: %s stays", name, id)
				}
			}
		}
		is := fmt.Sprint(got)
		if refused := (*api.Error)(nil); errors.As(err, &refused) {
			is = refused.Code
		}
		if is != test.want {
			t.Errorf("%s: %s, %v; want %s", name, is, err, test.want)
		}
	}
}

// TestZonesOfReplicas: callers name the zones of all nodes, as ElastiCache wants it, or those of the new ones.
func TestZonesOfReplicas(t *testing.T) {
	sh := &records.Shard{Nodes: []*records.Node{{Zone: "a"}, {Zone: "b"}}}
	for zones, want := range map[string]string{"a b c": "c", "c b a": "c", "a b b": "b", "c": "c", "": ""} {
		if got := strings.Join(newZones(sh, 2, strings.Fields(zones)), " "); got != want {
			t.Errorf("%q: the new replica is in %q, want %q", zones, got, want)
		}
	}
}
