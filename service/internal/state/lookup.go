//go:build linux

// Lookups of records that may be built in, and of values that are derived from them.

package state

import (
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/rbac"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

func GroupNotFound(id string) error {
	return api.ReplicationGroupNotFoundFault.New("ReplicationGroup %s not found.", id)
}

func SnapshotNotFound(name string) error {
	return api.SnapshotNotFoundFault.New("Snapshot %s not found.", name)
}

// FindUser gives a user by id. The one called default is there from the start, as in ElastiCache.
func (s *State) FindUser(id string) *records.User {
	if u := s.Users().Rows[id]; u != nil || id != rbac.DefaultUser {
		return u
	}
	return &records.User{ID: rbac.DefaultUser, Name: rbac.DefaultUser, Engine: records.EngineRedis, Access: "on ~* +@all"}
}

// MaxMemory is the limit of each node of a cache: its type's memory less the reserved part.
func (s *State) MaxMemory(c *records.Cache) int64 {
	return parameters.MaxMemory(s.FindParameters(c.Parameters), c)
}

// NetworkRules is used with s.mu held.
func (s *State) NetworkRules() records.NetworkRules {
	return records.NetworkRules{Networks: s.Networks().Rows, Subnets: s.SubnetGroups().Rows}
}

// FindParameters gives a group by name, also a default one.
func (s *State) FindParameters(name string) *records.ParameterGroup {
	if g := s.ParameterGroups().Rows[name]; g != nil {
		return g
	}
	family, is := strings.CutPrefix(name, parameters.DefaultPrefix)
	family, cluster := strings.CutSuffix(family, parameters.ClusterSuffix)
	if !is || parameters.Newest("", family) == nil {
		return nil
	}
	g := &records.ParameterGroup{Name: name, Family: family, Description: "Default parameter group for " + family}
	if cluster {
		g.Values = map[string]string{parameters.ClusterEnabled: "yes"}
	}
	return g
}

// ApplyParameters writes what a cache's group says into settings, and gives how many percent of the memory are kept from data.
func (s *State) ApplyParameters(c *records.Cache, settings map[string]string) (reserved int64) {
	return parameters.Apply(s.FindParameters(c.Parameters), c, settings)
}

// ParameterOf is the value that a parameter has for a cache; "": the setting's default.
func (s *State) ParameterOf(c *records.Cache, p *parameters.Parameter) string {
	return parameters.ValueFor(s.FindParameters(c.Parameters), c, p)
}
