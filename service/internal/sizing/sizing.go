//go:build linux

// Package sizing decides the size of a serverless cache: the memory limit of each shard, whether it may evict, and the
// next move or resharding. It has no state and does no I/O.
//
// A limit stays ahead of the data by a headroom. It grows when half of that is used up, and shrinks when the recent
// peak leaves half as much again unused. If a shard's hosts cannot provide the limit, its nodes move; if no hosts can,
// the cache gets another shard; and only then does the shard evict.

package sizing

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	// MinLimit is the limit of an empty shard.
	MinLimit = 48 << 20
	// Copies is the number of nodes in a shard.
	Copies = 2
	// Unlimited stands for an amount of memory that is not known.
	Unlimited = 1 << 56

	maxShards = 90
	// writeMargin is what a node keeps free beyond a write before it lets that proceed; see the engine's memwait.Margin.
	writeMargin = 2 << 20
)

// Shard is the observed state of a shard.
type Shard struct {
	records.Capacity
	Hosts   []string // of its nodes
	Leaving bool     // its slots are being migrated away
	Used    int64    // by its primary
	Peak    int64    // the highest recent value of Used
	Wanted  int64    // what a waiting write needs in addition to Used
}

// Phase is what a cache is doing, which restricts the steps that it can take.
type Phase int

// The phases.
const (
	Settled    Phase = iota
	Unsettled        // a step has to wait, as for a snapshot or for a node that restarts
	Degraded         // a host is lost: nodes can move, but slots cannot
	Paused           // a step has failed recently, so none is to be expected
	Moving           // a node is being replaced, or cluster mode is being enabled
	Resharding       // slots are being migrated
)

// Cache is the input of Decide.
type Cache struct {
	Shards    []Shard
	Phase     Phase
	Min, Max  int64 // of the data; 0 if not set
	ShardSize int64 // the average size above which shards are added
	MinShards int   // the fewest shards in cluster mode
	Cluster   bool  // it is in cluster mode

	Free      map[string]int64 // the unallocated memory of each host
	Lost      map[string]bool  // the hosts that cannot get new nodes
	FreeTotal int64            // less than their sum if memory is held for reserved nodes
}

// Plan is the desired size of a cache, and at most one step.
type Plan struct {
	Shards []records.Capacity
	Move   *Move
	Add    []NewShard
	Remove []int // indexes of shards
}

// Move replaces a node with one on another host.
type Move struct {
	Shard, Node int
	To          string
}

// NewShard is a shard to add.
type NewShard struct {
	Limit int64
	Hosts []string
}

// HasStep reports whether the plan changes nodes or shards.
func (p *Plan) HasStep() bool { return p.Move != nil || len(p.Add)+len(p.Remove) > 0 }

// headroom is how far a limit is set ahead of the data: small caches double, and large ones grow by a quarter.
func headroom(used int64) int64 { return min(max(used, 32<<20), max(1<<30, used/4)) }

// ahead returns used plus some quarters of its headroom, in whole megabytes.
func ahead(used, quarters int64) int64 {
	return (used + headroom(used)*quarters/4 + 1<<20 - 1) >> 20 << 20
}

// waiting returns the room with which a waiting write proceeds, or 0.
func (sh *Shard) waiting() int64 {
	if sh.Wanted == 0 {
		return 0
	}
	return sh.Wanted + writeMargin
}

func (sh *Shard) need() int64 { return sh.Used + sh.waiting() }

// floor returns the lowest limit in a cache with a number of shards.
func (c *Cache) floor(shards int) int64 { return max(MinLimit, c.Min/int64(shards)) }

// Decide returns the plan for a cache.
func Decide(c Cache) Plan {
	want := c.desiredLimits()
	atMax := c.applyMaximum(want)
	free := c.room()
	p := Plan{Shards: c.grant(want, free)}

	short := make([]bool, len(c.Shards)) // the hosts cannot provide what the shard will need soon
	for i, sh := range c.Shards {
		quarters := int64(2)
		if sh.Starved { // so that usage around the threshold does not cause an event each time
			quarters = 3
		}
		short[i] = p.Shards[i].Limit < min(want[i], ahead(sh.need(), quarters))
	}
	relieved := c.planStep(&p, want, short, atMax, free)
	for i, sh := range c.Shards {
		to := &p.Shards[i]
		to.Starved = short[i] && !relieved[i]
		if c.Phase == Moving || c.Phase == Resharding { // the step in progress may bring relief
			to.Starved = short[i] && sh.Starved
		}
		to.Evicting = to.Starved || atMax && to.Limit >= want[i]
	}
	if c.Phase != Settled && c.Phase != Degraded {
		p.Move, p.Add = nil, nil
	}
	return p
}

// Reach returns the highest limit that a shard can get on its current hosts.
func Reach(c Cache, shard int) int64 {
	return c.room().grow(c.Shards[shard].Hosts, c.Shards[shard].Limit, cmp.Or(c.Max, Unlimited))
}

