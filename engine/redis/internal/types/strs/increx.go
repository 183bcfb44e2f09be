// INCREX: a counter with bounds and a TTL, for rate limiting.

package strs

import (
	"math"
	"math/big"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func increxRow() *command.Row {
	return &command.Row{Name: "increx", Arity: -2, Flags: command.Write | command.DenyOOM | command.Fast, Needs: command.FeatureNack, Cats: command.CatString, Keys: command.OneKey(command.RW | command.Reads | command.Updates), Run: cmdINCREX,
		Group: "string", Since: "8.8.0", Cost: "O(1)", Sum: "Adds to a number within bounds, and sets its expiry; as in Redis.",
		Syntax: `key:key0 [increment:<"BYFLOAT" float:double | "BYINT" integer:int>] [SATURATE] ["LBOUND" lowerbound] ["UBOUND" upperbound] ` +
			"[expiration:<" + command.ExOptions + "PERSIST>] [ENX]"}
}

var (
	errIncrexInt     error = command.ReplyError("ERR Increment is not an integer or out of range")
	errIncrexFloat   error = command.ReplyError("ERR Increment is not a valid float")
	errIncrexInf     error = command.ReplyError("ERR BYFLOAT increment cannot be Infinity")
	errIncrexStored  error = command.ReplyError("ERR value cannot be Infinity")
	errIncrexBounds  error = command.ReplyError("ERR LBOUND can't be greater than UBOUND")
	errIncrexExpiry  error = command.ReplyError("ERR ENX flag requires an expiration")
	errIncrexApplied error = command.ReplyError("ERR applied increment would overflow")
)

// increx holds the arguments of INCREX. It adds an integer, or a float if one is given.
type increx struct {
	by, lower, upper []byte // as given; nil if absent
	integer          int64
	fraction         *big.Float
	low, high        int64 // the bounds of integers
	least, most      *big.Float
	saturate         bool // clamp a result to the bounds; otherwise an out-of-bounds result changes nothing
	expiry           expiry
	persist          bool
	enx              bool // set a TTL only if the key has none
}

func (x *increx) parse(args [][]byte) error {
	x.integer = 1
	s := command.Scanner{Args: args}
	for s.More() {
		switch {
		case !x.saturate && s.Word("saturate"):
			x.saturate = true
		case !x.persist && !x.enx && s.Word("enx"):
			x.enx = true
		case !x.persist && !x.enx && x.expiry.value == nil && s.Word("persist"):
			x.persist = true
		case !x.persist && x.expiry.value == nil && x.expiry.option(&s):
		case x.lower == nil && s.Take("lbound", &x.lower), x.upper == nil && s.Take("ubound", &x.upper):
		case x.by == nil && s.Take("byint", &x.by):
			x.integer = s.Integer(x.by, errIncrexInt)
		case x.by == nil && s.Take("byfloat", &x.by):
			var ok bool
			if x.fraction, ok = command.ParseLong(x.by); !ok {
				s.Fail(errIncrexFloat)
			} else if x.fraction.IsInf() {
				s.Fail(errIncrexInf)
			}
		default:
			s.Fail(command.ErrSyntax)
		}
	}
	if s.Err == nil {
		x.bounds(&s)
	}
	if x.enx && x.expiry.value == nil {
		s.Fail(errIncrexExpiry)
	}
	return s.Err
}

// bounds parses the bounds as numbers of the increment's type.
func (x *increx) bounds(s *command.Scanner) {
	x.low, x.high = math.MinInt64, math.MaxInt64
	if x.fraction != nil {
		x.most = command.LargestLong()
		x.least = new(big.Float).Neg(x.most)
	}
	read := func(text []byte, name string, n *int64, f *big.Float) {
		if text == nil {
			return
		}
		if x.fraction == nil {
			v, ok := resp.ParseInt(text)
			if !ok {
				s.Fail(command.Errorf("ERR %s is not an integer or out of range", name))
			}
			*n = v
			return
		}
		v, ok := command.ParseLong(text)
		switch {
		case !ok:
			s.Fail(command.Errorf("ERR %s is not a valid float", name))
		case !v.IsInf(): // infinity is no bound
			f.Set(v)
		}
	}
	read(x.lower, "LBOUND", &x.low, x.least)
	read(x.upper, "UBOUND", &x.high, x.most)
	if x.low > x.high || x.fraction != nil && x.least.Cmp(x.most) > 0 {
		s.Fail(errIncrexBounds)
	}
}

// add returns the sum and the effective increment. If the bounds forbid any change, ok is false and the sum is the old
// number.
func (x *increx) add(old int64) (sum, added int64, ok bool, err error) {
	sum = old + x.integer
	switch over, under := x.integer > 0 && sum < old, x.integer < 0 && sum > old; {
	case over, !under && sum > x.high:
		sum = x.high
	case under, sum < x.low:
		sum = x.low
	default:
		return sum, x.integer, true, nil
	}
	if !x.saturate {
		return old, 0, false, nil
	}
	if added = sum - old; (added < 0) != (sum < old) {
		err = errIncrexApplied
	}
	return sum, added, true, err
}

// addFraction is add for floats.
func (x *increx) addFraction(old *big.Float) (sum, added *big.Float, ok bool, err error) {
	sum, finite := command.AddLong(old, x.fraction)
	switch {
	case !finite && x.fraction.Sign() > 0, finite && sum.Cmp(x.most) > 0:
		sum = x.most
	case !finite, sum.Cmp(x.least) < 0:
		sum = x.least
	default:
		ok = true
	}
	if !ok && !x.saturate {
		return old, new(big.Float), false, nil
	}
	if added, finite = command.AddLong(sum, new(big.Float).Neg(old)); !finite {
		err = errIncrexApplied
	}
	return sum, added, true, err
}

// texts returns the sum and the effective increment as they are stored and replied. They alias the connection's scratch
// memory.
func (x *increx) texts(c *command.Context, old []byte) (sum, added []byte, ok bool, err error) {
	var n int
	b := c.W.Scratch[:0]
	if x.fraction == nil {
		was, is := resp.ParseInt(old)
		if !is {
			return nil, nil, false, command.ErrNotInt
		}
		var s, a int64
		s, a, ok, err = x.add(was)
		b = strconv.AppendInt(b, s, 10)
		n = len(b)
		b = strconv.AppendInt(b, a, 10)
	} else {
		was, is := command.ParseLong(old)
		if !is {
			return nil, nil, false, command.ErrNotFloat
		}
		if was.IsInf() {
			return nil, nil, false, errIncrexStored
		}
		var s, a *big.Float
		if s, a, ok, err = x.addFraction(was); err != nil {
			return nil, nil, false, err
		}
		b = command.AppendLong(b, s)
		n = len(b)
		b = command.AppendLong(b, a)
	}
	c.W.Scratch = b[:0]
	return b[:n:n], b[n:], ok, err
}

// reply replies with one of the texts as a number of its type.
func (x *increx) reply(c *command.Context, text []byte) {
	switch {
	case x.fraction == nil:
		c.W.Out = append(append(append(c.W.Out, ':'), text...), "\r\n"...)
	case c.V3:
		c.W.Out = append(append(append(c.W.Out, ','), text...), "\r\n"...)
	default:
		c.Bulk(text)
	}
}

// INCREX key [BYINT increment|BYFLOAT increment] [SATURATE] [LBOUND number] [UBOUND number] [EX seconds|PX
// milliseconds|EXAT time|PXAT time|PERSIST] [ENX]
func cmdINCREX(c *command.Context) error {
	var x increx
	if err := x.parse(c.Args[2:]); err != nil {
		return err
	}
	at, err := x.expiry.at(c)
	if err != nil {
		return err
	}
	it, err := FindString(c, 0)
	if err != nil {
		return err
	}
	old, due := []byte("0"), int64(0)
	if it.Ok() {
		old, due = it.Value(), it.ExpireAt()
	}
	sum, added, ok, err := x.texts(c, old)
	if err != nil {
		return err
	}
	c.Array(2)
	x.reply(c, sum)
	x.reply(c, added)
	if !ok {
		return nil
	}
	timed := x.expiry.value != nil && (!x.enx || due == 0)
	if !timed && !x.persist {
		at = due
	}
	if timed && c.Tx.Due(at) {
		if it.Ok() {
			c.DeleteFirst()
		}
		return nil
	}
	enc, event := core.EncPlain, "incrby"
	if x.fraction != nil {
		enc, event = encText, "incrbyfloat"
	}
	if err := c.Tx.Put(c.DB, c.Keys[0], core.Value{Bytes: sum, Enc: enc, ExpireAt: at}); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Event(command.ClassString, event, c.Keys[0])
	switch {
	case timed:
		c.Notice(command.ClassGeneric, "expire", c.Keys[0])
	case x.persist && due != 0:
		c.Notice(command.ClassGeneric, "persist", c.Keys[0])
	}
	if c.Tx.Journalling() {
		c.Record(setWords(c, c.Args[1], sum, at)...)
	}
	return nil
}
