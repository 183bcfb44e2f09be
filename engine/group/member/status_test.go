package member

import "testing"

func TestAMemberReportsAPanic(t *testing.T) {
	r := newRig(t)
	m := r.add(r.options(false))
	r.until("the founder is ready", func() bool { return m.Status().Code == StatusOK })
	m.start("test", func() { panic("on purpose") })
	r.until("it reports a fault", func() bool { return m.Status().Code == StatusFault })
}

// A first server that has lost its disk, and has no other member's address, creates a group with the same name.
func TestAMistakenFounderJoinsItsOldGroup(t *testing.T) {
	r := newRig(t)
	first := r.options(false)
	r.add(first)
	r.until("the first server takes writes", func() bool { return r.writer() == 0 })
	second := r.add(r.options(false))
	r.add(r.options(true))
	r.until("three vote and the second is in sync", func() bool { return second.Voters() == 3 && r.inStep(second.id) })
	r.end(0)
	first.Dir, first.Server = t.TempDir(), &actor{}
	var again Membership
	if err := again.Open(first); err != nil {
		t.Fatal(err)
	}
	defer again.Leave()
	r.until("it is a replica of the second", func() bool { return again.State().Primary == second.id && again.Heirs() == 1 })
}
