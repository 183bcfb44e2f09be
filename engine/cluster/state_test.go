// Tests of the state machine: scenarios, and invariants under random histories.

package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/group"
)

func join(id string, port int, boot string) *Change {
	return &Change{Change: group.Change{Action: group.Join, ID: id, Member: group.Member{ID: id, Boot: boot, Host: "h", Port: port}}, Back: true}
}

// owner returns the shard that owns a slot, or nil.
func owner(s *State, slot int) *Shard {
	for _, sh := range s.Shards {
		if sh.Slots.Has(slot) {
			return sh
		}
	}
	return nil
}

// promote returns the change that makes a node the primary of its shard.
func promote(s *State, id string) *Change {
	sh, m := s.Find(id)
	if m == nil {
		return &Change{Change: group.Change{Action: group.Promote, ID: id}}
	}
	return &Change{Change: group.Change{Action: group.Promote, ID: id, Term: sh.Group.Term, Revision: m.Revision, Proven: true}}
}

func about(action group.Action, id, peer string, slots ...Range) *Change {
	return &Change{Change: group.Change{Action: action, ID: id}, Peer: peer, Slots: slots}
}

// history applies changes that must all succeed.
func history(t *testing.T, s *State, changes ...*Change) *State {
	t.Helper()
	for _, c := range changes {
		n, err := s.Apply(c)
		if err != nil {
			t.Fatalf("%s of %s: %v", c.Action, c.ID, err)
		}
		s = n
	}
	return s
}

// three returns a cluster of primaries a, b and c with a third of the slots each, and r, an in-sync replica of a.
func three(t *testing.T) *State {
	s := &State{}
	for i, id := range []string{"a", "b", "c", "r"} {
		s = history(t, s, join(id, 1+i, "1"))
		s = history(t, s, promote(s, id))
	}
	s = history(t, s, about(AddSlots, "a", "", Range{0, 5000}), about(AddSlots, "b", "", Range{5001, 10000}), about(AddSlots, "c", "", Range{10001, 16383}),
		about(Replicate, "r", "a"))
	sh, r := s.Find("r")
	return history(t, s, &Change{Change: group.Change{Action: group.Admit, ID: "r", Term: sh.Group.Term, Revision: r.Revision}})
}

func TestReplicasFollowAndTakeOver(t *testing.T) {
	s := three(t)
	if sh, _ := s.Find("r"); sh.Leads("r") || !sh.Leads("a") || len(s.Shards) != 3 {
		t.Fatalf("%+v", s)
	}
	s = history(t, s, promote(s, "r"))
	if sh := owner(s, 17); !sh.Leads("r") || sh.Group.Term != s.Epoch {
		t.Errorf("slot 17 belongs to %+v at epoch %d", sh, s.Epoch)
	}
}

func TestReplicateWithoutAPeer(t *testing.T) {
	s := three(t)
	s = history(t, s, about(Replicate, "r", ""))
	if sh, _ := s.Find("r"); !sh.Leads("r") || !sh.Empty() || len(s.Shards) != 4 || !owner(s, 17).Leads("a") {
		t.Fatalf("%+v", s)
	}
	for _, id := range []string{"r", "a"} {
		if _, err := s.Apply(about(Replicate, id, "")); !errors.Is(err, ErrSo) {
			t.Errorf("of primary %s: %v", id, err)
		}
	}
}

// When an empty primary becomes a replica, its replicas move with it, even one that is down.
func TestReplicasMoveWithAnEmptyPrimary(t *testing.T) {
	s := three(t)
	s = history(t, s, about(Down, "r", ""), about(SetSlot, "b", "", Range{0, 4999}))
	if sh, _ := s.Find("a"); sh.Heir != "" {
		t.Errorf("%+v has a slot", sh)
	}
	s = history(t, s, about(SetSlot, "b", "", Range{5000, 5000}))
	sh, _ := s.Find("b")
	if a, _ := s.Find("a"); a.Heir != sh.ID || a.Emptied != s.Version {
		t.Errorf("%+v does not say who has its last slot", a)
	}
	s = history(t, s, about(Replicate, "a", "b"))
	sh, _ = s.Find("b")
	if len(s.Shards) != 2 || !sh.Leads("b") || sh.Group.Find("a") == nil || sh.Group.Find("r") == nil || !s.IsDown("r") {
		t.Errorf("%+v", s)
	}
}

