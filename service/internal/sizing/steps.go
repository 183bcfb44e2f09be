//go:build linux

// The steps that change nodes: moves, more shards and fewer shards.

package sizing

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// planStep adds the next step to p. It returns the shards that are short of room and for which a step exists, even if
// that has to wait for another one.
func (c *Cache) planStep(p *Plan, want []int64, short []bool, atMax bool, free *room) (relieved []bool) {
	relieved = make([]bool, len(c.Shards))
	if c.Phase == Paused || c.Phase == Moving || c.Phase == Resharding {
		return relieved
	}
	var split []NewShard
	for i, sh := range c.Shards {
		if !short[i] {
			continue
		}
		if move := c.move(i, p.Shards[i].Limit, min(want[i], ahead(sh.need(), 3)), free); move != nil {
			p.Move, relieved[i] = cmp.Or(p.Move, move), true
		} else if more := c.newShards(1, free); c.Phase != Degraded && !c.skewed(i) && more != nil {
			split, relieved[i] = more, true
		}
	}
	switch {
	case p.Move != nil || c.Phase == Degraded:
	case split != nil:
		p.Add = split
	case !slices.Contains(short, true):
		switch p.Add = c.splitBySize(free); {
		case p.Add != nil:
		case c.Cluster && len(c.Shards) < c.MinShards: // the data may have shrunk during the conversion
			p.Add = c.newShards(c.MinShards-len(c.Shards), free)
		case c.Phase == Settled && !atMax:
			c.merge(p, free)
		}
	}
	return relieved
}

// roomiest returns the hosts with at least some free memory, the one with the most first.
func (r *room) roomiest(memory int64) []string {
	list := slices.DeleteFunc(slices.Sorted(maps.Keys(r.hosts)), func(h string) bool { return r.hosts[h] < memory || r.lost[h] })
	slices.SortStableFunc(list, func(a, b string) int { return cmp.Compare(r.hosts[b], r.hosts[a]) })
	return list
}

// move returns the first of the moves after which a shard's limit can reach goal, or nil if there are too few hosts.
func (c *Cache) move(shard int, limit, goal int64, free *room) *Move {
	hosts, more := c.Shards[shard].Hosts, records.NodeMemory(goal)-records.NodeMemory(limit)
	targets := slices.DeleteFunc(free.roomiest(records.NodeMemory(goal)), func(h string) bool { return slices.Contains(hosts, h) })
	var cramped []int
	for i, h := range hosts {
		if free.hosts[h] < more {
			cramped = append(cramped, i)
		}
	}
	if len(cramped) == 0 || len(cramped) > len(targets) || free.total < max(records.NodeMemory(limit), more*int64(len(hosts))) {
		return nil
	}
	return &Move{Shard: shard, Node: cramped[0], To: targets[0]}
}

// skewed reports whether a shard holds far more than the others, although slots are spread evenly. Its data is then in
// few slots, as with one hash tag, and more shards would not divide it.
func (c *Cache) skewed(shard int) bool {
	others, used := int64(len(c.Shards)-1), c.Shards[shard].Used
	return others > 0 && used > 3*(c.used()-used)/others
}

func (c *Cache) used() (total int64) {
	for _, sh := range c.Shards {
		total += sh.Used
	}
	return total
}

// newShards places more shards, or returns nil if there is no room for their share of the data.
func (c *Cache) newShards(count int, free *room) (list []NewShard) {
	shards := len(c.Shards) + count
	if shards > maxShards {
		return nil
	}
	free = free.clone()
	limit := max(c.floor(shards), ahead(c.used()/int64(shards), 2))
	memory := records.NodeMemory(limit)
	for range count {
		hosts := free.roomiest(memory)
		if len(free.hosts) == 1 && len(free.roomiest(Copies*memory)) == 1 { // only a single host may have both copies
			hosts = slices.Repeat(hosts, Copies)
		}
		if len(hosts) < Copies || free.total < Copies*memory {
			return nil
		}
		free.take(hosts[:Copies], memory)
		list = append(list, NewShard{limit, hosts[:Copies]})
	}
	return list
}

// shardsFor returns the number of shards that hold data if each has a percentage of the shard size.
func (c *Cache) shardsFor(data, percent int64) int { return int(data/(c.ShardSize/100*percent)) + 1 }

// splitBySize returns the shards to add if the average one has outgrown the shard size.
func (c *Cache) splitBySize(free *room) []NewShard {
	if c.used() <= c.ShardSize*int64(len(c.Shards)) {
		return nil
	}
	for i := range c.Shards {
		if c.skewed(i) {
			return nil
		}
	}
	for count := min(maxShards, c.shardsFor(c.used(), 60)) - len(c.Shards); count > 0; count-- {
		if list := c.newShards(count, free); list != nil {
			return list
		}
	}
	return nil
}

// merge removes the smallest shards if the others would be well below the shard size. Any remaining shard may receive
// the slots that have the data, so each gets room for all of it first.
func (c *Cache) merge(p *Plan, free *room) {
	order, total := make([]int, len(c.Shards)), int64(0)
	peak := func(i int) int64 { return max(c.Shards[i].Peak, c.Shards[i].need()) }
	for i := range order {
		order[i], total = i, total+peak(i)
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(peak(b), peak(a)) })
	for keep := max(c.MinShards, c.shardsFor(total, 40)); keep < len(order); keep++ {
		var moved int64
		for _, i := range order[keep:] {
			moved += peak(i)
		}
		left, sizes, fits := free.clone(), slices.Clone(p.Shards), true
		for _, i := range order[:keep] {
			goal := min(max(c.floor(keep), ahead(peak(i)+moved, 4)), cmp.Or(c.Max, Unlimited))
			sizes[i].Limit = left.grow(c.Shards[i].Hosts, sizes[i].Limit, goal)
			fits = fits && sizes[i].Limit >= goal
		}
		if fits {
			p.Shards, p.Remove = sizes, order[keep:]
			return
		}
	}
}
