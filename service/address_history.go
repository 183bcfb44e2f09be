//go:build linux

// Addresses that caches have released. Clients may keep using one for a long time, so it stays reserved for the name
// that had it, and goes to another name only when no other address is free.

package service

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/cachesrv/cachesrv/service/api"
)

// released is the record of one name, under the ID that releasedID returns.
type released struct {
	Roles map[string]string // by address: what it was used for, as in endpointsOf; "": it is only reserved
}

func releasedID(c *cache) string { return c.kind() + "-" + c.ID }

// endpointsOf returns the fields of a record that hold addresses, by their roles.
func endpointsOf(c *cache) map[string]*string {
	all := map[string]*string{"configuration": &c.Configuration}
	for _, sh := range c.Shards {
		all["primary "+sh.ID], all["reader "+sh.ID] = &sh.Endpoint, &sh.Reader
		for _, n := range sh.Nodes {
			all["node "+n.ID] = &n.Address
		}
	}
	maps.DeleteFunc(all, func(_ string, address *string) bool { return *address == "" })
	return all
}

// addressesInUse are those of all caches on record. s.mu is held.
func (s *Service) addressesInUse() map[string]bool {
	used := map[string]bool{}
	for _, c := range s.caches() {
		for _, address := range c.addresses() {
			used[address] = true
		}
	}
	return used
}

// reclaimAddresses gives the new endpoints of a record the addresses that they had under its name before. Those that
// keep an address of another name take it off that name's record. s.mu is held.
func (s *Service) reclaimAddresses(c *cache) error {
	if len(s.pool.offered) == 0 { // nothing is new
		return nil
	}
	used, fields := s.addressesInUse(), endpointsOf(c)
	before := map[string]string{} // by role
	if r := s.released.rows[releasedID(c)]; r != nil {
		for address, role := range r.Roles {
			if at, err := netip.ParseAddr(address); err == nil && s.pool.all.Contains(at) && !used[address] {
				before[role] = address
			}
		}
	}
	holder := map[string]*string{} // by address, of the new endpoints
	for _, field := range fields {
		if s.pool.offered[*field] {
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
	for id, r := range s.released.rows {
		if id == releasedID(c) || !slices.ContainsFunc(slices.Collect(maps.Keys(r.Roles)), func(a string) bool { return holder[a] != nil }) {
			continue
		}
		s.log.Warn("no other address is free: reusing the address of a deleted cache or node", "was", id, "is", releasedID(c))
		left := maps.Clone(r.Roles)
		maps.DeleteFunc(left, func(address, _ string) bool { return holder[address] != nil })
		if err := s.putReleased(id, left); err != nil {
			return api.InsufficientCacheClusterCapacityFault.New("An address of %s cannot be reused: %v", id, err)
		}
	}
	return nil
}

func (s *Service) putReleased(id string, roles map[string]string) error {
	if len(roles) == 0 {
		return s.released.remove(id)
	}
	return s.released.put(id, &released{roles})
}

// releaseAddresses reserves the addresses that a cache had and is about to give up; is: nil if it is being deleted. A
// failure is only logged, so that a cache can be deleted from a full disk. s.mu is held.
func (s *Service) releaseAddresses(was, is *cache) {
	gone := map[string]string{}
	for _, f := range was.Former {
		gone[f.Address] = ""
	}
	for role, address := range endpointsOf(was) {
		gone[*address] = role
	}
	if is != nil {
		for _, address := range is.addresses() {
			delete(gone, address)
		}
	}
	if len(gone) == 0 {
		return
	}
	for _, other := range s.caches() { // a node may have passed from a cache cluster to a group, or the other way
		if placeOf(other) != placeOf(was) {
			for _, address := range other.addresses() {
				delete(gone, address)
			}
		}
	}
	roles := map[string]string{}
	if r := s.released.rows[releasedID(was)]; r != nil {
		superseded := slices.Collect(maps.Values(gone))
		for address, role := range r.Roles {
			if roles[address] = role; slices.Contains(superseded, role) {
				roles[address] = ""
			}
		}
	}
	maps.Copy(roles, gone)
	if err := s.putReleased(releasedID(was), roles); err != nil {
		s.log.Error("cannot reserve released addresses: they may be assigned to another cache", "cache", was.ID, "error", err)
	}
}
