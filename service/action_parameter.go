//go:build linux

// Parameter groups and engine versions.

package service

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/api"
)

func groupName(name string) (string, error) {
	lower := strings.ToLower(name)
	if strings.HasPrefix(lower, defaultPrefix) {
		return "", api.InvalidParameterValueException.New("Names that begin with %q are reserved for default parameter groups", defaultPrefix)
	}
	return nameOf("CacheParameterGroupName", name, 255)
}

func (s *Service) createCacheParameterGroup(_ context.Context, in *api.CreateCacheParameterGroupInput) (*api.CreateCacheParameterGroupOutput, error) {
	name, err := groupName(in.CacheParameterGroupName)
	if err != nil {
		return nil, err
	}
	if newest("", in.CacheParameterGroupFamily) == nil {
		return nil, api.InvalidParameterValueException.New("CacheParameterGroupFamily %s is not a valid parameter group family; valid families: %s", in.CacheParameterGroupFamily, strings.Join(families(), ", "))
	}
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.parameterGroups.rows[name] != nil {
		return nil, api.CacheParameterGroupAlreadyExistsFault.New("Cache parameter group %s already exists", name)
	}
	g := &parameterGroup{Name: name, Family: in.CacheParameterGroupFamily, Description: in.Description, Values: map[string]string{}, Created: time.Now().UTC(), Tags: tags}
	if err := s.parameterGroups.put(name, g); err != nil {
		return nil, err
	}
	return &api.CreateCacheParameterGroupOutput{CacheParameterGroup: s.parametersAs(g)}, nil
}

func (s *Service) parametersAs(g *parameterGroup) *api.CacheParameterGroup {
	return &api.CacheParameterGroup{CacheParameterGroupName: g.Name, CacheParameterGroupFamily: g.Family, Description: g.Description, ARN: s.arn("parametergroup", g.Name)}
}

