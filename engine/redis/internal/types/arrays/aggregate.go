// AROP: aggregates over the elements of a range. Like Redis, it computes with a 64-bit mantissa.

package arrays

import (
	"iter"
	"math"
	"math/big"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

type operation int

const (
	opSum operation = iota
	opMin
	opMax
	opAnd
	opOr
	opXor
	opMatch
	opUsed
)

var operationNames = [...]string{"sum", "min", "max", "and", "or", "xor", "match", "used"}

// AROP key start end SUM | MIN | MAX | AND | OR | XOR | MATCH value | USED
func cmdAROP(c *command.Context) error {
	from, to, err := parseRange(c)
	if err != nil {
		return err
	}
	op := operation(slices.IndexFunc(operationNames[:], func(name string) bool { return command.EqualFold(c.Args[4], name) }))
	switch {
	case op < 0:
		return errOperation
	case op == opMatch && len(c.Args) != 6:
		return errMatchValue
	case op != opMatch && len(c.Args) != 5:
		return command.ErrArity(c.Cmd)
	}
	t, err := readTree(c)
	if err != nil {
		return err
	}
	switch elements := t.scan(from, to); op {
	case opSum, opMin, opMax:
		replyArithmetic(c, op, elements)
	case opAnd, opOr, opXor:
		replyBitwise(c, op, elements)
	default:
		var n int64
		for _, value := range elements {
			if op == opUsed || string(value) == string(c.Args[5]) {
				n++
			}
		}
		c.Integer(n)
	}
	return nil
}

// parseNumber sets x to a value, and reports false if it is not a number.
func parseNumber(x *big.Float, value []byte) bool {
	x.SetPrec(command.LongPrec)
	if n, ok := resp.ParseInt(value); ok {
		x.SetInt64(n)
	} else if f, ok := asDouble(value); ok {
		x.SetFloat64(f)
	} else if long, ok := command.ParseLong(value); ok {
		x.Set(long)
	} else {
		return false
	}
	return true
}

func replyArithmetic(c *command.Context, op operation, elements iter.Seq2[uint64, []byte]) {
	const maxExponent = 16384
	result, x, spare := new(big.Float), new(big.Float), new(big.Float)
	found := false
	for _, value := range elements {
		switch {
		case !parseNumber(x, value):
		case !found, op == opMin && x.Cmp(result) < 0, op == opMax && x.Cmp(result) > 0:
			result, x, found = x, result, true
		case op != opSum:
		case x.IsInf() && result.IsInf() && x.Sign() != result.Sign():
			c.BulkString("nan")
			return
		default:
			result, spare = spare.SetPrec(command.LongPrec).Add(result, x), result
			if result.MantExp(nil) > maxExponent {
				result.SetInf(result.Signbit())
			}
		}
	}
	switch {
	case !found:
		c.Null()
	case result.IsInf():
		c.Bulk(resp.AppendFloat(nil, math.Inf(result.Sign())))
	default:
		c.BulkString(result.Text('g', 17))
	}
}

// replyBitwise truncates fractions, and skips numbers outside the range of 64-bit integers.
func replyBitwise(c *command.Context, op operation, elements iter.Seq2[uint64, []byte]) {
	var result int64
	var x big.Float
	found := false
	for _, value := range elements {
		if !parseNumber(&x, value) {
			continue
		}
		switch n, accuracy := x.Int64(); {
		case n == math.MaxInt64 && accuracy == big.Below, n == math.MinInt64 && accuracy == big.Above:
		case !found:
			result, found = n, true
		case op == opAnd:
			result &= n
		case op == opOr:
			result |= n
		default:
			result ^= n
		}
	}
	if found {
		c.Integer(result)
	} else {
		c.Null()
	}
}
