package group

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// decide repeats the claims until the election has waited as long as it ever does.
func decide(s *State, seen *Sighting, claims ...Claim) (out Outcome, after time.Duration) {
	e := &Election{}
	for ; after <= 2*awaitBest; after += awaitEqual {
		for _, c := range claims {
			c.Term, c.Revision = s.Term, s.Find(c.ID).Revision
			e.Claim(after, c)
		}
		if out = e.Decide(after, s, seen); out != (Outcome{}) {
			break
		}
	}
	return out, after
}

// at is the claim of a server that has a history up to an offset.
func at(id, history string, offset uint64, change ...func(*Claim)) Claim {
	c := Claim{ID: id, HasData: true, Offset: offset, Priority: 100, Position: &Position{History: history, Offset: offset}}
	for _, f := range change {
		f(&c)
	}
	return c
}

func TestElection(t *testing.T) {
	var (
		sync    = func(c *Claim) { c.Sync = true }
		passive = func(c *Claim) { c.Passive = true }
		unfit   = func(c *Claim) { c.Unfit = true }
		never   = func(c *Claim) { c.Priority = 0 }
		first   = func(c *Claim) { c.Priority = 1 }
		durable = func(c *Claim) { c.Durable = true }
		force   = func(c *Claim) { c.Force = true }
		empty   = func(c *Claim) { c.HasData = false }
		forked  = func(c *Claim) { c.Position.Forks = []Fork{{"h", 10}} }
		warming = func(c *Claim) { c.Rank = Warming }
		ill     = func(c *Claim) { c.Rank = Impaired }
		met     = &Sighting{Boot: "p"}
		late    = &Sighting{Stop: &Stop{Term: 2, Boot: "p", Position: Position{History: "h", Offset: 20}}}
		stopped = &Sighting{Boot: "p", Stop: &Stop{Term: 3, Position: Position{History: "h", Offset: 20}}}
	)
	for _, c := range []struct {
		name      string
		restarted bool   // the primary p has
		inSync    string // of the replicas a and b
		seen      *Sighting
		claims    []Claim
		want      string // the id, "await id" or "blocked"
		keep      string
	}{
		{"most data wins over priority", false, "a b", nil, []Claim{at("a", "h", 10, first), at("b", "h", 20)}, "b", "a"},
		{"priority decides between equals", false, "a b", nil, []Claim{at("a", "h", 20), at("b", "h", 20, first)}, "b", "a"},
		{"priority 0", false, "a b", nil, []Claim{at("a", "h", 10), at("b", "h", 20, never)}, "a", ""},
		{"a stopping replica", false, "a b", nil, []Claim{at("a", "h", 20, unfit), at("b", "h", 20)}, "b", ""},
		{"indexes decide before priority", false, "a b", nil, []Claim{at("a", "h", 20, first, warming), at("b", "h", 20)}, "b", "a"},
		{"but not before data", false, "a b", nil, []Claim{at("a", "h", 20, warming), at("b", "h", 10)}, "a", "b"},
		{"an impaired replica loses to an in-sync one with less", false, "a b", nil, []Claim{at("a", "h", 20, ill), at("b", "h", 10)}, "b", ""},
		{"also in sync mode", false, "a b", nil, []Claim{at("a", "h", 20, ill, sync), at("b", "h", 10, sync)}, "b", ""},
		{"and to an out-of-sync one with as much", false, "a", nil, []Claim{at("a", "h", 20, ill, sync), at("b", "h", 20, sync)}, "b", "a"},
		{"but not to one that may lack acknowledged writes", false, "a", nil, []Claim{at("a", "h", 20, ill, sync), at("b", "h", 10, sync)}, "a", ""},
		{"it is better than none", false, "a b", nil, []Claim{at("a", "h", 20, ill), at("b", "h", 20, unfit)}, "a", ""},
		{"a restarted primary with more is not passed over", true, "a", nil, []Claim{at("p", "h", 20, ill), at("a", "h", 10)}, "p", "a"},
		{"no candidate", false, "a", nil, []Claim{at("a", "h", 20, unfit)}, "blocked", ""},
		{"a replica with more has not claimed yet", false, "a b", nil, []Claim{at("a", "h", 10), at("b", "h", 20, passive)}, "await b", ""},
		{"an out-of-sync replica has more", false, "a", nil, []Claim{at("a", "h", 10), at("b", "h", 20)}, "b", "a"},
		{"only an out-of-sync replica", false, "", met, []Claim{at("a", "h", 10)}, "a", ""},
		{"the same in sync mode", false, "", met, []Claim{at("a", "h", 10, sync), at("b", "h", 10, sync)}, "blocked", ""},
		{"the same, forced", false, "", nil, []Claim{at("a", "h", 10, sync, force), at("b", "h", 20, sync)}, "a", ""},
		{"the primary was not seen since a cold start", false, "", nil, []Claim{at("a", "h", 10)}, "blocked", ""},
		{"only its next process was", false, "", &Sighting{Boot: "p2"}, []Claim{at("a", "h", 10)}, "blocked", ""},
		{"the primary was stopped with more", false, "a", stopped, []Claim{at("a", "h", 10)}, "blocked", ""},
		{"it was stopped before its promotion was committed", false, "", late, []Claim{at("a", "h", 10)}, "blocked", ""},
		{"the primary was stopped with as much", false, "", stopped, []Claim{at("a", "h", 20)}, "a", ""},
		{"the primary has loaded an old snapshot", true, "", nil, []Claim{at("p", "h", 5), at("a", "h", 10)}, "a", ""},
		{"one from before there were replicas", true, "", nil, []Claim{at("p", "", 0), at("a", "h", 10)}, "a", ""},
		{"the primary has more, and is stopping again", true, "", nil, []Claim{at("p", "h", 20, unfit), at("a", "h", 10)}, "blocked", ""},
		{"the primary has come back empty", true, "", nil, []Claim{at("p", "", 0, empty), at("a", "h", 10)}, "a", ""},
		{"the primary has everything", true, "", nil, []Claim{at("p", "h", 10), at("a", "h", 10)}, "p", ""},
		{"a later history wins over a longer one", true, "", nil, []Claim{at("p", "i", 15, forked), at("b", "h", 90)}, "p", ""},
		{"sync mode waits for an in-sync replica", true, "a", nil, []Claim{at("p", "h", 5, sync), at("b", "h", 5, sync)}, "blocked", ""},
		{"unless the primary's log is durable", true, "a", nil, []Claim{at("p", "h", 5, sync, durable)}, "p", ""},
		{"or no other copy exists", true, "", nil, []Claim{at("p", "h", 5, sync), at("a", "h", 7, sync), at("b", "h", 6, sync)}, "a", ""},
	} {
		s := &State{Term: 3, Level: Level, Primary: "p"}
		if c.restarted {
			s.Primary, s.Last = "", "p"
		}
		for i, id := range []string{"p", "a", "b"} {
			s.Members = append(s.Members, Member{ID: id, Boot: id, Port: 1 + i, Revision: uint64(1 + i), InStep: strings.Contains(c.inSync, id), Synced: 3})
		}
		if !s.Members[2].InStep {
			s.Members[2].Synced = 2
		}
		out, _ := decide(s, c.seen, c.claims...)
		got, keep := "", []string(nil)
		switch {
		case out.Change != nil:
			got, keep = out.Change.ID, out.Change.Keep
			if _, err := s.Apply(out.Change); err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
		case out.Await != "":
			got = "await " + out.Await
		case out.Blocked != "":
			got = "blocked"
		}
		if got != c.want || !slices.Equal(keep, strings.Fields(c.keep)) {
			t.Errorf("%s: got %q keeping %v (%s), want %q keeping [%s]", c.name, got, keep, out.Blocked, c.want, c.keep)
		}
	}
}

