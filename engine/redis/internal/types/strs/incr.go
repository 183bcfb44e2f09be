// The counters: INCR, DECR, INCRBY, DECRBY, INCRBYFLOAT.

package strs

import (
	"math"
	"math/big"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// incrRow is the row of a counter of integers; they differ in little else than their names.
func incrRow(name string, arity int, syntax, sum string, run func(*command.Context) error) *command.Row {
	return &command.Row{Name: name, Arity: arity, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatString, Keys: command.OneKey(command.RW | command.Reads | command.Updates),
		Group: "string", Since: "1.0.0", Syntax: syntax, Cost: "O(1)", Sum: sum, Run: run}
}

func incrFloatRow() *command.Row {
	row := incrRow("incrbyfloat", 3, "key:key0 increment:double", "Increments a number by a floating-point amount.", cmdINCRBYFLOAT)
	row.Since = "2.6.0"
	return row
}

// INCR key
func cmdINCR(c *command.Context) error { return add(c, 1) }

// DECR key
func cmdDECR(c *command.Context) error { return add(c, -1) }

// INCRBY key increment
func cmdINCRBY(c *command.Context) error {
	n, err := command.Integer(c.Args[2])
	if err != nil {
		return err
	}
	return add(c, n)
}

// DECRBY key decrement
func cmdDECRBY(c *command.Context) error {
	n, err := command.Integer(c.Args[2])
	if err != nil {
		return err
	}
	if n == math.MinInt64 {
		return errDecrement
	}
	return add(c, -n)
}

// add changes the number in the first key, which is 0 if it does not exist.
func add(c *command.Context, n int64) error {
	it, err := FindString(c, 0)
	if err != nil {
		return err
	}
	var old int64
	if it.Ok() {
		var ok bool
		if old, ok = resp.ParseInt(it.Value()); !ok {
			return command.ErrNotInt
		}
	}
	sum := old + n
	if n > 0 && sum < old || n < 0 && sum > old {
		return command.ErrOverflow
	}
	var digits [20]byte
	if err := replace(c, it, strconv.AppendInt(digits[:0], sum, 10), core.EncPlain, "incrby"); err != nil {
		return err
	}
	c.Integer(sum)
	return nil
}

// replace gives the first key a new value and keeps its expiry; it is the item found there, if any.
func replace(c *command.Context, it core.Item, value []byte, enc core.Enc, event string) error {
	if !it.Ok() {
		if err := c.Tx.Put(c.DB, c.Keys[0], core.Value{Bytes: value, Enc: enc}); err != nil {
			return command.StoreError(err)
		}
	} else {
		b, err := c.Tx.Resize(c.DB, c.Keys[0], len(value), enc)
		if err != nil {
			return command.StoreError(err)
		}
		copy(b, value)
	}
	c.Changed(1)
	c.Event(command.ClassString, event, c.Keys[0])
	return nil
}

// INCRBYFLOAT key increment
func cmdINCRBYFLOAT(c *command.Context) error {
	it, err := FindString(c, 0)
	if err != nil {
		return err
	}
	old := new(big.Float).SetPrec(command.LongPrec)
	if it.Ok() {
		var ok bool
		if old, ok = command.ParseLong(it.Value()); !ok {
			return command.ErrNotFloat
		}
	}
	n, ok := command.ParseLong(c.Args[2])
	if !ok {
		return command.ErrNotFloat
	}
	sum, ok := command.AddLong(old, n)
	if !ok {
		return command.ErrNaNOrInf
	}
	value := command.AppendLong(c.W.Scratch[:0], sum)
	c.W.Scratch = value[:0]
	if err := replace(c, it, value, encText, "incrbyfloat"); err != nil {
		return err
	}
	if c.Tx.Journalling() {
		c.Record([]byte("SET"), c.Args[1], value, []byte("KEEPTTL"))
	}
	c.Bulk(value)
	return nil
}
