//go:build linux

// Snapshots of serverless caches.

package actions

import (
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// setServerlessSource sets the initial data of a new cache, which has no nodes yet.
func setServerlessSource(_ *state.State, _ *records.Cache, arns []string) error {
	return rejectUnsupported(map[string]bool{"SnapshotArnsToRestore": len(arns) > 0})
}

// requestFinalSnapshot records the snapshot that the controller is to create before it deletes c.
func requestFinalSnapshot(_ *state.State, _ *records.Cache, name string) error {
	return rejectUnsupported(map[string]bool{"FinalSnapshotName": name != ""})
}
