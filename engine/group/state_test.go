// Tests of state.go: random histories must keep the invariants, also across snapshots and replay.

package group

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core/racing"
)

// history makes random changes, most of which are valid for the state.
type history struct {
	r     *rand.Rand
	boots int
}

func (h *history) next(s *State) *Change {
	c := &Change{ID: fmt.Sprint("m", h.r.IntN(6)), Term: s.Term, Proven: h.r.IntN(2) == 0}
	if h.r.IntN(10) == 0 {
		c.Term -= min(c.Term, 1)
	}
	m := s.Find(c.ID)
	if m != nil {
		c.Revision = m.Revision - uint64(h.r.IntN(8)/7)
	}
	switch n := h.r.IntN(20); {
	case m == nil || n < 3:
		h.boots++
		c.Action = Join
		c.Member = Member{ID: c.ID, Boot: fmt.Sprint(h.boots), Host: "h", Port: int(c.ID[1]), Arbiter: c.ID == "m0"}
		if h.r.IntN(10) == 0 {
			c.Member.Port = int("m5"[1])
		}
	case n < 4:
		c.Action = Forget
	case n < 12:
		c.Action = Admit
	case n < 15:
		c.Action = Drop
	case n < 19:
		c.Action, c.Fenced = Promote, s.Level > 0 && h.r.IntN(4) == 0
		for _, o := range s.Members {
			if s.Level > 0 && h.r.IntN(2) == 0 {
				c.Keep = append(c.Keep, o.ID)
			}
			if h.r.IntN(3) == 0 {
				c.Silent = append(c.Silent, o.ID)
			}
		}
	case h.r.IntN(20) == 0:
		c.Action, c.Level = Upgrade, Level
	default:
		c.Action = "unheard of"
	}
	return c
}

// check verifies the invariants of every state, and of each transition.
func check(before, s *State, c *Change) error {
	ids, places := map[string]bool{}, map[string]bool{}
	for _, m := range s.Members {
		if ids[m.ID] || places[m.Address()] {
			return fmt.Errorf("%s at %s is there twice", m.ID, m.Address())
		}
		ids[m.ID], places[m.Address()] = true, true
		if m.InStep && (m.Arbiter || m.ID == s.Primary) {
			return fmt.Errorf("%s is in step", m.ID)
		}
		if old := before.Find(m.ID); m.InStep && c.Action != Admit && (old == nil || !old.InStep && m.ID != before.Primary) {
			return fmt.Errorf("%s is in sync after %s", m.ID, c.Action)
		}
		if m.Revision > s.Version {
			return fmt.Errorf("%s is from the future", m.ID)
		}
		if old := before.Find(m.ID); old != nil && !reflect.DeepEqual(*old, m) && old.Revision == m.Revision {
			return fmt.Errorf("%s has changed, its revision has not", m.ID)
		}
	}
	if p := s.Find(s.Primary); s.Primary != "" && (p == nil || p.Arbiter) {
		return fmt.Errorf("%q is the primary", s.Primary)
	}
	if s.Primary == before.Primary {
		return nil
	}
	if s.Primary == "" {
		if c.Action != Join && c.Action != Forget {
			return fmt.Errorf("%s has left nobody as the primary", c.Action)
		}
		return nil
	}
	if was := before.Find(s.Primary); c.Action != Promote || s.Term != before.Term+1 || before.Primary != "" && !was.InStep && !c.Fenced {
		return fmt.Errorf("%s is the primary of term %d after %s", s.Primary, s.Term, c.Action)
	}
	return nil
}

