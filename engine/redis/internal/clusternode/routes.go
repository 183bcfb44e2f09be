// routes: who serves which slot, as every request needs to know it.

package clusternode

import (
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
)

// Routes are made anew whenever the cluster's state changes, and never change themselves. A request for a slot in plain costs one look at a bit.
type Routes struct {
	state     *cluster.State
	self      string
	Shard     *cluster.Shard // this node's own, nil while it has none
	IsPrimary bool           // this node is its primary
	Up        bool           // the cluster serves requests
	Stale     bool           // this node has started again, and has not heard yet what is agreed now: see recall

	Plain core.Slots                // served here whatever the request is: the slot is not open, and the cluster is up
	owner [core.SlotCount]uint16    // index into state.Shards and 1; 0: nobody
	open  map[int][]cluster.Opening // of this node's shard, by slot, as agreed

	Marks  []cluster.Opening // what only this node knows: see mark
	marked core.Slots        // their slots
}

// NewRoutes makes them. whole: a cluster of which a part is not served serves nothing.
func NewRoutes(s *cluster.State, self string, whole bool) *Routes {
	r := &Routes{state: s, self: self, Up: true}
	r.Shard, _ = s.Find(self)
	r.IsPrimary = r.Shard != nil && r.Shard.Leads(self)
	served := 0
	for i, sh := range s.Shards {
		p := sh.Lead()
		for _, one := range cluster.RangesOf(&sh.Slots) {
			for slot := one.First; slot <= one.Last; slot++ {
				r.owner[slot] = uint16(i + 1)
			}
			if p != nil && !s.IsDown(p.ID) {
				served += one.Last - one.First + 1
			}
		}
	}
	if whole && served < core.SlotCount {
		r.Up = false
	}
	if r.Shard == nil {
		return r
	}
	if r.IsPrimary && r.Up {
		r.Plain = r.Shard.Slots
	}
	for _, o := range s.Open {
		if o.Shard == r.Shard.ID {
			if r.open == nil {
				r.open = map[int][]cluster.Opening{}
			}
			r.open[o.Slot] = append(r.open[o.Slot], o)
			r.Plain.Remove(o.Slot)
		}
	}
	return r
}

// ShardOf is the shard that serves a slot, nil if nobody does.
func (r *Routes) ShardOf(slot int) *cluster.Shard {
	if n := r.owner[slot]; n != 0 {
		return r.state.Shards[n-1]
	}
	return nil
}

// agrees tells whether a node's shard serves a slot, and nothing is open about that.
func (r *Routes) agrees(slot int, id string) bool {
	sh, _ := r.state.Find(id)
	return sh != nil && r.ShardOf(slot) == sh && !r.state.IsOpen(slot)
}

// Opened gives how a slot is open here, nil if it is not.
func (r *Routes) Opened(slot int, in bool) *cluster.Opening {
	for i := range r.open[slot] {
		if o := &r.open[slot][i]; o.Import == in {
			return o
		}
	}
	return nil
}

// departure is the cluster that this node has left, as it was then.
type departure struct {
	*Routes
	at time.Time
}

// departureGrace is for how long a node that has left redirects clients that have not heard of it. go-redis looks once a minute where nodes are.
const departureGrace = time.Minute
