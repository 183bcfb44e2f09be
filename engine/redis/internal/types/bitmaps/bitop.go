// BITOP: bitwise operations over whole values.

package bitmaps

import (
	"bytes"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/bitmap"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/strs"
)

func bitopRow() *command.Row {
	return &command.Row{Name: "bitop", Arity: -4, Flags: command.Write | command.DenyOOM, Cats: command.CatBitmap, Run: cmdBITOP,
		Keys:  []command.KeySpec{{Access: command.OW | command.Updates, First: 2, Step: 1}, {Access: command.RO | command.Reads, First: 3, Last: -1, Step: 1}},
		Group: "bitmap", Since: "2.6.0", Cost: "O(N), N being the bytes of all values", Sum: "Combines the bits of values and stores the result.",
		Past:   []command.Change{{Version: "8.2.0", What: "`DIFF`, `DIFF1`, `ANDOR` and `ONE`."}},
		Syntax: "operation:<AND | OR | XOR | NOT | DIFF^8.2.0 | DIFF1^8.2.0 | ANDOR^8.2.0 | ONE^8.2.0> destkey:key0 key:key1..."}
}

// bitopNamed reads the operation.
func bitopNamed(word []byte) (op bitmap.Op, ok bool) {
	switch {
	case command.EqualFold(word, "and"):
		return bitmap.And, true
	case command.EqualFold(word, "or"):
		return bitmap.Or, true
	case command.EqualFold(word, "xor"):
		return bitmap.Xor, true
	}
	return bitmap.Not, command.EqualFold(word, "not")
}

// BITOP AND | OR | XOR | NOT destkey key [key …]
//
// The result is made where it is kept: from a copy of the longest value, or in the destination if that is a source as well.
func cmdBITOP(c *command.Context) error {
	op, ok := bitopNamed(c.Args[1])
	if !ok {
		return bitopApart(c)
	}
	if op == bitmap.Not && len(c.Args) != 4 {
		return command.ReplyError("ERR BITOP NOT must be called with a single source key.")
	}
	var few [16][]byte
	sources := few[:0]
	var self core.Item // the destination as a source, and how often it is one
	times, longest, size := 0, 0, 0
	for i := range c.Keys[1:] {
		it, err := strs.ReadString(c, i+1)
		if err != nil {
			return err
		}
		var v []byte
		if it.Ok() {
			v = it.Value()
		}
		isSelf := it.Ok() && bytes.Equal(c.Keys[i+1].Name, c.Keys[0].Name)
		if isSelf {
			self, times = it, times+1
		}
		if len(v) > size {
			size, longest = len(v), len(sources)
		}
		if !isSelf {
			sources = append(sources, v)
		}
	}
	if size == 0 {
		c.StoreNothing()
		return nil
	}
	var b []byte
	err := c.Room(int64(size))
	if err != nil {
		return err
	}
	c.Overwriting(c.DB, c.Keys[0])
	if times > 0 {
		b, err = growSource(c, self, size)
	} else {
		b, err = putRaw(c, sources[longest])
		sources = append(sources[:longest], sources[longest+1:]...)
	}
	if err != nil {
		return err
	}
	switch {
	case op == bitmap.Not:
		bitmap.Invert(b)
	case op == bitmap.Xor && times > 0 && times%2 == 0: // undoes itself
		clear(b)
	}
	bitmap.Fold(op, b, sources)
	c.Changed(1)
	c.Event(command.ClassString, "set", c.Keys[0])
	c.Integer(int64(size))
	return nil
}

// putRaw stores a copy of v under the first key, and gives its bytes for writing.
func putRaw(c *command.Context, v []byte) ([]byte, error) {
	n := len(v)
	if err := c.Tx.Put(c.DB, c.Keys[0], core.Value{Bytes: v, Enc: core.EncRaw}); err != nil {
		return nil, command.StoreError(err)
	}
	b, err := c.Tx.Resize(c.DB, c.Keys[0], n, core.EncRaw)
	return b, command.StoreError(err)
}

// growSource makes the first key's value longer and takes its expiry away, as a new value has none.
func growSource(c *command.Context, it core.Item, n int) ([]byte, error) {
	if at := it.ExpireAt(); at != 0 {
		if _, err := putRaw(c, it.Value()); err != nil {
			return nil, err
		}
		b, err := c.Tx.Resize(c.DB, c.Keys[0], n, core.EncRaw)
		if err != nil {
			c.Tx.SetExpire(c.DB, c.Keys[0], at) // into the room that it had
		}
		return b, command.StoreError(err)
	}
	b, err := c.Tx.Resize(c.DB, c.Keys[0], n, core.EncRaw)
	return b, command.StoreError(err)
}
