// Tests of two groups with the same name and secret that meet at a reused address.

package member

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cachesrv/cachesrv/engine/psync"
)

// newPairRig returns a group of a primary and an in-sync replica.
func newPairRig(t *testing.T) *rig {
	r := newRig(t)
	r.add(r.options(false))
	r.until("the first server accepts writes", func() bool { return r.writer() == 0 })
	replica := r.add(r.options(false))
	r.until("the second is in sync", func() bool { return r.inStep(replica.id) })
	return r
}

func TestARestartedMemberDoesNotJoinAnotherGroup(t *testing.T) {
	for _, generation := range []string{"", nextGeneration("")} {
		own, other := newPairRig(t), newRig(t)
		primary, replica := own.members[0].o, own.members[1].o
		own.end(0)
		own.end(1)
		var superseded atomic.Bool
		o := other.options(false)
		o.Port = primary.Port
		foreign := other.add(o)
		other.until("the other group accepts writes", func() bool { return other.writer() == 0 })
		if generation != "" { // a takeover, which would supersede the members of its own group
			other.end(0)
			o.Server, o.Alone, o.generation = &actor{}, true, generation
			foreign = other.add(o)
			other.until("it accepts writes again", func() bool { return other.writer() == 1 })
		}
		peer := other.options(false)
		peer.generation = generation
		other.add(peer) // a founder that is alone would give up its group
		other.until("it has two members", func() bool { return len(foreign.State().Members) == 2 })

		replica.Server, replica.Begin = &actor{}, nil
		replica.superseded = func(string, string) { superseded.Store(true) }
		back := own.add(replica)
		own.until("the member has been refused", func() bool { return strings.Contains(back.Status().Reason, errForeignGroup.Error()) })
		if foreign.State().Find(back.id) != nil || superseded.Load() {
			t.Errorf("generation %q: superseded: %v; the other group is %+v", generation, superseded.Load(), foreign.State())
		}
	}
}

func TestAFounderThatHasMovedKeepsItsGroup(t *testing.T) {
	r := newRig(t)
	o := r.options(false)
	stray := &greeting{Raft: true, From: "a member of another group", To: "the member that had this address"}
	if first := r.add(o); !first.isMistakenFounder(stray) {
		t.Error("a founder at its first address does not give way")
	}
	r.end(0)
	o.Port, o.Server = r.options(false).Port, &actor{}
	if r.add(o).isMistakenFounder(stray) {
		t.Error("a founder that has moved gives way")
	}
}

func TestAnEarlierReleaseMustBeKnownOrReferredTo(t *testing.T) {
	m, g := &Member{}, &greeting{Known: []string{"a", "b"}}
	m.referred.Store(new("leader:1"))
	for _, c := range []struct {
		w       welcome
		address string
		foreign bool
	}{
		{welcome{ID: "b"}, "host:1", false},
		{welcome{ID: "x"}, "host:1", true},
		{welcome{ID: "x"}, "leader:1", false},
		{welcome{ID: "x", Known: []string{"x", "y"}}, "leader:1", true},
		{welcome{ID: "x", Known: []string{"b", "x"}}, "host:1", false},
	} {
		if got := m.isForeignWelcome(g, &c.w, c.address); got != c.foreign {
			t.Errorf("%+v at %s: foreign is %v", c.w, c.address, got)
		}
	}
}

func TestLinksNameTheMembers(t *testing.T) {
	r := newPairRig(t)
	var primary, replica Membership
	primary.Enter(r.members[0])
	replica.Enter(r.members[1])
	replica.opened.Store(true)
	proof, err := replica.LinkProof("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	if own, _ := primary.Identity(); proof.Primary != own || proof.History != nil {
		t.Errorf("%+v does not require %v", proof, own)
	}
	if _, err := replica.LinkProof("127.0.0.2"); !errors.Is(err, errNoPrimary) {
		t.Errorf("a link to another host: %v", err)
	}

	address := r.members[1].o.Address()
	restarted, outside := proof.Self, psync.Identity{}
	restarted.Boot = "another"
	if !primary.IsMemberAt(address, proof.Self) || primary.IsMemberAt(address, restarted) || primary.IsMemberAt(address, outside) {
		t.Error("only the replica's own process may acknowledge for it")
	}
	otherShard := proof.Self
	otherShard.Group += " shard s"
	if !primary.AdmitsReplica(proof.Self) || !primary.AdmitsReplica(outside) || primary.AdmitsReplica(otherShard) {
		t.Error("only members of other groups must be refused")
	}
}