func TestAnElectionWaitsForServersThatMayHaveMore(t *testing.T) {
	s := &State{Term: 3, Level: Level, Last: "p", Members: []Member{{ID: "p", Port: 1, Synced: 3}, {ID: "a", Port: 2, Synced: 3, InStep: true}}}
	if out, after := decide(s, nil, at("p", "h", 5)); out.Change == nil || after < awaitBest {
		t.Errorf("%+v after %v, with an in-sync replica missing", out, after)
	}
	if out, after := decide(s, nil, at("p", "h", 5), at("a", "h", 5)); out.Change == nil || after != 0 {
		t.Errorf("%+v after %v, with every server present", out, after)
	}
}

func TestAnElectionWaitsForAPrimaryThatHasRestarted(t *testing.T) {
	s := &State{Term: 3, Level: Level, Primary: "p", Members: []Member{{ID: "p", Boot: "old", Port: 1, Synced: 3}, {ID: "a", Port: 2, Synced: 3, InStep: true}}}
	for _, c := range []struct {
		boot        string
		sync, waits bool
	}{{"old", false, false}, {"new", false, true}, {"new", true, false}} {
		out, after := decide(s, &Sighting{Boot: c.boot}, at("a", "h", 5, func(claim *Claim) { claim.Sync = c.sync }))
		if out.Change == nil || (after > 0) != c.waits || after > awaitJoin+awaitEqual {
			t.Errorf("%+v: %+v after %v", c, out, after)
		}
	}
}

