//go:build linux

// Modifications that wait for the maintenance window, under --defer-modifications.

package actions

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// takeGroupChanges removes from a request what can wait for the maintenance window, and returns it.
func takeGroupChanges(in *api.ModifyReplicationGroupInput) records.Pending {
	p := records.Pending{NodeType: in.CacheNodeType, Engine: in.Engine, Version: in.EngineVersion, Logs: in.LogDeliveryConfigurations,
		AutomaticFailover: in.AutomaticFailoverEnabled, MultiAZ: in.MultiAZEnabled, TLS: in.TransitEncryptionEnabled, TLSMode: in.TransitEncryptionMode, ClusterMode: in.ClusterMode}
	if p.Engine != "" || p.Version != "" || p.ClusterMode != "" {
		p.Parameters, in.CacheParameterGroupName = in.CacheParameterGroupName, ""
	}
	*in = withGroupChanges(*in, records.Pending{})
	return p
}

// withGroupChanges is the reverse of takeGroupChanges.
func withGroupChanges(in api.ModifyReplicationGroupInput, p records.Pending) api.ModifyReplicationGroupInput {
	in.CacheNodeType, in.Engine, in.EngineVersion, in.LogDeliveryConfigurations = p.NodeType, p.Engine, p.Version, p.Logs
	in.AutomaticFailoverEnabled, in.MultiAZEnabled, in.ClusterMode = p.AutomaticFailover, p.MultiAZ, p.ClusterMode
	in.TransitEncryptionEnabled, in.TransitEncryptionMode = p.TLS, p.TLSMode
	in.CacheParameterGroupName = cmp.Or(in.CacheParameterGroupName, p.Parameters)
	return in
}

// takeClusterChanges is takeGroupChanges for a cache cluster.
func takeClusterChanges(in *api.ModifyCacheClusterInput) records.Pending {
	p := records.Pending{NodeType: in.CacheNodeType, Engine: in.Engine, Version: in.EngineVersion, Logs: in.LogDeliveryConfigurations,
		Nodes: in.NumCacheNodes, RemoveNodes: in.CacheNodeIdsToRemove, AZMode: in.AZMode, NewZones: in.NewAvailabilityZones}
	if p.Engine != "" || p.Version != "" {
		p.Parameters, in.CacheParameterGroupName = in.CacheParameterGroupName, ""
	}
	*in = withClusterChanges(*in, records.Pending{})
	return p
}

func withClusterChanges(in api.ModifyCacheClusterInput, p records.Pending) api.ModifyCacheClusterInput {
	in.CacheNodeType, in.Engine, in.EngineVersion, in.LogDeliveryConfigurations = p.NodeType, p.Engine, p.Version, p.Logs
	in.NumCacheNodes, in.CacheNodeIdsToRemove, in.AZMode, in.NewAvailabilityZones = p.Nodes, p.RemoveNodes, p.AZMode, p.NewZones
	in.CacheParameterGroupName = cmp.Or(in.CacheParameterGroupName, p.Parameters)
	return in
}

// mergePending returns the earlier changes with those of a new request in their place.
func mergePending(old, next records.Pending) records.Pending {
	next.NodeType, next.ClusterMode = cmp.Or(next.NodeType, old.NodeType), cmp.Or(next.ClusterMode, old.ClusterMode)
	next.AutomaticFailover, next.MultiAZ = cmp.Or(next.AutomaticFailover, old.AutomaticFailover), cmp.Or(next.MultiAZ, old.MultiAZ)
	if next.Engine == "" && next.Version == "" {
		next.Engine, next.Version, next.Parameters = old.Engine, old.Version, cmp.Or(next.Parameters, old.Parameters)
	}
	if next.TLS == nil {
		next.TLS, next.TLSMode = old.TLS, cmp.Or(next.TLSMode, old.TLSMode)
	}
	if next.Nodes == nil && len(next.RemoveNodes) == 0 {
		next.Nodes, next.RemoveNodes, next.AZMode = old.Nodes, old.RemoveNodes, cmp.Or(next.AZMode, old.AZMode)
		if len(next.NewZones) == 0 {
			next.NewZones = old.NewZones
		}
	}
	for _, d := range old.Logs {
		if !slices.ContainsFunc(next.Logs, func(other api.LogDeliveryConfigurationRequest) bool { return other.LogType == d.LogType }) {
			next.Logs = append(slices.Clip(next.Logs), d)
		}
	}
	return next
}

