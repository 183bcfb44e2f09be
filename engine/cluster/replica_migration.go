// Replica migration: moving a spare replica to a primary that has none.

package cluster

import "slices"

// Volunteer returns the primary to which replica id should migrate, or "". That is the first primary with slots and no
// reachable replica. Only one replica migrates: the one with the lowest ID in the shards with the most replicas. keep
// is the number of replicas that its own primary must retain. Unless it is 0, one of them must be in sync: the others
// may lack writes that only this replica has.
func (s *State) Volunteer(id string, keep int) (peer string) {
	own, _ := s.Find(id)
	if own == nil || own.Leads(id) {
		return ""
	}
	most, first := keep, ""
	for _, sh := range s.Shards {
		lead := sh.Lead()
		if sh.Empty() || lead == nil {
			continue
		}
		if s.IsDown(lead.ID) {
			return "" // a failover or a network partition may be in progress, so replicas stay where they are
		}
		has := s.replicas(sh)
		if len(has) == 0 && peer == "" {
			peer = lead.ID
		}
		for _, r := range has {
			if keep > 0 && !s.hasOtherInSync(sh, r) {
				continue
			}
			if len(has) > most || len(has) == most && first != "" && r < first {
				most, first = len(has), r
			}
		}
	}
	if first != id {
		return ""
	}
	return peer
}

// replicas returns the IDs of a shard's reachable replicas.
func (s *State) replicas(sh *Shard) (ids []string) {
	for _, m := range sh.Group.Members {
		if !sh.Leads(m.ID) && !s.IsDown(m.ID) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// hasOtherInSync reports whether a shard has a reachable in-sync replica other than id.
func (s *State) hasOtherInSync(sh *Shard, id string) bool {
	return slices.ContainsFunc(s.replicas(sh), func(other string) bool { return other != id && sh.Group.Find(other).InStep })
}