func TestTheWaitStartsWhenAnElectionIsNoLongerBlocked(t *testing.T) {
	s := &State{Term: 3, Level: Level, Last: "p", Members: []Member{{ID: "p", Port: 1, Synced: 3}, {ID: "a", Port: 2, Synced: 3}, {ID: "b", Port: 3, Synced: 3}}}
	e, term := &Election{}, func(c *Claim) { c.Term = 3 }
	for now := time.Duration(0); now <= time.Minute; now += time.Second {
		if e.Claim(now, at("a", "h", 10, term)); e.Decide(now, s, nil).Blocked == "" {
			t.Fatal("the election does not wait for a primary that it has not seen")
		}
	}
	e.Claim(time.Minute, at("p", "h", 5, term))
	if out := e.Decide(time.Minute, s, nil); out != (Outcome{}) {
		t.Errorf("%+v, without waiting for the third server", out)
	}
}

// The founder is the first primary though another server has more data, which may be of any age.
func TestTheFounderIsTheFirstPrimary(t *testing.T) {
	s := &State{Members: []Member{{ID: "arbiter", Arbiter: true}, {ID: "founder", Port: 1, Revision: 1}, {ID: "another", Port: 2, Revision: 2}}}
	if out, _ := decide(s, nil, at("another", "h", 100)); out.Change != nil {
		t.Errorf("%s is chosen", out.Change.ID)
	}
	if out, _ := decide(s, nil, at("another", "h", 100), Claim{ID: "founder"}); out.Change == nil || out.Change.ID != "founder" {
		t.Errorf("%+v", out)
	}
}

func TestPositionContains(t *testing.T) {
	old, next := &Position{History: "h", Offset: 10}, &Position{History: "i", Offset: 15, Forks: []Fork{{"h", 10}}}
	for _, c := range []struct {
		p, o *Position
		want bool
	}{
		{next, old, true},
		{old, next, false},
		{next, &Position{History: "h", Offset: 11}, false},
		{old, &Position{History: "i", Offset: 10, Forks: []Fork{{"h", 10}}}, true}, // promoted, and nothing written since
		{next, &Position{History: "j", Offset: 12, Forks: []Fork{{"h", 10}}}, false},
		{&Position{}, &Position{}, false},
		{nil, old, false},
	} {
		if got := c.p.Contains(c.o); got != c.want {
			t.Errorf("%+v contains %+v: %t", c.p, c.o, got)
		}
	}
}
