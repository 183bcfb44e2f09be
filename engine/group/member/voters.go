// Voters: reconciling the Raft configuration, and transferring leadership.

package member

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/engine/group"
)

// step is one Raft configuration change.
type step struct {
	what raft.ConfigurationChangeCommand
	id   raft.ServerID
	at   raft.ServerAddress
}

// nextStep returns the next change that brings the Raft configuration closer to the desired members and voters; false
// if they match. New voters are added before old ones are demoted, so there are always enough. self is the leader, and
// is never demoted or removed here: see retire.
func nextStep(servers []raft.Server, members []group.Member, voters []string, self string) (step, bool) {
	known := map[raft.ServerID]raft.Server{}
	for _, s := range servers {
		known[s.ID] = s
	}
	there := map[raft.ServerID]bool{}
	for i := range members {
		m := &members[i]
		id, at := raft.ServerID(m.ID), addressOf(m)
		s, is := known[id]
		there[id] = true
		switch votes := slices.Contains(voters, m.ID); {
		case is && s.Address == at && (!votes || s.Suffrage == raft.Voter):
		case votes || m.ID == self:
			return step{raft.AddVoter, id, at}, true
		default:
			return step{raft.AddNonvoter, id, at}, true
		}
	}
	for _, s := range servers {
		switch {
		case string(s.ID) == self:
		case !there[s.ID]:
			return step{what: raft.RemoveServer, id: s.ID}, true
		case s.Suffrage == raft.Voter && !slices.Contains(voters, string(s.ID)):
			return step{what: raft.DemoteVoter, id: s.ID}, true
		}
	}
	return step{}, false
}

// keepQuorum returns s, or the step that must precede it to keep a quorum of responsive voters: an unresponsive voter
// is demoted before a responsive one.
func keepQuorum(s step, now []string, answers func(id string) bool) step {
	id := string(s.id)
	if s.what == raft.AddVoter || s.what == raft.AddNonvoter || !slices.Contains(now, id) || !answers(id) {
		return s
	}
	left, silent := 0, ""
	for _, o := range now {
		switch {
		case o == id:
		case answers(o):
			left++
		default:
			silent = o
		}
	}
	if silent != "" && 2*left <= len(now)-1 {
		return step{what: raft.DemoteVoter, id: raft.ServerID(silent)}
	}
	return s
}

// plan holds the desired voters and the next step towards them, if any, from the configuration at an index.
type plan struct {
	voters []string
	next   step
	more   bool
	index  uint64
}

func (c *consensus) plan(a Agreement) (p plan, err error) {
	f := c.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return p, err
	}
	members, servers := c.responsiveFirst(a.Members()), f.Configuration().Servers
	if len(members) == 0 {
		return p, nil
	}
	var now []string
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			now = append(now, string(s.ID))
		}
	}
	p.index = f.Index()
	first, down := serving(a), slices.Clone(absent(a))
	answers := sync.OnceValue(func() func(string) bool { return c.answers(members, servers) })
	p.voters = group.Voters(members, first, now, down)
	p.next, p.more = nextStep(servers, members, p.voters, c.m.id)
	for p.more && p.next.what == raft.AddVoter && !slices.Contains(now, string(p.next.id)) && !c.heard(string(p.next.id)) && !answers()(string(p.next.id)) { // an unresponsive voter could cost the quorum
		id := string(p.next.id)
		if slices.Contains(down, id) { // there is no alternative
			p.voters = slices.DeleteFunc(p.voters, func(o string) bool { return o == id })
		} else {
			down = append(down, id)
			p.voters = group.Voters(members, first, now, down)
		}
		p.next, p.more = nextStep(servers, members, p.voters, c.m.id)
	}
	if p.more {
		p.next = keepQuorum(p.next, now, c.heard)
	}
	return p, nil
}

// arrange reconciles the Raft configuration with the members and desired voters. It takes at most one step, and reports
// whether it did.
func (c *consensus) arrange(a Agreement) (voters []string, stepped bool, err error) {
	p, err := c.plan(a)
	if err != nil || !p.more {
		return p.voters, false, err
	}
	// A new leader may not have applied the whole log yet, and would remove members that joined later.
	begin := time.Now()
	if err := c.await(c.raft.Barrier(2 * callTimeout)); err != nil {
		return p.voters, false, err
	}
	c.awaitVoterAcks(begin)
	if p, err = c.plan(c.m.Agreed()); err != nil || !p.more {
		return p.voters, false, err
	}
	s := p.next
	var change raft.IndexFuture
	switch s.what {
	case raft.AddVoter:
		change = c.raft.AddVoter(s.id, s.at, p.index, 2*callTimeout)
	case raft.AddNonvoter:
		change = c.raft.AddNonvoter(s.id, s.at, p.index, 2*callTimeout)
	case raft.DemoteVoter:
		change = c.raft.DemoteVoter(s.id, p.index, 2*callTimeout)
	default:
		change = c.raft.RemoveServer(s.id, p.index, 2*callTimeout)
	}
	return p.voters, true, c.await(change)
}