// desiredLimits returns the limits that the shards would get without a maximum, on hosts without bounds.
func (c *Cache) desiredLimits() []int64 {
	staying := 0
	for _, sh := range c.Shards {
		if !sh.Leaving {
			staying++
		}
	}
	want := make([]int64, len(c.Shards))
	mayShrink := c.Phase == Settled || c.Phase == Degraded || c.Phase == Paused
	for i, sh := range c.Shards {
		floor, peak := c.floor(staying), max(sh.Peak, sh.need())
		if sh.Leaving {
			floor = MinLimit
		}
		switch smaller := max(floor, ahead(peak, 4)); {
		case sh.Limit < max(floor, ahead(sh.need(), 2)) || sh.Starved:
			want[i] = max(sh.Limit, floor, ahead(sh.need(), 4))
		case mayShrink && (sh.Limit > ahead(peak, 6) || smaller == floor):
			want[i] = min(sh.Limit, smaller)
		default:
			want[i] = sh.Limit
		}
	}
	return want
}

// applyMaximum lowers the desired limits so that their sum is within the maximum, and reports whether the shards are
// to evict. Several shards share what is left as they need it, so that a skewed cache can use all of its maximum.
func (c *Cache) applyMaximum(want []int64) (reached bool) {
	budget := c.Max
	if c.Phase == Resharding { // keys exist on both sides of a migration
		budget *= 2
	}
	var wanted, limits, used, waiting, weights int64
	evicting := false
	for i, sh := range c.Shards {
		wanted, limits, used, waiting, weights = wanted+want[i], limits+sh.Limit, used+sh.Used, waiting+sh.waiting(), weights+headroom(sh.Used)
		evicting = evicting || sh.Evicting && !sh.Starved
	}
	if budget == 0 || wanted < budget {
		return false
	}
	if len(want) == 1 {
		want[0] = budget
		return true
	}
	left := budget - used
	reached = left < budget/50 || waiting > left || evicting && left < budget/20
	adequate := limits <= budget && limits > budget-budget/100 // the current limits can stay
	for i, sh := range c.Shards {
		switch {
		case left < 0:
			want[i] = scale(budget, sh.Used, used)
		case waiting > left:
			want[i] = sh.Used + scale(left, headroom(sh.Used), weights)
		default:
			want[i] = sh.need() + scale(left-waiting, headroom(sh.Used), weights)
		}
		want[i] = max(want[i], 1<<20) // 0 would mean no limit
		adequate = adequate && (reached || sh.Limit-sh.need() >= (want[i]-sh.need())/4)
	}
	if adequate {
		for i, sh := range c.Shards {
			want[i] = sh.Limit
		}
	}
	return reached
}

// scale returns n*part/whole, rounded down, without overflow.
func scale(n, part, whole int64) int64 {
	return max(0, int64(float64(n)*float64(part)/float64(whole))-1)
}

// grant returns the limits that the hosts can provide. Every shard gets what it needs soon before any gets its whole
// headroom.
func (c *Cache) grant(want []int64, free *room) []records.Capacity {
	list := make([]records.Capacity, len(c.Shards))
	for i, sh := range c.Shards {
		list[i].Limit = min(sh.Limit, want[i])
		free.take(sh.Hosts, records.NodeMemory(list[i].Limit)-records.NodeMemory(sh.Limit))
	}
	for _, quarters := range []int64{0, 2, -1} {
		for i, sh := range c.Shards {
			goal := want[i]
			if quarters >= 0 {
				goal = min(goal, ahead(sh.need(), quarters))
			}
			list[i].Limit = free.grow(sh.Hosts, list[i].Limit, goal)
		}
	}
	return list
}

// room is the unallocated memory of the hosts.
type room struct {
	hosts map[string]int64
	total int64
	lost  map[string]bool
}

func (c *Cache) room() *room { return &room{maps.Clone(c.Free), c.FreeTotal, c.Lost} }

func (r *room) clone() *room { return &room{maps.Clone(r.hosts), r.total, r.lost} }

// take allocates memory once for each entry of hosts.
func (r *room) take(hosts []string, memory int64) {
	for _, h := range hosts {
		r.hosts[h] -= memory
		r.total -= memory
	}
}

// grow raises the limit of nodes on hosts toward goal, as far as there is room, and returns the new limit.
func (r *room) grow(hosts []string, limit, goal int64) int64 {
	more := r.total / int64(len(hosts))
	for _, h := range hosts {
		nodes := len(slices.DeleteFunc(slices.Clone(hosts), func(other string) bool { return other != h }))
		more = min(more, r.hosts[h]/int64(nodes))
	}
	highest := (records.NodeMemory(limit) + more) / 4 * 3 >> 20 << 20
	next := max(limit, min(goal, highest))
	r.take(hosts, records.NodeMemory(next)-records.NodeMemory(limit))
	return next
}
