// Voters: who of the members decides, and who leads them.

package member

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/engine/group"
)

// step is one change of who takes part in the consensus, in raft's words.
type step struct {
	what raft.ConfigurationChangeCommand
	id   raft.ServerID
	at   raft.ServerAddress
}

// nextStep brings the servers that raft knows nearer to the members that there are, and to the voters among them; false: they are the same. Whoever is to vote does so before another one
// stops, so there are always enough. self leads, and is not its own business: see retire.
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

// affordable gives s, or what has to be done before it, so that those that answer stay more than half of those that vote: before the vote of one that answers goes, that of a silent one does.
func affordable(s step, now []string, answers func(id string) bool) step {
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

// plan is what arrange has found: who is to vote, and the next step to that, if there is one, from the configuration at an index.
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
	members, servers := c.byAnswer(a.Members()), f.Configuration().Servers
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
	for p.more && p.next.what == raft.AddVoter && !slices.Contains(now, string(p.next.id)) && !c.heard(string(p.next.id)) && !answers()(string(p.next.id)) { // it would count, and could stop all others
		id := string(p.next.id)
		if slices.Contains(down, id) { // there is nobody else
			p.voters = slices.DeleteFunc(p.voters, func(o string) bool { return o == id })
		} else {
			down = append(down, id)
			p.voters = group.Voters(members, first, now, down)
		}
		p.next, p.more = nextStep(servers, members, p.voters, c.m.id)
	}
	if p.more {
		p.next = affordable(p.next, now, c.heard)
	}
	return p, nil
}

// arrange has raft know the members, and who of them votes. It takes one step, if there is one, and tells so.
func (c *consensus) arrange(a Agreement) (voters []string, stepped bool, err error) {
	p, err := c.plan(a)
	if err != nil || !p.more {
		return p.voters, false, err
	}
	// Who has just begun to lead may not have read the whole log yet, and would take members that joined later for strangers.
	begin := time.Now()
	if err := c.await(c.raft.Barrier(2 * patience)); err != nil {
		return p.voters, false, err
	}
	c.rollCall(begin)
	if p, err = c.plan(c.m.Agreed()); err != nil || !p.more {
		return p.voters, false, err
	}
	s := p.next
	var change raft.IndexFuture
	switch s.what {
	case raft.AddVoter:
		change = c.raft.AddVoter(s.id, s.at, p.index, 2*patience)
	case raft.AddNonvoter:
		change = c.raft.AddNonvoter(s.id, s.at, p.index, 2*patience)
	case raft.DemoteVoter:
		change = c.raft.DemoteVoter(s.id, p.index, 2*patience)
	default:
		change = c.raft.RemoveServer(s.id, p.index, 2*patience)
	}
	return p.voters, true, c.await(change)
}

// rollCall returns when all that vote have answered what was sent after a time, or count as silent. One that has just been lost would else be counted on when the vote of another one goes, and too few might be left.
func (c *consensus) rollCall(since time.Time) {
	for _, s := range c.servers() {
		for s.Suffrage == raft.Voter && string(s.ID) != c.m.id && c.heard(string(s.ID)) && c.wire.confirmed(s.ID).Before(since) && !c.m.closing() {
			c.m.rest(fastTick)
		}
	}
}

// heard tells whether a member has answered this one, which leads, just now.
func (c *consensus) heard(id string) bool {
	return id == c.m.id || time.Since(c.wire.confirmed(raft.ServerID(id))) < 2*raftTimeout
}

// byAnswer puts members that do not answer behind the others: of two that are worth the same, the first one votes.
func (c *consensus) byAnswer(members []group.Member) (list []group.Member) {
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

// answers asks members that this one has not heard, all at once, and tells then whether a certain one answers. One that has had the log from this leader for a while would have been heard: it is not asked, or nobody could leave a cluster
// quickly while a host is away.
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
		reply <- yes // for who asks again
		return yes
	}
}

// accompanied tells whether there is somebody who can decide beside this member.
func (c *consensus) accompanied() bool {
	if !c.leads() {
		return c.inTouch()
	}
	return slices.ContainsFunc(c.servers(), func(s raft.Server) bool { return string(s.ID) != c.m.id && c.heard(string(s.ID)) })
}

// keepsUp tells whether a member soon has all that is certain now. One that cannot write it down, since its disk is full, would never be ready to lead, and nothing is decided while it is waited for.
func (c *consensus) keepsUp(m *group.Member) bool {
	conn, _ := c.m.reach(m)
	if conn == nil {
		return false
	}
	defer conn.Close()
	certain := c.raft.CommitIndex()
	for begin := time.Now(); time.Since(begin) < patience && !c.m.closing(); c.m.rest(fastTick) {
		if r, err := call(conn, &request{Log: true}, patience); err != nil || r.Index >= certain {
			return err == nil
		}
	}
	return false
}

// retire hands the lead to another voter if this member does not belong to them any more, or has data: should its machine fail, the others can decide at once about the primary, or the replica that this one
// has to do without. Arbiters come first, and a replica is better than a primary.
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
	own := 3 // anybody is better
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

// votes tells whether the others count on this member's vote, as far as it knows.
func (c *consensus) votes() bool { return voter(c.servers(), c.m.id) }

// dismissed tells whether this member leads, and another one's vote does not count any more.
func (c *consensus) dismissed(id string) bool { return c.leads() && !voter(c.servers(), id) }

func voter(all []raft.Server, id string) bool {
	return slices.ContainsFunc(all, func(s raft.Server) bool { return string(s.ID) == id && s.Suffrage == raft.Voter })
}
