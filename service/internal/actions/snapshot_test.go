//go:build linux

// Final snapshots.

package actions

import (
	"errors"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestFinalSnapshot: a rejected deletion leaves no snapshot record behind.
func TestFinalSnapshot(t *testing.T) {
	s := statetest.New(t, statetest.Sharded(1))
	// The rejected request must come first.
	for _, in := range []*api.DeleteReplicationGroupInput{{RetainPrimaryCluster: new(true)}, {}} {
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

func TestSnapshotIsKeptWhileItIsCopied(t *testing.T) {
	s, of := statetest.New(t), statetest.Group(0)
	if err := errors.Join(s.Snapshots().Put("monday", &records.Snapshot{Name: "monday", Status: records.StatusAvailable, Of: of}),
		s.Snapshots().Put("copy", &records.Snapshot{Name: "copy", Status: records.StatusCreating, CopyOf: "monday", Of: of})); err != nil {
		t.Fatal(err)
	}
	_, err := deleteSnapshot(t.Context(), s, &api.DeleteSnapshotInput{SnapshotName: "monday"})
	if err == nil || !strings.Contains(err.Error(), "is being copied") || s.Snapshots().Rows["monday"].Status != records.StatusAvailable {
		t.Errorf("the source of a copy was deleted: %v", err)
	}
}
