// Replication links: what each end must prove, since an address may lead to any server.

package member

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/psync"
)

// links is what the server's replication links need of the member. It takes no lock, because the reply barrier reads it
// under the member's.
type links struct {
	view    atomic.Pointer[linkView] // nil before the first state
	refused atomic.Pointer[refusedLink]
}

// linkView is the member's group as last committed.
type linkView struct {
	shard string // "" outside of a cluster
	state *group.State
}

// refusedLink is the latest refusal of a server at the primary's address.
type refusedLink struct {
	want   psync.Identity
	got    string
	reason string
}

// learn is called with each committed state.
func (l *links) learn(shard string, s *group.State) { l.view.Store(&linkView{shard, s}) }

// explain adds a refused link to the reason why a member is not ready. The refusal is no fault: the replica's data is
// intact, so it can be promoted.
func (l *links) explain(s Status) Status {
	r, v := l.refused.Load(), l.view.Load()
	if r == nil || v == nil || s.Code == StatusOK {
		return s
	}
	if p := v.state.Find(v.state.Primary); p != nil && p.Boot == r.want.Boot {
		s.Reason += "; " + r.reason
	}
	return s
}

// identityOf returns the identity of a process in this member's group.
func (m *Member) identityOf(v *linkView, id, boot string) psync.Identity {
	name := m.o.Group
	if v.shard != "" {
		name += " " + m.within + " shard " + v.shard
	}
	return psync.Identity{Group: name, Member: id, Boot: boot}
}

// linkView returns the member and its group; nil while the server has no member, or that knows no state.
func (s *Membership) linkView() (*Member, *linkView) {
	m := s.Present()
	if m == nil {
		return nil, nil
	}
	return m, m.links.view.Load()
}

// Identity returns what this server reports to its replicas; false while it has not joined a group.
func (s *Membership) Identity() (psync.Identity, bool) {
	m, v := s.linkView()
	if v == nil || v.state.Find(m.id) == nil {
		return psync.Identity{}, false
	}
	return m.identityOf(v, m.id, m.boot), true
}

var errNoPrimary = errors.New("the group names no primary at this address")

// LinkProof returns what the server at a host must prove before this server replicates from it; nil if no group
// has ever decided this server's role.
func (s *Membership) LinkProof(host string) (*psync.Proof, error) {
	if !s.opened.Load() {
		return nil, nil
	}
	m, v := s.linkView()
	if v == nil {
		return nil, errNoMember
	}
	p := v.state.Find(v.state.Primary)
	if p == nil || p.ID == m.id || p.Host != host { // a role change is about to end the link
		return nil, errNoPrimary
	}
	proof := &psync.Proof{Self: m.identityOf(v, m.id, m.boot), Primary: m.identityOf(v, p.ID, p.Boot)}
	if !p.Identifies {
		proof.History = func() (string, error) { return m.historyOf(p) }
	}
	return proof, nil
}

// historyOf asks a primary's process for its replication ID. It sends a heartbeat without a term, which every release
// responds to and none acknowledges.
func (m *Member) historyOf(p *group.Member) (string, error) {
	conn, w, err := m.dial(p.ID, control(p), false, callTimeout)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if w.Boot != p.Boot {
		return "", fmt.Errorf("%w: it has restarted", psync.ErrLater)
	}
	r, err := call(conn, &request{Beacon: &group.Beacon{}}, callTimeout)
	switch {
	case err != nil:
		return "", err
	case r.Place.Follows: // possibly the primary of another shard
		return "", fmt.Errorf("%w: it is a replica", psync.ErrLater)
	}
	return r.Place.History, nil
}

// NoteHandshake records the result of a handshake with the primary. It reports whether the server at the address was
// refused, which it logs once and shows in the status until a handshake succeeds.
func (s *Membership) NoteHandshake(address string, err error) (refused bool) {
	var wrong *psync.WrongPrimary
	m := s.Present()
	switch {
	case m == nil:
		return false
	case err == nil:
		m.links.refused.Store(nil)
		return false
	case !errors.As(err, &wrong):
		return false
	}
	r := &refusedLink{wrong.Want, wrong.Got, fmt.Sprintf("replication from %s is refused: %v", address, wrong)}
	if old := m.links.refused.Swap(r); old == nil || old.want != r.want || old.got != r.got {
		m.log.Warn("Refusing to replicate from the server at the primary's address. This replica keeps its data and retries", "address", address, "reason", wrong)
	}
	return true
}

// AdmitsReplica reports whether this server may serve a replica that has reported an identity, or none. A member
// replicates only within its group, which this server may have left since it reported its own.
func (s *Membership) AdmitsReplica(replica psync.Identity) bool {
	own, _ := s.Identity()
	return replica.Member == "" || replica.Group == own.Group
}

// IsMemberAt reports whether a replica that announces an address is the member that has this address, so that its
// acknowledgements are that member's. A member of an earlier release reports no identity.
func (s *Membership) IsMemberAt(address string, replica psync.Identity) bool {
	_, v := s.linkView()
	if v == nil {
		return replica == psync.Identity{}
	}
	if o := v.state.Find(replica.Member); o != nil {
		return o.Boot == replica.Boot
	}
	for i := range v.state.Members {
		if o := &v.state.Members[i]; o.Address() == address {
			return !o.Identifies && replica == psync.Identity{}
		}
	}
	return false
}
