//go:build linux

// Point-in-time restore into a new group, an extension of ElastiCache's API.

package actions

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func restoreReplicationGroupToPointInTime(_ context.Context, s *state.State, in *api.RestoreReplicationGroupToPointInTimeInput) (*api.RestoreReplicationGroupToPointInTimeOutput, error) {
	if in.TargetReplicationGroupId == "" {
		return nil, api.InvalidParameterCombinationException.New("TargetReplicationGroupId is required: the data is restored into a new group, and %s is not changed", in.ReplicationGroupId)
	}
	id, err := nameOf("TargetReplicationGroupId", in.TargetReplicationGroupId, 40)
	if err != nil {
		return nil, err
	}
	from := s.Groups().Rows[strings.ToLower(in.ReplicationGroupId)]
	taken := s.Groups().Rows[id] != nil
	if from == nil {
		return nil, state.GroupNotFound(in.ReplicationGroupId)
	}
	if from.Kind().Slotted {
		return nil, unsupported("point-in-time restore in cluster mode")
	}
	if taken {
		return nil, groupExists(id)
	}
	dir, err := os.MkdirTemp(filepath.Join(s.Options.Dir, "moments"), id+"-")
	if err != nil {
		return nil, err
	}
	if err := backups.WritePointInTime(s.Ctx, s, from, dir, in.Time); err != nil {
		return nil, errors.Join(api.InvalidParameterValueException.New("Cannot restore %s to %s: %v", from.ID, in.Time.Format(time.RFC3339), err), os.RemoveAll(dir))
	}
	g, err := copyGroup(s, from, id, dir, in.Time)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &api.RestoreReplicationGroupToPointInTimeOutput{ReplicationGroup: g}, nil
}

// copyGroup creates a group with the spec of another one and the data that is staged in dir.
func copyGroup(s *state.State, from *records.Cache, id, dir string, at time.Time) (_ *api.ReplicationGroup, err error) {
	s = s.Begin()
	defer s.End(&err)
	if s.Groups().Rows[id] != nil {
		return nil, groupExists(id)
	}
	c := from.CopyAs(id)
	c.Created, c.LastNode, c.StagedData, c.StagedOn, c.FromTime = time.Now().UTC(), 0, dir, s.HostID(), &records.PointInTime{Of: from.ID, At: at}
	if err := addShards(s, c, &layout{shards: 1, replicas: []int{len(from.Shards[0].Nodes) - 1}, slots: make([]string, 1), zones: make([][]string, 1)}); err != nil {
		return nil, err
	}
	if err := s.CreateCache(c); err != nil {
		return nil, err
	}
	return renderGroup(s, c), nil
}