// A spare replica migrates to a primary that has none.
func TestVolunteer(t *testing.T) {
	s := three(t)
	volunteers := func(keep int) (list []string) {
		for _, m := range s.Members() {
			if peer := s.Volunteer(m.ID, keep); peer != "" {
				list = append(list, m.ID+" to "+peer)
			}
		}
		return list
	}
	check := func(keep int, want ...string) {
		t.Helper()
		if got := volunteers(keep); !slices.Equal(got, want) {
			t.Errorf("%v instead of %v", got, want)
		}
	}
	check(1)
	check(0, "r to b")
	for i, id := range []string{"u", "q"} {
		s = history(t, s, join(id, 10+i, "1"))
		s = history(t, s, promote(s, id))
		s = history(t, s, about(Replicate, id, "a"))
	}
	check(1, "q to b")
	check(3)
	s = history(t, s, about(Down, "q", ""))
	check(1, "u to b") // r is the only one in sync
	sh, u := s.Find("u")
	s = history(t, s, &Change{Change: group.Change{Action: group.Admit, ID: "u", Term: sh.Group.Term, Revision: u.Revision}})
	check(1, "r to b")
	s = history(t, s, about(Down, "c", ""))
	check(1)
	s = history(t, s, about(Up, "c", ""), about(Replicate, "r", "b"))
	late := about(Replicate, "u", "b")
	late.Needed = true
	if _, err := s.Apply(late); !errors.Is(err, ErrSo) {
		t.Errorf("a second replica comes: %v", err)
	}
	check(0, "r to c") // and not u: the lower id decides
}

func TestMoves(t *testing.T) {
	s := three(t)
	move := func(id, from, to string, r Range) *Change {
		return &Change{Change: group.Change{Action: MoveCreate}, Move: &Move{ID: id, Slots: Ranges{r}, Source: from, Target: to}}
	}
	refused := func(want error, c *Change) {
		t.Helper()
		if _, err := s.Apply(c); err == nil || err.Error() != want.Error() {
			t.Errorf("%s: %v instead of %v", c.Action, err, want)
		}
	}
	refused(errMoveOwner, move("m", "a", "b", Range{5000, 5001}))
	refused(errMoveTarget, move("m", "a", "r", Range{0, 1}))
	refused(errMoveNone, move("m", "a", "b", Range{1, 0}))
	s = history(t, s, move("m", "a", "b", Range{0, 99}))
	refused(errMoveKnown, move("m", "a", "b", Range{200, 299}))
	refused(errMoveBusy, move("n", "a", "c", Range{99, 100}))
	refused(errBusySlot, about(SetSlot, "c", "", Range{50, 50}))
	refused(errBusySlot, about(DelSlots, "", "", Range{50, 50}))
	refused(errBusySlot, about(Migrate, "a", "c", Range{50, 50}))
	done := history(t, s, about(MoveHandover, "m", ""))
	if o := owner(done, 99); !o.Leads("b") || !owner(done, 100).Leads("a") || done.Busy(99) {
		t.Errorf("after the handover slot 99 belongs to %+v", o)
	}
	over := history(t, s, promote(s, "r"))
	if m := over.Move("m"); m.State != Failed || m.Reason == "" || !owner(over, 99).Leads("r") {
		t.Errorf("after a failover of the source the move is %+v", m)
	}
	if _, err := over.Apply(about(MoveHandover, "m", "")); err == nil {
		t.Error("a handover after a failover of the source")
	}
}

