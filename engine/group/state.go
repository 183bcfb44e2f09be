// State: what the members of a group agree on.

package group

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
)

// State is immutable: Apply returns a new one, so callers may retain it.
type State struct {
	Version uint64   // counts the changes that had an effect
	Term    uint64   // counts promotions
	Primary string   // the member that may accept writes; "": none
	Last    string   // the previous primary, if it may return
	Members []Member // in join order
	Level   int      `json:",omitempty"` // version of the rules in force; see the constant
}

// Level is the version of the failover rules that this program implements. A group stays at level 0 until all members
// of its Raft log implement level 1, because every member must compute the same state from the same entries. Level 1
// keeps replicas in sync across a promotion, and can promote a replica that is not in sync.
const Level = 1

// Member is a server or an arbiter.
type Member struct {
	ID       string
	Boot     string // identifies the process: a restarted one has lost its promises
	Host     string // where clients and other members reach it
	Machine  string `json:",omitempty"` // the host it runs on, if Host does not identify that
	Zone     string `json:",omitempty"` // its availability zone; "": unknown
	Port     int
	Control  int    `json:",omitempty"` // control port, if it is not derived from Port
	TLSPort  int    `json:",omitempty"` // client TLS port, if it has one in addition to Port
	Hostname string `json:",omitempty"` // hostname announced to clients
	Clients  Front  `json:",omitzero"`  // client endpoint, if it differs from Host and Port
	Engine   string `json:",omitempty"` // the engine whose data it holds; "": not checked
	Arbiter  bool   // it votes, and holds no data
	InStep   bool   // it is in sync with the primary, and can be promoted
	Complete bool   `json:",omitempty"` // it is not in sync, but no synchronous reply has been sent without it
	Stays    bool   `json:",omitempty"` // it is never promoted automatically
	Level    int    `json:",omitempty"` // the highest that its program implements
	Synced   uint64 `json:",omitempty"` // the latest primary whose data it had, as a growing number; 0: it never had a copy
	Revision uint64 // the version in which this last changed

	// Identifies is set if its replication links report its identity. A snapshot by an earlier release omits it, so no
	// Change may depend on it.
	Identifies bool `json:",omitempty"`
}

// Front is a member's client endpoint, if clients take another route than members. Empty fields default to the values
// that members use.
type Front struct {
	IPv4    string `json:",omitempty"` // for clients that connect over IPv4
	IPv6    string `json:",omitempty"`
	Port    int    `json:",omitempty"`
	TLSPort int    `json:",omitempty"`
}

// Address is host:port.
func (m *Member) Address() string { return net.JoinHostPort(m.Host, strconv.Itoa(m.Port)) }

// machine identifies the member's host as a failure domain.
func (m *Member) machine() string { return cmp.Or(m.Machine, m.Host) }

// zone is the widest failure domain of the member. A host without a zone is a zone of its own.
func (m *Member) zone() string { return cmp.Or(m.Zone, m.machine()) }

// Lost reports whether the member's address is unknown, because another member has taken it.
func (m *Member) Lost() bool { return m.Port == 0 }

// With reports whether two different members have the same address, which is then stale for one of them.
func (m *Member) With(o *Member) bool { return m.ID != o.ID && !m.Lost() && m.Address() == o.Address() }

// Action is what a Change does.
type Action string

const (
	Join    Action = "join"    // a member is new, has restarted, or has a new address
	Forget  Action = "forget"  // a member is removed permanently
	Admit   Action = "admit"   // a replica enters the in-sync set; proposed only by the primary
	Drop    Action = "drop"    // a replica leaves the in-sync set; proposed only by the primary
	Promote Action = "promote" // a member becomes the primary
	Upgrade Action = "upgrade" // the member's group is raised to Level
)

// Change is a Raft log entry. It may become stale between being proposed and being applied; Term and Revision detect
// that.
type Change struct {
	Action   Action
	ID       string // the member that it concerns
	Term     uint64 // in which it was proposed
	Revision uint64 // of the member at that time

	Member Member `json:",omitzero"` // Join

	// Promote
	Proven bool     `json:",omitempty"` // the former primary has exited, or is handing over
	Silent []string `json:",omitempty"` // members that did not respond; only in entries written by earlier releases
	Fenced bool     `json:",omitempty"` // the former primary has no lease, so the member need not be in sync
	Keep   []string `json:",omitempty"` // in-sync replicas, and the former primary, that stay in sync

	Complete bool `json:",omitempty"` // Drop: replies keep waiting for an in-sync replica until it is dropped again
	Level    int  `json:",omitempty"` // Upgrade
}

var (
	errLate      = errors.New("the group has changed meanwhile")
	errUnknown   = errors.New("there is no such member")
	errArbiter   = errors.New("an arbiter has no data")
	errOutOfStep = errors.New("the replica is not in sync with the primary")
	errNoChange  = errors.New("it is so already")

	// ErrManySilent rejects an entry with Change.Silent. Logs of earlier releases may hold such entries.
	ErrManySilent = errors.New("more than half of the servers do not respond, so no replica is promoted")
)

