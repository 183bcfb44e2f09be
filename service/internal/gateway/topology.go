//go:build linux

// topology: which node serves which slots, and how the gateway finds out.

package gateway

import (
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// topology is immutable.
type topology struct {
	epoch     uint64 // increases when a slot changes its owner
	made      time.Time
	nodes     []*node
	ranges    []slotRange // cover all slots, in order
	primaries []*node     // the owners of ranges
	replicas  map[*node][]*node
	complete  bool // every slot has an owner
	cluster   bool // the primaries are in cluster mode
	scripts   scriptProgress
}

type slotRange struct {
	last  int
	owner *node // nil if no node claims the range
	runID string
}

func (t *topology) rangeOf(slot int) *slotRange {
	return &t.ranges[sort.Search(len(t.ranges)-1, func(i int) bool { return t.ranges[i].last >= slot })]
}

// owner returns the primary of a slot, or nil. Requests without a slot go to the primary of slot 0.
func (t *topology) owner(slot int) *node { return t.rangeOf(slot).owner }

func (t *topology) nodeAt(address string) *node {
	if i := slices.IndexFunc(t.nodes, func(n *node) bool { return n.Address == address }); i >= 0 {
		return t.nodes[i]
	}
	return nil
}

// refresher serializes refreshes.
type refresher struct {
	started   atomic.Uint64
	scheduled atomic.Bool // see refreshInBackground
	followUp  *time.Timer // refreshes again while it is unknown whether a node hangs

	mu           sync.Mutex // held during a refresh; guards the fields below
	owners       []*node    // scratch, by slot
	haveFunction []*node    // the primaries among which the function libraries were last copied
}

const (
	removalGrace = 5 * time.Second        // for the requests in flight to a node that is no longer in the settings
	replicaCheck = 5 * time.Second        // how old the topology may be when a client reads from replicas
	keylessCheck = 100 * time.Millisecond // how old it may be for a command without keys, which no node redirects
)

// refresh returns a topology from probes that began after the call. Concurrent callers share one refresh.
func (g *Gateway) refresh() *topology {
	r := &g.refresher
	before := r.started.Load()
	r.mu.Lock()
	defer r.mu.Unlock()
	old := g.topology.Load()
	if r.started.Load() != before || g.closed.Load() {
		return old
	}
	r.started.Add(1)
	t := &topology{epoch: old.epoch, made: time.Now(), scripts: g.scripts.progress()}
	s := g.settings.Load()
	g.findNodes(t, old, s.Nodes)
	r.assignSlots(t, old, s.Primaries)
	g.spreadFunctions(t, old)
	if !slices.Equal(t.ranges, old.ranges) {
		t.epoch++
		g.log.Info("the topology has changed", "primaries", addressesOf(t.primaries), "complete", t.complete)
	}
	g.topology.Store(t)
	if removed := g.abandonNodes(t, old); removed || t.epoch != old.epoch {
		g.eachClient((*Client).wake)
	}
	return t
}

func addressesOf(nodes []*node) (list []string) {
	for _, n := range nodes {
		list = append(list, n.Address)
	}
	return list
}

// refreshInBackground starts a refresh unless one is already scheduled.
func (g *Gateway) refreshInBackground() {
	if !g.refresher.scheduled.Swap(true) {
		engine.Go("gateway refresh", g.log, func() {
			defer g.refresher.scheduled.Store(false)
			g.refresh()
		})
	}
}

// findNodes probes the listed nodes, and then any other primaries that they know.
func (g *Gateway) findNodes(t, old *topology, listed []Node) {
	add := func(at Node) {
		if t.nodeAt(at.Address) != nil {
			return
		}
		n := old.nodeAt(at.Address)
		if n == nil || n.Node != at {
			n = newNode(g, at)
		}
		t.nodes = append(t.nodes, n)
	}
	for _, at := range listed {
		add(at)
	}
	known := t.nodes
	g.probeAll(known)
	for _, n := range known {
		for _, address := range n.state.Load().peers {
			add(Node{Address: address})
		}
	}
	g.probeAll(t.nodes[len(known):])
}

// probeAll probes nodes concurrently. It does not wait for those whose last probe timed out: a later refresh uses
// their result.
func (g *Gateway) probeAll(nodes []*node) {
	var probes sync.WaitGroup
	for _, n := range nodes {
		hung := !n.state.Load().hungSince.IsZero()
		if hung && n.probing.Swap(true) {
			continue
		}
		done := func() { n.probing.Store(false) }
		if !hung {
			probes.Add(1)
			done = probes.Done
		}
		engine.Go("gateway probe", g.log, func() {
			defer done()
			n.probe()
		})
	}
	probes.Wait()
}

// assignSlots gives each slot to the node that claims it. If several do, a recorded primary wins, and then the slot's
// previous owner.
func (r *refresher) assignSlots(t, old *topology, recorded []string) {
	if r.owners == nil {
		r.owners = make([]*node, core.SlotCount)
	}
	defer clear(r.owners)
	rank := func(n *node, slot int) (rank int) {
		if slices.Contains(recorded, n.Address) {
			rank += 2
		}
		if old.owner(slot) == n {
			rank++
		}
		return rank
	}
	states := map[*node]*nodeState{}
	t.replicas = map[*node][]*node{}
	for _, n := range t.nodes {
		state := n.state.Load()
		states[n] = state
		if primary := t.nodeAt(state.follows); primary != nil {
			t.replicas[primary] = append(t.replicas[primary], n)
		}
		for _, claim := range state.claims {
			for slot := claim[0]; slot <= claim[1]; slot++ {
				if other := r.owners[slot]; other == nil || rank(n, slot) > rank(other, slot) {
					r.owners[slot] = n
				}
			}
		}
	}
	t.complete = true
	for slot, n := range r.owners {
		if slot+1 < core.SlotCount && r.owners[slot+1] == n {
			continue
		}
		if n == nil {
			t.ranges, t.complete = append(t.ranges, slotRange{last: slot}), false
			continue
		}
		t.ranges, t.cluster = append(t.ranges, slotRange{slot, n, states[n].runID}), states[n].cluster
		if !slices.Contains(t.primaries, n) {
			t.primaries = append(t.primaries, n)
		}
	}
}

// abandonNodes closes the links to nodes that will not reply: those that hang and have been replaced, or have hung for
// too long, and those that have left the cache. It reports whether any has left.
func (g *Gateway) abandonNodes(t, old *topology) (removed bool) {
	for _, n := range t.nodes {
		switch state := n.state.Load(); {
		case state.hungSince.IsZero():
		case t.complete && state.hungFor > 0 || state.hungFor > g.holdLimit: // one timeout may be a pause before a switchover
			n.closeLinks()
		default: // blocked clients and subscribers have no deadline that would trigger the next refresh
			g.refresher.followUp.Reset(g.probeTimeout)
		}
	}
	for _, n := range old.nodes {
		if !slices.Contains(t.nodes, n) {
			removed = true
			g.after(removalGrace, n.closeLinks)
		}
	}
	return removed
}