func TestRandomHistories(t *testing.T) {
	racing.Alone(t)
	promoted := 0
	for seed := range uint64(100) {
		h := &history{r: rand.New(rand.NewPCG(seed, 1))}
		s := &State{}
		var log []*Change
		restored := s // from a snapshot and the entries after it
		for range 1000 {
			c := h.next(s)
			log = append(log, c)
			kept, _ := json.Marshal(s)
			after, err := s.Apply(c)
			if still, _ := json.Marshal(s); string(still) != string(kept) {
				t.Fatalf("seed %d: %s has changed a state that others have", seed, c.Action)
			}
			if err != nil && after != s {
				t.Fatalf("seed %d: %s has failed (%v), and changed something", seed, c.Action, err)
			}
			if wrong := check(s, after, c); wrong != nil {
				t.Fatalf("seed %d, change %d: %v", seed, len(log), wrong)
			}
			if after.Term > s.Term {
				promoted++
			}
			s = after
			if restored, _ = restored.Apply(c); h.r.IntN(50) == 0 {
				snapshot, err := json.Marshal(restored)
				restored = &State{}
				if err != nil || json.Unmarshal(snapshot, restored) != nil {
					t.Fatal(err)
				}
			}
		}
		replayed := &State{}
		for _, c := range log {
			replayed, _ = replayed.Apply(c)
		}
		if !reflect.DeepEqual(replayed, s) || !reflect.DeepEqual(restored, s) {
			t.Fatalf("seed %d: replayed\n%+v\nfrom snapshots\n%+v\ninstead of\n%+v", seed, replayed, restored, s)
		}
	}
	if promoted < 300 {
		t.Errorf("only %d promotions: the histories try little", promoted)
	}
}

func TestManySilentServersAreTheNetworksFault(t *testing.T) {
	s := &State{}
	for i, id := range []string{"a", "b", "c", "arbiter"} {
		s, _ = s.Apply(&Change{Action: Join, Member: Member{ID: id, Boot: "1", Host: id, Port: 1 + i, Arbiter: id == "arbiter"}})
	}
	for _, c := range []*Change{{Action: Promote, ID: "a", Revision: 1}, {Action: Admit, ID: "b", Term: 1, Revision: 2}} {
		var err error
		if s, err = s.Apply(c); err != nil {
			t.Fatal(err)
		}
	}
	promote := Change{Action: Promote, ID: "b", Term: 1, Revision: s.Find("b").Revision, Silent: []string{"a", "c", "arbiter"}}
	if _, err := s.Apply(&promote); !errors.Is(err, ErrManySilent) {
		t.Errorf("two of three silent: %v", err)
	}
	promote.Proven = true
	if _, err := s.Apply(&promote); err != nil {
		t.Errorf("but the primary has ended: %v", err)
	}
	promote.Proven, promote.Silent = false, []string{"a", "arbiter"}
	if _, err := s.Apply(&promote); err != nil {
		t.Errorf("one of three silent: %v", err)
	}
}

func TestVotersAreAnOddNumber(t *testing.T) {
	s := &State{}
	for i, want := range []int{1, 1, 3, 3, 5, 5, 5} {
		s, _ = s.Apply(&Change{Action: Join, Member: Member{ID: fmt.Sprint(i), Host: "h", Port: 1 + i}})
		if got := len(Voters(s.Members, nil, nil, nil)); got != want || s.Seats() != want {
			t.Errorf("%d of %d members vote instead of %d", got, i+1, want)
		}
	}
}

