// The BITOP operations that depend on the first source or on how many sources have a bit: DIFF, DIFF1, ANDOR and ONE.

package bitmaps

import (
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/bitmap"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/strs"
)

// BITOP DIFF | DIFF1 | ANDOR | ONE destkey key [key …]
func bitopApart(c *command.Context) error {
	name := strings.ToUpper(string(c.Args[1]))
	switch name {
	case "DIFF", "DIFF1", "ANDOR":
		if len(c.Args) < 5 {
			return command.Errorf("ERR BITOP %s must be called with at least two source keys.", name)
		}
	case "ONE":
	default:
		return command.ErrSyntax
	}
	size := 0
	values := make([][]byte, len(c.Keys)-1)
	for i := range values {
		it, err := strs.ReadString(c, i+1)
		if err != nil {
			return err
		}
		if it.Ok() {
			values[i] = it.Value()
		}
		size = max(size, len(values[i]))
	}
	if size == 0 {
		c.StoreNothing()
		return nil
	}
	if err := c.Room(int64(size)); err != nil {
		return err
	}
	if err := c.Reserve(2 * int64(size)); err != nil {
		return err
	}
	result := combined(name, size, values)
	if err := strs.Put(c, 0, result, "set"); err != nil {
		return err
	}
	if c.Tx.Journalling() { // older servers do not know the operation
		c.Record([]byte("SET"), c.Args[2], result)
	}
	c.Integer(int64(size))
	return nil
}

// combined returns the result in a new buffer, because the destination may be a source.
func combined(name string, size int, values [][]byte) []byte {
	out := make([]byte, size)
	if name == "ONE" {
		twice := make([]byte, size)
		for _, v := range values {
			for i, b := range v {
				twice[i] |= out[i] & b
				out[i] |= b
			}
		}
		for i := range out {
			out[i] &^= twice[i]
		}
		return out
	}
	bitmap.Fold(bitmap.Or, out, values[1:])
	first := values[0]
	for i := range out {
		var b byte
		if i < len(first) {
			b = first[i]
		}
		switch name {
		case "DIFF":
			out[i] = b &^ out[i]
		case "DIFF1":
			out[i] &^= b
		default:
			out[i] &= b
		}
	}
	return out
}
