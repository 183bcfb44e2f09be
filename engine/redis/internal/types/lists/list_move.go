// LMOVE, RPOPLPUSH, LMPOP: list commands with several keys.

package lists

import (
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func lmoveRow() *command.Row {
	return &command.Row{Name: "lmove", Arity: 5, Flags: command.Write | command.DenyOOM, Cats: command.CatList, Keys: command.FromTo(command.RW|command.Reads|command.Deletes, command.RW|command.Inserts), Run: cmdLMOVE,
		Group: "list", Since: "6.2.0", Syntax: "source:key0 destination:key1 wherefrom:<LEFT|RIGHT> whereto:<LEFT|RIGHT>",
		Cost: "O(1)", Sum: "Moves an element from one list to another."}
}

func rpoplpushRow() *command.Row {
	return &command.Row{Name: "rpoplpush", Arity: 3, Flags: command.Write | command.DenyOOM, Cats: command.CatList, Keys: command.FromTo(command.RW|command.Reads|command.Deletes, command.RW|command.Inserts), Run: cmdRPOPLPUSH,
		Group: "list", Since: "1.2.0", Syntax: "source:key0 destination:key1", Gone: command.Deprecation{Since: "6.2.0", Instead: "`LMOVE` with the `RIGHT` and `LEFT` arguments"},
		Cost: "O(1)", Sum: "Moves the last element of one list to the head of another."}
}

func lmpopRow() *command.Row {
	return &command.Row{Name: "lmpop", Arity: -4, Flags: command.Write, Cats: command.CatList, Keys: command.CountedAt(1, command.RW|command.Reads|command.Deletes), Run: cmdLMPOP,
		Group: "list", Since: "7.0.0", Syntax: `numkeys:int key:key0... where:<LEFT|RIGHT> ["COUNT" count:int]`,
		Cost: "O(N+M), N being the number of keys, M the number of elements taken", Sum: "Pops elements from the first non-empty list."}
}

// listEnd reads LEFT or RIGHT.
func listEnd(b []byte) (left bool, err error) {
	if left = command.EqualFold(b, "left"); !left && !command.EqualFold(b, "right") {
		return false, command.ErrSyntax
	}
	return left, nil
}

// LMOVE source destination LEFT|RIGHT LEFT|RIGHT
func cmdLMOVE(c *command.Context) error {
	from, err := listEnd(c.Args[3])
	if err != nil {
		return err
	}
	to, err := listEnd(c.Args[4])
	if err != nil {
		return err
	}
	return moveElem(c, from, to)
}

// RPOPLPUSH source destination
func cmdRPOPLPUSH(c *command.Context) error { return moveElem(c, false, true) }

// moveElem takes an element from one end of the first key's list and adds it at one end of the second's. It is added first, so that
// nothing has to be put back when there is no memory for it.
func moveElem(c *command.Context, fromLeft, toLeft bool) error {
	var src, dst value.List
	if err := findList(c, &src, 0); err != nil {
		return err
	}
	if src.Len() == 0 {
		c.Null()
		return nil
	}
	same := string(c.Keys[0].Name) == string(c.Keys[1].Name)
	if !same {
		if err := findList(c, &dst, 1); err != nil {
			return err
		}
	}
	at := 0
	if !fromLeft {
		at = src.Len() - 1
	}
	e := src.At(at)
	if err := c.ReserveReply(int64(len(e.Text))); err != nil {
		return err
	}
	c.Elem(e)
	if same {
		if fromLeft != toLeft && src.Len() > 1 {
			if err := src.Rotate(fromLeft); err != nil {
				return command.StoreError(err)
			}
		}
		c.Changed(1)
		c.Event(command.ClassList, pushEvent(toLeft), c.Keys[1])
		c.Event(command.ClassList, popEvent(fromLeft), c.Keys[0])
		return nil
	}
	end := len(c.W.Out) - 2 // the reply is a copy that changing the lists leaves alone
	words := [1][]byte{c.W.Out[end-e.Len() : end]}
	if _, err := dst.Push(toLeft, words[:]); err != nil {
		return command.StoreError(err)
	}
	if err := src.Delete(at, 1); err != nil {
		last := 0
		if !toLeft {
			last = dst.Len() - 1
		}
		_ = dst.Delete(last, 1) // the first error is the one to report
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Event(command.ClassList, pushEvent(toLeft), c.Keys[1])
	c.Shrunk(command.ClassList, popEvent(fromLeft), c.Keys[0])
	return nil
}

// LMPOP numkeys key [key …] LEFT|RIGHT [COUNT count]
func cmdLMPOP(c *command.Context) error {
	found, err := lmpop(c, 1)
	if err == nil && !found {
		c.NullArray()
	}
	return err
}

// lmpop reads the arguments from the number of keys on, which is argument at, and replies what there is.
func lmpop(c *command.Context, at int) (found bool, err error) {
	keys, ok := resp.ParseInt(c.Args[at])
	if !ok || keys < 1 {
		return false, command.ErrNumKeys
	}
	if keys >= int64(len(c.Args)-at-1) {
		return false, command.ErrSyntax
	}
	rest := c.Args[at+1+int(keys):]
	left, err := listEnd(rest[0])
	if err != nil {
		return false, err
	}
	count, err := popCount(rest[1:])
	if err != nil {
		return false, err
	}
	for i := range c.Keys {
		var l value.List
		if err := findList(c, &l, i); err != nil {
			return false, err
		}
		if l.Len() == 0 {
			continue
		}
		n := min(count, int64(l.Len()))
		name := c.Args[at+1+i]
		if c.Tx.Journalling() {
			c.Record(popWord(left), name, strconv.AppendInt(nil, n, 10))
		}
		c.Array(2)
		c.Bulk(name)
		return true, take(c, &l, i, left, n)
	}
	return false, nil
}

// popCount reads the option COUNT, once at most.
func popCount(args [][]byte) (int64, error) {
	if len(args) == 0 {
		return 1, nil
	}
	s := command.Scanner{Args: args}
	v, ok := s.Option("count")
	if !ok {
		return 0, command.ErrSyntax
	}
	n, ok := resp.ParseInt(v)
	if !ok || n < 1 {
		return 0, command.ErrCountPositive
	}
	if s.More() {
		return 0, command.ErrSyntax
	}
	return n, nil
}