// Members are named by their host and a number. Capitals mark the preferred voters.
func TestVoters(t *testing.T) {
	for _, c := range []struct{ members, now, down, want string }{
		{"a1 a2 a3 b1 b2 c1 c2", "", "", "a1 b1 c1 a2 b2"},                 // spread over hosts
		{"a1 a2 a3 b1 b2 c1 c2", "a3 b2 c2 c1 a1", "", "a3 b2 c2 a1 c1"},   // the current voters are kept
		{"a1 a2 a3 b1 b2 c1 c2", "a3 b2 c2 c1 a1", "b2", "a3 b1 c2 a1 c1"}, // one is down, and its host has another member
		{"a1 b1 c1 d1 e1 f1", "a1 b1 c1 d1 e1", "a1", "b1 c1 d1 e1 f1"},    // the sixth replaces it
		{"a1 b1 c1 d1 e1 f1", "b1 c1 d1 e1 f1", "", "b1 c1 d1 e1 f1"},      // and stays a voter
		{"a1 b1 c1 d1 e1", "a1 b1 c1 d1 e1", "b1 c1", "a1 d1 e1"},          // three voters tolerate one more failure
		{"a1 b1 c1", "a1 b1 c1", "b1", "a1 c1 b1"},                         // there is no alternative
		{"a1 b1", "b1", "", "b1"},
		{"A1 b1", "b1", "", "A1"},
		{"a1 b1 c1 D1 E1 F1", "a1 b1 c1 D1 E1", "", "a1 b1 D1 E1 F1"}, // the loss of all replicas leaves three
		{"A1 B1 c1 d1", "B1 c1 d1", "", "A1 B1 c1"},
		{"A1 b1 C1 a2 B2 c2", "a2 b1 c2 A1 C1", "", "A1 B2 C1 a2 b1"},
		{"a1 a2 A3 b1 B2 B3", "a1 a2 A3 b1 B2", "", "A3 a1 B2 B3 b1"}, // of two hosts, the one with most primaries has the quorum
		{"A1 A2 A3 b1 b2 b3", "A1 A2 b1 b2 b3", "", "A1 A2 A3 b1 b2"},
		{"A1 A2 A3 b1 b2 b3", "A1 A2 A3 b1 b2", "A1 A2 A3", "b1 b2 b3"},
	} {
		var members []Member
		var first []string
		for _, id := range strings.Fields(c.members) {
			members = append(members, Member{ID: id, Host: id, Machine: strings.ToLower(id[:1]), Port: 1})
			if id != strings.ToLower(id) {
				first = append(first, id)
			}
		}
		got, want := Voters(members, first, strings.Fields(c.now), strings.Fields(c.down)), strings.Fields(c.want)
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("of %s, with %s voting and %s down, %v vote instead of %s", c.members, c.now, c.down, got, c.want)
		}
		if again := Voters(members, first, got, strings.Fields(c.down)); !slices.Equal(slices.Sorted(slices.Values(again)), slices.Sorted(slices.Values(got))) {
			t.Errorf("%v are to vote, and then %v", got, again)
		}
	}
}

// TestVotersSurviveTheLossOfAZone: members are named by their zone and a number, and each has a host of its own.
func TestVotersSurviveTheLossOfAZone(t *testing.T) {
	for _, c := range []struct{ members, now, want string }{
		{"a1 a2 a3 b1 b2 b3 c1 c2 c3", "a1 a2 a3 b1 c1", "a1 a2 b1 b2 c1"},
		{"a1 a2 a3 b1 c1", "a1 a2 a3 b1 c1", "a1 b1 c1"}, // any five would have their quorum in zone a
		{"a1 a2 b1 c1", "a1 a2 b1", "a1 b1 c1"},
		{"a1 a2 a3 b1 b2", "", "a1 a2 a3 b1 b2"}, // nothing survives the loss of one zone of two
	} {
		var members []Member
		for _, id := range strings.Fields(c.members) {
			members = append(members, Member{ID: id, Host: id, Zone: id[:1], Port: 1})
		}
		got := Voters(members, nil, strings.Fields(c.now), nil)
		if slices.Sort(got); strings.Join(got, " ") != c.want {
			t.Errorf("of %s, with %s voting, %v vote instead of %s", c.members, c.now, got, c.want)
		}
	}
}

// A Memcached server cannot replicate a Redis server. Arbiters vote for both.
func TestAGroupIsOfOneEngine(t *testing.T) {
	join := func(s *State, id, engine string, port int) (*State, error) {
		return s.Apply(&Change{Action: Join, Member: Member{ID: id, Boot: "1", Host: "h", Port: port, Engine: engine, Arbiter: engine == ""}})
	}
	s := &State{}
	for i, engine := range []string{"redis", "", "redis"} {
		next, err := join(s, fmt.Sprint(i), engine, i)
		if err != nil {
			t.Fatal(err)
		}
		s = next
	}
	if got, err := join(s, "3", "memcached", 3); err == nil || got != s {
		t.Errorf("a memcached is in a group of redis: %v", err)
	}
}
