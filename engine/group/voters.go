// Voters: which members vote in Raft.

package group

import (
	"cmp"
	"slices"
)

// Seats returns the number of voters, given the number of members and how many of them respond. It is odd, since one
// more voter would add no fault tolerance.
func Seats(members, answer int) int {
	switch {
	case answer >= 5:
		return 5
	case members >= 3:
		return 3
	}
	return 1
}

// Seats is the largest number of voters that the group has.
func (s *State) Seats() int { return Seats(len(s.Members), len(s.Members)) }

// Voters chooses the voters. In order of importance it avoids members that are down, spreads the voters over zones and
// over hosts, prefers the members in first and those that share a host with most of them, and keeps the current voters
// (now). A member without an address never votes.
//
// Three voters are chosen instead of five if only that lets the quorum survive the loss of any one zone or host.
func Voters(members []Member, first, now, down []string) (ids []string) {
	var list []voter
	answer, firsts := 0, map[string]int{}
	for i := range members {
		v := voter{Member: &members[i]}
		if v.Lost() {
			continue
		}
		v.down, v.first, v.votes = slices.Contains(down, v.ID), slices.Contains(first, v.ID), slices.Contains(now, v.ID)
		if v.first {
			firsts[v.machine()]++
		}
		if !v.down {
			answer++
		}
		list = append(list, v)
	}
	chosen := spread(list, min(Seats(len(list), answer), len(list)), firsts)
	for _, domain := range []func(*Member) string{(*Member).zone, (*Member).machine} {
		if len(chosen) > 3 && !survives(chosen, domain) && survives(chosen[:3], domain) {
			chosen = chosen[:3]
		}
	}
	for _, v := range chosen {
		ids = append(ids, v.ID)
	}
	return ids
}

// voter is a member that could vote.
type voter struct {
	*Member
	down, first, votes bool
}

// spread takes n of a list, best first. firsts counts the preferred members of each host.
func spread(list []voter, n int, firsts map[string]int) (chosen []voter) {
	inZone, onHost := map[string]int{}, map[string]int{}
	for range n {
		best := slices.MinFunc(list, func(a, b voter) int {
			at, bt := a.machine(), b.machine()
			return cmp.Or(prefer(!a.down, !b.down), inZone[a.zone()]-inZone[b.zone()], onHost[at]-onHost[bt],
				prefer(a.first, b.first), firsts[bt]-firsts[at], prefer(a.votes, b.votes))
		})
		chosen = append(chosen, best)
		inZone[best.zone()]++
		onHost[best.machine()]++
		list = slices.DeleteFunc(list, func(v voter) bool { return v.ID == best.ID })
	}
	return chosen
}

// survives reports whether a quorum of the voters is left after the loss of any one failure domain.
func survives(voters []voter, domain func(*Member) string) bool {
	count := map[string]int{}
	for _, v := range voters {
		if count[domain(v.Member)]++; 2*count[domain(v.Member)] > len(voters) {
			return false
		}
	}
	return true
}

// prefer orders true before false.
func prefer(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
