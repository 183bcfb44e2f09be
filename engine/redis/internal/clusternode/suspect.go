// Suspects: nodes that this node cannot reach, but whose failure has not been committed (`fail?`).

package clusternode

import (
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
)

const (
	suspectPeriod = time.Second // between two rounds of probes
	suspectBatch  = 64          // probes that run at the same time; each further batch adds a suspectPeriod
)

// unreachable maps the ids of nodes to the start of the first probe in an unbroken series of failed ones. It is not
// changed once it has been published.
type unreachable map[string]time.Time

// suspected reports whether a node is shown as `fail?`, and since when it has not responded. It only informs operators:
// routing and failovers follow the committed state.
func (n *Node) suspected(r *Routes, id string) (since time.Time, is bool) {
	u := n.unreachable.Load()
	if u == nil || r.state.IsDown(id) {
		return since, false
	}
	since, is = (*u)[id]
	return since, is && time.Since(since) >= n.nodeTimeout()
}

// watchSuspects probes doubtful nodes until the server stops. A healthy cluster has none, so it sends nothing.
func (n *Node) watchSuspects() {
	for pause := suspectPeriod; ; {
		select {
		case <-n.data.Stopping():
			return
		case <-time.After(pause):
		}
		m, list := n.repl.Group.Present(), []group.Member(nil)
		if m != nil {
			list = n.Routes.Load().doubtful(m.InTouch())
		}
		pause = suspectPeriod * time.Duration(1+len(list)/suspectBatch)
		if len(list) == 0 {
			n.unreachable.Store(nil)
			continue
		}
		u := n.probe(m, list)
		n.unreachable.Store(&u)
	}
}

// doubtful returns the nodes whose health is unknown. A Raft leader reports the nodes that it cannot reach, which
// leaves the two ends of a replication link that is out of sync. Without a leader all nodes are doubtful.
func (r *Routes) doubtful(hasLeader bool) (list []group.Member) {
	if r.Shard == nil {
		return nil
	}
	candidates := r.Shard.Group.Members
	if !hasLeader {
		candidates = r.state.Members()
	}
	self := r.Shard.Group.Find(r.self)
	for _, o := range candidates {
		outOfSync := r.IsPrimary && !o.InStep || r.Shard.Leads(o.ID) && !self.InStep
		if o.ID != r.self && !r.state.IsDown(o.ID) && (!hasLeader || outOfSync) {
			list = append(list, o)
		}
	}
	return list
}

// probe sends each node an empty request, and returns those that do not respond.
func (n *Node) probe(m *member.Member, list []group.Member) unreachable {
	var before unreachable
	if u := n.unreachable.Load(); u != nil {
		before = *u
	}
	after := unreachable{}
	for batch := range slices.Chunk(list, suspectBatch) {
		if n.data.Closing() {
			break
		}
		began, failed := time.Now(), make([]bool, len(batch))
		var all sync.WaitGroup
		for i := range batch {
			all.Add(1)
			engine.Go("probe of a node", n.log, func() {
				defer all.Done()
				failed[i] = m.AskMember(&batch[i], nodeRequest{}, &nodeResponse{}) != nil
			})
		}
		all.Wait()
		for i, o := range batch {
			if since, known := before[o.ID]; failed[i] && known {
				after[o.ID] = since
			} else if failed[i] {
				after[o.ID] = began
			}
		}
	}
	return after
}