// changeParameters records other values and has the keepers of the caches that use them look. reserves: f may
// change the reserved memory. It is called without s.mu.
func (s *Service) changeParameters(name string, reserves bool, f func(g *parameterGroup) error) error {
	name = strings.ToLower(name)
	var measured map[place]map[string]usage
	if reserves {
		measured = s.measureUsers(name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if strings.HasPrefix(name, defaultPrefix) && s.findParameters(name) != nil {
		return api.InvalidCacheParameterGroupStateFault.New("%s is a default parameter group and cannot be modified: create your own", name)
	}
	g, err := s.parameterGroups.change(name, func(g *parameterGroup) error {
		before := g.Values[clusterEnabled]
		if err := f(g); err != nil {
			return err
		}
		if err := s.checkReserved(g, measured); err != nil || g.Values[clusterEnabled] == before {
			return err
		}
		if users := s.withParameters(name); len(users) > 0 {
			return api.InvalidCacheParameterGroupStateFault.New("%s cannot be changed while the parameter group is in use by %s", clusterEnabled, strings.Join(users, ", "))
		}
		return nil
	})
	if err != nil {
		return err
	}
	if g == nil {
		return parametersNotFound(name)
	}
	s.shared++
	for place, k := range s.keepers {
		if c := s.tableOf(place.group).rows[place.id]; c != nil && c.Parameters == name {
			k.stir()
		}
	}
	return nil
}

// withParameters are the caches that have a parameter group. s.mu is held.
func (s *Service) withParameters(name string) (ids []string) {
	for _, c := range s.caches() {
		if c.Parameters == name {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

func parametersNotFound(name string) error {
	return api.CacheParameterGroupNotFoundFault.New("CacheParameterGroup not found: %s", name)
}

func (s *Service) modifyCacheParameterGroup(_ context.Context, in *api.ModifyCacheParameterGroupInput) (*api.ModifyCacheParameterGroupOutput, error) {
	values := map[string]string{}
	for _, p := range in.ParameterNameValues {
		values[p.ParameterName] = p.ParameterValue
	}
	reserves := values[reservedPercent] != "" || values[reservedMemcached] != ""
	if err := s.changeParameters(in.CacheParameterGroupName, reserves, func(g *parameterGroup) error { return g.set(values) }); err != nil {
		return nil, err
	}
	return &api.ModifyCacheParameterGroupOutput{CacheParameterGroupName: strings.ToLower(in.CacheParameterGroupName)}, nil
}

func (s *Service) resetCacheParameterGroup(_ context.Context, in *api.ResetCacheParameterGroupInput) (*api.ResetCacheParameterGroupOutput, error) {
	if !in.ResetAllParameters && len(in.ParameterNameValues) == 0 {
		return nil, api.InvalidParameterCombinationException.New("Specify the parameters to reset, or set ResetAllParameters")
	}
	err := s.changeParameters(in.CacheParameterGroupName, true, func(g *parameterGroup) error {
		if in.ResetAllParameters {
			g.Values = nil
		}
		for _, p := range in.ParameterNameValues {
			known := parameterNamed(g.Family, p.ParameterName)
			if known == nil {
				return noParameter(p.ParameterName)
			}
			g.reset(known)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &api.ResetCacheParameterGroupOutput{CacheParameterGroupName: strings.ToLower(in.CacheParameterGroupName)}, nil
}

func (s *Service) deleteCacheParameterGroup(_ context.Context, in *api.DeleteCacheParameterGroupInput) (*api.DeleteCacheParameterGroupOutput, error) {
	name := strings.ToLower(in.CacheParameterGroupName)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.parameterGroups.rows[name] == nil {
		if s.findParameters(name) != nil {
			return nil, api.InvalidCacheParameterGroupStateFault.New("%s is a default parameter group and cannot be deleted", name)
		}
		return nil, parametersNotFound(name)
	}
	if users := s.withParameters(name); len(users) > 0 {
		return nil, api.InvalidCacheParameterGroupStateFault.New("One or more cache clusters are still members of this parameter group %s, so the group cannot be deleted: %s", name, strings.Join(users, ", "))
	}
	return nil, s.parameterGroups.remove(name)
}

func (s *Service) describeCacheParameterGroups(_ context.Context, in *api.DescribeCacheParameterGroupsInput) (*api.DescribeCacheParameterGroupsOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &api.DescribeCacheParameterGroupsOutput{}
	if in.CacheParameterGroupName != "" {
		g := s.findParameters(strings.ToLower(in.CacheParameterGroupName))
		if g == nil {
			return nil, parametersNotFound(in.CacheParameterGroupName)
		}
		out.CacheParameterGroups = append(out.CacheParameterGroups, *s.parametersAs(g))
		return out, nil
	}
	for _, family := range families() {
		out.CacheParameterGroups = append(out.CacheParameterGroups, *s.parametersAs(s.findParameters(defaultPrefix + family)))
	}
	for _, g := range s.parameterGroups.all() {
		out.CacheParameterGroups = append(out.CacheParameterGroups, *s.parametersAs(g))
	}
	return out, nil
}

func families() (list []string) {
	for _, v := range versions {
		if !slices.Contains(list, v.family) {
			list = append(list, v.family)
		}
	}
	return list
}

// Where a parameter's value comes from, in the API's words.
const (
	sourceUser    = "user"
	sourceSystem  = "system"
	sourceDefault = "engine-default"
)

var limits = regexp.MustCompile(`^number (-?\d+) to (\d+)$`)

// describeParameters lists the parameters of a group.
func describeParameters(g *parameterGroup, source string) (list []api.Parameter) {
	family, engine := g.Family, engineRedis
	if strings.HasPrefix(family, engineMemcached) {
		engine = engineMemcached
	}
	oldest := versions[slices.IndexFunc(versions, func(v version) bool { return v.family == family })]
	for _, p := range parametersOf(family) {
		d := api.Parameter{ParameterName: p.name, ParameterValue: p.value(family), Description: p.doc, Source: sourceSystem, DataType: "string", IsModifiable: !p.fixed,
			MinimumEngineVersion: oldest.version, ChangeType: "immediate"}
		if name, value, changed := g.given(&p); changed {
			d.ParameterName, d.ParameterValue, d.Source = name, value, sourceUser
		}
		if r := p.row(); r != nil {
			d.Description = strings.ReplaceAll(r.Doc, "`", "")
			d.AllowedValues = strings.Join(r.Choices(), ",")
			if m := limits.FindStringSubmatch(r.Values()); m != nil {
				d.DataType, d.AllowedValues = "integer", m[1]+"-"+m[2]
			}
			if !r.Changeable() || engine == engineMemcached && !r.Live {
				d.ChangeType = "requires-reboot"
			}
		} else {
			d.DataType = "integer"
		}
		if d.Description = cmp.Or(p.doc, d.Description); p.choices != nil {
			d.DataType, d.AllowedValues = "string", strings.Join(p.choices, ",")
		}
		if source == "" || source == d.Source || source == sourceDefault && d.Source == sourceSystem {
			list = append(list, d)
		}
	}
	return list
}

func (s *Service) describeCacheParameters(_ context.Context, in *api.DescribeCacheParametersInput) (*api.DescribeCacheParametersOutput, error) {
	switch in.Source {
	case "", sourceUser, sourceSystem, sourceDefault:
	default:
		return nil, api.InvalidParameterValueException.New("Source must be %s, %s or %s, not %q", sourceUser, sourceSystem, sourceDefault, in.Source)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.findParameters(strings.ToLower(in.CacheParameterGroupName))
	if g == nil {
		return nil, parametersNotFound(in.CacheParameterGroupName)
	}
	return &api.DescribeCacheParametersOutput{Parameters: describeParameters(g, in.Source)}, nil
}

func (s *Service) describeEngineDefaultParameters(_ context.Context, in *api.DescribeEngineDefaultParametersInput) (*api.DescribeEngineDefaultParametersOutput, error) {
	if newest("", in.CacheParameterGroupFamily) == nil {
		return nil, api.InvalidParameterValueException.New("CacheParameterGroupFamily %s is not a valid parameter group family", in.CacheParameterGroupFamily)
	}
	return &api.DescribeEngineDefaultParametersOutput{EngineDefaults: &api.EngineDefaults{CacheParameterGroupFamily: in.CacheParameterGroupFamily,
		Parameters: describeParameters(&parameterGroup{Family: in.CacheParameterGroupFamily}, "")}}, nil
}

func (s *Service) describeCacheEngineVersions(_ context.Context, in *api.DescribeCacheEngineVersionsInput) (*api.DescribeCacheEngineVersionsOutput, error) {
	out := &api.DescribeCacheEngineVersionsOutput{}
	for i := range versions {
		v := &versions[i]
		if (in.Engine == "" || in.Engine == v.engine) && (in.EngineVersion == "" || in.EngineVersion == v.version) &&
			(in.CacheParameterGroupFamily == "" || in.CacheParameterGroupFamily == v.family) && (!in.DefaultOnly || v == defaultVersion(v.engine)) {
			out.CacheEngineVersions = append(out.CacheEngineVersions, api.CacheEngineVersion{Engine: v.engine, EngineVersion: v.version, CacheParameterGroupFamily: v.family,
				CacheEngineDescription: v.engine, CacheEngineVersionDescription: "cachesrv " + config.Version})
		}
	}
	return out, nil
}
