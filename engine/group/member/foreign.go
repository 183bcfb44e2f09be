// Telling this member's group from another one with the same name and secret, which a reused address may lead to.
//
// Member ids are random, so two Raft logs are those of one group if they have a member in common. A connection to a
// certain member needs no such check. Clusters name their logs instead: see Options.Within.

package member

import (
	"errors"
	"slices"
)

const keyFirstAddress = "first-address"

var errForeignGroup = errors.New("the member at this address belongs to another group with the same name. To join that group, move this member's directory group-PORT away")

// knownIDs returns the members that this member's log names, and this member. It is nil in a cluster, and before the
// member has a log.
func (m *Member) knownIDs() []string {
	a, plain := m.Agreed().(one)
	if !plain {
		return nil
	}
	var ids []string
	for _, s := range m.consensus.servers() {
		ids = append(ids, string(s.ID))
	}
	for _, o := range a.State.Members {
		ids = append(ids, o.ID)
	}
	if ids == nil {
		return nil
	}
	ids = append(ids, m.id)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// disjoint reports whether two lists name members, and none in common.
func disjoint(a, b []string) bool {
	return len(a) > 0 && len(b) > 0 && !slices.ContainsFunc(a, func(id string) bool { return slices.Contains(b, id) })
}

// isOwnGreeting reports whether the sender of a greeting is known to be of this member's group, or this member has
// no log that could tell.
func (m *Member) isOwnGreeting(g *greeting) bool {
	return g.To == m.id || !disjoint(m.knownIDs(), append([]string{g.From}, g.Known...))
}

// isForeignWelcome reports whether the member that has responded to a greeting is of another group. A member of an
// earlier release lists no ids, so it must be known itself, or another member must have referred to it.
func (m *Member) isForeignWelcome(g *greeting, w *welcome, address string) bool {
	if referred := m.referred.Load(); w.ID == "" || w.Known == nil && referred != nil && *referred == address {
		return false
	}
	return disjoint(g.Known, append([]string{w.ID}, w.Known...))
}
