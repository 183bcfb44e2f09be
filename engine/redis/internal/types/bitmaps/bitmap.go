// The bitmap commands on single bits and ranges: SETBIT, GETBIT, BITCOUNT, BITPOS.

package bitmaps

import (
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/bitmap"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/strs"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func commands() []*command.Row {
	return []*command.Row{
		{Name: "bitcount", Arity: -2, Flags: command.ReadOnly, Cats: command.CatBitmap, Keys: command.OneKey(command.RO | command.Reads), Run: cmdBITCOUNT,
			Past:  []command.Change{{Version: "7.0.0", What: "`BYTE` and `BIT`."}, {Version: "8.0.0", What: "`start` without `end`."}},
			Group: "bitmap", Since: "2.6.0", Cost: "O(N), N being the length of the range", Sum: "Counts the set bits in a value.",
			Syntax: "key:key0 [index:{start:int [end-unit-block:{end:int [index_unit:<BYTE | BIT>]^7.0.0}]}]"},
		{Name: "bitpos", Arity: -3, Flags: command.ReadOnly, Cats: command.CatBitmap, Keys: command.OneKey(command.RO | command.Reads), Run: cmdBITPOS,
			Past:  []command.Change{{Version: "7.0.0", What: "`BYTE` and `BIT`."}},
			Group: "bitmap", Since: "2.8.7", Cost: "O(N), N being the length of the range", Sum: "Finds the first set or clear bit in a value.",
			Syntax: "key:key0 bit:int [index:{start:int [end_index:{end:int [index_unit:<BYTE | BIT>]^7.0.0}]}]"},
		{Name: "getbit", Arity: 3, Flags: command.ReadOnly | command.Fast, Cats: command.CatBitmap, Keys: command.OneKey(command.RO | command.Reads), Run: cmdGETBIT,
			Group: "bitmap", Since: "2.2.0", Syntax: "key:key0 offset:int", Cost: "O(1)", Sum: "Reads a bit of a value."},
		{Name: "setbit", Arity: 4, Flags: command.Write | command.DenyOOM | command.Brief, Cats: command.CatBitmap, Keys: command.OneKey(command.RW | command.Reads | command.Updates), Run: cmdSETBIT, Grows: setbitGrowth,
			Group: "bitmap", Since: "2.2.0", Syntax: "key:key0 offset:int value:int", Cost: "O(1) amortised, for values that grow in small steps",
			Sum: "Sets or clears a bit, zero-padding the value if needed, and returns the previous bit."},
		bitopRow(), bitfieldRow(), bitfieldRORow(),
	}
}

// bitOffset reads the place of a bit, which must lie inside of a value as long as limit. With a width, a leading # counts in units of it.
func bitOffset(b []byte, width, limit int64) (int64, error) {
	unit := int64(1)
	if width > 0 && len(b) > 0 && b[0] == '#' {
		unit, b = width, b[1:]
	}
	n, ok := resp.ParseInt(b)
	if !ok || n < 0 || n > math.MaxInt64/unit || n*unit>>3 >= limit {
		return 0, errBitOffset
	}
	return n * unit, nil
}

// bitsFor gives the first key's value for writing, made long enough for a bit. grown: it was not.
func bitsFor(c *command.Context, last int64) (b []byte, grown bool, err error) {
	it, err := strs.FindString(c, 0)
	if err != nil {
		return nil, false, err
	}
	need, old := int(last>>3)+1, 0
	if it.Ok() {
		old = len(it.Value())
	}
	b, err = strs.Stretch(c, it, max(need, old))
	return b, need > old, err
}

// SETBIT key offset value
func cmdSETBIT(c *command.Context) error {
	at, err := bitOffset(c.Args[2], 0, strs.Longest(c))
	if err != nil {
		return err
	}
	bit, ok := resp.ParseInt(c.Args[3])
	if !ok || bit&^1 != 0 {
		return errBitValue
	}
	b, grown, err := bitsFor(c, at)
	if err != nil {
		return err
	}
	mask := byte(0x80) >> (at & 7)
	old := b[at>>3]&mask != 0
	if grown || old != (bit == 1) {
		if b[at>>3] &^= mask; bit == 1 {
			b[at>>3] |= mask
		}
		c.Changed(1)
		c.Event(command.ClassString, "setbit", c.Keys[0])
	}
	c.Flag(old)
	return nil
}

// setbitGrowth is how long SETBIT may make a value.
func setbitGrowth(args [][]byte) int {
	at, err := bitOffset(args[2], 0, core.MaxValue)
	if err != nil {
		return 0
	}
	return int(at >> 3)
}

// GETBIT key offset
func cmdGETBIT(c *command.Context) error {
	at, err := bitOffset(c.Args[2], 0, strs.Longest(c))
	if err != nil {
		return err
	}
	it, err := strs.ReadString(c, 0)
	if err != nil {
		return err
	}
	c.Flag(it.Ok() && bitmap.Field(it.Value(), at, 1) == 1)
	return nil
}

// bitRange is the part of a value that BITCOUNT and BITPOS look at.
type bitRange struct {
	start, end int64
	inBits     bool // else in bytes
}

// unit reads BYTE or BIT.
func (r *bitRange) unit(word []byte) error {
	switch {
	case command.EqualFold(word, "bit"):
		r.inBits = true
	case !command.EqualFold(word, "byte"):
		return command.ErrSyntax
	}
	return nil
}

// within gives the first and the last bit of the range in a value of so many bytes; ok is false if there is none.
func (r *bitRange) within(size int64) (first, last int64, ok bool) {
	total := size
	if r.inBits {
		total *= 8
	}
	first, last = r.start, r.end
	if first < 0 {
		first = max(first+total, 0)
	}
	if last < 0 {
		last = max(last+total, 0)
	}
	last = min(last, total-1)
	if first > last {
		return 0, 0, false
	}
	if r.inBits {
		return first, last, true
	}
	return first * 8, last*8 + 7, true
}

// BITCOUNT key [start [end [BYTE | BIT]]]
func cmdBITCOUNT(c *command.Context) error {
	r := bitRange{end: -1}
	switch s := (command.Scanner{Args: c.Args[2:]}); len(s.Args) {
	case 0:
	case 1, 2, 3:
		r.start = s.Integer(s.Args[0], command.ErrNotInt)
		if len(s.Args) > 1 {
			r.end = s.Integer(s.Args[1], command.ErrNotInt)
		}
		if s.Err == nil && len(s.Args) == 3 {
			s.Err = r.unit(s.Args[2])
		}
		if s.Err != nil {
			return s.Err
		}
	default:
		return command.ErrSyntax
	}
	it, err := strs.ReadString(c, 0)
	if err != nil {
		return err
	}
	var n int64
	if it.Ok() && (r.start >= 0 || r.end >= 0 || r.start <= r.end) { // which of the two is before the start does not matter then
		v := it.Value()
		if first, last, ok := r.within(int64(len(v))); ok {
			n = bitmap.Count(v, first, last)
		}
	}
	c.Integer(n)
	return nil
}

// BITPOS key bit [start [end [BYTE | BIT]]]
func cmdBITPOS(c *command.Context) error {
	bit, err := command.Integer(c.Args[2])
	if err != nil {
		return err
	}
	if bit != 0 && bit != 1 {
		return command.ReplyError("ERR The bit argument must be 1 or 0.")
	}
	r := bitRange{end: -1}
	s := command.Scanner{Args: c.Args[3:]}
	if len(s.Args) > 3 {
		return command.ErrSyntax
	}
	if len(s.Args) > 0 {
		r.start = s.Integer(s.Args[0], command.ErrNotInt)
	}
	if s.Err == nil && len(s.Args) == 3 {
		s.Err = r.unit(s.Args[2])
	}
	if s.Err == nil && len(s.Args) > 1 {
		r.end = s.Integer(s.Args[1], command.ErrNotInt)
	}
	if s.Err != nil {
		return s.Err
	}
	it, err := strs.ReadString(c, 0)
	if err != nil {
		return err
	}
	if !it.Ok() {
		c.Integer(-bit)
		return nil
	}
	v := it.Value()
	at := int64(-1)
	if first, last, ok := r.within(int64(len(v))); ok {
		at = bitmap.Find(v, bit == 1, first, last)
		if at < 0 && bit == 0 && len(s.Args) < 2 {
			at = int64(len(v)) * 8 // without an end, zeroes follow the value
		}
	}
	c.Integer(at)
	return nil
}
