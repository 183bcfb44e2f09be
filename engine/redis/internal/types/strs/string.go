// The string commands: reading and setting whole values, and parts of them.

package strs

import (
	"bytes"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func commands() []*command.Row {
	return []*command.Row{
		{Name: "append", Arity: 3, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatString, Keys: command.OneKey(command.RW | command.Inserts), Run: cmdAPPEND,
			Group: "string", Since: "2.0.0", Syntax: "key:key0 value", Cost: "O(1) amortised, for values that grow in small steps",
			Sum: "Adds bytes to the end of a value, creating it if needed."},
		{Name: "delifeq", Arity: 3, Flags: command.Write | command.Fast, Needs: command.FeatureValkey9, Cats: command.CatString, Keys: command.OneKey(command.RM | command.Deletes), Run: cmdDELIFEQ,
			Group: "string", Since: "9.0.0", Syntax: "key:key0 value", Cost: "O(1)", Sum: "Deletes a key if it has this value; as in Valkey."},
		{Name: "delex", Arity: -2, Flags: command.Write | command.Fast, Needs: command.FeatureRedis8, Cats: command.CatString, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdDELEX,
			Group: "string", Since: "8.4.0", Cost: "O(1); with `IFDEQ` and `IFDNE` O(N), N being the length of the value", Sum: "Deletes a key, optionally only if its value matches or differs from a given one.",
			Syntax: `key:key0 [condition:<"IFEQ" ifeq-value | "IFNE" ifne-value | "IFDEQ" ifdeq-digest:int | "IFDNE" ifdne-digest:int>]`},
		{Name: "digest", Arity: 2, Flags: command.ReadOnly | command.Fast, Cats: command.CatString, Keys: command.OneKey(command.RO | command.Reads), Run: cmdDIGEST,
			Group: "string", Since: "8.4.0", Syntax: "key:key0", Cost: "O(N), N being the length of the value", Sum: "Reads a digest (XXH3) of a value."},
		{Name: "get", Arity: 2, Flags: command.ReadOnly | command.Fast, Cats: command.CatString, Keys: command.OneKey(command.RO | command.Reads), Run: cmdGET,
			Group: "string", Since: "1.0.0", Syntax: "key:key0", Cost: "O(1)", Sum: "Reads a value."},
		{Name: "getdel", Arity: 2, Flags: command.Write | command.Fast, Cats: command.CatString, Keys: command.OneKey(command.RW | command.Reads | command.Deletes), Run: cmdGETDEL,
			Group: "string", Since: "6.2.0", Syntax: "key:key0", Cost: "O(1)", Sum: "Reads a value and deletes its key."},
		{Name: "getrange", Arity: 4, Flags: command.ReadOnly, Cats: command.CatString, Keys: command.OneKey(command.RO | command.Reads), Run: cmdGETRANGE,
			Group: "string", Since: "2.4.0", Syntax: "key:key0 start:int end:int", Cost: "O(N), N being the length of the reply",
			Sum: "Reads a part of a value."},
		{Name: "getset", Arity: 3, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatString, Keys: command.OneKey(command.RW | command.Reads | command.Updates), Run: cmdGETSET, Replaces: command.WholeValue,
			Group: "string", Since: "1.0.0", Syntax: "key:key0 value", Cost: "O(1)", Gone: command.Deprecation{Since: "6.2.0", Instead: "`SET` with the `!GET` argument"},
			Sum: "Sets a value and returns the previous one."},
		{Name: "mget", Arity: -2, Flags: command.ReadOnly | command.Fast, Cats: command.CatString, Keys: command.AllKeys(command.RO | command.Reads), Run: cmdMGET,
			Tips:  []string{"request_policy:multi_shard"},
			Group: "string", Since: "1.0.0", Syntax: "key:key0...", Cost: "O(N), N being the number of keys",
			Sum: "Reads the values of several keys."},
		{Name: "mset", Arity: -3, Flags: command.Write | command.DenyOOM | command.HeaderOnly, Cats: command.CatString, Keys: command.Pairs(command.OW | command.Updates), Run: cmdMSET,
			Tips:  []string{"request_policy:multi_shard", "response_policy:all_succeeded"},
			Group: "string", Since: "1.0.1", Syntax: "key_value:{key:key0 value}...", Cost: "O(N), N being the number of keys",
			Sum: "Atomically sets the values of several keys."},
		{Name: "msetnx", Arity: -3, Flags: command.Write | command.DenyOOM | command.HeaderOnly, Cats: command.CatString, Keys: command.Pairs(command.OW | command.Inserts), Run: cmdMSETNX,
			Tips:  []string{"request_policy:multi_shard", "response_policy:agg_min"},
			Group: "string", Since: "1.0.1", Syntax: "key_value:{key:key0 value}...", Cost: "O(N), N being the number of keys",
			Sum: "Sets the values of several keys if none of them exists."},
		{Name: "psetex", Arity: 4, Flags: command.Write | command.DenyOOM | command.Brief | command.HeaderOnly, Cats: command.CatString, Keys: command.OneKey(command.OW | command.Updates), Run: cmdPSETEX,
			Group: "string", Since: "2.6.0", Syntax: "key:key0 milliseconds:int value", Cost: "O(1)",
			Sum: "Sets a value with a TTL in milliseconds."},
		{Name: "setex", Arity: 4, Flags: command.Write | command.DenyOOM | command.Brief | command.HeaderOnly, Cats: command.CatString, Keys: command.OneKey(command.OW | command.Updates), Run: cmdSETEX,
			Group: "string", Since: "2.0.0", Syntax: "key:key0 seconds:int value", Cost: "O(1)",
			Sum: "Sets a value with a TTL in seconds."},
		{Name: "setnx", Arity: 3, Flags: command.Write | command.DenyOOM | command.Fast | command.HeaderOnly, Cats: command.CatString, Keys: command.OneKey(command.OW | command.Inserts), Run: cmdSETNX,
			Group: "string", Since: "1.0.0", Syntax: "key:key0 value", Cost: "O(1)", Sum: "Sets a value if its key does not exist."},
		{Name: "setrange", Arity: 4, Flags: command.Write | command.DenyOOM, Cats: command.CatString, Keys: command.OneKey(command.RW | command.Updates), Run: cmdSETRANGE, Replaces: replacedRange, Grows: setrangeGrowth,
			Group: "string", Since: "2.2.0", Syntax: "key:key0 offset:int value", Cost: "O(M) amortized, M being the number of bytes written or added",
			Sum: "Overwrites part of a value, zero-padding it if needed."},
		{Name: "strlen", Arity: 2, Flags: command.ReadOnly | command.Fast, Cats: command.CatString, Keys: command.OneKey(command.RO), Run: cmdSTRLEN,
			Group: "string", Since: "2.2.0", Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the length of a value."},
		{Name: "substr", Arity: 4, Flags: command.ReadOnly, Cats: command.CatString, Keys: command.OneKey(command.RO | command.Reads), Run: cmdGETRANGE,
			Group: "string", Since: "1.0.0", Syntax: "key:key0 start:int end:int", Cost: "O(N), N being the length of the reply",
			Gone: command.Deprecation{Since: "2.0.0", Instead: "`GETRANGE`"}, Sum: "Reads a part of a value; the old name of GETRANGE."},
		setRow(), msetexRow(), getexRow(), lcsRow(),
		incrRow("incr", 2, "key:key0", "Increments a number by one.", cmdINCR),
		incrRow("decr", 2, "key:key0", "Decrements a number by one.", cmdDECR),
		incrRow("incrby", 3, "key:key0 increment:int", "Increments a number.", cmdINCRBY),
		incrRow("decrby", 3, "key:key0 decrement:int", "Decrements a number.", cmdDECRBY),
		incrFloatRow(), increxRow(),
	}
}

// encText marks a short text that is no integer even if it looks like one: what INCRBYFLOAT writes.
const encText = core.Enc(2)

// ReadString and FindString give the n-th key's value, which must be a string; the zero Item if there is none.
func ReadString(c *command.Context, n int) (core.Item, error) {
	return c.ReadType(n, core.String)
}

// FindString is for commands that will write: no hit, no miss.
func FindString(c *command.Context, n int) (core.Item, error) {
	return c.FindType(n, core.String)
}

// Put stores a plain value without expiry; event is how that is told.
func Put(c *command.Context, n int, value []byte, event string) error {
	c.Overwriting(c.DB, c.Keys[n])
	if err := c.Tx.Put(c.DB, c.Keys[n], core.Value{Bytes: value}); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Event(command.ClassString, event, c.Keys[n])
	return nil
}

// GET key
func cmdGET(c *command.Context) error {
	it, err := ReadString(c, 0)
	if err != nil {
		return err
	}
	if it.Ok() {
		return c.OnlyBulk(it.Value())
	}
	c.Null()
	return nil
}

// GETDEL key
func cmdGETDEL(c *command.Context) error {
	it, err := ReadString(c, 0)
	if err != nil {
		return err
	}
	if !it.Ok() {
		c.Null()
		return nil
	}
	if err := c.Value(it.Value()); err != nil {
		return err
	}
	c.DeleteFirst()
	return nil
}

// DELIFEQ key value
func cmdDELIFEQ(c *command.Context) error {
	it, err := FindString(c, 0)
	if err != nil {
		return err
	}
	if !it.Ok() || !bytes.Equal(it.Value(), c.Args[2]) {
		c.Flag(false)
		return nil
	}
	c.DeleteFirst()
	c.Flag(true)
	return nil
}

// GETSET key value
func cmdGETSET(c *command.Context) error {
	it, err := ReadString(c, 0)
	if err != nil {
		return err
	}
	if !it.Ok() {
		c.Null()
	} else if err := c.Value(it.Value()); err != nil {
		return err
	}
	if c.Tx.Journalling() {
		c.Record([]byte("SET"), c.Args[1], c.Args[2])
	}
	return Put(c, 0, c.Args[2], "set")
}

// MGET key [key …]
func cmdMGET(c *command.Context) error {
	r := command.Repeats{Start: len(c.W.Out)}
	c.Array(len(c.Keys))
	for i := range c.Keys {
		mark := len(c.W.Out)
		if it := c.Read(i); !it.Ok() || it.Type() != core.String {
			c.Null()
		} else if err := c.Value(it.Value()); err != nil {
			return err
		}
		if r.Over(c, c.Args[1:], i, mark) {
			return command.ErrReplyTooLong
		}
	}
	return nil
}

// MSET key value [key value …]
func cmdMSET(c *command.Context) error {
	if len(c.Args)%2 == 0 {
		return command.ErrArity(c.Cmd)
	}
	if err := putAll(c); err != nil {
		return err
	}
	c.OK()
	return nil
}

// putAll stores the value behind each key. When memory ends in between, the journal gets what was stored.
func putAll(c *command.Context) error {
	for i := range c.Keys {
		if err := Put(c, i, c.Args[2+2*i], "set"); err != nil {
			if c.Tx.Journalling() {
				c.Record(append([][]byte{[]byte("MSET")}, c.Args[1:1+2*i]...)...)
			}
			return err
		}
	}
	if c.Tx.Journalling() {
		c.Record(append([][]byte{[]byte("MSET")}, c.Args[1:]...)...)
	}
	return nil
}

// MSETNX key value [key value …]
func cmdMSETNX(c *command.Context) error {
	if len(c.Args)%2 == 0 {
		return command.ErrArity(c.Cmd)
	}
	for _, k := range c.Keys {
		if c.Tx.Read(c.DB, k).Ok() {
			c.Flag(false)
			return nil
		}
	}
	if err := putAll(c); err != nil {
		return err
	}
	c.Flag(true)
	return nil
}

// SETNX key value
func cmdSETNX(c *command.Context) error {
	if c.Tx.Read(c.DB, c.Keys[0]).Ok() {
		c.Flag(false)
		return nil
	}
	if err := Put(c, 0, c.Args[2], "set"); err != nil {
		return err
	}
	c.Flag(true)
	return nil
}

// STRLEN key
func cmdSTRLEN(c *command.Context) error {
	it, err := ReadString(c, 0)
	if err != nil {
		return err
	}
	n := 0
	if it.Ok() {
		n = len(it.Value())
	}
	c.Integer(int64(n))
	return nil
}

// tooLong checks the length that a value would get against proto-max-bulk-len.
func tooLong(c *command.Context, size, more int64) bool {
	total := size + more
	return total < size || total < more || total > Longest(c)
}

// APPEND key value
func cmdAPPEND(c *command.Context) error {
	it, err := FindString(c, 0)
	if err != nil {
		return err
	}
	value := c.Args[2]
	if !it.Ok() {
		if err := Put(c, 0, value, "append"); err != nil {
			return err
		}
		c.Integer(int64(len(value)))
		return nil
	}
	old := len(it.Value())
	if tooLong(c, int64(old), int64(len(value))) {
		return command.ErrTooLong
	}
	b, err := c.Tx.Resize(c.DB, c.Keys[0], old+len(value), core.EncRaw)
	if err != nil {
		return command.StoreError(err)
	}
	copy(b[old:], value)
	c.Changed(1)
	c.Event(command.ClassString, "append", c.Keys[0])
	c.Integer(int64(len(b)))
	return nil
}

// SETRANGE key offset value
func cmdSETRANGE(c *command.Context) error {
	offset, err := command.Integer(c.Args[2])
	if err != nil {
		return err
	}
	if offset < 0 {
		return errOffset
	}
	it, err := FindString(c, 0)
	if err != nil {
		return err
	}
	value, old := c.Args[3], 0
	if it.Ok() {
		old = len(it.Value())
	}
	if len(value) == 0 {
		c.Integer(int64(old))
		return nil
	}
	if tooLong(c, offset, int64(len(value))) {
		return command.ErrTooLong
	}
	end := int(offset) + len(value)
	b, err := Stretch(c, it, max(end, old))
	if err != nil {
		return err
	}
	copy(b[offset:], value)
	c.Changed(1)
	c.Event(command.ClassString, "setrange", c.Keys[0])
	c.Integer(int64(len(b)))
	return nil
}

// Stretch gives the first key's value, which becomes n bytes long, for writing; it is the item found there, if any. Zeroes follow what was there.
func Stretch(c *command.Context, it core.Item, n int) ([]byte, error) {
	if it.Ok() && it.Enc() == core.EncRaw && len(it.Value()) == n {
		return c.Tx.Patch(c.DB, c.Keys[0], it), nil // saves a second look-up: SETBIT and PFADD take a third less CPU time, the network not counted
	}
	if !it.Ok() {
		if err := c.Tx.Put(c.DB, c.Keys[0], core.Value{Enc: core.EncRaw}); err != nil {
			return nil, command.StoreError(err)
		}
	}
	b, err := c.Tx.Resize(c.DB, c.Keys[0], n, core.EncRaw)
	if err != nil && !it.Ok() {
		c.Tx.Delete(c.DB, c.Keys[0])
	}
	return b, command.StoreError(err)
}

// setrangeGrowth is what SETRANGE may add beyond its own bytes.
func setrangeGrowth(args [][]byte) int {
	n, err := strconv.Atoi(string(args[2]))
	if err != nil {
		return 0
	}
	return min(max(n, 0), core.MaxValue)
}

// GETRANGE key start end
func cmdGETRANGE(c *command.Context) error {
	start, err := command.Integer(c.Args[2])
	if err != nil {
		return err
	}
	end, err := command.Integer(c.Args[3])
	if err != nil {
		return err
	}
	it, err := ReadString(c, 0)
	if err != nil {
		return err
	}
	var v []byte
	if it.Ok() {
		v = it.Value()
	}
	return c.OnlyBulk(part(v, start, end))
}

// part cuts v from start to end, both included and counted from the end when negative.
func part(v []byte, start, end int64) []byte {
	n := int64(len(v))
	if start < 0 && end < 0 && start > end {
		return nil
	}
	if start < 0 {
		start = max(start+n, 0)
	}
	if end < 0 {
		end = max(end+n, 0)
	}
	end = min(end, n-1)
	if start > end || n == 0 {
		return nil
	}
	return v[start : end+1]
}

// Longest is how long a string may become. What was recorded has been allowed where that happened.
func Longest(c *command.Context) int64 {
	if c.Tx.Replays() {
		return command.RecordedBulk
	}
	return c.Server.MaxBulk.Int()
}
