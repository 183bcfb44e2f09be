//go:build linux

// The status of a datastore and of its members, as this region sees them.

package global

import (
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// SilenceLimit is how long a region must not have been heard from to count as unreachable. It exceeds the time in which
// a service restarts or elects a leader.
const SilenceLimit = 10 * time.Second

const statusPrimaryOnly = "primary-only"

// Silent reports whether the region of a member is unreachable.
func Silent(s *state.State, g *records.GlobalDatastore, token string) bool {
	if token == g.Self {
		return false
	}
	_, age := s.Reports.Get(g.UID, token)
	return age >= SilenceLimit
}

// Status returns the status of a datastore in the API. It does not wait for an unreachable secondary, which may be the
// former primary of a forced failover and never return: MemberStatus shows that.
func Status(s *state.State, g *records.GlobalDatastore) string {
	switch {
	case !g.Active() || g.Failover != nil || g.Resharding != nil:
		return records.StatusModifying
	case !g.PrimaryMember().Associated:
		return records.StatusCreating
	}
	for _, m := range g.Members {
		if ignored := m.Token != g.Primary && Silent(s, g, m.Token); !m.Associated || !ignored && !reportOf(s, g, m.Token).Settled {
			return records.StatusModifying
		}
	}
	if len(g.Members) == 1 {
		return statusPrimaryOnly
	}
	return records.StatusAvailable
}

// Ready reports whether no operation is in progress.
func Ready(s *state.State, g *records.GlobalDatastore) bool {
	status := Status(s, g)
	return status == records.StatusAvailable || status == statusPrimaryOnly
}

// MemberStatus returns the status of a member in the API. ElastiCache has no value for an outage.
func MemberStatus(s *state.State, g *records.GlobalDatastore, m records.GlobalMember) string {
	switch {
	case g.Active() && Silent(s, g, m.Token):
		return "unreachable"
	case !m.Associated:
		return "associating"
	}
	return "associated"
}
