//go:build linux

// Service updates and their actions. The controllers detect them and carry them out.

package actions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	updateAvailable = "available"
	updateExpired   = "expired" // a newer one has replaced it

	maxBatch = 20 // caches in one request
)

func updateNotFound(name string) error {
	return api.ServiceUpdateNotFoundFault.New("Service update %s not found.", name)
}

// selected reports whether a filter is empty or has a value.
func selected(filter []string, v string) bool {
	return len(filter) == 0 || slices.ContainsFunc(filter, func(w string) bool { return strings.EqualFold(w, v) })
}

// renderUpdates returns the update with a name, or all, that have one of the statuses, newest first. An update has no
// severity or type, because the service cannot know what a binary changes.
func renderUpdates(s *state.State, name string, statuses []string) (list []api.ServiceUpdate, err error) {
	if name != "" && s.Updates().Rows[name] == nil {
		return nil, updateNotFound(name)
	}
	status, end := updateAvailable, time.Time{}
	for _, u := range slices.Backward(s.Updates().All()) {
		if (name == "" || name == u.Name) && selected(statuses, status) {
			list = append(list, api.ServiceUpdate{ServiceUpdateName: u.Name, ServiceUpdateStatus: status, ServiceUpdateReleaseDate: u.Released, ServiceUpdateEndDate: end,
				ServiceUpdateRecommendedApplyByDate: u.Released, AutoUpdateAfterRecommendedApplyByDate: new(true), Engine: "redis, valkey, memcached", EngineVersion: "all",
				ServiceUpdateDescription: "Restarts the nodes with " + cmp.Or(u.Version, "the cachesrv binary that is installed on their hosts")})
		}
		status, end = updateExpired, u.Released
	}
	return list, nil
}

func describeServiceUpdates(_ context.Context, s *state.State, in *api.DescribeServiceUpdatesInput) (*api.ServiceUpdatesMessage, error) {
	list, err := renderUpdates(s.Pin(), in.ServiceUpdateName, in.ServiceUpdateStatus)
	return &api.ServiceUpdatesMessage{ServiceUpdates: list}, err
}

func describeUpdateActions(_ context.Context, s *state.State, in *api.DescribeUpdateActionsInput) (*api.UpdateActionsMessage, error) {
	s = s.Pin()
	updates, err := renderUpdates(s, in.ServiceUpdateName, in.ServiceUpdateStatus)
	if err != nil {
		return nil, err
	}
	span := value(in.ServiceUpdateTimeRange, api.TimeRangeFilter{})
	out := &api.UpdateActionsMessage{}
	for _, u := range updates {
		if at := u.ServiceUpdateReleaseDate; at.Before(span.StartTime) || !span.EndTime.IsZero() && at.After(span.EndTime) {
			continue
		}
		for _, c := range s.NodeBasedCaches() {
			ids, others := in.CacheClusterIds, in.ReplicationGroupIds
			if c.Group {
				ids, others = others, ids
			}
			a := s.Updates().Rows[u.ServiceUpdateName].ActionOf(c)
			if a == nil || !selected(ids, c.ID) || len(ids) == 0 && len(others) > 0 || differs(in.Engine, c.Engine) {
				continue
			}
			if row := renderUpdateAction(c, u, *a, value(in.ShowNodeLevelUpdateStatus, false)); selected(in.UpdateActionStatus, row.UpdateActionStatus) {
				out.UpdateActions = append(out.UpdateActions, row)
			}
		}
	}
	return out, nil
}

func renderUpdateAction(c *records.Cache, u api.ServiceUpdate, a records.UpdateAction, nodeLevel bool) api.UpdateAction {
	if u.ServiceUpdateStatus == updateExpired && a.Status != records.UpdateComplete {
		a.Status, a.Modified = "not-applicable", u.ServiceUpdateEndDate
	}
	out := api.UpdateAction{ServiceUpdateName: u.ServiceUpdateName, ServiceUpdateReleaseDate: u.ServiceUpdateReleaseDate, ServiceUpdateStatus: u.ServiceUpdateStatus,
		ServiceUpdateRecommendedApplyByDate: u.ServiceUpdateRecommendedApplyByDate, UpdateActionAvailableDate: a.Available, UpdateActionStatus: a.Status,
		UpdateActionStatusModifiedDate: a.Modified, SlaMet: "n/a", Engine: c.Engine}
	out.ReplicationGroupId, out.CacheClusterId = idsOf(records.KeyOf(c))
	initiator := "system"
	if a.Requested {
		initiator = "customer"
	}
	updated := 0
	for _, sh := range c.Shards {
		group, shardStatus := api.NodeGroupUpdateStatus{NodeGroupId: sh.ID}, records.UpdateComplete
		for _, n := range sh.Nodes {
			status := nodeUpdateStatus(c, &a, n.ID)
			if status == records.UpdateComplete {
				updated++
			} else {
				shardStatus = status
			}
			group.NodeGroupMemberUpdateStatus = append(group.NodeGroupMemberUpdateStatus,
				api.NodeGroupMemberUpdateStatus{CacheClusterId: n.ID, CacheNodeId: "0001", NodeUpdateStatus: status, NodeUpdateInitiatedBy: initiator})
		}
		if nodeLevel && c.Group {
			out.NodeGroupUpdateStatus = append(out.NodeGroupUpdateStatus, group)
		} else if nodeLevel {
			out.CacheNodeUpdateStatus = append(out.CacheNodeUpdateStatus, api.CacheNodeUpdateStatus{CacheNodeId: sh.ID, NodeUpdateStatus: shardStatus, NodeUpdateInitiatedBy: initiator})
		}
	}
	out.NodesUpdated = fmt.Sprintf("%d/%d", updated, c.NodeCount())
	return out
}

