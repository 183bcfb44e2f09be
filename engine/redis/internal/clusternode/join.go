// Joining and leaving a cluster.

package clusternode

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
)

// nodeRequest is a request from one node to another. It carries one operation at a time.
type nodeRequest struct {
	Found string   `json:",omitempty"` // describe yourself; the sender reached you at this host
	Come  []string `json:",omitempty"` // join the cluster that has these control addresses
	To    string   `json:",omitempty"` // the name of the cluster to join
	Lost  bool     `json:",omitempty"` // join even from another cluster, if that has lost its quorum,
	Left  string   `json:",omitempty"` // or if it is the one named here, which the new cluster replaces

	GiveWay string `json:",omitempty"` // hand over the primary role to this replica

	Marked *cluster.Opening `json:",omitempty"` // do you have this mark?

	Holds *int `json:",omitempty"` // how many keys do you have in this slot?

	Call *callRequest `json:",omitempty"` // run this command: see Scatter
}

type nodeResponse struct {
	ID    string
	Alone bool   // the node knows no other node
	Slots int    // number of slots that it serves
	Size  int    // number of nodes in its cluster
	In    string // the unique name of its cluster

	Rescues bool `json:",omitempty"` // it is about to force a new cluster: see recoverQuorum

	Marked bool `json:",omitempty"`

	Keys int `json:",omitempty"`

	Claims slotClaims `json:",omitzero"` // in response to Found
}

// joinTimeout is how long MEET waits for the other node.
const joinTimeout = 8 * time.Second

var (
	errTwoClusters     = errors.New("both nodes have a cluster of their own already: CLUSTER RESET takes one of them out")
	errNotJoined       = errors.New("the node has not joined yet, try again")
	errChangingCluster = errors.New("the node is leaving a cluster, or joining one")
)

// describeSelf returns the description of this node that other nodes receive.
func (n *Node) describeSelf() nodeResponse {
	r := n.Routes.Load()
	a := nodeResponse{ID: n.self(), Size: len(r.state.Members()), Rescues: n.recovering.Load()}
	if r.Stale { // the cluster may have forgotten this node meanwhile
		a.Size = 0
	}
	a.Alone = a.Size <= 1 || r.Shard == nil // the node may have been forgotten
	if m := n.repl.Group.Present(); m != nil {
		a.In = m.Within()
		a.Alone = a.Alone && (a.Size > 0 || len(m.Others()) == 0) // a node that has just started may not have the committed state yet
	}
	if r.Shard != nil && !r.Stale {
		a.Slots = cluster.RangesOf(&r.Shard.Slots).Len()
	}
	return a
}

// self returns this node's id.
func (n *Node) self() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.ID
}

// handleRequest implements member.Options.Ask.
func (n *Node) handleRequest(question []byte) (any, error) {
	var q nodeRequest
	if err := json.Unmarshal(question, &q); err != nil {
		return nil, err
	}
	if q.Call != nil {
		return n.serveCall(q.Call)
	}
	if q.GiveWay != "" {
		return n.describeSelf(), n.handOverTo(q.GiveWay)
	}
	if q.Marked != nil {
		return nodeResponse{Marked: slices.Contains(n.Routes.Load().Marks, *q.Marked)}, nil
	}
	if q.Holds != nil && *q.Holds >= 0 && *q.Holds < core.SlotCount {
		return nodeResponse{Keys: n.store.InSlot(*q.Holds)}, nil
	}
	if q.Found != "" {
		n.foundAt(q.Found)
	}
	if own := n.describeSelf(); len(q.Come) > 0 && own.In != q.To {
		if m := n.repl.Group.Present(); !own.Alone && (!q.Lost || m == nil || m.InTouch() && q.Left != own.In) {
			return nil, errTwoClusters
		}
		left := ""
		if q.Lost {
			left = own.In
		}
		n.joinAsync(q.Come, q.To, left)
	}
	a := n.describeSelf()
	if q.Found != "" {
		a.Claims = n.claims()
	}
	return a, nil
}

// joinAsync joins a cluster in the background, because the connection that carried the request closes with the current
// membership. For left, see change.
func (n *Node) joinAsync(join []string, in, left string) {
	engine.Go("joining a cluster", n.log, func() {
		if err := n.change(join, in, left, false); err != nil {
			n.log.Error("This node cannot join the cluster", "error", err)
		}
	})
}

