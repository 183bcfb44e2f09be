package member

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/engine/group"
)

// From any configuration to any other, there are never fewer voters than at both ends, each step changes one vote, and
// the leader is left alone.
func TestStepsToVoters(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		all := make([]group.Member, 9)
		for i := range all {
			all[i] = group.Member{ID: fmt.Sprint("m", i), Host: "h", Port: 1000 + i}
		}
		some := func() []group.Member {
			list := slices.Clone(all)
			r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
			return list[:1+r.IntN(len(list))]
		}
		var servers []raft.Server
		before := some()
		seats := group.Seats(len(before), len(before))
		for i, m := range before {
			s := raft.Server{ID: raft.ServerID(m.ID), Address: raft.ServerAddress(m.ID + "@" + control(&m)), Suffrage: raft.Nonvoter}
			if i < seats {
				s.Suffrage = raft.Voter
			}
			servers = append(servers, s)
		}
		self := before[0].ID
		members := some()
		voters := group.Voters(members, nil, nil, nil)
		least := min(seats, len(voters))
		for steps := 0; ; steps++ {
			s, more := nextStep(servers, members, voters, self)
			if !more {
				break
			}
			if steps > 30 || string(s.id) == self && s.what != raft.AddVoter {
				t.Fatalf("step %d from %v to %v, of which %v vote, led by %s: %v", steps, before, members, voters, self, s)
			}
			servers = after(servers, s)
			if n := len(voting(servers)); n < least {
				t.Fatalf("%d vote between %d and %d", n, seats, len(voters))
			}
		}
		want := slices.Clone(voters)
		if !slices.Contains(want, self) { // it is demoted by the next leader
			want = append(want, self)
		}
		slices.Sort(want)
		if got := voting(servers); !slices.Equal(got, want) {
			t.Fatalf("%v vote instead of %v", got, want)
		}
	}
}

// Members leave one by one while some are unresponsive, and the rest always keep a quorum.
func TestRemovalsKeepAQuorum(t *testing.T) {
	for _, c := range []struct{ voters, silent, leave int }{{5, 2, 2}, {5, 1, 3}, {3, 1, 1}, {5, 0, 4}} {
		var now []string
		for i := range c.voters {
			now = append(now, fmt.Sprint("m", i))
		}
		answers := func(id string) bool { return !slices.Contains([]string{"m0", "m1"}[:c.silent], id) }
		for leave := c.leave; leave > 0; {
			goes := now[len(now)-1]
			s := keepQuorum(step{what: raft.RemoveServer, id: raft.ServerID(goes)}, now, answers)
			if now = slices.DeleteFunc(now, func(id string) bool { return id == string(s.id) }); string(s.id) == goes {
				leave--
			}
			left := 0
			for _, id := range now {
				if answers(id) {
					left++
				}
			}
			if 2*left <= len(now) {
				t.Fatalf("%+v: %d of %v answer", c, left, now)
			}
		}
	}
}

func voting(servers []raft.Server) (ids []string) {
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			ids = append(ids, string(s.ID))
		}
	}
	slices.Sort(ids)
	return ids
}

// after returns the Raft configuration after a step.
func after(servers []raft.Server, s step) []raft.Server {
	at := slices.IndexFunc(servers, func(o raft.Server) bool { return o.ID == s.id })
	switch {
	case s.what == raft.RemoveServer:
		return slices.Delete(slices.Clone(servers), at, at+1)
	case s.what == raft.DemoteVoter:
		servers[at].Suffrage = raft.Nonvoter
		return servers
	case at < 0:
		servers = append(servers, raft.Server{ID: s.id, Suffrage: raft.Nonvoter})
		at = len(servers) - 1
	}
	if servers[at].Address = s.at; s.what == raft.AddVoter {
		servers[at].Suffrage = raft.Voter
	}
	return servers
}
