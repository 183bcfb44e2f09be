// CLUSTER FAILOVER: a replica takes its primary's place.

package redis

import (
	"errors"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const (
	forcedHandover = time.Second     // how long a primary waits for the replica that takes its place by force: nothing is lost if that has everything by then
	forcedAnswer   = 5 * time.Second // how long the replica waits for the primary
	forcedLook     = 50 * time.Millisecond
)

var (
	errNoHeir    = errors.New("that node is not a replica of this one")
	errSilent    = errors.New("the primary does not respond, and may still accept writes")
	errOtherHeir = errors.New("another replica is in sync with the primary, and will be promoted automatically")
)

// CLUSTER FAILOVER [FORCE | TAKEOVER]
//
// The primary hands its place over when the replica has everything. FORCE is for a replica that will not have it, or a primary that does not answer. The nodes agree on that too. TAKEOVER is the same as
// long as they can: if more than half of those that decide are gone for good, the node goes on without them.
func cmdCLUSTERFAILOVER(c *client) error {
	n := &c.e.cluster
	r := n.routes.Load()
	alone := len(c.Args) == 3 && command.EqualFold(c.Args[2], "takeover")
	force := alone || len(c.Args) == 3 && command.EqualFold(c.Args[2], "force")
	m := c.e.group.Present()
	switch {
	case len(c.Args) > 3 || len(c.Args) == 3 && !force:
		return command.ErrSyntax
	case r.shard == nil || m == nil:
		return errJoining
	case r.leads && (!alone || m.InTouch()):
		return errToReplica
	}
	_, self := r.state.Find(n.self())
	run := func() error {
		_ = n.until(func(r *routes) bool { // the nodes agree a moment after it has all data that it could take over
			_, self := r.state.Find(n.self())
			return self == nil || self.InStep
		})
		return m.AskHandOver(self.Address())
	}
	if force {
		run = n.takePlace
	}
	if alone {
		run = func() error {
			if err := n.rescue(); err != nil {
				return err
			}
			return n.takePlace()
		}
	}
	if !c.e.data.Start("failover", func() {
		if err := run(); err != nil {
			c.e.log.Warn("CLUSTER FAILOVER has failed", "reason", err)
		}
	}) {
		return errClosing
	}
	c.OK()
	return nil
}

// takePlace has this replica become the primary with what it has. A primary that answers makes way itself.
func (n *clusterNode) takePlace() error {
	for begin := time.Now(); ; time.Sleep(forcedLook) {
		r, m := n.routes.Load(), n.e.group.Present()
		err, free := errJoining, false
		if r.shard != nil && m != nil && !r.old {
			if r.leads {
				return nil
			}
			free, err = n.isFree(m, r)
		}
		switch {
		case err != nil:
		case free:
			err = n.propose(succession(n.state(), n.self()), false)
		default:
			err = m.Ask(m.ControlOf(r.shard.Lead()), nodeQuestion{GiveWay: n.self()}, &nodeAnswer{}, forcedAnswer)
			if _, self := r.state.Find(n.self()); err != nil && self.Synced > 0 { // the leases cover this replica
				err = m.Force()
			}
		}
		switch {
		case err == nil:
			return nil
		case n.e.data.Closing():
			return errClosing
		case time.Since(begin) > 2*n.patience()+forcedAnswer:
			return errors.Join(errSilent, err)
		}
	}
}

// isFree tells whether the primary's place is: it takes no writes any more, since its process has ended, or since nobody who counts has heard of it for long.
func (n *clusterNode) isFree(m *member.Member, r *routes) (bool, error) {
	g := r.shard.Group
	p := g.Find(g.Primary)
	switch {
	case p == nil || m.Ended(p):
		return true, nil
	case !r.state.IsDown(p.ID):
		return false, nil
	case slices.ContainsFunc(g.Members, func(o group.Member) bool { return o.InStep && o.ID != n.self() }):
		return false, errOtherHeir
	}
	m.Renounce() // this one may have kept it going
	return true, nil
}

// rescue returns when the nodes can decide. If they cannot for a while, this one goes on alone, unless another one does: people send TAKEOVER to a replica of each shard that has lost its primary,
// and there must not be a cluster for each of them.
func (n *clusterNode) rescue() error {
	n.rescues.Store(true)
	defer n.rescues.Store(false)
	var other time.Time // when one was last seen that goes on, and then asks this one to come
	for begin := time.Now(); ; time.Sleep(forcedLook) {
		switch m := n.e.group.Present(); {
		case n.e.data.Closing():
			return errClosing
		case m == nil:
		case m.InTouch(): // they were only choosing who leads, or there is another cluster by now
			return nil
		case n.rescued(m):
			other = time.Now()
		}
		if waited := time.Since(begin); waited > joinPatience && time.Since(other) > forcedAnswer || waited > 3*joinPatience {
			return n.goOnAlone()
		}
	}
}

// rescued tells whether another node has gone on alone, or is about to before this one.
func (n *clusterNode) rescued(m *member.Member) bool {
	answers := make(chan bool)
	others := n.state().Members()
	for _, o := range others {
		engine.Go("search for a node that goes on", n.e.log, func() {
			var a nodeAnswer
			err := m.Ask(m.ControlOf(&o), nodeQuestion{}, &a, forcedHandover)
			answers <- err == nil && a.ID == o.ID && (a.In != m.Within() || a.Rescues && a.ID < n.self())
		})
	}
	found := false
	for range others {
		found = <-answers || found
	}
	return found
}

// goOnAlone has this node decide without those that decided before, and asks the others that are left to come to it.
func (n *clusterNode) goOnAlone() error {
	n.changing.Lock()
	defer n.changing.Unlock()
	m := n.e.group.Take()
	if m == nil {
		return errBetween
	}
	m.Close()
	o, err := n.options(nil)
	if err != nil {
		return err
	}
	o.Alone, o.Left = true, m.Within()
	if err := n.e.group.open(o); err != nil {
		return err
	}
	if err := n.until(func(r *routes) bool { return r.state != nil && n.known(r.state) }); err != nil {
		return err
	}
	n.gather(n.e.group.Present(), o.Left)
	return nil
}

// gather asks all nodes to take part in what this one goes on with, each by itself: some may not answer for long.
func (n *clusterNode) gather(m *member.Member, left string) {
	for _, o := range n.state().Members() {
		if o.ID != n.self() {
			n.e.data.Start("gathering a node", func() { n.fetch(m, o.ID, left) })
		}
	}
}

// fetch asks a node until it has come from the cluster that was left. One that is gone is asked when it is back.
func (n *clusterNode) fetch(m *member.Member, id, left string) {
	at := m.At()
	come := nodeQuestion{Come: []string{m.ControlOf(&at)}, To: m.Within(), Lost: true, Left: left}
	for n.e.group.Present() == m {
		_, o := n.state().Find(id)
		if o == nil { // it has been forgotten
			return
		}
		var a nodeAnswer
		if err := m.Ask(m.ControlOf(o), nodeQuestion{}, &a, forcedHandover); err == nil && a.ID == id {
			if a.In == come.To {
				return
			}
			_ = m.Ask(m.ControlOf(o), come, &a, forcedHandover) // it is asked again
		}
		select {
		case <-n.e.data.Stopping():
			return
		case <-time.After(forcedHandover / 5):
		}
	}
}

// giveWay is the primary's side. Writes wait until the cluster has decided.
func (n *clusterNode) giveWay(to string) error {
	r := n.routes.Load()
	sh, heir := r.state.Find(to)
	switch {
	case heir == nil || sh != r.shard || !r.leads:
		return errNoHeir
	case !n.e.replicas.hand.begin():
		return errFailoverRuns
	}
	return n.e.yield(heir.Address(), forcedHandover, func() error { return n.propose(succession(n.state(), to), false) })
}

// succession is the entry by which a node becomes its shard's primary, whatever it has. For the others the former primary's process has ended; if it has not, it joins again.
func succession(s *cluster.State, to string) *cluster.Change {
	sh, heir := s.Find(to)
	if heir == nil {
		return &cluster.Change{}
	}
	var steps []cluster.Change
	if p := sh.Group.Find(sh.Group.Primary); p != nil {
		was := *p
		was.Boot = "" // no process is called that
		steps = append(steps, cluster.Change{Change: group.Change{Action: group.Join, ID: p.ID, Member: was}})
		if s.IsDown(p.ID) {
			steps = append(steps, cluster.Change{Change: group.Change{Action: cluster.Down, ID: p.ID}})
		}
	}
	steps = append(steps, cluster.Change{Change: group.Change{Action: group.Promote, ID: to, Term: sh.Group.Term, Revision: heir.Revision, Proven: true}})
	return &cluster.Change{Change: group.Change{Action: cluster.Together}, Steps: steps}
}