// meet brings two nodes into one cluster. The node that is alone joins the other. If both are, this node joins, unless
// only this node has slots.
func (n *Node) meet(host string, control int) error {
	m := n.repl.Group.Present()
	if m == nil {
		return errChangingCluster
	}
	at := controlOf(host, control)
	var other nodeResponse
	for begin := time.Now(); ; time.Sleep(5 * time.Millisecond) {
		err := m.Ask(at, nodeRequest{Found: host}, &other, joinTimeout/4)
		if err == nil {
			break
		}
		if !errors.Is(err, io.EOF) || time.Since(begin) > joinTimeout/2 { // a node on a loaded machine may abort a handshake that it has just begun to read
			return err
		}
	}
	own := n.describeSelf()
	switch _, known := n.state().Find(other.ID); {
	case known != nil, own.In == other.In && own.Size == 0: // the nodes now know each other's addresses
		return nil
	case own.Alone && (!other.Alone || other.Slots > 0 || own.Slots == 0):
		if err := n.claims().conflict("this node", other.Claims); err != nil {
			return err
		}
		if err := n.change([]string{at}, other.In, "", false); err != nil {
			return err
		}
		return n.until(func(r *Routes) bool {
			_, there := r.state.Find(other.ID)
			return there != nil && r.Shard != nil && r.Shard.Group.Primary != ""
		})
	case !other.Alone:
		return errTwoClusters
	}
	if err := other.Claims.conflict("the other node", n.claims()); err != nil {
		return err
	}
	var come []string
	for _, o := range n.state().Members() {
		come = append(come, m.ControlOf(&o))
	}
	err := m.Ask(at, nodeRequest{Come: come, To: own.In}, &other, joinTimeout/4)
	if err != nil && !member.Undecided(err) {
		return err
	}
	late := n.until(func(r *Routes) bool { sh, _ := r.state.Find(other.ID); return sh != nil && sh.Group.Primary != "" })
	if late != nil && err != nil {
		return err
	}
	return late // ignore err: the other node's connections close with its membership, possibly before its response is sent
}

// until waits for the routes to satisfy a condition, for at most joinTimeout.
func (n *Node) until(is func(r *Routes) bool) error {
	for begin := time.Now(); !is(n.Routes.Load()); time.Sleep(5 * time.Millisecond) {
		if time.Since(begin) > joinTimeout {
			return errNotJoined
		}
	}
	return nil
}

// change leaves the current cluster and joins another, or bootstraps a new one if join is empty. The node brings along
// the slots that it served while alone. If the other cluster replaces the current one, left is the name of the current
// one, so that the node switches only once however many nodes ask it to.
func (n *Node) change(join []string, in, left string, newID bool) error {
	n.changing.Lock()
	defer n.changing.Unlock()
	if m := n.repl.Group.Present(); left != "" && m != nil && m.Within() != left {
		return nil
	}
	m := n.repl.Group.Take()
	if m == nil {
		return errChangingCluster
	}
	s := m.Agreed().(Agreement).State // the routes may lag behind
	own, _ := s.Find(m.ID())
	if len(join) > 0 {
		n.left.Store(nil)
	}
	n.mu.Lock()
	n.JoinRequested = true
	switch size := len(s.Members()); {
	case len(join) > 0 && size == 0: // still joining another cluster: keep n.slots
	case len(join) > 0 && size == 1 && own != nil:
		n.slots = cluster.RangesOf(&own.Slots)
	default:
		n.slots = nil
	}
	bringsSlots := len(n.slots) > 0
	if n.slots == nil {
		n.restored = core.Slots{}
	}
	if newID {
		n.ID = ""
	}
	n.mu.Unlock()
	m.Close()
	host := n.savedHost()
	if err := m.RemoveDir(); err != nil {
		return err
	}
	if host != "" {
		if err := n.saveHost(host); err != nil {
			return err
		}
	}
	o, err := n.options(join)
	if err != nil {
		return err
	}
	o.Within, o.Left = in, left
	if err = n.repl.Group.Start(o); err == nil && bringsSlots {
		n.data.Start("adopting definitions", n.adoptAfterJoin)
	}
	return err
}

