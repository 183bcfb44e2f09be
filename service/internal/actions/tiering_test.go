//go:build linux

// Tests of the rules for data tiering.

package actions

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestDataTiering(t *testing.T) {
	const tiered, plain = "cache.r6gd.xlarge", "cache.t4g.micro"
	s := statetest.New(t)
	if err := os.WriteFile(filepath.Join(s.Options.Dir, nodeTypesFile), []byte(tiered+" 64mb\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	refused := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	create := func(nodeType string, on bool) (*api.CreateReplicationGroupOutput, error) {
		return createReplicationGroup(t.Context(), s, &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", ReplicationGroupDescription: "d", CacheNodeType: nodeType, DataTieringEnabled: &on})
	}
	_, err := create(tiered, false)
	refused(err, "requires DataTieringEnabled")
	_, err = create(plain, true)
	refused(err, "requires a cache.r6gd node type")
	_, err = newCluster(s, &api.CreateCacheClusterInput{CacheClusterId: "solo", Engine: "memcached", CacheNodeType: tiered, NumCacheNodes: new(1)}, nil)
	refused(err, "only for replication groups")

	if g := statetest.Must[*api.CreateReplicationGroupOutput](t)(create(tiered, true)).ReplicationGroup; g.DataTiering != "enabled" {
		t.Errorf("DataTiering is %s", g.DataTiering)
	}
	settle(t, s)
	_, err = modifyReplicationGroup(t.Context(), s, &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: plain, ApplyImmediately: true})
	refused(err, "only one of them has data tiering")
	up, _, err := otherTypes(s, s.Groups().Rows["shop"])
	if err != nil || !slices.Contains(up, "cache.r6gd.2xlarge") || slices.Contains(up, plain) {
		t.Errorf("%q, %v", up, err)
	}
}
