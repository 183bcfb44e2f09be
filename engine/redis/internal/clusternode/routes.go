// Routes: the slot ownership table that every request consults.

package clusternode

import (
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
)

// Routes is immutable, and is rebuilt whenever the cluster state changes. A request for a slot in Plain costs one bit
// test.
type Routes struct {
	state     *cluster.State
	self      string
	Shard     *cluster.Shard // this node's shard, nil while it has none
	IsPrimary bool           // this node is the primary of Shard
	Up        bool           // the cluster serves requests
	Stale     bool           // built from the stored state after a restart: see loadStoredState

	Plain core.Slots                // served here unconditionally: the slot is not open, and the cluster is up
	owner [core.SlotCount]uint16    // index into state.Shards plus 1; 0: unassigned
	open  map[int][]cluster.Opening // committed open slots of this node's shard

	Marks  []cluster.Opening // open slots that are not committed yet: see mark
	marked core.Slots        // the slots of Marks
}

// NewRoutes builds the routes of node self. If whole is set, the cluster is down unless all slots are served.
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

// ShardOf returns the shard that owns a slot, or nil if the slot is unassigned.
func (r *Routes) ShardOf(slot int) *cluster.Shard {
	if n := r.owner[slot]; n != 0 {
		return r.state.Shards[n-1]
	}
	return nil
}

// isSettled reports whether a node's shard owns a slot, and the slot is neither migrating nor importing.
func (r *Routes) isSettled(slot int, id string) bool {
	sh, _ := r.state.Find(id)
	return sh != nil && r.ShardOf(slot) == sh && !r.state.IsOpen(slot)
}

// Opened returns a slot's committed importing (in) or migrating state on this shard, or nil.
func (r *Routes) Opened(slot int, in bool) *cluster.Opening {
	for i := range r.open[slot] {
		if o := &r.open[slot][i]; o.Import == in {
			return o
		}
	}
	return nil
}

// Imports implements command.Shards.
func (n shard) Imports(slot int) bool {
	r := n.Routes.Load()
	return r.Opened(slot, true) != nil ||
		slices.ContainsFunc(r.Marks, func(o cluster.Opening) bool { return o.Import && o.Slot == slot })
}

// Foreign implements command.Shards.
func (n shard) Foreign(slot int) bool {
	r := n.Routes.Load()
	owner := r.ShardOf(slot)
	return owner != nil && r.Shard != nil && owner != r.Shard && !r.Stale &&
		len(r.open[slot]) == 0 && !r.marked.Has(slot) && !r.Shard.Strays.Has(slot)
}

// departure holds the last routes of the cluster that this node has left.
type departure struct {
	*Routes
	at time.Time
}

// departureGrace is how long a node that has left still redirects clients with a stale topology. go-redis refreshes its
// topology once a minute.
const departureGrace = time.Minute