func nodeUpdateStatus(c *records.Cache, a *records.UpdateAction, node string) string {
	switch {
	case !slices.Contains(a.Outdated, node):
		return records.UpdateComplete
	case a.Status == records.UpdateInProgress && !slices.Contains(c.Reboot, node):
		return records.UpdateWaiting
	case a.Status == "not-applicable":
		return records.UpdateNotApplied
	}
	return a.Status
}

// idsOf returns a cache's ID as either a ReplicationGroupId or a CacheClusterId.
func idsOf(key records.Key) (group, cluster string) {
	if key.Group {
		return key.Id, ""
	}
	return "", key.Id
}

func batchApplyUpdateAction(_ context.Context, s *state.State, in *api.BatchApplyUpdateActionInput) (*api.UpdateActionResultsMessage, error) {
	return changeUpdateActions(s, in.ServiceUpdateName, in.ReplicationGroupIds, in.CacheClusterIds, func(c *records.Cache, a *records.UpdateAction) error {
		if c.LosesDataOnRestart() {
			return api.InvalidCacheClusterStateFault.New("%s has no warm standby, so the update would discard its items. Enable one, or accept the loss with RebootCacheCluster.", c.ID)
		}
		if a.Requested = true; a.Status != records.UpdateInProgress {
			a.Status = records.UpdateWaiting
		}
		return nil
	})
}

// batchStopUpdateAction lets the current step of an upgrade finish. The cache's maintenance window does not resume it.
func batchStopUpdateAction(_ context.Context, s *state.State, in *api.BatchStopUpdateActionInput) (*api.UpdateActionResultsMessage, error) {
	return changeUpdateActions(s, in.ServiceUpdateName, in.ReplicationGroupIds, in.CacheClusterIds, func(_ *records.Cache, a *records.UpdateAction) error {
		if a.Status == records.UpdateInProgress || a.Status == records.UpdateStopping {
			a.Status = records.UpdateStopping
		} else {
			a.Status = records.UpdateStopped
		}
		return nil
	})
}

// changeUpdateActions applies f to the actions of some caches. A cache that cannot be processed does not fail the others.
func changeUpdateActions(s *state.State, name string, groups, clusters []string, f func(*records.Cache, *records.UpdateAction) error) (_ *api.UpdateActionResultsMessage, err error) {
	if (len(groups) == 0) == (len(clusters) == 0) || len(groups)+len(clusters) > maxBatch {
		return nil, api.InvalidParameterValueException.New("Specify either ReplicationGroupIds or CacheClusterIds, with 1 to %d IDs.", maxBatch)
	}
	s = s.Begin()
	defer s.End(&err)
	if s.Updates().Rows[name] == nil {
		return nil, updateNotFound(name)
	}
	if latest := s.LatestUpdate().Name; latest != name {
		return nil, api.InvalidParameterValueException.New("Service update %s has been replaced by %s.", name, latest)
	}
	out := &api.UpdateActionResultsMessage{}
	_, err = s.Updates().Change(name, func(u *records.ServiceUpdate) error {
		for _, id := range slices.Concat(groups, clusters) {
			key := records.Key{Group: len(groups) > 0, Id: strings.ToLower(id)}
			group, cluster := idsOf(key)
			status, err := changeUpdateAction(s, u, key, f)
			if refusal, is := errors.AsType[*api.Error](err); is {
				out.UnprocessedUpdateActions = append(out.UnprocessedUpdateActions, api.UnprocessedUpdateAction{ReplicationGroupId: group, CacheClusterId: cluster,
					ServiceUpdateName: name, ErrorType: refusal.Name, ErrorMessage: refusal.Message})
			} else if err != nil {
				return err
			} else {
				out.ProcessedUpdateActions = append(out.ProcessedUpdateActions, api.ProcessedUpdateAction{ReplicationGroupId: group, CacheClusterId: cluster,
					ServiceUpdateName: name, UpdateActionStatus: status})
			}
		}
		return nil
	})
	return out, err
}

func changeUpdateAction(s *state.State, u *records.ServiceUpdate, key records.Key, f func(*records.Cache, *records.UpdateAction) error) (status string, err error) {
	c := s.TableOf(key.Group).Rows[key.Id]
	if c == nil && key.Group {
		return "", state.GroupNotFound(key.Id)
	} else if c == nil {
		return "", clusterNotFound(key.Id)
	}
	a := u.ActionOf(c)
	if a == nil || a.Status == records.UpdateComplete {
		return "", api.InvalidParameterValueException.New("No node of %s is known to need service update %s.", c.ID, u.Name)
	}
	before := a.Status
	if err := f(c, a); err != nil {
		return "", err
	}
	if a.Status != before {
		a.Modified = time.Now().UTC()
		s.Event(c, "Service update %s of %s is %s", u.Name, c.ID, strings.ReplaceAll(a.Status, "-", " "))
	}
	return a.Status, nil
}