func TestForgottenNodesCannotRejoin(t *testing.T) {
	s := three(t)
	if _, err := s.Apply(about(group.Forget, "b", "")); err == nil || err.Error() != errLiveOwner.Error() {
		t.Errorf("a live node with slots was forgotten: %v", err)
	}
	s = history(t, s, about(Down, "b", ""), about(group.Forget, "b", ""))
	if owner(s, 6000) != nil || len(s.Shards) != 2 {
		t.Errorf("its slots are served by %+v", owner(s, 6000))
	}
	again := join("b", 1, "2")
	again.Back = false
	if _, err := s.Apply(again); err != ErrGone { //nolint:errorlint // it is that one
		t.Errorf("it comes back: %v", err)
	}
	history(t, s, join("b", 1, "2"))
}

// A node that takes another node's address does not remove that node, which may return at a new address.
func TestNodesSwapAddresses(t *testing.T) {
	s := history(t, three(t), join("a", 2, "2"))
	sh, b := s.Find("b")
	if sh == nil || sh != owner(s, 6000) || !b.Lost() || !s.IsDown("b") || sh.Group.Primary != "" {
		t.Fatalf("the node that was there is %+v", b)
	}
	s = history(t, s, join("b", 3, "2"), join("c", 1, "2"))
	for id, slot := range map[string]int{"a": 1, "b": 6000, "c": 16383} {
		if sh, m := s.Find(id); sh != owner(s, slot) || m.Lost() || s.IsDown(id) {
			t.Errorf("%s is %+v", id, m)
		}
	}
}

// A replica whose address was taken counts neither as unresponsive nor as a voter.
func TestALostReplicaIsNotWaitedFor(t *testing.T) {
	s := history(t, three(t), join("n", 4, "1"))
	s = history(t, s, promote(s, "n"))
	s = history(t, s, about(Replicate, "n", "a"))
	sh, n := s.Find("n")
	s = history(t, s, &Change{Change: group.Change{Action: group.Admit, ID: "n", Term: sh.Group.Term, Revision: n.Revision}})
	if _, r := s.Find("r"); !r.Lost() {
		t.Fatalf("the replica that was there is %+v", r)
	}
	c := promote(s, "n")
	c.Proven, c.Silent = false, []string{"a", "r"} // the primary's machine is gone
	history(t, s, c)
	if got := group.Voters(s.Members(), nil, []string{"a", "r"}, s.Down); slices.Contains(got, "r") || len(got) != 3 {
		t.Errorf("%v vote", got)
	}
}

// TestRandomHistories applies random changes and checks the invariants after each.
func TestRandomHistories(t *testing.T) {
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := &State{}
		for step := range 300 {
			c := some(r, s)
			n, err := s.Apply(c)
			text, _ := json.Marshal(c)
			if err != nil && n != s {
				t.Fatalf("seed %d, step %d: %s failed and changed something", seed, step, text)
			}
			if what := wrong(s, n); what != "" {
				t.Fatalf("seed %d, step %d: after %s %s", seed, step, text, what)
			}
			s = n
		}
		text, err := json.Marshal(s)
		back := &State{}
		if err != nil || json.Unmarshal(text, back) != nil {
			t.Fatal(err)
		}
		if again, _ := json.Marshal(back); string(again) != string(text) {
			t.Fatalf("seed %d: a snapshot reads back as\n%s instead of\n%s", seed, again, text)
		}
	}
}