// reset removes the node from its cluster. If hard is set, the node gets a new id.
func (n *Node) reset(hard bool) error {
	m := n.repl.Group.Present()
	if m == nil {
		return errChangingCluster
	}
	r := n.Routes.Load()
	if r.Shard != nil && len(r.state.Members()) > 1 {
		steps := []cluster.Change{}
		if r.IsPrimary && !r.Shard.Empty() && len(r.Shard.Group.Members) == 1 {
			steps = append(steps, cluster.Change{Change: group.Change{Action: cluster.DelSlots}, Slots: cluster.RangesOf(&r.Shard.Slots)})
		}
		steps = append(steps, cluster.Change{Change: group.Change{Action: cluster.Down, ID: n.self()}}, cluster.Change{Change: group.Change{Action: group.Forget, ID: n.self()}})
		leave := func() error {
			for begin := time.Now(); ; {
				err := n.propose(&cluster.Change{Change: group.Change{Action: cluster.Together}, Steps: steps}, true)
				if err == nil || !member.Undecided(err) || time.Since(begin) > 2*joinTimeout || !m.MostAnswer() {
					return err
				} // a leader election is in progress, and may need this node's vote
			}
		}
		if err := m.Leave(leave, joinTimeout/2); err != nil {
			n.log.Warn("The cluster does not know that this node has left", "error", err)
		}
	}
	n.mu.Lock()
	if n.epoch = 0; !hard {
		n.epoch = max(r.state.Epoch, 1) - 1 // becoming a primary increments it again
	}
	n.mu.Unlock()
	if len(r.state.Members()) > 1 {
		n.left.Store(&departure{r, time.Now()})
	}
	n.Routes.Store(NewRoutes(&cluster.State{}, n.self(), true)) // the node keeps no slots
	if r.Shard != nil {
		n.host.UnsubscribeSlots(&r.Shard.Slots)
	}
	return n.standAlone(func() error { return n.change(nil, "", "", hard) })
}

// standAlone calls leave and waits until that has made this node a primary. If it was a replica, its data belongs to
// its former primary and is flushed.
func (n *Node) standAlone(leave func() error) error {
	follows := n.repl.Replica.Following.Load() && !n.repl.Global.ReadOnly() // the data of a head must match its offset
	if err := leave(); err != nil {
		return err
	}
	if err := n.until(func(r *Routes) bool {
		return r.IsPrimary && r.Shard.Group.Primary != "" && n.repl.Replica.Leads()
	}); err != nil || !follows {
		return err
	}
	return n.host.FlushAll()
}

// propose commits a change to the Raft log and waits until this node has applied it. A change that is already in effect
// is not an error.
func (n *Node) propose(c *cluster.Change, everywhere bool) error {
	return n.RetryProposal(func() error {
		m := n.repl.Group.Present()
		if m == nil {
			return errChangingCluster
		}
		return m.Propose(n.unclaimed(c), everywhere)
	})
}

// RetryProposal retries a proposal until its outcome is known. Tools send commands as soon as a server responds, so a
// node that has just started waits until it has joined, and any node waits for a Raft leader.
func (n *Node) RetryProposal(propose func() error) error {
	for begin := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		r := n.Routes.Load()
		joined := r.Shard != nil && !r.Stale // read first: a proposal rejected before the join may be valid right after it
		err := propose()
		switch {
		case err == nil || err.Error() == cluster.ErrSo.Error():
			return nil
		case errors.Is(err, errChangingCluster), time.Since(begin) > joinTimeout, !member.Undecided(err) && (joined || time.Since(n.started) > joinTimeout):
			return err
		}
	}
}

// begin commits the start of an atomic slot migration.
func (n *Node) begin(m cluster.Move) error {
	return n.propose(&cluster.Change{Change: group.Change{Action: cluster.MoveCreate}, Move: &m}, false)
}

// Handover assigns the slots of a migration to its target, in one log entry. An error means that the migration has been
// aborted and the source keeps the slots.
func (n *Node) Handover(move string) error {
	return n.propose(&cluster.Change{Change: group.Change{Action: cluster.MoveHandover, ID: move}}, false)
}

// Fail aborts a migration.
func (n *Node) Fail(move, reason string) {
	if err := n.propose(&cluster.Change{Change: group.Change{Action: cluster.MoveFail, ID: move}, Reason: reason}, false); err != nil {
		n.log.Debug("Cannot cancel a slot migration", "move", move, "error", err)
	}
}
