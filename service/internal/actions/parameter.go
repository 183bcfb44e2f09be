//go:build linux

// Parameter groups and engine versions.

package actions

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func groupName(name string) (string, error) {
	lower := strings.ToLower(name)
	if strings.HasPrefix(lower, parameters.DefaultPrefix) {
		return "", api.InvalidParameterValueException.New("Names that begin with %q are reserved for default parameter groups", parameters.DefaultPrefix)
	}
	return nameOf("CacheParameterGroupName", name, 255)
}

func createCacheParameterGroup(_ context.Context, s *state.State, in *api.CreateCacheParameterGroupInput) (_ *api.CreateCacheParameterGroupOutput, err error) {
	name, err := groupName(in.CacheParameterGroupName)
	if err != nil {
		return nil, err
	}
	if parameters.Newest("", in.CacheParameterGroupFamily) == nil {
		return nil, api.InvalidParameterValueException.New("CacheParameterGroupFamily %s is not a valid parameter group family; valid families: %s", in.CacheParameterGroupFamily, strings.Join(parameters.Families(), ", "))
	}
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	if s.ParameterGroups().Rows[name] != nil {
		return nil, api.CacheParameterGroupAlreadyExistsFault.New("Cache parameter group %s already exists", name)
	}
	g := &records.ParameterGroup{Name: name, Family: in.CacheParameterGroupFamily, Description: in.Description, Values: map[string]string{}, Created: time.Now().UTC(), Tags: tags}
	if err := s.ParameterGroups().Put(name, g); err != nil {
		return nil, err
	}
	return &api.CreateCacheParameterGroupOutput{CacheParameterGroup: renderParameterGroup(s, g)}, nil
}

func renderParameterGroup(s *state.State, g *records.ParameterGroup) *api.CacheParameterGroup {
	return &api.CacheParameterGroup{CacheParameterGroupName: g.Name, CacheParameterGroupFamily: g.Family, Description: g.Description, IsGlobal: globalUsing(s, g.Name) != nil, ARN: s.ARN("parametergroup", g.Name)}
}

// changeParameters applies f to a parameter group. reserves is true if f may change the reserved memory.
func changeParameters(s *state.State, name string, reserves bool, f func(g *records.ParameterGroup) error) (err error) {
	name = strings.ToLower(name)
	if g := globalUsing(s, name); g != nil {
		return changeGlobalParameters(s, g, f)
	}
	var measured map[records.Key]map[string]machine.Usage
	if reserves {
		measured = measureUsers(s, name)
	}
	s = s.Begin()
	defer s.End(&err)
	if strings.HasPrefix(name, parameters.DefaultPrefix) && s.FindParameters(name) != nil {
		return api.InvalidCacheParameterGroupStateFault.New("%s is a default parameter group and cannot be modified: create your own", name)
	}
	g, err := s.ParameterGroups().Change(name, func(g *records.ParameterGroup) error {
		before := g.Values[parameters.ClusterEnabled]
		if err := f(g); err != nil {
			return err
		}
		if err := checkReserved(s, g, measured); err != nil || g.Values[parameters.ClusterEnabled] == before {
			return err
		}
		if users := withParameters(s, name); len(users) > 0 {
			return api.InvalidCacheParameterGroupStateFault.New("%s cannot be changed while the parameter group is in use by %s", parameters.ClusterEnabled, strings.Join(users, ", "))
		}
		return nil
	})
	if err != nil {
		return err
	}
	if g == nil {
		return parametersNotFound(name)
	}

	return nil
}