func some(r *rand.Rand, s *State) *Change {
	node := func() string { return string(rune('a' + r.IntN(8))) }
	first := r.IntN(core.SlotCount)
	slots := Range{first, min(first+r.IntN(3000), core.SlotCount-1)}
	id := node()
	sh, m := s.Find(id)
	own := group.Change{ID: id}
	if m != nil && r.IntN(8) > 0 {
		own.Term, own.Revision, own.Proven = sh.Group.Term, m.Revision, true
	}
	switch r.IntN(14) {
	case 0:
		c := join(id, 1+int(id[0])%7, fmt.Sprint(r.IntN(3)))
		c.Back = r.IntN(2) == 0
		c.Slots = Ranges{slots}
		return c
	case 1, 2:
		own.Action = group.Promote
		return &Change{Change: own}
	case 3:
		own.Action = group.Admit
		return &Change{Change: own}
	case 4:
		own.Action = []group.Action{group.Drop, group.Forget, Down, Up}[r.IntN(4)]
		return &Change{Change: own}
	case 5:
		return about(Replicate, id, []string{node(), ""}[r.IntN(2)])
	case 6:
		return about(AddSlots, id, "", slots)
	case 7:
		return about(DelSlots, id, "", Range{first, first})
	case 8:
		return about(SetSlot, id, "", slots)
	case 9:
		return about([]group.Action{Import, Migrate, Stable}[r.IntN(3)], id, node(), Range{first, first})
	case 10, 11:
		if sh != nil && !sh.Empty() {
			all := RangesOf(&sh.Slots)
			slots = all[r.IntN(len(all))]
		}
		return &Change{Change: group.Change{Action: MoveCreate}, Move: &Move{ID: fmt.Sprint(r.IntN(50)), Slots: Ranges{slots}, Source: id, Target: node()}}
	case 12:
		return &Change{Change: group.Change{Action: Together}, Steps: []Change{*about(DelSlots, "", "", Range{first, first}), *about(AddSlots, id, "", Range{first, first})}}
	}
	if len(s.Moves) > 0 {
		return about([]group.Action{MoveHandover, MoveFail}[r.IntN(2)], s.Moves[r.IntN(len(s.Moves))].ID, "")
	}
	return about(Up, id, "")
}

// wrong returns the invariant that is violated, or "".
func wrong(before, s *State) string {
	var served core.Slots
	ids, addresses, terms := map[string]bool{}, map[string]bool{}, map[uint64]bool{}
	for _, sh := range s.Shards {
		if slot := firstCommon(&served, &sh.Slots); slot >= 0 {
			return fmt.Sprintf("slot %d has two owners", slot)
		}
		addAll(&served, &sh.Slots)
		if slot := firstCommon(&sh.Strays, &sh.Slots); slot >= 0 {
			return fmt.Sprintf("slot %d is its shard's own, and strays are there", slot)
		}
		if len(sh.Group.Members) == 0 {
			return "there is a shard of nobody"
		}
		for _, m := range sh.Group.Members {
			if ids[m.ID] || addresses[m.Address()] {
				return "a node, or its address, is there twice"
			}
			ids[m.ID], addresses[m.Address()] = true, !m.Lost()
		}
		if p := sh.Group.Primary; p != "" && sh.Group.Find(p) == nil {
			return "a primary is no member of its shard"
		}
		if term := sh.Group.Term; term > s.Epoch || term > 0 && terms[term] {
			return fmt.Sprintf("term %d is there twice, or after epoch %d", term, s.Epoch)
		}
		terms[sh.Group.Term] = true
		if old := before.Shard(sh.ID); old != nil && old.Group.Primary != sh.Group.Primary && sh.Group.Primary != "" && old.Group.Term == sh.Group.Term {
			return "a shard has another primary in the same term"
		}
	}
	for _, o := range s.Open {
		if s.Shard(o.Shard) == nil || s.Shard(o.Peer) == nil || s.Busy(o.Slot) {
			return "an opening leads nowhere, or into a move"
		}
	}
	for i, m := range s.Moves {
		from, _ := s.Find(m.Source)
		if m.State == Moving {
			if set := m.Slots.Set(); from == nil || union(&from.Slots, &set) != from.Slots || from.Group.Primary != m.Source {
				return "the source of a move does not serve its slots"
			}
		}
		if old := before.Move(m.ID); old != nil && old.State != Moving && slices.ContainsFunc(before.Moves, func(o Move) bool { return reflect.DeepEqual(o, *old) }) && old.State != m.State {
			return fmt.Sprintf("move %d was over and is not", i)
		}
	}
	if s.Version < before.Version || s.Epoch < before.Epoch {
		return "time runs backwards"
	}
	return ""
}

func TestRangesOf(t *testing.T) {
	r := rand.New(rand.NewPCG(4, 4))
	for range 200 {
		var s core.Slots
		var want Ranges
		for slot := r.IntN(3); slot < core.SlotCount; slot += 2 + r.IntN(300) {
			first := slot
			slot = min(slot+r.IntN(1+r.IntN(200)), core.SlotCount-1)
			s.Add(first, slot)
			want = append(want, Range{first, slot})
		}
		if got := RangesOf(&s); !slices.Equal(got, want) || got.Set() != s {
			t.Fatalf("%v instead of %v", got, want)
		}
	}
}

