// BITFIELD and BITFIELD_RO: integers of any width inside of values.

package bitmaps

import (
	"bytes"
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/bitmap"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/strs"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func bitfieldRow() *command.Row {
	return &command.Row{Name: "bitfield", Arity: -2, Flags: command.Write | command.DenyOOM, Cats: command.CatBitmap, Run: cmdBITFIELD, Grows: bitfieldGrowth,
		Keys:  []command.KeySpec{{Notes: "reads only unless there is a `SET` or `INCRBY`", Access: command.RW | command.Reads | command.Updates | command.Variable, First: 1, Step: 1, Exactly: bitfieldAccess}},
		Group: "bitmap", Since: "3.2.0", Cost: "O(1) for each operation", Sum: "Reads, sets and increments integers of any width inside a value.",
		Syntax: `key:key0 [operation:<"GET" encoding_offset:{encoding offset:int} | write:{["OVERFLOW" wrap_sat_fail:<WRAP | SAT | FAIL>] ` +
			`write_operation:<"SET" encoding_offset_value:{encoding offset:int value:int} | "INCRBY" encoding_offset_increment:{encoding offset:int increment:int}>}>...]`}
}

func bitfieldRORow() *command.Row {
	return &command.Row{Name: "bitfield_ro", Arity: -2, Flags: command.ReadOnly | command.Fast, Cats: command.CatBitmap, Run: cmdBITFIELDRO, Keys: command.OneKey(command.RO | command.Reads),
		Group: "bitmap", Since: "6.0.0", Cost: "O(1) for each operation", Sum: "Reads integers of any width inside a value.",
		Syntax: `key:key0 ["GET" encoding_offset:{encoding offset:int}+...]`}
}

// bitfieldAccess tells a BITFIELD that only reads. Like the original it looks at the words' places and not at the numbers, and takes what
// makes no sense for writing.
func bitfieldAccess(args [][]byte) command.Access {
	for i := 2; i < len(args); {
		switch left := len(args) - i - 1; {
		case command.EqualFold(args[i], "get") && left >= 2:
			i += 3
		case command.EqualFold(args[i], "overflow") && left >= 1:
			i += 2
		default:
			return command.RW | command.Reads | command.Updates
		}
	}
	return command.RO | command.Reads
}

// overflow is what becomes of a number that does not fit.
type overflow uint8

const (
	wrap overflow = iota
	saturate
	refuse
)

// bitField is one operation of BITFIELD.
type bitField struct {
	verb     bitVerb
	overflow overflow
	signed   bool
	bits     int
	at       int64
	value    int64 // to set, or to add
}

type bitVerb uint8

const (
	verbGet bitVerb = iota
	verbSet
	verbAdd
)

// bitFields walks over the operations in the arguments. It is a value: BITFIELD reads its arguments twice, the first time for errors, and keeps
// nothing in between.
type bitFields struct {
	command.Scanner
	limit    int64
	overflow overflow
}

// next reads one operation, false at the end or on an error.
func (s *bitFields) next(f *bitField) bool {
	for s.More() {
		left := len(s.Args) - 1
		switch word := s.Args[0]; {
		case command.EqualFold(word, "get") && left >= 2:
			f.verb = verbGet
		case command.EqualFold(word, "set") && left >= 3:
			f.verb = verbSet
		case command.EqualFold(word, "incrby") && left >= 3:
			f.verb = verbAdd
		case command.EqualFold(word, "overflow") && left >= 1:
			s.mode(s.Args[1])
			s.Args = s.Args[2:]
			continue
		default:
			s.Fail(command.ErrSyntax)
			return false
		}
		s.place(f)
		return s.Err == nil
	}
	return false
}

// mode reads what OVERFLOW asks for; it holds for all operations that follow.
func (s *bitFields) mode(word []byte) {
	switch {
	case command.EqualFold(word, "wrap"):
		s.overflow = wrap
	case command.EqualFold(word, "sat"):
		s.overflow = saturate
	case command.EqualFold(word, "fail"):
		s.overflow = refuse
	default:
		s.Fail(command.ReplyError("ERR Invalid OVERFLOW type specified"))
	}
}

// place reads what follows the verb: type, offset, and the number of those that write.
func (s *bitFields) place(f *bitField) {
	f.overflow, f.value = s.overflow, 0
	var ok bool
	if f.signed, f.bits, ok = fieldType(s.Args[1]); !ok {
		s.Fail(errFieldType)
		return
	}
	var err error
	if f.at, err = bitOffset(s.Args[2], int64(f.bits), s.limit); err != nil {
		s.Fail(err)
		return
	}
	if f.verb == verbGet {
		s.Args = s.Args[3:]
		return
	}
	f.value = s.Integer(s.Args[3], command.ErrNotInt)
	s.Args = s.Args[4:]
}

// fieldType reads i1 to i64 and u1 to u63, as far as a NUL.
func fieldType(b []byte) (signed bool, bits int, ok bool) {
	b, _, _ = bytes.Cut(b, []byte{0})
	if len(b) == 0 || b[0] != 'i' && b[0] != 'u' {
		return false, 0, false
	}
	signed = b[0] == 'i'
	n, ok := resp.ParseInt(b[1:])
	return signed, int(n), ok && n >= 1 && (n <= 63 || n == 64 && signed)
}

// bitfieldGrowth is how long BITFIELD may make a value.
func bitfieldGrowth(args [][]byte) int {
	var f bitField
	var end int64
	for s := (bitFields{Scanner: command.Scanner{Args: args[2:]}, limit: core.MaxValue}); s.next(&f); {
		if f.verb != verbGet {
			end = max(end, f.at)
		}
	}
	return int(end >> 3)
}

// BITFIELD key [GET encoding offset | [OVERFLOW WRAP | SAT | FAIL] SET encoding offset value | INCRBY encoding offset increment] …
func cmdBITFIELD(c *command.Context) error { return bitfield(c, true) }

// BITFIELD_RO key [GET encoding offset …]
func cmdBITFIELDRO(c *command.Context) error { return bitfield(c, false) }

func bitfield(c *command.Context, mayWrite bool) error {
	var f bitField
	begin := bitFields{Scanner: command.Scanner{Args: c.Args[2:]}, limit: strs.Longest(c)}
	n, last := 0, int64(-1)
	s := begin
	for s.next(&f) {
		n++
		if f.verb != verbGet {
			last = max(last, f.at+int64(f.bits)-1)
		}
	}
	if s.Err != nil {
		return s.Err
	}
	var v []byte
	var grown bool
	if last < 0 {
		it, err := strs.ReadString(c, 0)
		if err != nil {
			return err
		}
		if it.Ok() {
			v = it.Value()
		}
	} else {
		if !mayWrite {
			return command.ReplyError("ERR BITFIELD_RO only supports the GET subcommand")
		}
		var err error
		if v, grown, err = bitsFor(c, last); err != nil {
			return err
		}
	}
	c.Array(n)
	changes := 0
	for s = begin; s.next(&f); {
		if written, changed := runField(c, &f, v); changed || grown && written {
			changes++
		}
	}
	switch {
	case changes > 0:
		c.Changed(changes)
		c.Event(command.ClassString, "setbit", c.Keys[0])
	case grown: // though all was refused: no event, as in the original
		c.Changed(1)
		c.Tx.Announce(c.DB, c.Keys[0])
	}
	return nil
}

// runField replies to one operation. written: it was one that writes, and was not refused; changed: the value is another one now.
func runField(c *command.Context, f *bitField, v []byte) (written, changed bool) {
	old := bitmap.Field(v, f.at, f.bits)
	if f.signed {
		old = uint64(int64(old<<(64-f.bits)) >> (64 - f.bits))
	}
	if f.verb == verbGet {
		c.Integer(int64(old))
		return false, false
	}
	base, by := old, f.value
	if f.verb == verbSet {
		base, by = uint64(f.value), 0
	}
	var x uint64
	var fits bool
	if f.signed {
		x, fits = addSigned(int64(base), by, f.bits, f.overflow)
	} else {
		x, fits = addUnsigned(base, by, f.bits, f.overflow)
	}
	if !fits && f.overflow == refuse {
		c.Null()
		return false, false
	}
	bitmap.SetField(v, f.at, f.bits, x)
	if f.verb == verbSet {
		c.Integer(int64(old))
	} else {
		c.Integer(int64(x))
	}
	return true, x != old
}

// addUnsigned adds within so many bits, 63 at most. fits is false if the sum is out of range; it was then wrapped or held at the bound.
func addUnsigned(value uint64, by int64, bits int, o overflow) (sum uint64, fits bool) {
	most := uint64(1)<<bits - 1
	sum = value + uint64(by)
	over := value > most || by > 0 && sum > most
	under := by < 0 && value < uint64(-by)
	switch {
	case !over && !under:
		return sum, true
	case o != saturate:
		return sum & most, false
	case over:
		return most, false
	}
	return 0, false
}

// addSigned is addUnsigned for two's complement, up to 64 bits. As in the original, a number to be set that is so low that its distance from the
// greatest one overflows counts as too high.
func addSigned(value, by int64, bits int, o overflow) (sum uint64, fits bool) {
	most := int64(uint64(1)<<(bits-1) - 1)
	least := -most - 1
	over := value > most || by > 0 && value > most-by || bits < 64 && value < most-math.MaxInt64
	under := value < least || by < 0 && value < least-by
	switch {
	case !over && !under:
		return uint64(value + by), true
	case o != saturate:
		return uint64((value + by) << (64 - bits) >> (64 - bits)), false
	case over:
		return uint64(most), false
	}
	return uint64(least), false
}
