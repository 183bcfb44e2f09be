//go:build linux

// The desired and the observed state of the local group, with respect to the document.

package global

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// membership returns the role that g gives the local group. g may be nil.
func membership(g *records.GlobalDatastore) *records.Membership {
	if g == nil {
		return nil
	}
	m := &records.Membership{Datastore: g.ID, Role: records.MemberPrimary, Epoch: g.Term, Secret: g.Secret}
	if !g.Leads() {
		m.Role, m.Upstream = records.MemberSecondary, g.PrimaryMember().Region
		return m
	}
	if g.Failover != nil && g.Failover.Fenced {
		m.Role = records.MemberFenced
	}
	for _, other := range g.Secondaries() {
		m.Secondaries = append(m.Secondaries, other.Region)
	}
	return m
}

// relink writes a group's role into its record, from which its controller configures the nodes.
func relink(s *state.State, group string) error {
	c := s.Groups().Rows[group]
	if c == nil {
		return nil
	}
	next := *c
	if next.Membership = membership(s.GlobalOf(c)); reflect.DeepEqual(next.Membership, c.Membership) {
		return nil
	}
	if next.Membership == nil && c.Membership.ReadOnly() && c.Status == records.StatusAvailable { // until it accepts writes
		next.Status = records.StatusModifying
	}
	return s.Groups().Put(group, &next)
}

// ShardsOf returns the shards of a group.
func ShardsOf(c *records.Cache) (list []records.GlobalShard) {
	for _, sh := range c.Shards {
		list = append(list, records.GlobalShard{ID: sh.ID, Slots: sh.Slots})
	}
	return list
}

// ShardChanges returns the IDs of the shards that a secondary has yet to add, and of those that it has yet to retire.
func ShardChanges(g *records.GlobalDatastore, c *records.Cache) (add, retire []string) {
	for _, sh := range g.Shards {
		if c.Shard(sh.ID) == nil {
			add = append(add, sh.ID)
		}
	}
	for _, sh := range c.Shards {
		if len(sh.Staying()) > 0 && !slices.ContainsFunc(g.Shards, func(kept records.GlobalShard) bool { return kept.ID == sh.ID }) {
			retire = append(retire, sh.ID)
		}
	}
	return add, retire
}

// ParameterPrefix begins the names of the parameter groups that are created for the local group. Terraform ignores
// groups whose names begin with global-datastore-, and deletes them with their replication group.
func ParameterPrefix(g *records.GlobalDatastore) string {
	return "global-datastore-" + g.Own().Group + "-" + strings.ToLower(g.Self[:min(6, len(g.Self))]) + "-"
}

// Parameters returns the parameter group that the local group is to have. The caller may modify its values.
func Parameters(s *state.State, g *records.GlobalDatastore) *records.ParameterGroup {
	name := ParameterPrefix(g) + strings.ReplaceAll(g.Spec.Family, ".", "-")
	if custom := s.ParameterGroups().Rows[g.Spec.CustomGroup]; g.Spec.CustomMember == g.Self && custom != nil && custom.Family == g.Spec.Family {
		name = custom.Name
	}
	p := records.ParameterGroup{Name: name, Description: "Parameters of global datastore " + g.ID, Created: time.Now().UTC()}
	if stored := s.ParameterGroups().Rows[name]; stored != nil {
		p = *stored
	}
	p.Family, p.Values = g.Spec.Family, maps.Clone(g.Spec.Parameters)
	return &p
}

// HasSpec reports whether the record of the local group agrees with the spec. It ignores the values of the parameters.
func HasSpec(s *state.State, g *records.GlobalDatastore, c *records.Cache) bool {
	spec := &g.Spec
	return c.Engine == spec.Engine && c.Version == spec.Version && c.NodeType == spec.NodeType && c.HasAutomaticFailover() == spec.AutomaticFailover &&
		c.Parameters == Parameters(s, g).Name
}

func hasSpecAndValues(s *state.State, g *records.GlobalDatastore, c *records.Cache) bool {
	p := s.FindParameters(c.Parameters)
	return HasSpec(s, g, c) && p != nil && maps.Equal(p.Values, g.Spec.Parameters)
}

// shrinks reports whether the spec leaves the local group less memory for data than it has now.
func shrinks(s *state.State, g *records.GlobalDatastore, c *records.Cache) bool {
	next := *c
	if c.NodeType != g.Spec.NodeType {
		next.Memory = g.Spec.Memory
	}
	return parameters.MaxMemory(Parameters(s, g), &next) < s.MaxMemory(c)
}

// idle reports whether a group has no operation in progress that changes its nodes.
func idle(c *records.Cache) bool {
	return c.Status == records.StatusAvailable || c.Status == records.StatusSnapshotting
}

// report describes the local group to the other regions.
func report(s *state.State, g *records.GlobalDatastore) state.GlobalReport {
	r := state.GlobalReport{Version: g.Version, PrimarySilent: Silent(s, g, g.Primary)}
	c := s.Groups().Rows[g.Own().Group]
	if c == nil {
		return r
	}
	r.Member = s.Observed.Member(c.ID)
	r.Applied = hasSpecAndValues(s, g, c) && idle(c)
	r.Prepared = r.Applied || shrinks(s, g, c)
	add, retire := ShardChanges(g, c)
	r.Settled = r.Applied && len(add)+len(retire) == 0 && r.Member.Is(c.Membership) && (g.Leads() || r.Member.LinksUp())
	return r
}

// reportOf returns a member's report on the current version, or the zero value.
func reportOf(s *state.State, g *records.GlobalDatastore, token string) state.GlobalReport {
	if token == g.Self {
		return report(s, g)
	}
	if r, age := s.Reports.Get(g.UID, token); r.Version == g.Version && age < SilenceLimit {
		return r
	}
	return state.GlobalReport{}
}
