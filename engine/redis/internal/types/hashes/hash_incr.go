// HINCRBY and HINCRBYFLOAT: numbers in the fields of a hash.

package hashes

import (
	"math/big"
	"strconv"

	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func hincrbyRow() *command.Row {
	return &command.Row{Name: "hincrby", Arity: 4, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Reads | command.Updates), Run: cmdHINCRBY,
		Group: "hash", Since: "2.0.0", Syntax: "key:key0 field increment:int", Cost: "O(1)", Sum: "Increments a hash field by an integer."}
}

func hincrbyfloatRow() *command.Row {
	return &command.Row{Name: "hincrbyfloat", Arity: 4, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Reads | command.Updates), Run: cmdHINCRBYFLOAT,
		Group: "hash", Since: "2.6.0", Syntax: "key:key0 field increment:double", Cost: "O(1)", Sum: "Increments a hash field by a floating-point number."}
}

// HINCRBY key field increment
func cmdHINCRBY(c *command.Context) error {
	n, err := command.Integer(c.Args[3])
	if err != nil {
		return err
	}
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return err
	}
	expireNamed(c, &h, c.Args[2:])
	var old int64
	if v, ok := h.Get(c.Args[2]); ok {
		if old = v.Num; !v.IsNum() {
			if old, ok = pack.ParseInt(v.Text); !ok {
				return errHashInt
			}
		}
	}
	sum := old + n
	if n > 0 && sum < old || n < 0 && sum > old {
		return command.ErrOverflow
	}
	text := strconv.AppendInt(c.W.Scratch[:0], sum, 10)
	c.W.Scratch = text[:0]
	if err := storeSum(c, &h, text, "hincrby"); err != nil {
		return err
	}
	c.Integer(sum)
	return nil
}

// HINCRBYFLOAT key field increment
func cmdHINCRBYFLOAT(c *command.Context) error {
	n, ok := command.ParseLong(c.Args[3])
	if !ok {
		return command.ErrNotFloat
	}
	if n.IsInf() {
		return errIncrNaNOrInf
	}
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return err
	}
	expireNamed(c, &h, c.Args[2:])
	old := new(big.Float).SetPrec(command.LongPrec)
	v, at, ok := h.Look(c.Args[2])
	if ok {
		if old, ok = command.ParseLong(v.Append(nil)); !ok {
			return errHashFloat
		}
	}
	sum, ok := command.AddLong(old, n)
	if !ok {
		return command.ErrNaNOrInf
	}
	text := command.AppendLong(c.W.Scratch[:0], sum)
	c.W.Scratch = text[:0]
	if err := storeSum(c, &h, text, "hincrbyfloat"); err != nil {
		return err
	}
	if c.Tx.Journalling() {
		c.Record(append(settingWords(c, 1, at != 0), c.Args[2], text)...)
	}
	c.Bulk(text)
	return nil
}

// storeSum gives the field that args[2] names a value; when it expires stays.
func storeSum(c *command.Context, h *value.Hash, sum []byte, event string) error {
	increment := c.Args[3]
	c.Args[3] = sum // args is field, value for a moment, which costs no memory
	_, err := store(c, h, c.Args[2:4], true, event)
	c.Args[3] = increment
	return err
}
