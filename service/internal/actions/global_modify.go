//go:build linux

// ModifyGlobalReplicationGroup and parameter changes, and how a member's group gets the new settings.

package actions

import (
	"cmp"
	"context"
	"maps"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// globalChange is a request with its parameter group, which is looked up in the region that receives the request.
type globalChange struct {
	Request      *api.ModifyGlobalReplicationGroupInput
	Parameters   *records.ParameterGroup
	CustomMember string // see records.GlobalSpec
}

var globalModification = primaryAction[globalChange]{"global.modify", changeGlobal}

func modifyGlobalReplicationGroup(ctx context.Context, s *state.State, in *api.ModifyGlobalReplicationGroupInput) (*api.ModifyGlobalReplicationGroupOutput, error) {
	g, err := findGlobal(s, in.GlobalReplicationGroupId)
	if err = cmp.Or(err, requireImmediate(in.ApplyImmediately), checkGlobalDescription(value(in.GlobalReplicationGroupDescription, ""))); err != nil {
		return nil, err
	}
	change := &globalChange{Request: in}
	if name := strings.ToLower(in.CacheParameterGroupName); name != "" {
		if change.Parameters = s.FindParameters(name); change.Parameters == nil {
			return nil, parametersNotFound(name)
		}
		if c := s.Groups().Rows[g.Own().Group]; c != nil && exclusiveParameters(s, change.Parameters, c) {
			change.CustomMember = g.Self
		}
	}
	out, err := globalModification.do(ctx, s, g.ID, change)
	return &api.ModifyGlobalReplicationGroupOutput{GlobalReplicationGroup: out}, err
}

// changeGlobal accepts a change while an earlier one is still being applied, so that one which is stuck can be undone.
func changeGlobal(ctx context.Context, s *state.State, g *records.GlobalDatastore, change *globalChange) error {
	in := change.Request
	if *in == (api.ModifyGlobalReplicationGroupInput{GlobalReplicationGroupId: in.GlobalReplicationGroupId, ApplyImmediately: true, GlobalReplicationGroupDescription: in.GlobalReplicationGroupDescription}) {
		return setGlobalDescription(s, g, in)
	}
	spec, err := changedSpec(g, in, change)
	if err != nil {
		return err
	}
	if spec.NodeType != g.Spec.NodeType {
		if spec.Memory, err = memoryOf(s, spec.NodeType); err != nil {
			return err
		}
	}
	return proposeSpec(ctx, s, g, spec, value(in.GlobalReplicationGroupDescription, g.Description))
}

// setGlobalDescription needs no other region. An empty text removes the description.
func setGlobalDescription(s *state.State, g *records.GlobalDatastore, in *api.ModifyGlobalReplicationGroupInput) error {
	if in.GlobalReplicationGroupDescription == nil {
		return nothingToModify()
	}
	return global.Edit(s, g, func(d global.Draft) {
		d.Description = *in.GlobalReplicationGroupDescription
		d.Eventf("The description of global datastore %s changed from %q to %q", d.ID, g.Description, d.Description)
	})
}

// changedSpec returns the spec that a request asks for. The members validate the rest.
func changedSpec(g *records.GlobalDatastore, in *api.ModifyGlobalReplicationGroupInput, change *globalChange) (spec records.GlobalSpec, err error) {
	spec = g.Spec
	spec.NodeType, spec.AutomaticFailover = cmp.Or(in.CacheNodeType, spec.NodeType), value(in.AutomaticFailoverEnabled, spec.AutomaticFailover)
	if differs(in.Engine, spec.Engine) || in.EngineVersion != "" {
		spec.Engine = cmp.Or(strings.ToLower(in.Engine), spec.Engine)
		v, err := parameters.VersionOf(spec.Engine, in.EngineVersion)
		if err != nil {
			return spec, err
		}
		spec.Version, spec.Family = v.Displayed(in.EngineVersion), v.Family
	}
	switch p := change.Parameters; {
	case p != nil && p.Family != spec.Family:
		return spec, api.InvalidParameterCombinationException.New("Expected a parameter group of family %s but found one of family %s", spec.Family, p.Family)
	case p != nil && spec.Mode == records.ModeDisabled && p.Values[parameters.ClusterEnabled] == "yes":
		return spec, api.InvalidParameterCombinationException.New("Parameter group %s is for cluster mode, but %s is not in cluster mode", p.Name, g.ID)
	case p != nil:
		if spec.Parameters, spec.CustomGroup, spec.CustomMember = p.Values, "", change.CustomMember; spec.CustomMember != "" {
			spec.CustomGroup = p.Name
		}
	case spec.Family != g.Spec.Family: // the values carry over into groups of the new family
		spec.CustomGroup, spec.CustomMember = "", ""
	}
	return spec, nil
}

// proposeSpec makes spec the desired state of all members, if each of them can apply it.
func proposeSpec(ctx context.Context, s *state.State, g *records.GlobalDatastore, spec records.GlobalSpec, description string) error {
	if err := checkIdle(g); err != nil {
		return err
	}
	proposed := g.GlobalDocument
	proposed.Spec = spec
	if err := rehearseGlobal(s, g, &proposed); err != nil {
		return err
	}
	if err := checkSecondaries(ctx, s, g, &proposed); err != nil {
		return err
	}
	return global.Edit(s, g, func(d global.Draft) {
		d.Spec, d.Description = spec, description
		d.Eventf("Modifying global datastore %s: %s %s on %s, automatic failover %s, %d custom parameters", d.ID, spec.Engine, spec.Version, spec.NodeType, enabled(spec.AutomaticFailover), len(spec.Parameters))
	})
}

// parameterChange replaces the values, unless they are no longer those that the change was computed from.
type parameterChange struct {
	Family   string
	From, To map[string]string
}

var globalParameters = primaryAction[parameterChange]{"global.parameters", func(ctx context.Context, s *state.State, g *records.GlobalDatastore, change *parameterChange) error {
	if g.Spec.Family != change.Family || !maps.Equal(g.Spec.Parameters, change.From) {
		return changedMeanwhile(g.ID)
	}
	spec := g.Spec
	spec.Parameters = change.To
	return proposeSpec(ctx, s, g, spec, g.Description)
}}

// globalUsing returns the datastore whose parameters a group holds in this region, or nil.
func globalUsing(s *state.State, name string) *records.GlobalDatastore {
	for _, g := range s.ActiveGlobals() {
		if c := s.Groups().Rows[g.Own().Group]; c != nil && c.Parameters == name && global.Parameters(s, g).Name == name {
			return g
		}
	}
	return nil
}

// changeGlobalParameters applies f to the parameters of all members, and waits briefly until the local group has them.
func changeGlobalParameters(s *state.State, g *records.GlobalDatastore, f func(p *records.ParameterGroup) error) error {
	p := global.Parameters(s, g)
	if err := f(p); err != nil {
		return err
	}
	if p.Values[parameters.ClusterEnabled] != g.Spec.Parameters[parameters.ClusterEnabled] {
		return api.InvalidCacheParameterGroupStateFault.New("%s cannot be changed while the parameter group is in use by %s", parameters.ClusterEnabled, g.ID)
	}
	if _, err := globalParameters.do(s.Ctx, s, g.ID, &parameterChange{p.Family, g.Spec.Parameters, p.Values}); err != nil {
		return err
	}
	s.Await(s.Ctx, describeWait, func() bool {
		stored := s.ParameterGroups().Rows[p.Name]
		return stored == nil || maps.Equal(stored.Values, p.Values)
	})
	return nil
}

// memberGroups implements global.Groups with the actions on replication groups.
type memberGroups struct{}

func (memberGroups) ApplySpec(s *state.State, g *records.GlobalDatastore) error {
	used := measureMember(s, g)
	return global.While(s, g, func(s *state.State) error { return applyGlobalSpec(s, g, used) })
}

// measureMember measures the local group, and any other cache that has been given its parameter group.
func measureMember(s *state.State, g *records.GlobalDatastore) map[records.Key]map[string]machine.Usage {
	if c := s.Groups().Rows[g.Own().Group]; c != nil {
		return measureUsers(s, c.Parameters)
	}
	return nil
}

// applyGlobalSpec gives the local group the spec of g. s is in a transaction.
func applyGlobalSpec(s *state.State, g *records.GlobalDatastore, used map[records.Key]map[string]machine.Usage) error {
	c := s.Groups().Rows[g.Own().Group]
	if c == nil {
		return state.GroupNotFound(g.Own().Group)
	}
	p := global.Parameters(s, g)
	if err := checkReserved(s, p, used); err != nil {
		return err
	}
	if err := s.ParameterGroups().Put(p.Name, p); err != nil || global.HasSpec(s, g, c) {
		return err
	}
	spec := g.Spec
	if err := modifyGroup(s, &api.ModifyReplicationGroupInput{ReplicationGroupId: c.ID, Engine: spec.Engine, EngineVersion: spec.Version, CacheNodeType: spec.NodeType,
		CacheParameterGroupName: p.Name, AutomaticFailoverEnabled: &spec.AutomaticFailover}, used[records.KeyOf(c)]); err != nil {
		return err
	}
	if err := checkMemberMemory(g, s.Groups().Rows[c.ID]); err != nil {
		return err
	}
	if strings.HasPrefix(c.Parameters, global.ParameterPrefix(g)) && len(withParameters(s, c.Parameters)) == 0 { // of the previous family
		return s.ParameterGroups().Remove(c.Parameters)
	}
	return nil
}

// checkMemberMemory refuses a secondary that could not hold the primary's data, because its region defines the node type
// as smaller.
func checkMemberMemory(g *records.GlobalDatastore, c *records.Cache) error {
	if !g.Leads() && c.Memory < g.Spec.Memory {
		return api.InvalidParameterCombinationException.New("%s has %s in region %s, but %s in the primary region: make their %s files agree",
			c.NodeType, state.Mib(c.Memory), g.Own().Region, state.Mib(g.Spec.Memory), nodeTypesFile)
	}
	return nil
}
