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

// FindUser returns a user by ID, or nil. The user default is built in, as in ElastiCache.
func (s *State) FindUser(id string) *records.User {
	if u := s.Users().Rows[id]; u != nil || id != rbac.DefaultUser {
		return u
	}
	return &records.User{ID: rbac.DefaultUser, Name: rbac.DefaultUser, Engine: records.EngineRedis, Access: "on ~* +@all"}
}

// MaxMemory returns the maxmemory of a cache's nodes: the memory of their type less the reserved part.
func (s *State) MaxMemory(c *records.Cache) int64 {
	return parameters.MaxMemory(s.FindParameters(c.Parameters), c)
}

// NetworkRules returns the rules for who may connect to caches.
func (s *State) NetworkRules() records.NetworkRules {
	return records.NetworkRules{Networks: s.Networks().Rows, Subnets: s.SubnetGroups().Rows}
}

// FindParameters returns a custom or default parameter group, or nil.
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

// ApplyParameters writes a cache's parameters into settings, and returns the percentage of reserved memory.
func (s *State) ApplyParameters(c *records.Cache, settings map[string]string) (reserved int64) {
	return parameters.Apply(s.FindParameters(c.Parameters), c, settings)
}

// ParameterOf returns the value of a parameter for a cache, or "" for the setting's default.
func (s *State) ParameterOf(c *records.Cache, p *parameters.Parameter) string {
	return parameters.ValueFor(s.FindParameters(c.Parameters), c, p)
}