// stillPending drops the values that a cache already has, which is how a pending change is canceled. It returns nil if
// none is left.
func stillPending(c *records.Cache, p records.Pending) *records.Pending {
	dropFlag := func(requested **bool, is bool) {
		if value(*requested, is) == is {
			*requested = nil
		}
	}
	dropText := func(requested *string, is string) {
		if !differs(*requested, is) {
			*requested = ""
		}
	}
	dropText(&p.NodeType, c.NodeType)
	dropText(&p.Engine, c.Engine)
	dropText(&p.Parameters, c.Parameters)
	dropText(&p.ClusterMode, c.Mode())
	dropFlag(&p.AutomaticFailover, c.AutomaticFailover)
	dropFlag(&p.MultiAZ, c.MultiAZ)
	dropFlag(&p.TLS, c.TLS)
	if c.TLS {
		dropText(&p.TLSMode, c.EncryptionMode())
	}
	if p.Engine == "" && !parameters.DiffersFrom(p.Version, c.Version) {
		p.Version = ""
	}
	if count := value(p.Nodes, len(c.Shards)-len(p.RemoveNodes)); count != len(c.Shards) {
		p.Nodes = &count
	} else {
		p.Nodes, p.RemoveNodes, p.AZMode, p.NewZones = nil, nil, "", nil
	}
	p.Logs = slices.DeleteFunc(slices.Clone(p.Logs), func(w api.LogDeliveryConfigurationRequest) bool {
		if !value(w.Enabled, true) {
			return !slices.ContainsFunc(c.Logs, func(d records.LogDelivery) bool { return d.Log == w.LogType })
		}
		return slices.Contains(c.Logs, records.LogDelivery{Log: w.LogType, Group: w.DestinationDetails.CloudWatchLogsDetails.LogGroup, JSON: w.LogFormat == "json"})
	})
	if len(p.Logs) == 0 {
		p.Logs = nil
	}
	if reflect.DeepEqual(p, records.Pending{}) {
		return nil
	}
	return &p
}

// modificationPlan says when the parts of a Modify request are applied.
type modificationPlan struct {
	key      records.Key
	before   *records.Pending // what was pending when the plan was made
	changes  records.Pending  // those, merged with the request's
	deferred bool
}

// planModification merges a request's deferrable changes with the pending ones. As in ElastiCache, an immediate request
// applies the pending changes too.
func planModification(s *state.State, group bool, id string, immediately bool, requested records.Pending) *modificationPlan {
	p := &modificationPlan{key: records.Key{Group: group, Id: strings.ToLower(id)}, changes: requested, deferred: s.Options.DeferModifications && !immediately}
	if c := p.cache(s); c != nil && c.Pending != nil {
		p.before, p.changes = c.Pending, mergePending(*c.Pending, requested)
	}
	return p
}

func (p *modificationPlan) cache(s *state.State) *records.Cache {
	return s.TableOf(p.key.Group).Rows[p.key.Id]
}

// run carries out the plan. all applies the request with the plan's changes, rest applies it without them, and render
// is given the result. A deferred request is first applied in a transaction that is discarded, so that it fails now and
// not in the maintenance window.
func (p *modificationPlan) run(s *state.State, all, rest func(s *state.State) error, render func(s *state.State, c *records.Cache)) error {
	apply := all
	if p.deferred {
		if err := s.Rehearse(all); err != nil {
			return err
		}
		apply = rest
	}
	return s.Update(func(s *state.State) error {
		if c := p.cache(s); c != nil && !reflect.DeepEqual(c.Pending, p.before) {
			return api.InvalidParameterCombinationException.New("Another request has modified %s meanwhile: try again", c.ID)
		}
		if err := apply(s); err != nil {
			return err
		}
		c := p.cache(s)
		if c == nil {
			return api.InvalidParameterValueException.New("%s has been deleted meanwhile", p.key.Id)
		}
		var pending *records.Pending
		if p.deferred {
			pending = stillPending(c, p.changes)
		}
		if !reflect.DeepEqual(pending, c.Pending) {
			next := *c
			if next.Pending = pending; pending != nil {
				s.Event(c, "Modifications of %s are pending until the maintenance window %s", c.ID, c.MaintenanceWindow)
			}
			if err := s.TableOf(c.Group).Put(c.ID, &next); err != nil {
				return err
			}
		}
		render(s, p.cache(s))
		return nil
	})
}

