// CLUSTER SLOT-STATS: key counts and resource usage of the slots of this node's shard.

package clusternode

import (
	"cmp"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func slotStatsRow() *command.Row {
	return &command.Row{Name: "slot-stats", Arity: -4, Flags: command.Loading | command.Stale, Since: "8.0.0", Tips: []string{"nondeterministic_output", "request_policy:all_shards"},
		Syntax: `filter:<"SLOTSRANGE" slotsrange:{start-slot:int end-slot:int} | "ORDERBY" orderby:{metric ["LIMIT" limit:int] [order:<ASC | DESC>]}>`,
		Cost:   "O(N), N being the number of slots; O(N*log(N)) with `ORDERBY`", Sum: "Returns key counts and resource usage per slot.", Run: handler(inCluster(cmdCLUSTERSLOTSTATS))}
}

type slotMetric struct {
	name string
	of   func(node *Node, slot int) int64
}

// slotMetrics are the per-slot metrics. All but the first need cluster-slot-stats-enabled.
var slotMetrics = []slotMetric{
	{"key-count", func(node *Node, slot int) int64 { return int64(node.store.InSlot(slot)) }},
	{"cpu-usec", func(node *Node, slot int) int64 {
		return node.Stats.All.Load()[slot].Nanos.Load() / int64(time.Microsecond)
	}},
	{"network-bytes-in", func(node *Node, slot int) int64 { return node.Stats.All.Load()[slot].In.Load() }},
	{"network-bytes-out", func(node *Node, slot int) int64 { return node.Stats.All.Load()[slot].Out.Load() }},
}

var (
	errSlotMetric error = command.ReplyError("ERR Unrecognized sort metric for ORDERBY.")
	errSlotLimit  error = command.ReplyError("ERR Limit has to lie in between 1 and 16384 (maximum number of slots).")
	errSlotFilter error = command.ReplyError("ERR Multiple filters of the same type are disallowed.")
)

// CLUSTER SLOT-STATS SLOTSRANGE start-slot end-slot | ORDERBY metric [LIMIT limit] [ASC | DESC]
func cmdCLUSTERSLOTSTATS(c Request) error {
	metrics := slotMetrics
	if c.node.Stats.On.Load() == nil {
		metrics = metrics[:1]
	}
	slots, err := c.chosenSlots(len(metrics))
	if err != nil {
		return err
	}
	c.Array(len(slots))
	for _, slot := range slots {
		c.Array(2)
		c.Integer(int64(slot))
		c.Mapping(len(metrics))
		for _, m := range metrics {
			c.BulkString(m.name)
			c.Integer(m.of(c.node, slot))
		}
	}
	return nil
}

// chosenSlots returns the requested slots in reply order. ORDERBY may name only one of the first metrics entries of
// slotMetrics.
func (c Request) chosenSlots(metrics int) ([]int, error) {
	switch {
	case len(c.Args) == 5 && command.EqualFold(c.Args[2], "slotsrange"):
		first, err := slotNumber(c.Args[3])
		if err != nil {
			return nil, err
		}
		last, err := slotNumber(c.Args[4])
		if err != nil {
			return nil, err
		}
		if first > last {
			return nil, command.Errorf("ERR Start slot number %d is greater than end slot number %d", first, last)
		}
		return c.ownSlots(first, last), nil
	case command.EqualFold(c.Args[2], "orderby"):
		return c.slotsByMetric(metrics)
	}
	return nil, c.errSubcommand()
}

// ownSlots returns the slots from first to last that this node's shard owns.
func (c Request) ownSlots(first, last int) (slots []int) {
	r := c.node.Routes.Load()
	for slot := first; slot <= last; slot++ {
		if r.Shard != nil && r.ShardOf(slot) == r.Shard {
			slots = append(slots, slot)
		}
	}
	return slots
}

func (c Request) slotsByMetric(metrics int) ([]int, error) {
	by := slices.IndexFunc(slotMetrics[:metrics], func(m slotMetric) bool { return command.EqualFold(c.Args[3], m.name) })
	if by < 0 {
		return nil, errSlotMetric
	}
	s, limit, limits, orders, ascending := command.Scanner{Args: c.Args[4:]}, int64(core.SlotCount), 0, 0, false
	for s.More() {
		if v, ok := s.Option("limit"); ok {
			if limit, ok = resp.ParseInt(v); !ok || limit < 1 || limit > core.SlotCount {
				s.Fail(errSlotLimit)
			}
			limits++
		} else if s.Word("asc") {
			ascending = true
			orders++
		} else if s.Word("desc") {
			ascending = false
			orders++
		} else {
			s.Fail(command.ErrSyntax)
		}
		if limits > 1 || orders > 1 {
			s.Fail(errSlotFilter)
		}
	}
	if s.Err != nil {
		return nil, s.Err
	}
	type one struct {
		slot  int
		value int64
	}
	var list []one
	for _, slot := range c.ownSlots(0, core.SlotCount-1) {
		list = append(list, one{slot, slotMetrics[by].of(c.node, slot)})
	}
	slices.SortStableFunc(list, func(a, b one) int {
		if ascending {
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
