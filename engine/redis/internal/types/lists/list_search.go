// LINSERT and LPOS: list commands that look for elements by their value.

package lists

import (
	"math"

	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func lposRow() *command.Row {
	return &command.Row{Name: "lpos", Arity: -3, Flags: command.ReadOnly, Cats: command.CatList, Keys: command.OneKey(command.RO | command.Reads), Run: cmdLPOS,
		Group: "list", Since: "6.0.6", Syntax: `key:key0 element ["RANK" rank:int] ["COUNT" num-matches:int] ["MAXLEN" len:int]`,
		Cost: "O(N), N being the number of elements scanned", Sum: "Finds the indexes of elements that equal a value."}
}

// needle is a text that elements are compared with, read as a number once.
type needle struct {
	text []byte
	elem pack.Elem
}

func needleOf(text []byte) needle { return needle{text, pack.Text(text)} }

func (n *needle) is(e pack.Elem) bool {
	if e.Text != nil {
		return string(e.Text) == string(n.text)
	}
	return n.elem.IsNum() && n.elem.Num == e.Num
}

// signedCount reads a count whose sign is a direction.
func signedCount(b []byte) (int64, error) {
	n, err := command.Integer(b)
	if err == nil && n == math.MinInt64 {
		return 0, command.ErrRange64
	}
	return n, err
}

// LINSERT key BEFORE|AFTER pivot element
func cmdLINSERT(c *command.Context) error {
	after := command.EqualFold(c.Args[2], "after")
	if !after && !command.EqualFold(c.Args[2], "before") {
		return command.ErrSyntax
	}
	var l value.List
	if err := findList(c, &l, 0); err != nil {
		return err
	}
	size := l.Len()
	if size == 0 {
		c.Flag(false)
		return nil
	}
	pivot, cur, at := needleOf(c.Args[3]), l.Seek(0), 0
	for e, ok := cur.Next(); ok && !pivot.is(e); e, ok = cur.Next() {
		at++
	}
	if at == size {
		c.Integer(-1)
		return nil
	}
	if err := l.Insert(at, after, c.Args[4]); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Event(command.ClassList, "linsert", c.Keys[0])
	c.Integer(int64(l.Len()))
	return nil
}

// posOptions are the options of LPOS. A negative count is none.
type posOptions struct{ rank, count, most int64 }

func readPosOptions(args [][]byte) (posOptions, error) {
	o := posOptions{rank: 1, count: -1}
	s := command.Scanner{Args: args}
	for s.More() {
		if v, ok := s.Option("rank"); ok {
			var err error
			if o.rank, err = signedCount(v); err != nil {
				s.Fail(err)
			} else if o.rank == 0 {
				s.Fail(errRankZero)
			}
		} else if v, ok := s.Option("count"); ok {
			if o.count, ok = resp.ParseInt(v); !ok || o.count < 0 {
				s.Fail(errCountNegative)
			}
		} else if v, ok := s.Option("maxlen"); ok {
			if o.most, ok = resp.ParseInt(v); !ok || o.most < 0 {
				s.Fail(errMaxlenNegative)
			}
		} else {
			s.Fail(command.ErrSyntax)
		}
	}
	return o, s.Err
}

// LPOS key element [RANK rank] [COUNT num-matches] [MAXLEN len]
func cmdLPOS(c *command.Context) error {
	o, err := readPosOptions(c.Args[3:])
	if err != nil {
		return err
	}
	var l value.List
	if err := readList(c, &l, 0); err != nil {
		return err
	}
	size := l.Len()
	if size == 0 && o.count < 0 {
		c.Null()
		return nil
	}
	mark := len(c.W.Out)
	found := positions(c, &l, &o)
	switch {
	case o.count >= 0:
		c.ArrayAt(mark, found)
	case found == 0:
		c.Null()
	}
	return nil
}

// positions replies the index of each element that the options ask for.
func positions(c *command.Context, l *value.List, o *posOptions) (found int) {
	size := l.Len()
	look, at, step := int64(size), 0, 1
	cur, target, skip := l.Seek(0), needleOf(c.Args[2]), o.rank-1
	if o.rank < 0 {
		cur, at, step, skip = l.Seek(size), size-1, -1, -o.rank-1
	}
	if o.most > 0 {
		look = min(look, o.most)
	}
	for ; look > 0; look-- {
		e, ok := cur.Step(step)
		if ok && target.is(e) {
			if skip--; skip < 0 {
				c.Integer(int64(at))
				if found++; o.count < 0 || int64(found) == o.count {
					break
				}
			}
		}
		at += step
	}
	return found
}
