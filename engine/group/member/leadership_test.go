// Successive Raft leaders, and what they know about their predecessors.

package member

import (
	"testing"
	"time"
)

// A new leader knows a tight upper bound of the time at which any earlier leader was last confirmed.
func TestDeposedBoundsEarlierLeaders(t *testing.T) {
	r := newRig(t)
	for range 3 {
		r.add(r.options(true))
	}
	leader := func() (at int) {
		r.until("somebody is sure to lead", func() bool {
			for at = range r.members {
				if m := r.members[at]; m != nil && time.Since(m.Confirmed()) < raftTimeout {
					return true
				}
			}
			return false
		})
		return at
	}
	r.until("all vote", func() bool {
		for _, m := range r.members {
			if !m.consensus.votes() {
				return false
			}
		}
		return true
	})
	for _, c := range []struct {
		name string
		end  func(i int)
	}{
		{"it hands over", func(i int) { _ = r.members[i].consensus.raft.LeadershipTransfer().Error() }},
		{"it ends", r.end},
	} {
		was := leader()
		old := r.members[was]
		sure := old.Confirmed()
		c.end(was)
		next := 0
		r.until("another one leads", func() bool {
			if at := old.Confirmed(); at.After(sure) {
				sure = at
			}
			next = leader()
			return next != was
		})
		var last time.Time
		r.until("it knows since when", func() (known bool) {
			last, known = r.members[next].Deposed()
			return known
		})
		if at := old.Confirmed(); at.After(sure) {
			sure = at
		}
		if last.Before(sure) || time.Since(last) < 0 {
			t.Errorf("%s: the old one was sure to lead %v after the next one says", c.name, sure.Sub(last))
		}
		t.Logf("%s: %v between them", c.name, last.Sub(sure))
	}
}