// Assigning or unassigning a slot keeps the importing marks of other shards, which may hold keys.
func TestImportingMarksSurviveReassignment(t *testing.T) {
	slot := Range{100, 100}
	s := history(t, three(t), about(Migrate, "a", "b", slot), about(Import, "b", "a", slot), about(Import, "c", "a", slot))
	markSlots := func() (list []string) {
		for _, o := range s.Open {
			list = append(list, fmt.Sprint(s.Shard(o.Shard).Lead().ID, o.Import))
		}
		return list
	}
	for _, step := range []struct {
		change *Change
		want   []string
	}{
		{about(DelSlots, "a", "", slot), []string{"btrue", "ctrue"}},
		{about(AddSlots, "a", "", slot), []string{"btrue", "ctrue"}},
		{about(SetSlot, "b", "", slot), []string{"ctrue"}},
	} {
		s = history(t, s, step.change)
		if got := markSlots(); !slices.Equal(got, step.want) {
			t.Errorf("after %s it is open in %q instead of %q", step.change.Action, got, step.want)
		}
	}
}

// After an interrupted key-by-key migration, the state names the shards that may hold the only copy of some keys.
func TestStrays(t *testing.T) {
	slot := Range{100, 100}
	begin := history(t, three(t), about(Migrate, "a", "b", slot), about(Import, "b", "a", slot))
	empty := about(Stable, "b", "", slot)
	empty.Empty = true
	for _, x := range []struct {
		what  string
		steps []*Change
		want  string
	}{
		{"it goes on", nil, ""},
		{"all keys have moved", []*Change{about(SetSlot, "b", "", slot)}, ""},
		{"it is called off at the target", []*Change{about(Stable, "b", "", slot)}, "b"},
		{"and the target has no keys", []*Change{about(Stable, "b", "", slot), empty}, ""},
		{"the target gets the slot all the same", []*Change{about(Stable, "b", "", slot), about(DelSlots, "b", "", slot), about(AddSlots, "b", "", slot)}, "a"},
		{"the source gets it back", []*Change{about(DelSlots, "b", "", slot), about(AddSlots, "a", "", slot)}, ""},
		{"the source is gone for good", []*Change{about(group.Forget, "r", ""), about(Down, "a", ""), about(group.Forget, "a", "")}, "b"},
	} {
		s, got := history(t, begin, x.steps...), ""
		for _, sh := range s.Shards {
			if sh.Strays.Has(slot.First) {
				got += sh.Lead().ID
			}
		}
		if got != x.want {
			t.Errorf("%s: %q may have keys, want %q", x.what, got, x.want)
		}
	}
}

// The state records which shard took another's last slot, and in which version, because a node may learn of several
// changes at once.
func TestEmptiedShardRecordsItsSuccessor(t *testing.T) {
	s := three(t)
	find := func() *Shard { sh, _ := s.Find("b"); return sh }
	all := RangesOf(&find().Slots)
	heir, _ := s.Find("c")
	s = history(t, s, about(SetSlot, "a", "", all[0]), about(SetSlot, "b", "", all[0]))
	if sh := find(); sh.Heir != "" {
		t.Errorf("it has slots, and %s as its heir", sh.Heir)
	}
	emptied := uint64(0)
	for range 2 {
		s = history(t, s, about(SetSlot, "c", "", all[0]))
		if sh := find(); sh.Heir != heir.ID || sh.Emptied <= emptied {
			t.Errorf("its heir is %q, want %q; emptied by %d after %d", sh.Heir, heir.ID, sh.Emptied, emptied)
		}
		emptied = find().Emptied
		s = history(t, s, about(SetSlot, "b", "", all[0]))
		if sh := find(); sh.Heir != "" {
			t.Errorf("it has slots again, and %s as its heir", sh.Heir)
		}
	}
}