// Find returns a member, nil if there is none.
func (s *State) Find(id string) *Member {
	for i := range s.Members {
		if s.Members[i].ID == id {
			return &s.Members[i]
		}
	}
	return nil
}

// Apply returns the state after a change. On error the state is unchanged.
func (s *State) Apply(c *Change) (*State, error) {
	n := *s
	n.Version++
	n.Members = slices.Clone(s.Members)
	if c.Action == Join {
		if err := n.join(c.Member); err != nil {
			return s, err
		}
		return &n, nil
	}
	m := n.Find(c.ID)
	switch {
	case m == nil:
		return s, errUnknown
	case c.Action == Forget:
		n.remove(c.ID)
		return &n, nil
	case c.Action == Upgrade && c.Level <= s.Level:
		return s, errNoChange
	case c.Action == Upgrade:
		n.upgrade(c.Level)
		return &n, nil
	case c.Term != s.Term || c.Revision != m.Revision:
		return s, errLate
	case m.Arbiter:
		return s, errArbiter
	}
	var err error
	switch c.Action {
	case Admit:
		if s.Primary == "" || s.Primary == m.ID {
			return s, errLate
		}
		m.InStep, m.Complete, m.Synced = true, false, s.Find(s.Primary).Synced
	case Drop:
		if s.Primary == "" {
			return s, errLate
		}
		m.InStep, m.Complete = false, c.Complete && m.InStep
	case Promote:
		err = n.promote(m, c)
	default:
		err = fmt.Errorf("unknown change %q: another member runs a newer version", c.Action)
	}
	if err != nil {
		return s, err
	}
	m.Revision = n.Version
	return &n, nil
}

// join adds or updates a member, and removes any other member that had its address.
func (s *State) join(m Member) error {
	m.InStep, m.Complete, m.Synced, m.Revision = false, false, 0, s.Version
	for _, other := range s.Members {
		if other.ID != m.ID && other.Address() != m.Address() && m.Engine != "" && other.Engine != "" && other.Engine != m.Engine {
			return fmt.Errorf("the servers of this group run the engine %s, not %s", other.Engine, m.Engine)
		}
	}
	for _, other := range s.Members {
		if other.With(&m) {
			s.remove(other.ID)
		}
	}
	old := s.Find(m.ID)
	if old == nil {
		s.Members = append(s.Members, m)
		return nil
	}
	if m.Synced = old.Synced; old.Boot == m.Boot {
		m.InStep, m.Complete = old.InStep, old.Complete
	} else if s.Primary == m.ID {
		s.Primary, s.Last = "", m.ID
	}
	*old = m
	return nil
}

func (s *State) remove(id string) {
	s.Members = slices.DeleteFunc(s.Members, func(m Member) bool { return m.ID == id })
	if s.Primary == id {
		s.Primary = ""
	}
	if s.Last == id {
		s.Last = ""
	}
}

// upgrade raises the level. The members that have the primary's data are the first known copies.
func (s *State) upgrade(level int) {
	s.Level = level
	for i := range s.Members {
		if m := &s.Members[i]; m.InStep || m.ID == s.Former() {
			m.Synced, m.Revision = s.Term, s.Version
		}
	}
}

// Former returns the id of the member that was promoted last, whether or not its process has restarted since. It is
// empty if that member has been removed.
func (s *State) Former() string { return cmp.Or(s.Primary, s.Last) }

// promote makes m the primary. While there is one, a replica must be in sync, or the primary fenced.
func (s *State) promote(m *Member, c *Change) error {
	switch {
	case s.Primary == m.ID:
		return errNoChange
	case s.Primary != "" && !m.InStep && !c.Fenced:
		return errOutOfStep
	case s.Primary != "" && !c.Proven && s.Mostly(c.Silent):
		return ErrManySilent
	}
	former := s.Primary
	s.Term++
	s.Primary, s.Last = m.ID, ""
	if s.Level > 0 {
		m.Synced = s.Term
	}
	for i := range s.Members {
		switch o := &s.Members[i]; {
		case o != m && (o.InStep || o.ID == former) && slices.Contains(c.Keep, o.ID):
			o.InStep, o.Synced, o.Revision = true, m.Synced, s.Version
		case o.InStep || o.Complete:
			o.InStep, o.Complete, o.Revision = false, false, s.Version
		}
	}
	return nil
}

// Mostly reports whether a list contains more than half of the servers. Lost members do not count, since no response is
// expected from them.
func (s *State) Mostly(list []string) bool {
	servers, among := 0, 0
	for _, m := range s.Members {
		if m.Arbiter || m.Lost() {
			continue
		}
		if servers++; slices.Contains(list, m.ID) {
			among++
		}
	}
	return 2*among > servers
}
