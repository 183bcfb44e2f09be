// CLUSTER FAILOVER: manual promotion of a replica.

package clusternode

import (
	"errors"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

const (
	forcedHandover = time.Second     // how long a primary lets the replica catch up in a forced failover; no write is lost if it does
	forcedResponse = 5 * time.Second // how long the replica waits for the primary's response
	forcedPoll     = 50 * time.Millisecond
)

var (
	errNotOurReplica  = errors.New("that node is not a replica of this one")
	errPrimarySilent  = errors.New("the primary does not respond, and may still accept writes")
	errOtherCandidate = errors.New("another replica is in sync with the primary, and will be promoted automatically")
)

var errPrimaryDown error = command.ReplyError("ERR Master is down or failed, please use CLUSTER FAILOVER FORCE")

// CLUSTER FAILOVER [FORCE | TAKEOVER]
//
// The primary hands over its role once the replica has caught up. FORCE is for a replica that will not catch up, or a
// primary that does not respond; it is also committed through Raft. TAKEOVER is the same while there is a quorum. If
// the quorum is permanently lost, the node continues without the missing voters.
func cmdCLUSTERFAILOVER(c Request) error {
	n := c.node
	r := n.Routes.Load()
	alone := len(c.Args) == 3 && command.EqualFold(c.Args[2], "takeover")
	force := alone || len(c.Args) == 3 && command.EqualFold(c.Args[2], "force")
	m := c.node.repl.Group.Present()
	switch {
	case len(c.Args) > 3 || len(c.Args) == 3 && !force:
		return command.ErrSyntax
	case r.Shard == nil || m == nil:
		return errJoining
	case r.IsPrimary && (!alone || m.InTouch()):
		return errToReplica
	}
	if worst := n.repl.Conditions.Read().Worst(); !force && worst.Election >= condition.Last {
		return command.Errorf("ERR this replica cannot take over (%s); CLUSTER FAILOVER FORCE promotes it anyway", worst.Reason)
	}
	if p := r.Shard.Group.Primary; !force && (p == "" || r.state.IsDown(p)) {
		return errPrimaryDown
	}
	_, self := r.state.Find(n.self())
	run := func() error {
		_ = n.until(func(r *Routes) bool { // a replica is recorded as in sync shortly after it has caught up
			_, self := r.state.Find(n.self())
			return self == nil || self.InStep
		})
		return m.AskHandOver(self.Address())
	}
	if force {
		run = n.forcePromotion
	}
	if alone {
		run = func() error {
			if err := n.recoverQuorum(); err != nil {
				return err
			}
			return n.forcePromotion()
		}
	}
	if !c.node.data.Start("failover", func() {
		if err := run(); err != nil {
			c.node.log.Warn("CLUSTER FAILOVER has failed", "reason", err)
		}
	}) {
		return engine.ErrStopped
	}
	c.OK()
	return nil
}

// forcePromotion promotes this replica with whatever data it has. A primary that responds steps down itself.
func (n *Node) forcePromotion() error {
	for begin := time.Now(); ; time.Sleep(forcedPoll) {
		r, m := n.Routes.Load(), n.repl.Group.Present()
		err, free := errJoining, false
		if r.Shard != nil && m != nil && !r.Stale {
			if r.IsPrimary {
				return nil
			}
			free, err = n.primaryIsGone(m, r)
		}
		switch {
		case err != nil:
		case free:
			err = n.propose(promotionEntry(n.state(), n.self()), false)
		default:
			err = m.Ask(m.ControlOf(r.Shard.Lead()), nodeRequest{GiveWay: n.self()}, &nodeResponse{}, forcedResponse)
			if _, self := r.state.Find(n.self()); err != nil && self.Synced > 0 { // the leases cover this replica
				err = m.Force()
			}
		}
		switch {
		case err == nil:
			return nil
		case n.data.Closing():
			return engine.ErrStopped
		case time.Since(begin) > 2*n.nodeTimeout()+forcedResponse:
			return errors.Join(errPrimarySilent, err)
		}
	}
}

// primaryIsGone reports whether the primary can no longer accept writes, because its process has exited or no node that
// could renew its lease has heard from it for long enough.
func (n *Node) primaryIsGone(m *member.Member, r *Routes) (bool, error) {
	g := r.Shard.Group
	p := g.Find(g.Primary)
	switch {
	case p == nil || m.Ended(p):
		return true, nil
	case !r.state.IsDown(p.ID):
		return false, nil
	case slices.ContainsFunc(g.Members, func(o group.Member) bool { return o.InStep && o.ID != n.self() }):
		return false, errOtherCandidate
	}
	m.Renounce() // this replica may have been renewing the primary's lease
	return true, nil
}

// recoverQuorum returns once the cluster has a quorum. If there is none for a while, this node forces a new cluster,
// unless another node does. Operators send TAKEOVER to a replica of each shard that has lost its primary, and that must
// not create one cluster per shard.
func (n *Node) recoverQuorum() error {
	n.recovering.Store(true)
	defer n.recovering.Store(false)
	var other time.Time // when another node was last seen recovering; it will invite this one
	for begin := time.Now(); ; time.Sleep(forcedPoll) {
		switch m := n.repl.Group.Present(); {
		case n.data.Closing():
			return engine.ErrStopped
		case m == nil:
		case m.InTouch(): // it was only a leader election, or this node is in a new cluster by now
			return nil
		case n.otherRecovers(m):
			other = time.Now()
		}
		if waited := time.Since(begin); waited > joinTimeout && time.Since(other) > forcedResponse || waited > 3*joinTimeout {
			return n.forceNewCluster()
		}
	}
}

// otherRecovers reports whether another node has forced a new cluster, or is about to and takes precedence.
func (n *Node) otherRecovers(m *member.Member) bool {
	answers := make(chan bool)
	others := n.state().Members()
	for _, o := range others {
		engine.Go("search for a node that goes on", n.log, func() {
			var a nodeResponse
			err := m.Ask(m.ControlOf(&o), nodeRequest{}, &a, forcedHandover)
			answers <- err == nil && a.ID == o.ID && (a.In != m.Within() || a.Rescues && a.ID < n.self())
		})
	}
	found := false
	for range others {
		found = <-answers || found
	}
	return found
}

// forceNewCluster restarts Raft on this node without the former voters, and invites the surviving nodes to join.
func (n *Node) forceNewCluster() error {
	n.changing.Lock()
	defer n.changing.Unlock()
	m := n.repl.Group.Take()
	if m == nil {
		return errChangingCluster
	}
	m.Close()
	o, err := n.options(nil)
	if err != nil {
		return err
	}
	o.Alone, o.Left = true, m.Within()
	if err := n.repl.Group.Start(o); err != nil {
		return err
	}
	if err := n.until(func(r *Routes) bool { return r.state != nil && n.knowsProcess(r.state) }); err != nil {
		return err
	}
	n.inviteNodes(n.repl.Group.Present(), o.Left)
	return nil
}

// inviteNodes invites all other nodes to the new cluster, each in its own goroutine because some may not respond for a
// long time.
func (n *Node) inviteNodes(m *member.Member, left string) {
	for _, o := range n.state().Members() {
		if o.ID != n.self() {
			n.data.Start("gathering a node", func() { n.fetch(m, o.ID, left) })
		}
	}
}

// fetch invites a node until it has switched over from the old cluster, left. A node that is down is invited when it
// returns.
func (n *Node) fetch(m *member.Member, id, left string) {
	at := m.At()
	come := nodeRequest{Come: []string{m.ControlOf(&at)}, To: m.Within(), Lost: true, Left: left}
	for n.repl.Group.Present() == m {
		_, o := n.state().Find(id)
		if o == nil { // the node has been forgotten
			return
		}
		var a nodeResponse
		if err := m.Ask(m.ControlOf(o), nodeRequest{}, &a, forcedHandover); err == nil && a.ID == id {
			if a.In == come.To {
				return
			}
			_ = m.Ask(m.ControlOf(o), come, &a, forcedHandover) // retried by the loop
		}
		select {
		case <-n.data.Stopping():
			return
		case <-time.After(forcedHandover / 5):
		}
	}
}

// handOverTo is the primary's side of a forced failover. Writes are paused until the outcome is committed.
func (n *Node) handOverTo(to string) error {
	r := n.Routes.Load()
	sh, candidate := r.state.Find(to)
	switch {
	case candidate == nil || sh != r.Shard || !r.IsPrimary:
		return errNotOurReplica
	case !n.repl.Primary.Failover.Begin():
		return replication.ErrFailoverRuns
	}
	return n.repl.HandOver(candidate.Address(), forcedHandover, func() error { return n.propose(promotionEntry(n.state(), to), false) })
}

// promotionEntry returns the log entry that promotes a node regardless of its data. The entry records the former
// primary's process as exited; if it is still running, it rejoins.
func promotionEntry(s *cluster.State, to string) *cluster.Change {
	sh, candidate := s.Find(to)
	if candidate == nil {
		return &cluster.Change{}
	}
	var steps []cluster.Change
	if p := sh.Group.Find(sh.Group.Primary); p != nil {
		was := *p
		was.Boot = "" // matches no process
		steps = append(steps, cluster.Change{Change: group.Change{Action: group.Join, ID: p.ID, Member: was}})
		if s.IsDown(p.ID) {
			steps = append(steps, cluster.Change{Change: group.Change{Action: cluster.Down, ID: p.ID}})
		}
	}
	steps = append(steps, cluster.Change{Change: group.Change{Action: group.Promote, ID: to, Term: sh.Group.Term, Revision: candidate.Revision, Proven: true}})
	return &cluster.Change{Change: group.Change{Action: cluster.Together}, Steps: steps}
}