// withParameters returns the IDs of the caches that use a parameter group.
func withParameters(s *state.State, name string) (ids []string) {
	for _, c := range s.NodeBasedCaches() {
		if c.Parameters == name {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

func parametersNotFound(name string) error {
	return api.CacheParameterGroupNotFoundFault.New("CacheParameterGroup not found: %s", name)
}

func modifyCacheParameterGroup(_ context.Context, s *state.State, in *api.ModifyCacheParameterGroupInput) (*api.ModifyCacheParameterGroupOutput, error) {
	values := map[string]string{}
	for _, p := range in.ParameterNameValues {
		values[p.ParameterName] = p.ParameterValue
	}
	reserves := values[parameters.ReservedPercent] != "" || values[parameters.ReservedMemcached] != ""
	if err := changeParameters(s, in.CacheParameterGroupName, reserves, func(g *records.ParameterGroup) error { return parameters.Set(g, values) }); err != nil {
		return nil, err
	}
	return &api.ModifyCacheParameterGroupOutput{CacheParameterGroupName: strings.ToLower(in.CacheParameterGroupName)}, nil
}

func resetCacheParameterGroup(_ context.Context, s *state.State, in *api.ResetCacheParameterGroupInput) (*api.ResetCacheParameterGroupOutput, error) {
	if !in.ResetAllParameters && len(in.ParameterNameValues) == 0 {
		return nil, api.InvalidParameterCombinationException.New("Specify the parameters to reset, or set ResetAllParameters")
	}
	err := changeParameters(s, in.CacheParameterGroupName, true, func(g *records.ParameterGroup) error {
		if in.ResetAllParameters {
			g.Values = nil
		}
		for _, p := range in.ParameterNameValues {
			known := parameters.ParameterNamed(g.Family, p.ParameterName)
			if known == nil {
				return parameters.NoParameter(p.ParameterName)
			}
			parameters.Reset(g, known)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &api.ResetCacheParameterGroupOutput{CacheParameterGroupName: strings.ToLower(in.CacheParameterGroupName)}, nil
}

func deleteCacheParameterGroup(_ context.Context, s *state.State, in *api.DeleteCacheParameterGroupInput) (_ *api.DeleteCacheParameterGroupOutput, err error) {
	name := strings.ToLower(in.CacheParameterGroupName)
	s = s.Begin()
	defer s.End(&err)
	if s.ParameterGroups().Rows[name] == nil {
		if s.FindParameters(name) != nil {
			return nil, api.InvalidCacheParameterGroupStateFault.New("%s is a default parameter group and cannot be deleted", name)
		}
		return nil, parametersNotFound(name)
	}
	if users := withParameters(s, name); len(users) > 0 {
		return nil, api.InvalidCacheParameterGroupStateFault.New("One or more cache clusters are still members of this parameter group %s, so the group cannot be deleted: %s", name, strings.Join(users, ", "))
	}
	return nil, s.ParameterGroups().Remove(name)
}

func describeCacheParameterGroups(_ context.Context, s *state.State, in *api.DescribeCacheParameterGroupsInput) (*api.DescribeCacheParameterGroupsOutput, error) {
	s = s.Pin()
	out := &api.DescribeCacheParameterGroupsOutput{}
	if in.CacheParameterGroupName != "" {
		g := s.FindParameters(strings.ToLower(in.CacheParameterGroupName))
		if g == nil {
			return nil, parametersNotFound(in.CacheParameterGroupName)
		}
		out.CacheParameterGroups = append(out.CacheParameterGroups, *renderParameterGroup(s, g))
		return out, nil
	}
	for _, family := range parameters.Families() {
		out.CacheParameterGroups = append(out.CacheParameterGroups, *renderParameterGroup(s, s.FindParameters(parameters.DefaultPrefix+family)))
	}
	for _, g := range s.ParameterGroups().All() {
		out.CacheParameterGroups = append(out.CacheParameterGroups, *renderParameterGroup(s, g))
	}
	return out, nil
}

// The values of a parameter's Source.
const (
	sourceUser    = "user"
	sourceSystem  = "system"
	sourceDefault = "engine-default"
)

var limits = regexp.MustCompile(`^number (-?\d+) to (\d+)$`)

// describeParameters lists the parameters of a group.
func describeParameters(g *records.ParameterGroup, source string) (list []api.Parameter) {
	family, engine := g.Family, records.EngineRedis
	if strings.HasPrefix(family, records.EngineMemcached) {
		engine = records.EngineMemcached
	}
	oldest := parameters.Versions[slices.IndexFunc(parameters.Versions, func(v parameters.Version) bool { return v.Family == family })]
	for _, p := range parameters.ParametersOf(family) {
		d := api.Parameter{ParameterName: p.Name, ParameterValue: p.Value(family), Description: p.Doc, Source: sourceSystem, DataType: "string", IsModifiable: !p.Fixed,
			MinimumEngineVersion: oldest.Version, ChangeType: "immediate"}
		if name, value, changed := parameters.UserValue(g, &p); changed {
			d.ParameterName, d.ParameterValue, d.Source = name, value, sourceUser
		}
		if r := p.Row(); r != nil {
			d.Description = strings.ReplaceAll(r.Doc, "`", "")
			d.AllowedValues = strings.Join(r.Choices(), ",")
			if m := limits.FindStringSubmatch(r.Values()); m != nil {
				d.DataType, d.AllowedValues = "integer", m[1]+"-"+m[2]
			}
			if !r.Changeable() || engine == records.EngineMemcached && !r.Live {
				d.ChangeType = "requires-reboot"
			}
		} else {
			d.DataType = "integer"
		}
		if d.Description = cmp.Or(p.Doc, d.Description); p.Choices != nil {
			d.DataType, d.AllowedValues = "string", strings.Join(p.Choices, ",")
		}
		if source == "" || source == d.Source || source == sourceDefault && d.Source == sourceSystem {
			list = append(list, d)
		}
	}
	return list
}

func describeCacheParameters(_ context.Context, s *state.State, in *api.DescribeCacheParametersInput) (*api.DescribeCacheParametersOutput, error) {
	switch in.Source {
	case "", sourceUser, sourceSystem, sourceDefault:
	default:
		return nil, api.InvalidParameterValueException.New("Source must be %s, %s or %s, not %q", sourceUser, sourceSystem, sourceDefault, in.Source)
	}
	s = s.Pin()
	g := s.FindParameters(strings.ToLower(in.CacheParameterGroupName))
	if g == nil {
		return nil, parametersNotFound(in.CacheParameterGroupName)
	}
	return &api.DescribeCacheParametersOutput{Parameters: describeParameters(g, in.Source)}, nil
}

func describeEngineDefaultParameters(_ context.Context, _ *state.State, in *api.DescribeEngineDefaultParametersInput) (*api.DescribeEngineDefaultParametersOutput, error) {
	if parameters.Newest("", in.CacheParameterGroupFamily) == nil {
		return nil, api.InvalidParameterValueException.New("CacheParameterGroupFamily %s is not a valid parameter group family", in.CacheParameterGroupFamily)
	}
	return &api.DescribeEngineDefaultParametersOutput{EngineDefaults: &api.EngineDefaults{CacheParameterGroupFamily: in.CacheParameterGroupFamily,
		Parameters: describeParameters(&records.ParameterGroup{Family: in.CacheParameterGroupFamily}, "")}}, nil
}

func describeCacheEngineVersions(_ context.Context, _ *state.State, in *api.DescribeCacheEngineVersionsInput) (*api.DescribeCacheEngineVersionsOutput, error) {
	out := &api.DescribeCacheEngineVersionsOutput{}
	for i := range parameters.Versions {
		v := &parameters.Versions[i]
		if (in.Engine == "" || in.Engine == v.Engine) && (in.EngineVersion == "" || in.EngineVersion == v.Version) &&
			(in.CacheParameterGroupFamily == "" || in.CacheParameterGroupFamily == v.Family) && (!in.DefaultOnly || v == parameters.DefaultVersion(v.Engine)) {
			out.CacheEngineVersions = append(out.CacheEngineVersions, api.CacheEngineVersion{Engine: v.Engine, EngineVersion: v.Version, CacheParameterGroupFamily: v.Family,
				CacheEngineDescription: v.Engine, CacheEngineVersionDescription: "cachesrv " + config.Version})
		}
	}
	return out, nil
}

// parametersFor checks that a parameter group matches a version, and returns its name. "" selects the default group.
func parametersFor(s *state.State, name string, v *parameters.Version) (string, error) {
	if name == "" {
		return parameters.DefaultPrefix + v.Family, nil
	}
	name = strings.ToLower(name)
	switch g := s.FindParameters(name); {
	case g == nil:
		return "", api.CacheParameterGroupNotFoundFault.New("CacheParameterGroup not found: %s", name)
	case g.Family != v.Family:
		return "", api.InvalidParameterCombinationException.New("Expected a parameter group of family %s but found one of family %s", v.Family, g.Family)
	}
	return name, nil
}
