// The blocking commands of sorted sets: each is another command that waits where that one finds nothing.

package zsets

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func blockCommands() []*command.Row {
	last := []command.KeySpec{{Access: command.RW | command.Reads | command.Deletes, First: 1, Last: -2, Step: 1}}
	float := []command.Change{{Version: "6.0.0", What: "The timeout may be fractional."}}
	zpop := func(name, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: -3, Flags: command.Write | command.Blocking | command.Fast, Cats: command.CatSortedSet, Keys: last, Run: run, Ready: hasSorted,
			Group: "sorted-set", Since: "5.0.0", Syntax: "key:key0... timeout:double", Past: float, Cost: "O(log N) for N members", Sum: sum}
	}
	return []*command.Row{
		{Name: "bzmpop", Arity: -5, Flags: command.Write | command.Blocking, Cats: command.CatSortedSet, Keys: command.CountedAt(2, command.RW|command.Reads|command.Deletes), Run: cmdBZMPOP, Ready: hasSorted,
			Group: "sorted-set", Since: "7.0.0", Syntax: `timeout:double numkeys:int key:key0... where:<MIN | MAX> ["COUNT" count:int]`,
			Cost: "O(K + M log N) for M of N members and K keys", Sum: "Pops the highest- or lowest-scoring members of the first non-empty sorted set, blocking until one is available."},
		zpop("bzpopmax", "Pops the highest-scoring member of the first non-empty sorted set, blocking until one is available.", cmdBZPOPMAX),
		zpop("bzpopmin", "Pops the lowest-scoring member of the first non-empty sorted set, blocking until one is available.", cmdBZPOPMIN),
	}
}

// hasSorted tells that there is something to be had of a key.
func hasSorted(_ *command.Context, _ *command.Waiter, _ core.Key, it core.Item) bool {
	return it.Ok() && it.Type() == core.SortedSet
}

// BZPOPMIN key [key …] timeout
func cmdBZPOPMIN(c *command.Context) error { return zpopFirst(c, false) }

// BZPOPMAX key [key …] timeout
func cmdBZPOPMAX(c *command.Context) error { return zpopFirst(c, true) }

func zpopFirst(c *command.Context, highest bool) error {
	ms, err := c.Patience(c.Args[len(c.Args)-1])
	if err != nil {
		return err
	}
	for i := range c.Keys {
		z, err := FindSorted(c, i)
		if err != nil {
			return err
		}
		if !z.Ok() {
			continue
		}
		if c.Tx.Journalling() {
			c.Record(zpopWord(highest), c.Args[1+i])
		}
		w, at := z.From(0, false), 0
		if highest {
			at = z.Len() - 1
			w = z.From(at, true)
		}
		e, _ := w.Next()
		c.Array(3)
		c.Bulk(c.Args[1+i])
		c.Elem(e)
		c.Double(w.Score())
		return popSpan(c, i, &z, highest, value.Span{From: at, To: at + 1})
	}
	return c.Await(c.Keys, ms)
}

// BZMPOP timeout numkeys key [key …] MIN|MAX [COUNT count]
func cmdBZMPOP(c *command.Context) error {
	ms, err := c.Patience(c.Args[1])
	if err != nil {
		return err
	}
	found, err := zmpop(c, 2)
	if err != nil || found {
		return err
	}
	return c.Await(c.Keys, ms)
}
