// The commands on one set: adding, removing, asking, drawing, walking.

package sets

import (
	"bytes"
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func commands() []*command.Row {
	return append([]*command.Row{
		{Name: "sadd", Arity: -3, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatSet, Keys: command.OneKey(command.RW | command.Inserts), Run: cmdSADD,
			Group: "set", Since: "1.0.0", Syntax: "key:key0 member...", Cost: "O(N), N being the number of members given",
			Past: []command.Change{{Version: "2.4.0", What: "Several members."}}, Sum: "Adds members to a set, creating it if needed."},
		{Name: "scard", Arity: 2, Flags: command.ReadOnly | command.Fast, Cats: command.CatSet, Keys: command.OneKey(command.RO), Run: cmdSCARD,
			Group: "set", Since: "1.0.0", Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the number of members in a set."},
		{Name: "sismember", Arity: 3, Flags: command.ReadOnly | command.Fast, Cats: command.CatSet, Keys: command.OneKey(command.RO), Run: cmdSISMEMBER,
			Group: "set", Since: "1.0.0", Syntax: "key:key0 member", Cost: "O(1)", Sum: "Checks whether a value is a member of a set."},
		{Name: "smembers", Arity: 2, Flags: command.ReadOnly, Cats: command.CatSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdSMEMBERS,
			Tips:  []string{"nondeterministic_output_order"},
			Group: "set", Since: "1.0.0", Syntax: "key:key0", Cost: "O(N), N being the number of members", Sum: "Lists the members of a set."},
		{Name: "smismember", Arity: -3, Flags: command.ReadOnly | command.Fast, Cats: command.CatSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdSMISMEMBER,
			Group: "set", Since: "6.2.0", Syntax: "key:key0 member...", Cost: "O(N), N being the number of members given",
			Sum: "Checks whether each of several values is a member of a set."},
		{Name: "smove", Arity: 4, Flags: command.Write | command.Fast, Cats: command.CatSet, Keys: command.FromTo(command.RW|command.Reads|command.Deletes, command.RW|command.Inserts), Run: cmdSMOVE,
			Group: "set", Since: "1.0.0", Syntax: "source:key0 destination:key1 member", Cost: "O(1)", Sum: "Moves a member from one set to another."},
		{Name: "spop", Arity: -2, Flags: command.Write | command.Fast, Cats: command.CatSet, Keys: command.OneKey(command.RW | command.Reads | command.Deletes), Run: cmdSPOP,
			Tips:  []string{"nondeterministic_output"},
			Group: "set", Since: "1.0.0", Syntax: "key:key0 [count:int]^3.2.0", Cost: "O(1), with a count O(N), N being the count",
			Past: []command.Change{{Version: "3.2.0", What: "The `count` argument."}}, Sum: "Removes and returns random members of a set."},
		{Name: "srandmember", Arity: -2, Flags: command.ReadOnly, Cats: command.CatSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdSRANDMEMBER,
			Tips:  []string{"nondeterministic_output"},
			Group: "set", Since: "1.0.0", Syntax: "key:key0 [count:int]^2.6.0", Cost: "O(1), with a count O(N), N being the absolute value of the count",
			Past: []command.Change{{Version: "2.6.0", What: "The `count` argument."}}, Sum: "Returns random members of a set."},
		{Name: "srem", Arity: -3, Flags: command.Write | command.Fast, Cats: command.CatSet, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdSREM,
			Group: "set", Since: "1.0.0", Syntax: "key:key0 member...", Cost: "O(N), N being the number of members given",
			Past: []command.Change{{Version: "2.4.0", What: "Several members."}}, Sum: "Removes members from a set."},
		{Name: "sscan", Arity: -3, Flags: command.ReadOnly, Cats: command.CatSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdSSCAN,
			Tips:  []string{"nondeterministic_output"},
			Group: "set", Since: "2.8.0", Syntax: `key:key0 cursor:int ["MATCH" pattern:pattern] ["COUNT" count:int]`,
			Cost: "O(1) per call, O(N) for a full iteration over N members", Sum: "Incrementally iterates over the members of a set."},
	}, algebraCommands()...)
}

// openSet opens the set at the n-th key; write: for a command that may change it.
func openSet(c *command.Context, n int, write bool) (s value.Set, err error) {
	err = openSetAt(c, &s, n, write)
	return s, err
}

// openSetAt is openSet into a zero s, for what is called most: the copies are 4 % of SISMEMBER's CPU time, the network not counted.
func openSetAt(c *command.Context, s *value.Set, n int, write bool) error {
	p, err := c.Place(n, core.Set, write)
	if err == nil {
		s.Open(p)
	}
	return err
}

// SADD key member [member …]
func cmdSADD(c *command.Context) error {
	var s value.Set
	if err := openSetAt(c, &s, 0, true); err != nil {
		return err
	}
	members := c.Args[2:]
	if err := s.Expect(members[0], len(members)); err != nil {
		return command.StoreError(err)
	}
	n := 0
	for i, m := range members {
		added, err := s.Add(m)
		if err != nil {
			s.Done()
			sadded(c, n)
			if c.Tx.Journalling() {
				c.Record(c.Args[:2+i]...)
			}
			return command.StoreError(err)
		}
		if added {
			n++
		}
	}
	s.Done()
	sadded(c, n)
	c.Integer(int64(n))
	return nil
}

// sadded counts and tells what was added to the first key's set.
func sadded(c *command.Context, n int) {
	if n > 0 {
		c.Changed(n)
		c.Event(command.ClassSet, "sadd", c.Keys[0])
	}
}

// SREM key member [member …]
func cmdSREM(c *command.Context) error {
	s, err := openSet(c, 0, true)
	if err != nil {
		return err
	}
	n := 0
	for _, m := range c.Args[2:] {
		if s.Remove(m) {
			n++
			if s.Len() == 0 {
				break
			}
		}
	}
	s.Done()
	if n > 0 {
		c.Changed(n)
		c.Shrunk(command.ClassSet, "srem", c.Keys[0])
	}
	c.Integer(int64(n))
	return nil
}

// SCARD key
func cmdSCARD(c *command.Context) error {
	s, err := openSet(c, 0, false)
	if err != nil {
		return err
	}
	c.Integer(int64(s.Len()))
	return nil
}

// SISMEMBER key member
func cmdSISMEMBER(c *command.Context) error {
	var s value.Set
	if err := openSetAt(c, &s, 0, false); err != nil {
		return err
	}
	c.Flag(s.Has(c.Args[2]))
	return nil
}

// SMISMEMBER key member [member …]
func cmdSMISMEMBER(c *command.Context) error {
	s, err := openSet(c, 0, false)
	if err != nil {
		return err
	}
	c.Array(len(c.Args) - 2)
	s.Prefetch(c.Args[2:])
	for _, m := range c.Args[2:] {
		c.Flag(s.Has(m))
	}
	return nil
}

// SMEMBERS key
func cmdSMEMBERS(c *command.Context) error {
	s, err := openSet(c, 0, false)
	if err != nil {
		return err
	}
	if err := c.ReserveReply(s.ItemBytes()); err != nil {
		return err
	}
	c.Set(s.Len())
	for i := s.Iter(); i.Next(); {
		c.Elem(i.Elem)
	}
	return nil
}

// SMOVE source destination member
func cmdSMOVE(c *command.Context) error {
	from, err := openSet(c, 0, true)
	if err != nil {
		return err
	}
	if !from.Ok() {
		c.Flag(false)
		return nil
	}
	to, err := openSet(c, 1, true)
	if err != nil {
		return err
	}
	m := c.Args[3]
	if has := from.Has(m); !has || bytes.Equal(c.Args[1], c.Args[2]) {
		c.Flag(has)
		return nil
	}
	if err := to.Expect(m, 1); err != nil { // first to the new place: there is no way back once memory is short
		return command.StoreError(err)
	}
	added, err := to.Add(m)
	to.Done()
	if err != nil {
		return command.StoreError(err)
	}
	from.Remove(m)
	from.Done()
	c.Changed(1)
	c.Shrunk(command.ClassSet, "srem", c.Keys[0])
	if added {
		c.Changed(1)
		c.Event(command.ClassSet, "sadd", c.Keys[1])
	}
	c.Flag(true)
	return nil
}

// SPOP key [count]
func cmdSPOP(c *command.Context) error {
	if len(c.Args) > 2 {
		return spopCount(c)
	}
	var s value.Set
	if err := openSetAt(c, &s, 0, true); err != nil {
		return err
	}
	if !s.Ok() {
		c.Null()
		return nil
	}
	m := s.Pop(c.W.Scratch[:0])
	s.Done()
	c.Bulk(m)
	c.Changed(1)
	c.Shrunk(command.ClassSet, "spop", c.Keys[0])
	if c.Tx.Journalling() {
		c.Record([]byte("SREM"), c.Args[1], bytes.Clone(m))
	}
	c.KeepScratch(m)
	return nil
}

func spopCount(c *command.Context) error {
	if len(c.Args) > 3 {
		return command.ErrSyntax
	}
	count, err := command.Integer(c.Args[2])
	if err != nil || count < 0 {
		return command.ErrPositive
	}
	s, err := openSet(c, 0, true)
	if err != nil {
		return err
	}
	if !s.Ok() || count == 0 {
		c.Set(0)
		return nil
	}
	if err := c.ReserveReply(s.Share(int(min(count, int64(s.Len()))), s.Len())); err != nil {
		return err
	}
	if size := s.Len(); count >= int64(size) {
		c.Set(size)
		for i := s.Iter(); i.Next(); {
			c.Elem(i.Elem)
		}
		c.Tx.Delete(c.DB, c.Keys[0])
		c.Changed(size)
		c.Shrunk(command.ClassSet, "spop", c.Keys[0])
		if c.Tx.Journalling() {
			c.Record([]byte("DEL"), c.Args[1])
		}
		return nil
	}
	var words [][]byte
	journalling := c.Tx.Journalling()
	if journalling {
		words = append(words, []byte("SREM"), c.Args[1])
	}
	c.Set(int(count))
	err = s.PopMany(int(count), func(m pack.Elem) {
		c.Elem(m)
		if journalling {
			words = append(words, m.Append(nil))
		}
	})
	if err != nil {
		return command.StoreError(err)
	}
	s.Done()
	c.Changed(int(count))
	c.Event(command.ClassSet, "spop", c.Keys[0])
	if journalling {
		c.Record(words...)
	}
	return nil
}

// mostDraws bounds how many elements, the same ones again and again, a random choice with a negative count may return: the reply would be as
// long as a client likes to say.
const mostDraws = 1 << 24

// drawCount reads the count of a random choice: negative ones allow for repetition.
func drawCount(b []byte) (int64, error) {
	n, err := command.Integer(b)
	switch {
	case err != nil:
		return 0, err
	case n == math.MinInt64:
		return 0, command.ErrRange64
	case n < -mostDraws:
		return 0, errTooManyDraws
	}
	return n, nil
}

// SRANDMEMBER key [count]
func cmdSRANDMEMBER(c *command.Context) error {
	if len(c.Args) > 3 {
		return command.ErrSyntax
	}
	counted, count := len(c.Args) == 3, int64(0)
	if counted {
		var err error
		if count, err = drawCount(c.Args[2]); err != nil {
			return err
		}
	}
	s, err := openSet(c, 0, false)
	switch {
	case err != nil:
		return err
	case !counted && !s.Ok():
		c.Null()
	case !counted:
		c.Elem(s.Random())
	case !s.Ok():
		c.Array(0)
	case count < 0:
		c.Array(int(-count))
		for range -count {
			c.Elem(s.Random())
			if err := c.RepeatedElement(); err != nil {
				return err
			}
		}
	default:
		n := int(min(count, int64(s.Len())))
		if err := c.ReserveReply(s.Share(n, s.Len())); err != nil {
			return err
		}
		c.Array(n)
		s.Distinct(n, func(m pack.Elem) { c.Elem(m) })
	}
	return nil
}

// SSCAN key cursor [MATCH pattern] [COUNT count]
func cmdSSCAN(c *command.Context) error {
	cursor, ok := command.ScanCursor(c.Args[2])
	if !ok {
		return command.ErrCursor
	}
	s, err := openSet(c, 0, false)
	if err != nil {
		return err
	}
	if !s.Ok() {
		c.EmptyScan()
		return nil
	}
	o := command.ScanOptions{Count: 10}
	sc := command.Scanner{Args: c.Args[3:]}
	for sc.More() {
		if !o.Option(&sc) {
			sc.Fail(command.ErrSyntax)
		}
	}
	if sc.Err != nil {
		return sc.Err
	}
	if err := c.ReserveReply(s.Share(min(o.Count, s.Len()), s.Len())); err != nil {
		return err
	}
	n, mark := 0, len(c.W.Out)
	var digits [24]byte
	cursor = s.Scan(cursor, o.Count, func(m pack.Elem) {
		text := m.Text
		if m.IsNum() {
			text = strconv.AppendInt(digits[:0], m.Num, 10)
		}
		if o.Matches(text) {
			n++
			c.Bulk(text)
		}
	})
	c.ScanAt(mark, n, strconv.FormatUint(cursor, 10))
	return nil
}
