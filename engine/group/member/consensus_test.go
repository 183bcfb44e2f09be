package member

import (
	"strconv"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

// Followers apply an entry without waiting for another change or for Raft's commit timeout.
func TestFollowersLearnOfCommitAtOnce(t *testing.T) {
	defer func(before time.Duration) { commitTimeout = before }(commitTimeout)
	commitTimeout = time.Hour
	r := newRig(t)
	for range 3 {
		r.add(r.options(true))
	}
	var leader *Member
	r.until("all vote", func() bool {
		for _, m := range r.members {
			if !m.consensus.votes() || len(m.State().Members) < 3 {
				return false
			}
			if m.consensus.leads() {
				leader = m
			}
		}
		return leader != nil
	})
	// A new leader writes entries of its own, which would hide the delay in a single round.
	for name := range 20 {
		at := *leader.State().Find(leader.id)
		at.Hostname = strconv.Itoa(name)
		if err := leader.Propose(&group.Change{Action: group.Join, ID: at.ID, Member: at}, false); err != nil {
			t.Fatal(err)
		}
		for _, m := range r.members {
			r.until("all know", func() bool { return m.State().Find(leader.id).Hostname == at.Hostname })
		}
	}
}
