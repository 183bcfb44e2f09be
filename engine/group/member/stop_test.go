package member

import (
	"testing"

	"github.com/cachesrv/cachesrv/engine/group"
)

// keyless is a server without keys. It has a history only if a client has emptied it.
type keyless struct {
	*actor
	history string
}

func (keyless) HasData() bool                      { return false }
func (k keyless) Position() (group.Position, bool) { return group.Position{History: k.history}, false }

// No candidate contains an unknown position, so an election would wait for a server that has nothing.
func TestReplicaWithNothingLeavesNoStopNotice(t *testing.T) {
	r := newRig(t)
	r.add(r.options(false))
	r.until("the first server takes writes", func() bool { return r.writer() == 0 })
	for _, history := range []string{"", "emptied"} {
		o := r.options(false)
		o.Server = keyless{&actor{}, history}
		m := r.add(o)
		r.until("the replica is in sync", func() bool { return r.inStep(m.id) })
		if m.Stopped(); (m.stopNotice() != nil) != (history != "") {
			t.Errorf("history %q: notice %+v", history, m.stopNotice())
		}
	}
}