const maintenancePeriod = time.Minute

// RunMaintenance applies pending modifications in the caches' maintenance windows, until the service stops. One that
// fails stays pending and is retried.
func RunMaintenance(s *state.State) {
	tick := time.NewTicker(maintenancePeriod)
	defer tick.Stop()
	reported := map[records.Key]bool{} // the caches whose failure has had its event in the current window
	for {
		select {
		case <-tick.C:
		case <-s.Ctx.Done():
			return
		}
		failing := map[records.Key]bool{}
		for _, c := range s.NodeBasedCaches() {
			key := records.KeyOf(c)
			if c.Pending == nil || !records.DuringWeekly(c.MaintenanceWindow, time.Now().UTC()) {
				continue
			}
			if failing[key] = reported[key]; c.Status != records.StatusAvailable {
				continue
			}
			if err := applyPending(s, c); err != nil && !reported[key] {
				failing[key] = true
				s.Event(c, "Cannot apply the pending modifications of %s: %v", c.ID, err)
			}
		}
		reported = failing
	}
}

func applyPending(s *state.State, c *records.Cache) (err error) {
	if c.Group {
		_, err = modifyReplicationGroup(s.Ctx, s, &api.ModifyReplicationGroupInput{ReplicationGroupId: c.ID, ApplyImmediately: true})
	} else {
		_, err = modifyCacheCluster(s.Ctx, s, &api.ModifyCacheClusterInput{CacheClusterId: c.ID, ApplyImmediately: true})
	}
	return err
}

// renderGroupPending leaves out the node type and the version, which ElastiCache reports with the member clusters.
func renderGroupPending(c *records.Cache) *api.ReplicationGroupPendingModifiedValues {
	p := value(c.Pending, records.Pending{})
	out := &api.ReplicationGroupPendingModifiedValues{LogDeliveryConfigurations: renderPendingLogs(p), TransitEncryptionEnabled: p.TLS, TransitEncryptionMode: p.TLSMode, ClusterMode: p.ClusterMode}
	if p.AutomaticFailover != nil {
		out.AutomaticFailoverStatus = enabled(*p.AutomaticFailover)
	}
	return out
}

func renderClusterPending(c *records.Cache) *api.PendingModifiedValues {
	p := value(c.Pending, records.Pending{})
	out := &api.PendingModifiedValues{NumCacheNodes: p.Nodes, CacheNodeIdsToRemove: p.RemoveNodes, EngineVersion: p.Version, CacheNodeType: p.NodeType,
		LogDeliveryConfigurations: renderPendingLogs(p), TransitEncryptionEnabled: p.TLS, TransitEncryptionMode: p.TLSMode}
	if p.Engine != "" && p.Version == "" {
		if v, err := parameters.VersionOf(strings.ToLower(p.Engine), ""); err == nil {
			out.EngineVersion = v.Version
		}
	}
	return out
}

func renderPendingLogs(p records.Pending) (list []api.PendingLogDeliveryConfiguration) {
	for _, d := range p.Logs {
		out := api.PendingLogDeliveryConfiguration{LogType: d.LogType} // without a destination, it is to be disabled
		if value(d.Enabled, true) {
			out.DestinationType, out.DestinationDetails, out.LogFormat = d.DestinationType, d.DestinationDetails, cmp.Or(d.LogFormat, "text")
		}
		list = append(list, out)
	}
	return list
}
