//go:build linux

// The replication link of a secondary, as its region has last reported it.

package global

import (
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// LinkOf returns "up" or "down" and the lag of the worst shard in seconds. It returns "" and nil for the primary, and for
// a secondary without a current report or without data.
func LinkOf(s *state.State, g *records.GlobalDatastore, m records.GlobalMember) (status string, lag *float64) {
	if !g.Active() || m.Token == g.Primary || !m.Associated {
		return "", nil
	}
	return linkIn(reportOf(s, g, m.Token).Member)
}

func linkIn(observed records.MemberState) (status string, lag *float64) {
	if observed.Role != records.MemberSecondary || len(observed.Shards) == 0 {
		return "", nil
	}
	status, lag = "up", new(0.0)
	for _, sh := range observed.Shards {
		if *lag = max(*lag, sh.Lag.Seconds()); !sh.LinkUp {
			status = "down"
		}
	}
	return status, lag
}
