// The blocking commands of lists: each is another command that waits where that one finds nothing.

package lists

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func blockCommands() []*command.Row {
	last := []command.KeySpec{{Access: command.RW | command.Reads | command.Deletes, First: 1, Last: -2, Step: 1}}
	float := []command.Change{{Version: "6.0.0", What: "The timeout may be fractional."}}
	pop := func(name, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: -3, Flags: command.Write | command.Blocking | command.Brief, Cats: command.CatList, Keys: last, Run: run, Ready: hasList,
			Group: "list", Since: "2.0.0", Syntax: "key:key0... timeout:double", Past: float, Cost: "O(N), N being the number of keys", Sum: sum}
	}
	return []*command.Row{
		{Name: "blmove", Arity: 6, Flags: command.Write | command.DenyOOM | command.Blocking, Cats: command.CatList, Keys: command.FromTo(command.RW|command.Reads|command.Deletes, command.RW|command.Inserts), Run: cmdBLMOVE, Ready: hasList,
			Group: "list", Since: "6.2.0", Syntax: "source:key0 destination:key1 wherefrom:<LEFT|RIGHT> whereto:<LEFT|RIGHT> timeout:double",
			Cost: "O(1)", Sum: "Moves an element from one list to another, blocking until one is available."},
		{Name: "blmpop", Arity: -5, Flags: command.Write | command.Blocking, Cats: command.CatList, Keys: command.CountedAt(2, command.RW|command.Reads|command.Deletes), Run: cmdBLMPOP, Ready: hasList,
			Group: "list", Since: "7.0.0", Syntax: `timeout:double numkeys:int key:key0... where:<LEFT|RIGHT> ["COUNT" count:int]`,
			Cost: "O(N+M), N being the number of keys, M the number of elements taken", Sum: "Pops elements from the first non-empty list, blocking until one is available."},
		pop("blpop", "Pops the first element of the first non-empty list, blocking until one is available.", cmdBLPOP),
		pop("brpop", "Pops the last element of the first non-empty list, blocking until one is available.", cmdBRPOP),
		{Name: "brpoplpush", Arity: 4, Flags: command.Write | command.DenyOOM | command.Blocking, Cats: command.CatList, Keys: command.FromTo(command.RW|command.Reads|command.Deletes, command.RW|command.Inserts), Run: cmdBRPOPLPUSH, Ready: hasList,
			Group: "list", Since: "2.2.0", Syntax: "source:key0 destination:key1 timeout:double", Past: float, Gone: command.Deprecation{Since: "6.2.0", Instead: "`BLMOVE` with the `RIGHT` and `LEFT` arguments"},
			Cost: "O(1)", Sum: "Moves the last element of one list to the head of another, blocking until one is available."},
	}
}

// hasList tells that there is something to be had of a key.
func hasList(_ *command.Context, _ *command.Waiter, _ core.Key, it core.Item) bool {
	return it.Ok() && it.Type() == core.List
}

// BLPOP key [key …] timeout
func cmdBLPOP(c *command.Context) error { return popFirst(c, true) }

// BRPOP key [key …] timeout
func cmdBRPOP(c *command.Context) error { return popFirst(c, false) }

func popFirst(c *command.Context, front bool) error {
	ms, err := c.Patience(c.Args[len(c.Args)-1])
	if err != nil {
		return err
	}
	for i := range c.Keys {
		var l value.List
		if err := findList(c, &l, i); err != nil {
			return err
		}
		if l.Len() == 0 {
			continue
		}
		if c.Tx.Journalling() {
			c.Record(popWord(front), c.Args[1+i])
		}
		c.Array(2)
		c.Bulk(c.Args[1+i])
		return takeOne(c, &l, i, front)
	}
	return c.Await(c.Keys, ms)
}

// popWord is the command that takes from one end of a list.
func popWord(front bool) []byte {
	if front {
		return []byte("LPOP")
	}
	return []byte("RPOP")
}

// BLMOVE source destination LEFT|RIGHT LEFT|RIGHT timeout
func cmdBLMOVE(c *command.Context) error {
	from, err := listEnd(c.Args[3])
	if err != nil {
		return err
	}
	to, err := listEnd(c.Args[4])
	if err != nil {
		return err
	}
	return moveOrWait(c, from, to, c.Args[5], "LMOVE")
}

// BRPOPLPUSH source destination timeout
func cmdBRPOPLPUSH(c *command.Context) error {
	return moveOrWait(c, false, true, c.Args[3], "RPOPLPUSH")
}

func moveOrWait(c *command.Context, fromLeft, toLeft bool, timeout []byte, word string) error {
	ms, err := c.Patience(timeout)
	if err != nil {
		return err
	}
	it := c.Tx.Find(c.DB, c.Keys[0])
	if !it.Ok() && !c.DenyBlocking {
		return c.Await(c.Keys[:1], ms)
	}
	if c.Tx.Journalling() {
		words := append([][]byte{[]byte(word)}, c.Args[1:len(c.Args)-1]...)
		c.Record(words...)
	}
	return moveElem(c, fromLeft, toLeft)
}

// BLMPOP timeout numkeys key [key …] LEFT|RIGHT [COUNT count]
func cmdBLMPOP(c *command.Context) error {
	ms, err := c.Patience(c.Args[1])
	if err != nil {
		return err
	}
	found, err := lmpop(c, 2)
	if err != nil || found {
		return err
	}
	return c.Await(c.Keys, ms)
}