// awaitVoterAcks returns when every voter has acknowledged a request sent after since, or counts as unresponsive.
// Otherwise a voter that has just failed would be counted on when another is demoted, which could cost the quorum.
func (c *consensus) awaitVoterAcks(since time.Time) {
	for _, s := range c.servers() {
		for s.Suffrage == raft.Voter && string(s.ID) != c.m.id && c.heard(string(s.ID)) && c.wire.confirmed(s.ID).Before(since) && !c.m.closing() {
			c.m.rest(fastTick)
		}
	}
}

// heard reports whether a member has recently responded to this leader.
func (c *consensus) heard(id string) bool {
	return id == c.m.id || time.Since(c.wire.confirmed(raft.ServerID(id))) < 2*raftTimeout
}

// responsiveFirst sorts unresponsive members last: of two equal candidates, the first becomes a voter.
func (c *consensus) responsiveFirst(members []group.Member) (list []group.Member) {
	var silent []group.Member
	for _, m := range members {
		if c.heard(m.ID) {
			list = append(list, m)
		} else {
			silent = append(silent, m)
		}
	}
	return append(list, silent...)
}

// answers probes, in parallel, the members that have not responded recently, and returns a function that reports
// whether a member responds. One that this leader has been replicating to for a while would have responded, and is not
// probed: otherwise leaving a cluster would be slow while a host is down.
func (c *consensus) answers(members []group.Member, servers []raft.Server) func(id string) bool {
	replies := map[string]chan bool{}
	for _, o := range members {
		known := slices.ContainsFunc(servers, func(s raft.Server) bool { return string(s.ID) == o.ID })
		if replies[o.ID] != nil || c.heard(o.ID) || known && time.Since(c.since) > 2*raftTimeout {
			continue
		}
		reply := make(chan bool, 1)
		replies[o.ID] = reply
		c.m.start("search for voters", func() {
			responds, _ := c.m.probe(&o)
			reply <- responds
		})
	}
	return func(id string) bool {
		reply := replies[id]
		if reply == nil {
			return c.heard(id)
		}
		yes := <-reply
		reply <- yes // for the next call
		return yes
	}
}

// accompanied reports whether this member is in contact with another one that can commit entries.
func (c *consensus) accompanied() bool {
	if !c.leads() {
		return c.inTouch()
	}
	return slices.ContainsFunc(c.servers(), func(s raft.Server) bool { return string(s.ID) != c.m.id && c.heard(string(s.ID)) })
}

// keepsUp reports whether a member soon has every entry that is committed now. One whose disk is full would never be
// ready to lead, and nothing is committed while a leadership transfer waits for it.
func (c *consensus) keepsUp(m *group.Member) bool {
	conn, _ := c.m.reach(m)
	if conn == nil {
		return false
	}
	defer conn.Close()
	certain := c.raft.CommitIndex()
	for begin := time.Now(); time.Since(begin) < callTimeout && !c.m.closing(); c.m.rest(fastTick) {
		if r, err := call(conn, &request{Log: true}, callTimeout); err != nil || r.Index >= certain {
			return err == nil
		}
	}
	return false
}

// retire transfers leadership to another voter if this member should no longer vote, or holds data. If this member's
// machine then fails, the others can at once promote a replica or drop this one, without a Raft election. Arbiters are
// preferred, then replicas, then primaries.
func (c *consensus) retire(a Agreement, voters []string) {
	rank := func(m *group.Member) int {
		_, s := a.Group(m.ID)
		switch {
		case m.Arbiter:
			return 0
		case s.Primary != m.ID:
			return 1
		}
		return 2
	}
	own := 3 // any voter is better
	var others []*group.Member
	members := a.Members()
	for _, m := range members {
		switch {
		case !slices.Contains(voters, m.ID):
		case m.ID == c.m.id:
			own = rank(&m)
		default:
			others = append(others, &m)
		}
	}
	if own == 0 {
		return
	}
	slices.SortStableFunc(others, func(a, b *group.Member) int { return cmp.Compare(rank(a), rank(b)) })
	for _, m := range others {
		if rank(m) >= own {
			return
		}
		if !c.heard(m.ID) || !c.keepsUp(m) {
			continue
		}
		if err := c.await(c.raft.LeadershipTransferToServer(raft.ServerID(m.ID), addressOf(m))); err != nil {
			c.m.log.Debug("Cannot transfer Raft leadership", "error", err)
		}
		return
	}
}

// votes reports whether this member is a voter in its latest Raft configuration.
func (c *consensus) votes() bool { return voter(c.servers(), c.m.id) }

// dismissed reports whether this member is the Raft leader and another member is no longer a voter.
func (c *consensus) dismissed(id string) bool { return c.leads() && !voter(c.servers(), id) }

func voter(all []raft.Server, id string) bool {
	return slices.ContainsFunc(all, func(s raft.Server) bool { return string(s.ID) == id && s.Suffrage == raft.Voter })
}
