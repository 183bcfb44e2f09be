// HRANDFIELD and HSCAN: some fields of a hash.

package hashes

import (
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/glob"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func hrandfieldRow() *command.Row {
	return &command.Row{Name: "hrandfield", Arity: -2, Flags: command.ReadOnly, Cats: command.CatHash, Keys: command.OneKey(command.RO | command.Reads), Run: cmdHRANDFIELD,
		Tips:  []string{"nondeterministic_output"},
		Group: "hash", Since: "6.2.0", Syntax: "key:key0 [options:{count:int [WITHVALUES]}]", Cost: "O(N), N being the number of fields returned",
		Sum: "Returns random fields of a hash."}
}

func hscanRow() *command.Row {
	return &command.Row{Name: "hscan", Arity: -3, Flags: command.ReadOnly, Cats: command.CatHash, Keys: command.OneKey(command.RO | command.Reads), Run: cmdHSCAN,
		Tips:  []string{"nondeterministic_output"},
		Group: "hash", Since: "2.8.0", Syntax: `key:key0 cursor:int ["MATCH" pattern:pattern] ["COUNT" count:int] [NOVALUES]^7.4.0`,
		Cost: "O(1) per call, O(N) for a full iteration over N fields", Sum: "Incrementally iterates over the fields of a hash."}
}

// HRANDFIELD key [count [WITHVALUES]]
func cmdHRANDFIELD(c *command.Context) error {
	if len(c.Args) == 2 {
		var h value.Hash
		if err := openHash(c, &h, false); err != nil {
			return err
		}
		if h.Live() == 0 {
			c.Null()
			return nil
		}
		d := h.Dice()
		field, _ := d.Roll()
		c.Elem(field)
		return nil
	}
	n, err := command.Integer(c.Args[2])
	switch {
	case err != nil:
		return err
	case n == math.MinInt64:
		return command.ErrRange64
	}
	values := len(c.Args) == 4 && command.EqualFold(c.Args[3], "withvalues")
	if len(c.Args) > 3 && !values {
		return command.ErrSyntax
	}
	if values && (n > math.MaxInt64/2 || n < -(math.MaxInt64/2)) {
		return command.ErrOutOfRange
	}
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	live := int64(h.Live())
	if n > 0 {
		if err := c.ReserveReply(h.Share(int(min(n, live)), int(live))); err != nil {
			return err
		}
	}
	switch {
	case n == 0 || live == 0:
		c.Array(0)
	case n > 0:
		n = min(n, live)
		pairs(c, int(n), values)
		h.Sample(int(n), func(field, value pack.Elem) { pair(c, field, value, values) })
	default:
		return rollFields(c, &h, -n, values)
	}
	return nil
}

// rollFields replies n fields, the same ones perhaps several times. Nothing is set aside for them: a number that no reply can
// have ends in an error.
func rollFields(c *command.Context, h *value.Hash, n int64, values bool) error {
	if n > int64(c.Server.MaxReply/command.LeastReply) {
		return command.ErrOutOfRange
	}
	pairs(c, int(n), values)
	for d := h.Dice(); n > 0; n-- {
		field, value := d.Roll()
		pair(c, field, value, values)
		if err := c.RepeatedElement(); err != nil {
			return err
		}
	}
	return nil
}

// pairs begins a reply of n fields, with values or without; pair adds one. Version 3 of the protocol has pairs as arrays.
func pairs(c *command.Context, n int, values bool) {
	if values && !c.V3 {
		n *= 2
	}
	c.Array(n)
}

func pair(c *command.Context, field, value pack.Elem, values bool) {
	if values && c.V3 {
		c.Array(2)
	}
	c.Elem(field)
	if values {
		c.Elem(value)
	}
}

// HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES]
func cmdHSCAN(c *command.Context) error {
	cursor, ok := command.ScanCursor(c.Args[2])
	if !ok {
		return command.ErrCursor
	}
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	if !h.Ok() {
		c.Array(2)
		c.BulkString("0")
		c.Array(0)
		return nil
	}
	count, values := int64(10), true
	var pattern []byte
	s := command.Scanner{Args: c.Args[3:]}
	for s.More() {
		if v, ok := s.Option("count"); ok {
			if count = s.Integer(v, command.ErrNotInt); s.Err == nil && count < 1 {
				s.Fail(command.ErrSyntax)
			}
		} else if v, ok := s.Option("match"); ok {
			pattern = v
		} else if s.Word("novalues") {
			values = false
		} else {
			s.Fail(command.ErrSyntax)
		}
	}
	if s.Err != nil {
		return s.Err
	}
	if string(pattern) == "*" {
		pattern = nil
	}
	if err := c.ReserveReply(h.Share(int(min(count, int64(h.Len()))), h.Len())); err != nil {
		return err
	}
	n, mark := 0, len(c.W.Out)
	var digits [20]byte
	cursor = h.Scan(cursor, int(min(count, math.MaxInt32)), func(field, value pack.Elem) {
		if pattern != nil {
			name := field.Text
			if field.IsNum() {
				name = field.Append(digits[:0])
			}
			if !glob.Match(pattern, name) {
				return
			}
		}
		n++
		c.Elem(field)
		if values {
			n++
			c.Elem(value)
		}
	})
	c.ScanAt(mark, n, strconv.FormatUint(cursor, 10))
	return nil
}
