//go:build linux

// The actions for snapshots of serverless caches.

package actions

import (
	"context"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// serverlessSnapshotKind is the resource type in ARNs.
const serverlessSnapshotKind = "serverlesscachesnapshot"

// newServerlessSnapshotName validates a name, and returns that of its record.
func newServerlessSnapshotName(s *state.State, member, name string) (string, error) {
	const limit = 200 // with its prefix and suffixes, it must be a file name
	name, err := nameOf(member, name, limit)
	if err != nil {
		return "", err
	}
	if s.Snapshots().Rows[records.ServerlessSnapshotName(name)] != nil {
		return "", api.ServerlessCacheSnapshotAlreadyExistsFault.New("Serverless cache snapshot %s already exists.", name)
	}
	return records.ServerlessSnapshotName(name), nil
}

// serverlessSnapshot returns a snapshot in any status.
func serverlessSnapshot(s *state.State, name string) (*records.Snapshot, error) {
	if r := s.Snapshots().Rows[records.ServerlessSnapshotName(strings.ToLower(name))]; r != nil {
		return r, nil
	}
	return nil, api.ServerlessCacheSnapshotNotFoundFault.New("Serverless cache snapshot %s not found.", name)
}

// findServerlessSnapshot returns a snapshot that is available.
func findServerlessSnapshot(s *state.State, name string) (*records.Snapshot, error) {
	r, err := serverlessSnapshot(s, name)
	if err != nil {
		return nil, err
	}
	return r, checkAvailable(r)
}

func renderServerlessSnapshot(s *state.State, r *records.Snapshot) *api.ServerlessCacheSnapshot {
	out := &api.ServerlessCacheSnapshot{ServerlessCacheSnapshotName: r.APIName(), ARN: snapshotARN(s, r), KmsKeyId: r.Of.Key, SnapshotType: r.Source, Status: r.Status,
		CreateTime: r.Created, ExpiryTime: backups.Expiry(s, r),
		ServerlessCacheConfiguration: &api.ServerlessCacheConfiguration{ServerlessCacheName: r.Of.ID, Engine: r.Of.APIEngine(), MajorEngineVersion: r.Of.MajorVersion()}}
	if r.Status != records.StatusCreating && r.Status != records.SnapshotFailed {
		out.BytesUsedForCache = strconv.FormatInt(r.Size(), 10)
	}
	return out
}

func snapshotARN(s *state.State, r *records.Snapshot) string {
	if r.Serverless() {
		return s.ARN(serverlessSnapshotKind, r.APIName())
	}
	return s.ARN("snapshot", r.Name)
}

// checkReadyToSave rejects a cache that is not available, or is being saved already.
func checkReadyToSave(s *state.State, c *records.Cache) error {
	if c.APIStatus() != records.StatusAvailable {
		return busyServerless(c)
	}
	if backups.Saving(s, c) {
		return api.InvalidServerlessCacheStateFault.New("Another snapshot of serverless cache %s is being created.", c.ID)
	}
	return nil
}

func createServerlessCacheSnapshot(_ context.Context, s *state.State, in *api.CreateServerlessCacheSnapshotInput) (_ *api.CreateServerlessCacheSnapshotOutput, err error) {
	r := &records.Snapshot{Source: records.SourceManual}
	if r.Tags, err = tagsOf(in.Tags); err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	if r.Name, err = newServerlessSnapshotName(s, "ServerlessCacheSnapshotName", in.ServerlessCacheSnapshotName); err != nil {
		return nil, err
	}
	if r.Of, err = findServerless(s, in.ServerlessCacheName); err != nil {
		return nil, err
	}
	if err := sameKey(s, r.Of, in.KmsKeyId); err != nil {
		return nil, err
	}
	if err := checkReadyToSave(s, r.Of); err != nil {
		return nil, err
	}
	if err := backups.RecordSnapshot(s, r); err != nil {
		return nil, err
	}
	backups.StartSave(s, r)
	return &api.CreateServerlessCacheSnapshotOutput{ServerlessCacheSnapshot: renderServerlessSnapshot(s, r)}, nil
}

// checkNoWaitingSnapshot rejects a deletion while a manual snapshot waits for the cache to finish scaling. The snapshot
// would fail, and the data would be gone.
func checkNoWaitingSnapshot(s *state.State, c *records.Cache) error {
	for _, r := range s.Snapshots().All() {
		if r.Status == records.StatusCreating && r.Source == records.SourceManual && r.CopyOf == "" && records.KeyOf(r.Of) == records.KeyOf(c) && r.Of.Scaling() {
			return api.InvalidServerlessCacheStateFault.New("Snapshot %s is waiting until serverless cache %s has finished scaling. Try again later.", r.APIName(), c.ID)
		}
	}
	return nil
}

// requestFinalSnapshot records the snapshot that the controller is to create before it deletes c.
func requestFinalSnapshot(s *state.State, c *records.Cache, name string) (err error) {
	r := &records.Snapshot{Source: records.SourceManual, Final: true, Of: c}
	if r.Name, err = newServerlessSnapshotName(s, "FinalSnapshotName", name); err != nil {
		return err
	}
	if err := checkReadyToSave(s, c); err != nil {
		return err
	}
	if c.Scaling() { // the deletion would stop a slot migration halfway
		return api.InvalidServerlessCacheStateFault.New("Serverless cache %s is scaling, so a final snapshot could be incomplete. Try again later.", c.ID)
	}
	c.FinalSnapshot = r.Name
	return backups.RecordSnapshot(s, r)
}

func copyServerlessCacheSnapshot(_ context.Context, s *state.State, in *api.CopyServerlessCacheSnapshotInput) (*api.CopyServerlessCacheSnapshotOutput, error) {
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	r, err := duplicateSnapshot(s, in.KmsKeyId, tags, func(s *state.State) (source *records.Snapshot, name string, err error) {
		if source, err = findServerlessSnapshot(s, in.SourceServerlessCacheSnapshotName); err == nil {
			name, err = newServerlessSnapshotName(s, "TargetServerlessCacheSnapshotName", in.TargetServerlessCacheSnapshotName)
		}
		return source, name, err
	})
	if err != nil {
		return nil, err
	}
	backups.Event(s, r, "Snapshot %s was copied from %s", r.APIName(), strings.ToLower(in.SourceServerlessCacheSnapshotName))
	return &api.CopyServerlessCacheSnapshotOutput{ServerlessCacheSnapshot: renderServerlessSnapshot(s, r)}, nil
}

func exportServerlessCacheSnapshot(ctx context.Context, s *state.State, in *api.ExportServerlessCacheSnapshotInput) (*api.ExportServerlessCacheSnapshotOutput, error) {
	to := records.Export{Bucket: in.S3BucketName, Name: strings.ToLower(in.ServerlessCacheSnapshotName)}
	r, err := startExport(ctx, s, to, func(s *state.State) (*records.Snapshot, error) {
		r, err := findServerlessSnapshot(s, in.ServerlessCacheSnapshotName)
		if err == nil && r.Of.APIEngine() == records.EngineMemcached {
			return nil, api.InvalidParameterValueException.New("Snapshot %s cannot be exported: only those of redis and valkey can.", r.APIName())
		}
		return r, err
	})
	if err != nil {
		return nil, err
	}
	return &api.ExportServerlessCacheSnapshotOutput{ServerlessCacheSnapshot: renderServerlessSnapshot(s, r)}, nil
}

func deleteServerlessCacheSnapshot(_ context.Context, s *state.State, in *api.DeleteServerlessCacheSnapshotInput) (*api.DeleteServerlessCacheSnapshotOutput, error) {
	r, err := removeSnapshot(s, func(s *state.State) (*records.Snapshot, error) {
		return serverlessSnapshot(s, in.ServerlessCacheSnapshotName)
	})
	if err != nil {
		return nil, err
	}
	backups.Event(s, r, "Snapshot %s deleted", r.APIName())
	out := renderServerlessSnapshot(s, r)
	out.Status = records.StatusDeleting
	return &api.DeleteServerlessCacheSnapshotOutput{ServerlessCacheSnapshot: out}, nil
}

func describeServerlessCacheSnapshots(_ context.Context, s *state.State, in *api.DescribeServerlessCacheSnapshotsInput) (*api.DescribeServerlessCacheSnapshotsResponse, error) {
	source, known := snapshotSources[strings.ToLower(in.SnapshotType)]
	if !known {
		return nil, api.InvalidParameterValueException.New("SnapshotType must be manual or automated, not %q", in.SnapshotType)
	}
	s = s.Pin()
	if in.ServerlessCacheSnapshotName != "" {
		if _, err := serverlessSnapshot(s, in.ServerlessCacheSnapshotName); err != nil {
			return nil, err
		}
	}
	is := func(requested, value string) bool { return requested == "" || strings.EqualFold(requested, value) }
	out, cacheKnown := &api.DescribeServerlessCacheSnapshotsResponse{}, in.ServerlessCacheName == ""
	for _, r := range s.Snapshots().All() {
		if !r.Serverless() || !is(in.ServerlessCacheName, r.Of.ID) {
			continue
		}
		if cacheKnown = true; is(in.ServerlessCacheSnapshotName, r.APIName()) && is(source, r.Source) { // snapshots outlive their cache
			out.ServerlessCacheSnapshots = append(out.ServerlessCacheSnapshots, *renderServerlessSnapshot(s, r))
		}
	}
	if !cacheKnown {
		if _, err := findServerless(s, in.ServerlessCacheName); err != nil {
			return nil, err
		}
	}
	return out, nil
}
