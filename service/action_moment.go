//go:build linux

// A new group with the data of another one as of an earlier moment. ElastiCache has no such action.

package service

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/rewind"
	"github.com/cachesrv/cachesrv/service/api"
)

func (s *Service) restoreReplicationGroupToPointInTime(_ context.Context, in *api.RestoreReplicationGroupToPointInTimeInput) (*api.RestoreReplicationGroupToPointInTimeOutput, error) {
	if in.TargetReplicationGroupId == "" {
		return nil, api.InvalidParameterCombinationException.New("TargetReplicationGroupId is required: the data is restored into a new group, and %s is not changed", in.ReplicationGroupId)
	}
	id, err := nameOf("TargetReplicationGroupId", in.TargetReplicationGroupId, 40)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	from := s.groups.rows[strings.ToLower(in.ReplicationGroupId)]
	taken := s.groups.rows[id] != nil
	s.mu.Unlock()
	if from == nil {
		return nil, groupNotFound(in.ReplicationGroupId)
	}
	if from.Cluster {
		return nil, notYet("point-in-time restore in cluster mode")
	}
	if taken {
		return nil, groupExists(id)
	}
	dir, err := os.MkdirTemp(filepath.Join(s.options.Dir, "moments"), id+"-")
	if err != nil {
		return nil, err
	}
	if err := s.writeMoment(s.ctx, from, dir, in.Time); err != nil {
		return nil, errors.Join(api.InvalidParameterValueException.New("Cannot restore %s to %s: %v", from.ID, in.Time.Format(time.RFC3339), err), os.RemoveAll(dir))
	}
	g, err := s.copyGroup(from, id, dir, in.Time)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &api.RestoreReplicationGroupToPointInTimeOutput{ReplicationGroup: g}, nil
}

// writeMoment builds a data directory from the append-only file of a server, which may run meanwhile.
func (s *Service) writeMoment(ctx context.Context, c *cache, to string, at time.Time) error {
	from, done, err := s.filesFrom(c, c.Shards[0])
	if err != nil {
		return err
	}
	defer done()
	files, err := s.filesIn(c, from)
	if err != nil {
		return err
	}
	files = filesUntil{files, ctx}
	a, err := rewind.Open(files, from, rewind.Usual())
	if err != nil {
		return err
	}
	moment, err := rewind.AtTime(at.UTC().Format(time.RFC3339))
	if err != nil {
		return err
	}
	plan, err := a.Plan(moment, time.Now())
	if err != nil {
		return err
	}
	return plan.Write(files, to, func(int) {})
}

// writeAgain is writeMoment for a cache that is on record already.
func (s *Service) writeAgain(ctx context.Context, m *moment, to string) error {
	s.mu.Lock()
	from := s.groups.rows[m.Of]
	s.mu.Unlock()
	if from == nil {
		return groupNotFound(m.Of)
	}
	return s.writeMoment(ctx, from, to, m.At)
}

// copyGroup creates a group like another one, whose data as of a moment lies in dir.
func (s *Service) copyGroup(from *cache, id, dir string, at time.Time) (*api.ReplicationGroup, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.groups.rows[id] != nil {
		return nil, groupExists(id)
	}
	c := from.alike(id)
	c.Created, c.LastNode, c.Data, c.DataOn, c.Moment = time.Now().UTC(), 0, dir, s.self(), &moment{from.ID, at}
	if err := s.addShards(c, &layout{shards: 1, replicas: []int{len(from.Shards[0].Nodes) - 1}, slots: make([]string, 1), zones: make([][]string, 1)}); err != nil {
		return nil, err
	}
	if err := s.create(c); err != nil {
		return nil, err
	}
	return s.groupOf(c), nil
}
