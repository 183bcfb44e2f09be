package member

import (
	"testing"

	"github.com/cachesrv/cachesrv/engine/group"
)

// A refused connection proves that a member has exited, unless it is on another machine, reached through a proxy.
func TestRefusals(t *testing.T) {
	r := newRig(t)
	first := r.add(r.options(false))
	second := r.add(r.options(false))
	r.until("the second knows the first", func() bool { return second.State().Find(first.id) != nil })
	was := *second.State().Find(first.id)
	r.end(0)
	for _, machine := range []string{"", "another"} {
		if second.Move(func(at *group.Member) { at.Machine = machine }); second.Ended(&was) != (machine == "") {
			t.Errorf("at %q it has ended: %t", machine, machine != "")
		}
	}
}
