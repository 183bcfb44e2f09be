//go:build linux

// What a killed service has left half done.

package actions

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestLastSnapshot: a deletion that is refused leaves no snapshot behind that nobody makes.
func TestLastSnapshot(t *testing.T) {
	s := statetest.New(t, statetest.Sharded(1))
	for _, in := range []*api.DeleteReplicationGroupInput{{RetainPrimaryCluster: new(true)}, {}} { // the other way round it would be there still
		in.ReplicationGroupId, in.FinalSnapshotIdentifier = "shop", "last"
		_, err := deleteReplicationGroup(t.Context(), s, in)
		if refused := in.RetainPrimaryCluster != nil; refused != (err != nil) || refused == (s.Snapshots().Rows["last"] != nil) {
			t.Errorf("%+v: %v, %v", in, err, s.Snapshots().Rows)
		}
	}
	s = statetest.New(t, statetest.Sharded(2))
	if _, err := deleteCacheCluster(t.Context(), s, &api.DeleteCacheClusterInput{CacheClusterId: "shop-0001-003", FinalSnapshotIdentifier: "last"}); err == nil {
		t.Error("a node of a group was deleted without the snapshot that was asked for")
	}
}
