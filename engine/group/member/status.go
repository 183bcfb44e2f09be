// Status: whether a member is healthy and, if not, the cause and the remedy.

package member

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Status is shown in INFO and stats, fails the readiness probe unless it is OK, and is logged when it persists.
type Status struct {
	Code   string // one word for programs
	Reason string // one line for operators; empty if Code is StatusOK
}

// The codes of a Status. docs/failover.md lists them, each with the command that recovers from it.
const (
	StatusOK          = "ok"
	StatusJoining     = "joining"
	StatusWrongSecret = "wrong-secret"
	StatusNoQuorum    = "no-quorum"
	StatusNoPrimary   = "no-primary"
	StatusNoLease     = "no-lease"
	StatusSyncing     = "syncing"
	StatusIndexing    = "indexing"
	StatusFault       = "fault"
	StatusStopping    = "stopping"
	StatusLeft        = "left"
)

// String is the code and the reason in one line.
func (s Status) String() string {
	if s.Reason == "" {
		return s.Code
	}
	return s.Code + ": " + s.Reason
}

// health is what a Status is made from, besides the state. The member's mu guards it.
type health struct {
	join     error  // of the last attempt to join
	blocked  string // the Raft leader's response to the last claim
	unleased bool   // the primary had no lease at its last heartbeat, and may have been replaced
}

var stopping = Status{StatusStopping, "the server is stopping"}

const panicked = "a background task has panicked; restart this server"

// settle is how long a status must last to be logged, and a Raft leader be missing for the quorum to count as lost.
// Starts, elections and failovers take less.
const settle = 4 * time.Second

// quorumLost reports whether this member has been without a Raft leader for some time. mu must not be held.
func (m *Member) quorumLost(timeout time.Duration) bool {
	return !m.InTouch() && time.Since(m.Touched()) > timeout && m.clock() > timeout
}

// Status returns the member's status.
func (m *Member) Status() Status {
	s := m.links.explain(m.status())
	s.Reason = strings.Join(strings.Fields(s.Reason), " ") // errors quoted in it may have several lines
	return s
}

func (m *Member) status() Status {
	fault, otherwise := "", Status{Code: StatusOK}
	if m.o.Server != nil {
		switch p := m.place(); {
		case p.status.Code == StatusStopping:
			return p.status
		case p.status.Code == StatusIndexing && p.Fault == "":
			otherwise = p.status
		default:
			fault = cmp.Or(p.Fault, p.status.Reason)
		}
	}
	noQuorum := Status{StatusNoQuorum, "no Raft leader can be reached: start the missing members, or take over if they are lost for good"}
	quorumLost := m.quorumLost(settle)
	m.mu.Lock()
	defer m.mu.Unlock()
	s, now := m.node.State(), m.clock()
	switch {
	case m.stopping.Load():
		return stopping
	case m.panicked.Load():
		return Status{StatusFault, panicked}
	case !m.node.Joined() && IsAuthError(m.health.join):
		return Status{StatusWrongSecret, fmt.Sprintf("the other members do not accept this one's secret or certificate (%v)", m.health.join)}
	case !m.node.Joined() && m.health.join != nil && Undecided(m.health.join) && quorumLost && len(m.Others()) > 0:
		return noQuorum
	case !m.node.Joined() && m.health.join != nil:
		return Status{StatusJoining, fmt.Sprintf("this process has not joined its group (%v)", m.health.join)}
	case !m.node.Joined():
		return Status{StatusJoining, "this process has not joined its group yet"}
	case m.node.Leads() && fault == "" && time.Now().Before(m.leaseEnd(m.node.Until())):
		return otherwise
	case fault != "":
		return Status{StatusFault, fault}
	case m.o.Server != nil && s.Find(m.id).InStep && !m.node.Orphaned(now) && (!quorumLost || !m.health.unleased):
		return otherwise
	case quorumLost:
		return noQuorum
	case m.o.Server == nil:
		return Status{Code: StatusOK}
	case m.node.Leads():
		return Status{StatusNoLease, "this primary's lease has not been renewed by its replicas or by the Raft leader"}
	case !m.node.Orphaned(now):
		return Status{StatusSyncing, "this replica is not in sync with the primary yet"}
	case m.node.Renounced() == 0:
		return Status{StatusNoPrimary, "the primary does not respond, and this replica has no copy of its data that could be promoted"}
	case m.health.blocked != "":
		return Status{StatusNoPrimary, m.health.blocked}
	}
	return Status{StatusNoPrimary, "a failover is in progress"}
}

// logStatus logs once why the member is not ready when that has lasted for a while, and when it is ready again. Being
// ready for a single check, as a primary with a flapping lease is, does not count.
func (m *Member) logStatus() {
	var last, logged Status
	ready := time.Now() // when it was last ready
	for m.rest(restTick); !m.closing(); m.rest(restTick) {
		s := m.Status()
		steady := s.Code == last.Code
		// Only an election's reasons are worth a line each: the errors of attempts to join vary, and warnOnce logs them.
		repeated := s == logged || s.Code == logged.Code && s.Code != StatusNoPrimary
		switch last = s; {
		case s.Code == StatusOK && steady:
			if ready = time.Now(); logged != (Status{}) {
				logged = Status{}
				m.log.Info("This member is ready again")
			}
		case s.Code != StatusOK && steady && !repeated && time.Since(ready) >= settle:
			logged = s
			m.log.Warn("This member is not ready", "status", s.Code, "reason", s.Reason)
		}
	}
}

// Status returns the member's status, or why there is no member.
func (s *Membership) Status() Status {
	s.mu.Lock()
	m, absent, closed := s.member, s.absent, s.closed
	s.mu.Unlock()
	switch {
	case m != nil:
		return m.Status()
	case absent.Code != "":
		return absent
	case closed:
		return stopping
	}
	return Status{StatusJoining, "this process has not joined its group yet"}
}
