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

// State is never changed: Apply gives another one. Whoever has it may keep it.
type State struct {
	Version uint64   // changes that had an effect
	Term    uint64   // how many primaries there have been
	Primary string   // who may take writes; "": nobody
	Last    string   // who was it before, if that may come back
	Members []Member // in the order in which they joined
}

// Member is a server or an arbiter.
type Member struct {
	ID       string
	Boot     string // names the process: one that starts again has forgotten what it has promised
	Host     string // where clients and other members reach it
	Machine  string `json:",omitempty"` // where it runs, if Host does not say that
	Zone     string `json:",omitempty"` // its availability zone; "": unknown
	Port     int
	Control  int    `json:",omitempty"` // the port where other members reach it, if that does not follow from Port
	TLSPort  int    `json:",omitempty"` // of clients that want TLS, if it has one beside Port
	Hostname string `json:",omitempty"` // what clients may call it
	Clients  Front  `json:",omitzero"`  // where clients reach it, if not there
	Engine   string `json:",omitempty"` // whose data it has; "": nobody asks
	Arbiter  bool   // it votes, and has no data
	InStep   bool   // it follows the primary closely enough to take over
	Stays    bool   `json:",omitempty"` // it never takes over by itself
	Revision uint64 // the version in which this last changed
}

// Front is where clients reach a member if they come another way than other members. What is empty is as for these.
type Front struct {
	IPv4    string `json:",omitempty"` // for clients that come by IPv4
	IPv6    string `json:",omitempty"`
	Port    int    `json:",omitempty"`
	TLSPort int    `json:",omitempty"`
}

// Address is host:port.
func (m *Member) Address() string { return net.JoinHostPort(m.Host, strconv.Itoa(m.Port)) }

// machine is what the member shares with those that are lost with it.
func (m *Member) machine() string { return cmp.Or(m.Machine, m.Host) }

// zone is the widest failure domain of the member. A host without a zone is a zone of its own.
func (m *Member) zone() string { return cmp.Or(m.Zone, m.machine()) }

// Lost tells that nobody knows where the member is: somebody else is where it was.
func (m *Member) Lost() bool { return m.Port == 0 }

// With tells whether two members have the same address, which only one of them can really have.
func (m *Member) With(o *Member) bool { return m.ID != o.ID && !m.Lost() && m.Address() == o.Address() }

// Action is what a Change does.
type Action string

const (
	Join    Action = "join"    // a member is new, has started again, or has another address
	Forget  Action = "forget"  // a member will not come back
	Admit   Action = "admit"   // a replica is in step; only the primary asks for it
	Drop    Action = "drop"    // a replica is not in step any more; only the primary asks for it
	Promote Action = "promote" // a member is the primary from now on
)

// Change is an entry of the log. Those that were right when somebody asked for them may be wrong when their turn comes: Term and Revision tell.
type Change struct {
	Action   Action
	ID       string // of the member that it is about
	Term     uint64 // in which it was asked for
	Revision uint64 // of the member then

	Member Member `json:",omitzero"` // Join

	// Promote
	Proven bool     `json:",omitempty"` // the former primary has ended, or wants it
	Silent []string `json:",omitempty"` // members that the leader of the consensus has not heard of lately
}

var (
	errLate      = errors.New("the group has changed meanwhile")
	errUnknown   = errors.New("there is no such member")
	errArbiter   = errors.New("an arbiter has no data")
	errOutOfStep = errors.New("the replica is not in step with the primary")
	errNoChange  = errors.New("it is so already")

	// ErrManySilent says that a failover is left to people.
	ErrManySilent = errors.New("more than half of the servers do not answer: that is more likely the network's fault than theirs, so nobody is promoted")
)

// Find gives a member, nil if there is none.
func (s *State) Find(id string) *Member {
	for i := range s.Members {
		if s.Members[i].ID == id {
			return &s.Members[i]
		}
	}
	return nil
}

// Apply gives the state behind a change. After an error nothing has changed.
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
		m.InStep = true
	case Drop:
		if s.Primary == "" {
			return s, errLate
		}
		m.InStep = false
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

// join takes a member in. Whoever had its address before is gone.
func (s *State) join(m Member) error {
	m.InStep, m.Revision = false, s.Version
	for _, other := range s.Members {
		if other.ID != m.ID && other.Address() != m.Address() && m.Engine != "" && other.Engine != "" && other.Engine != m.Engine {
			return fmt.Errorf("the servers of this group are of the engine %s, not %s", other.Engine, m.Engine)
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
	if old.Boot == m.Boot {
		m.InStep = old.InStep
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

// promote makes m the primary. While there is one, only a replica in step may take its place. Nobody is in step with the new one yet.
func (s *State) promote(m *Member, c *Change) error {
	switch {
	case s.Primary == m.ID:
		return errNoChange
	case s.Primary != "" && !m.InStep:
		return errOutOfStep
	case s.Primary != "" && !c.Proven && s.Mostly(c.Silent):
		return ErrManySilent
	}
	s.Term++
	s.Primary, s.Last = m.ID, ""
	for i := range s.Members {
		if o := &s.Members[i]; o.InStep {
			o.InStep, o.Revision = false, s.Version
		}
	}
	return nil
}

// Mostly tells whether a list has more than half of the servers. Nobody expects an answer of one that is lost.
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
