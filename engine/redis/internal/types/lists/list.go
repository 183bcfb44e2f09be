// The list commands: rows, adding and taking at the ends, reading and writing by index.

package lists

import (
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func commands() []*command.Row {
	return []*command.Row{
		pushRow("lpush", "1.0.0", "2.4.0", "Adds elements at the start of a list, creating it if needed.", cmdLPUSH),
		pushRow("lpushx", "2.2.0", "4.0.0", "Adds elements at the start of a list if it exists.", cmdLPUSHX),
		pushRow("rpush", "1.0.0", "2.4.0", "Adds elements at the end of a list, creating it if needed.", cmdRPUSH),
		pushRow("rpushx", "2.2.0", "4.0.0", "Adds elements at the end of a list if it exists.", cmdRPUSHX),
		popRow("lpop", "Pops elements from the start of a list.", cmdLPOP),
		popRow("rpop", "Pops elements from the end of a list.", cmdRPOP),
		{Name: "lindex", Arity: 3, Flags: command.ReadOnly, Cats: command.CatList, Keys: command.OneKey(command.RO | command.Reads), Run: cmdLINDEX,
			Group: "list", Since: "1.0.0", Syntax: "key:key0 index:int", Cost: "O(1) near the ends, else O(N), N being the number of listpacks from the nearer end",
			Sum: "Reads an element by its index."},
		{Name: "linsert", Arity: 5, Flags: command.Write | command.DenyOOM, Cats: command.CatList, Keys: command.OneKey(command.RW | command.Inserts), Run: cmdLINSERT,
			Group: "list", Since: "2.2.0", Syntax: "key:key0 where:<BEFORE|AFTER> pivot element",
			Cost: "O(N), N being the number of elements up to the pivot", Sum: "Adds an element before or after another."},
		{Name: "llen", Arity: 2, Flags: command.ReadOnly | command.Fast, Cats: command.CatList, Keys: command.OneKey(command.RO), Run: cmdLLEN,
			Group: "list", Since: "1.0.0", Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the number of elements of a list."},
		{Name: "lrange", Arity: 4, Flags: command.ReadOnly, Cats: command.CatList, Keys: command.OneKey(command.RO | command.Reads), Run: cmdLRANGE,
			Group: "list", Since: "1.0.0", Syntax: "key:key0 start:int stop:int",
			Cost: "O(S+N), S being the number of listpacks between the start and the nearer end, N the number of elements read", Sum: "Reads a range of elements."},
		{Name: "lrem", Arity: 4, Flags: command.Write, Cats: command.CatList, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdLREM,
			Group: "list", Since: "1.0.0", Syntax: "key:key0 count:int element", Cost: "O(N), N being the number of elements of the list",
			Sum: "Deletes elements that equal a value."},
		{Name: "lset", Arity: 4, Flags: command.Write | command.DenyOOM, Cats: command.CatList, Keys: command.OneKey(command.RW | command.Updates), Run: cmdLSET, Replaces: replacedElement,
			Group: "list", Since: "1.0.0", Syntax: "key:key0 index:int element", Cost: "O(1) near the ends, else O(N), N being the number of listpacks from the nearer end",
			Sum: "Replaces an element by its index."},
		{Name: "ltrim", Arity: 4, Flags: command.Write, Cats: command.CatList, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdLTRIM,
			Group: "list", Since: "1.0.0", Syntax: "key:key0 start:int stop:int", Cost: "O(N), N being the number of listpacks removed",
			Sum: "Deletes all elements outside of a range."},
		lposRow(), lmoveRow(), rpoplpushRow(), lmpopRow(),
	}
}

func pushRow(name, since, many, sum string, run func(*command.Context) error) *command.Row {
	return &command.Row{Name: name, Arity: -3, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatList, Keys: command.OneKey(command.RW | command.Inserts), Run: run,
		Group: "list", Since: since, Syntax: "key:key0 element...", Past: []command.Change{{Version: many, What: "Several elements at once."}},
		Cost: "O(N), N being the number of elements added", Sum: sum}
}

func popRow(name, sum string, run func(*command.Context) error) *command.Row {
	return &command.Row{Name: name, Arity: -2, Flags: command.Write | command.Fast, Cats: command.CatList, Keys: command.OneKey(command.RW | command.Reads | command.Deletes), Run: run,
		Group: "list", Since: "1.0.0", Syntax: "key:key0 [count:int]^6.2.0", Past: []command.Change{{Version: "6.2.0", What: "The `count` argument."}},
		Cost: "O(N), N being the number of elements taken", Sum: sum}
}

// readList opens the n-th key's list for a command that reads, findList for one that writes.
func readList(c *command.Context, l *value.List, n int) error { return openList(c, l, n, false) }
func findList(c *command.Context, l *value.List, n int) error { return openList(c, l, n, true) }

func openList(c *command.Context, l *value.List, n int, write bool) error {
	p, err := c.Place(n, core.List, write)
	if err == nil {
		l.Open(p, &c.W.Scratch)
	}
	return err
}

// indexIn is an index counted from the end if negative; ok: an element has it.
func indexIn(index int64, size int) (i int, ok bool) {
	if index < 0 {
		index += int64(size)
	}
	return int(index), index >= 0 && index < int64(size)
}

// rangeIn is the range from start to stop, both included and counted from the end if negative, of so many elements.
func rangeIn(start, stop int64, size int) (from, n int) {
	end := int64(size)
	if start < 0 {
		start = max(start+end, 0)
	}
	if stop < 0 {
		stop += end
	}
	stop = min(stop, end-1)
	if start > stop {
		return 0, 0
	}
	return int(start), int(stop - start + 1)
}

// LPUSH key element [element …]
func cmdLPUSH(c *command.Context) error { return push(c, true, false) }

// RPUSH key element [element …]
func cmdRPUSH(c *command.Context) error { return push(c, false, false) }

// LPUSHX key element [element …]
func cmdLPUSHX(c *command.Context) error { return push(c, true, true) }

// RPUSHX key element [element …]
func cmdRPUSHX(c *command.Context) error { return push(c, false, true) }

func push(c *command.Context, front, mustExist bool) error {
	var l value.List
	if err := findList(c, &l, 0); err != nil {
		return err
	}
	if mustExist && l.Len() == 0 {
		c.Flag(false)
		return nil
	}
	if err := pushAll(c, &l, front, c.Args[2:]); err != nil {
		return err
	}
	c.Integer(int64(l.Len()))
	return nil
}

// pushEvent and popEvent are how a push and a pop at one end are told.
func pushEvent(front bool) string {
	if front {
		return "lpush"
	}
	return "rpush"
}

func popEvent(front bool) string {
	if front {
		return "lpop"
	}
	return "rpop"
}

// pushAll adds values at one end. If memory ends in between, the journal gets what was added.
func pushAll(c *command.Context, l *value.List, front bool, values [][]byte) error {
	n, err := l.Push(front, values)
	if n > 0 {
		c.Changed(n)
		c.Event(command.ClassList, pushEvent(front), c.Keys[0])
	}
	if err != nil && n > 0 && c.Tx.Journalling() {
		c.Record(c.Args[:2+n]...)
	}
	return command.StoreError(err)
}

// LPOP key [count]
func cmdLPOP(c *command.Context) error { return pop(c, true) }

// RPOP key [count]
func cmdRPOP(c *command.Context) error { return pop(c, false) }

func pop(c *command.Context, front bool) error {
	if len(c.Args) > 3 {
		return command.ErrArity(c.Cmd)
	}
	count, counted := int64(1), len(c.Args) == 3
	if counted {
		var ok bool
		if count, ok = resp.ParseInt(c.Args[2]); !ok || count < 0 {
			return command.ErrPositive
		}
	}
	var l value.List
	if err := findList(c, &l, 0); err != nil {
		return err
	}
	switch {
	case l.Len() == 0 && counted:
		c.NullArray()
		return nil
	case l.Len() == 0:
		c.Null()
		return nil
	case counted:
		return take(c, &l, 0, front, count)
	}
	return takeOne(c, &l, 0, front)
}

// takeOne replies the element at one end of the list at the k-th key and deletes it.
func takeOne(c *command.Context, l *value.List, k int, front bool) error {
	at := 0
	if !front {
		at = l.Len() - 1
	}
	e := l.At(at)
	if err := c.ReserveReply(int64(len(e.Text))); err != nil {
		return err
	}
	c.Elem(e)
	if err := l.Delete(at, 1); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Shrunk(command.ClassList, popEvent(front), c.Keys[k])
	return nil
}

// take replies an array of up to count elements from one end of the list at the k-th key, in the order in which they go, and deletes them.
func take(c *command.Context, l *value.List, k int, front bool, count int64) error {
	size := l.Len()
	n := int(min(count, int64(size)))
	if err := c.ReserveReply(l.Share(n, size)); err != nil {
		return err
	}
	c.Array(n)
	if n == 0 {
		return nil
	}
	from := 0
	if !front {
		from = size - n
		cur := l.Seek(size)
		for range n {
			e, _ := cur.Prev()
			c.Elem(e)
		}
	} else {
		elems(c, l, 0, n)
	}
	if err := l.Delete(from, n); err != nil {
		return command.StoreError(err)
	}
	c.Changed(n)
	c.Shrunk(command.ClassList, popEvent(front), c.Keys[k])
	return nil
}

// elems replies n elements from an index on.
func elems(c *command.Context, l *value.List, from, n int) {
	out := c.W.Out
	cur := l.Seek(from)
	for range n {
		e, _ := cur.Next()
		out = command.AppendElem(out, e)
	}
	c.W.Out = out
}

// LLEN key
func cmdLLEN(c *command.Context) error {
	var l value.List
	if err := readList(c, &l, 0); err != nil {
		return err
	}
	c.Integer(int64(l.Len()))
	return nil
}

// LINDEX key index
func cmdLINDEX(c *command.Context) error {
	var l value.List
	if err := readList(c, &l, 0); err != nil {
		return err
	}
	if l.Len() == 0 {
		c.Null()
		return nil
	}
	index, err := command.Integer(c.Args[2])
	if err != nil {
		return err
	}
	if i, ok := indexIn(index, l.Len()); ok {
		return c.OnlyElem(l.At(i))
	}
	c.Null()
	return nil
}

// bounds reads the two indexes of LRANGE and LTRIM.
func bounds(c *command.Context) (start, stop int64, err error) {
	if start, err = command.Integer(c.Args[2]); err == nil {
		stop, err = command.Integer(c.Args[3])
	}
	return start, stop, err
}

// LRANGE key start stop
func cmdLRANGE(c *command.Context) error {
	start, stop, err := bounds(c)
	if err != nil {
		return err
	}
	var l value.List
	if err := readList(c, &l, 0); err != nil {
		return err
	}
	from, n := rangeIn(start, stop, l.Len())
	if err := c.ReserveReply(l.Share(n, l.Len())); err != nil {
		return err
	}
	c.Array(n)
	if n > 0 {
		elems(c, &l, from, n)
	}
	return nil
}

// LSET key index element
func cmdLSET(c *command.Context) error {
	var l value.List
	if err := findList(c, &l, 0); err != nil {
		return err
	}
	if l.Len() == 0 {
		return command.ErrNoKey
	}
	index, err := command.Integer(c.Args[2])
	if err != nil {
		return err
	}
	i, ok := indexIn(index, l.Len())
	if !ok {
		return errIndex
	}
	if err := l.Set(i, c.Args[3]); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Event(command.ClassList, "lset", c.Keys[0])
	c.OK()
	return nil
}

// LTRIM key start stop
func cmdLTRIM(c *command.Context) error {
	start, stop, err := bounds(c)
	if err != nil {
		return err
	}
	var l value.List
	if err := findList(c, &l, 0); err != nil {
		return err
	}
	size := l.Len()
	if from, n := rangeIn(start, stop, size); n < size {
		if err := l.Trim(from, n); err != nil {
			return command.StoreError(err)
		}
		c.Changed(size - n)
	}
	if size > 0 {
		c.Shrunk(command.ClassList, "ltrim", c.Keys[0])
	}
	c.OK()
	return nil
}

// LREM key count element
func cmdLREM(c *command.Context) error {
	count, err := signedCount(c.Args[2])
	if err != nil {
		return err
	}
	var l value.List
	if err := findList(c, &l, 0); err != nil {
		return err
	}
	limit, fromEnd := count, count < 0
	if fromEnd {
		limit = -count
	}
	if count == 0 {
		limit = math.MaxInt
	}
	n, err := l.Remove(c.Args[3], int(limit), fromEnd)
	if err != nil {
		return command.StoreError(err)
	}
	if n > 0 {
		c.Changed(n)
		c.Shrunk(command.ClassList, "lrem", c.Keys[0])
	}
	c.Integer(int64(n))
	return nil
}
