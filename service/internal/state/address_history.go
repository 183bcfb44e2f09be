//go:build linux

// Addresses that caches have released. Clients may keep using one for a long time, so it stays reserved for the name
// that had it, and goes to another name only when no other address is free.

package state

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

func releasedID(c *records.Cache) string { return c.SourceType() + "-" + c.ID }

// endpointsOf returns the fields of a record that hold addresses, by their roles.
func endpointsOf(c *records.Cache) map[string]*string {
	all := map[string]*string{"configuration": &c.Configuration}
	for _, sh := range c.Shards {
		all["primary "+sh.ID], all["reader "+sh.ID] = &sh.Endpoint, &sh.Reader
		for _, n := range sh.Nodes {
			all["node "+n.ID] = &n.Address
		}
	}
	if gw := c.Gateway(); gw != nil {
		all["gateway"] = &gw.Address
	}
	maps.DeleteFunc(all, func(_ string, address *string) bool { return *address == "" })
	return all
}

// addressesInUse returns the addresses of all caches.
func (s *State) addressesInUse() map[string]bool {
	used := map[string]bool{}
	for _, c := range s.Caches() {
		for _, address := range c.Addresses() {
			used[address] = true
		}
		for _, sh := range c.Shards {
			used[sh.Upstream.Address] = true
		}
	}
	return used
}

// ReclaimAddresses gives the new endpoints of a record the addresses that they had under its name before. Those that
// keep an address of another name take it off that name's record.
func (s *State) ReclaimAddresses(c *records.Cache) error {
	if len(s.Pool.Offered) == 0 { // nothing is new
		return nil
	}
	used, fields := s.addressesInUse(), endpointsOf(c)
	before := map[string]string{} // by role
	if r := s.Released().Rows[releasedID(c)]; r != nil {
		for address, role := range r.Roles {
			if at, err := netip.ParseAddr(address); err == nil && s.Pool.all.Contains(at) && !used[address] {
				before[role] = address
			}
		}
	}
	holder := map[string]*string{} // by address, of the new endpoints
	for _, field := range fields {
		if s.Pool.Offered[*field] {
			holder[*field] = field
		}
	}
	for role, field := range fields {
		old := before[role]
		if old == "" || holder[*field] != field {
			continue
		}
		other := holder[old] // in a full pool another new endpoint may have drawn it
		if delete(holder, *field); other != nil {
			*other, holder[*field] = *field, other
		}
		*field, holder[old] = old, field
	}
	for id, r := range s.Released().Rows {
		if id == releasedID(c) || !slices.ContainsFunc(slices.Collect(maps.Keys(r.Roles)), func(a string) bool { return holder[a] != nil }) {
			continue
		}
		s.Log.Warn("no other address is free: reusing the address of a deleted cache or node", "was", id, "is", releasedID(c))
		left := maps.Clone(r.Roles)
		maps.DeleteFunc(left, func(address, _ string) bool { return holder[address] != nil })
		if err := putReleased(s.Released(), id, left); err != nil {
			return api.InsufficientCacheClusterCapacityFault.New("An address of %s cannot be reused: %v", id, err)
		}
	}
	return nil
}

func putReleased(t records.Table[records.ReleasedAddresses], id string, roles map[string]string) error {
	if len(roles) == 0 {
		return t.Remove(id)
	}
	return t.Put(id, &records.ReleasedAddresses{Roles: roles})
}

// releaseAddresses reserves the addresses that a cache gives up. is is nil if the cache is being deleted. The write is
// best effort, so that a cache can be deleted from a full disk.
func (s *State) releaseAddresses(was, is *records.Cache) error {
	gone := map[string]string{}
	for _, f := range was.RetiredAddresses {
		gone[f.Address] = ""
	}
	for role, address := range endpointsOf(was) {
		gone[*address] = role
	}
	if is != nil {
		for _, address := range is.Addresses() {
			delete(gone, address)
		}
	}
	if len(gone) == 0 {
		return nil
	}
	for _, other := range s.Caches() { // a node may have passed from a cache cluster to a group, or the other way
		if records.KeyOf(other) != records.KeyOf(was) {
			for _, address := range other.Addresses() {
				delete(gone, address)
			}
		}
	}
	roles := map[string]string{}
	if r := s.Released().Rows[releasedID(was)]; r != nil {
		superseded := slices.Collect(maps.Values(gone))
		for address, role := range r.Roles {
			if roles[address] = role; slices.Contains(superseded, role) {
				roles[address] = ""
			}
		}
	}
	maps.Copy(roles, gone)
	return putReleased(s.Released().BestEffort(), releasedID(was), roles)
}
