// CLUSTER SLOT-STATS: how many keys the slots of this node's shard have, and what they cost.

package redis

import (
	"cmp"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func slotStatsRow() *command {
	return &command{name: "slot-stats", arity: -4, flags: loading | stale, since: "8.0.0", tips: []string{"nondeterministic_output", "request_policy:all_shards"},
		syntax: `filter:<"SLOTSRANGE" slotsrange:{start-slot:int end-slot:int} | "ORDERBY" orderby:{metric ["LIMIT" limit:int] [order:<ASC | DESC>]}>`,
		cost:   "O(N), N being the number of slots; O(N*log(N)) with `ORDERBY`", sum: "Returns key counts and resource usage per slot.", run: inCluster(cmdCLUSTERSLOTSTATS)}
}

type slotMetric struct {
	name string
	of   func(e *Engine, slot int) int64
}

// slotMetrics are what there is to tell of a slot. All but the first are counted only on request.
var slotMetrics = []slotMetric{
	{"key-count", func(e *Engine, slot int) int64 { return int64(e.store.InSlot(slot)) }},
	{"cpu-usec", func(e *Engine, slot int) int64 {
		return e.slotUses.all.Load()[slot].nanos.Load() / int64(time.Microsecond)
	}},
	{"network-bytes-in", func(e *Engine, slot int) int64 { return e.slotUses.all.Load()[slot].in.Load() }},
	{"network-bytes-out", func(e *Engine, slot int) int64 { return e.slotUses.all.Load()[slot].out.Load() }},
}

var (
	errSlotMetric error = replyError("ERR Unrecognized sort metric for ORDERBY.")
	errSlotLimit  error = replyError("ERR Limit has to lie in between 1 and 16384 (maximum number of slots).")
	errSlotFilter error = replyError("ERR Multiple filters of the same type are disallowed.")
)

// CLUSTER SLOT-STATS SLOTSRANGE start-slot end-slot | ORDERBY metric [LIMIT limit] [ASC | DESC]
func cmdCLUSTERSLOTSTATS(c *client) error {
	metrics := slotMetrics
	if c.e.slotUses.on.Load() == nil {
		metrics = metrics[:1]
	}
	slots, err := c.chosenSlots(len(metrics))
	if err != nil {
		return err
	}
	c.array(len(slots))
	for _, slot := range slots {
		c.array(2)
		c.integer(int64(slot))
		c.mapping(len(metrics))
		for _, m := range metrics {
			c.bulkString(m.name)
			c.integer(m.of(c.e, slot))
		}
	}
	return nil
}

// chosenSlots are the slots that are asked for, in their order, by one of the first metrics.
func (c *client) chosenSlots(metrics int) ([]int, error) {
	switch {
	case len(c.args) == 5 && equalFold(c.args[2], "slotsrange"):
		first, err := slotNumber(c.args[3])
		if err != nil {
			return nil, err
		}
		last, err := slotNumber(c.args[4])
		if err != nil {
			return nil, err
		}
		if first > last {
			return nil, errorf("ERR Start slot number %d is greater than end slot number %d", first, last)
		}
		return c.ownSlots(first, last), nil
	case equalFold(c.args[2], "orderby"):
		return c.slotsByMetric(metrics)
	}
	return nil, c.errSubcommand()
}

// ownSlots are those that this node's shard serves, from first to last.
func (c *client) ownSlots(first, last int) (slots []int) {
	r := c.e.cluster.routes.Load()
	for slot := first; slot <= last; slot++ {
		if r.shard != nil && r.of(slot) == r.shard {
			slots = append(slots, slot)
		}
	}
	return slots
}

func (c *client) slotsByMetric(metrics int) ([]int, error) {
	by := slices.IndexFunc(slotMetrics[:metrics], func(m slotMetric) bool { return equalFold(c.args[3], m.name) })
	if by < 0 {
		return nil, errSlotMetric
	}
	s, limit, limits, orders, rising := scanner{args: c.args[4:]}, int64(core.SlotCount), 0, 0, false
	for s.more() {
		if v, ok := s.option("limit"); ok {
			if limit, ok = resp.ParseInt(v); !ok || limit < 1 || limit > core.SlotCount {
				s.fail(errSlotLimit)
			}
			limits++
		} else if s.word("asc") {
			rising = true
			orders++
		} else if s.word("desc") {
			rising = false
			orders++
		} else {
			s.fail(errSyntax)
		}
		if limits > 1 || orders > 1 {
			s.fail(errSlotFilter)
		}
	}
	if s.err != nil {
		return nil, s.err
	}
	type one struct {
		slot  int
		value int64
	}
	var list []one
	for _, slot := range c.ownSlots(0, core.SlotCount-1) {
		list = append(list, one{slot, slotMetrics[by].of(c.e, slot)})
	}
	slices.SortStableFunc(list, func(a, b one) int {
		if rising {
			return cmp.Compare(a.value, b.value)
		}
		return cmp.Compare(b.value, a.value)
	})
	var slots []int
	for _, x := range list[:min(int(limit), len(list))] {
		slots = append(slots, x.slot)
	}
	return slots, nil
}
