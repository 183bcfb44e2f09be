// Commands for numbers, booleans and strings.

package json

import (
	"math"
	"math/big"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// arithmetic is an operation on numbers. It is exact if both are integers, and fails if the result then overflows.
type arithmetic struct {
	event    string
	integers func(a, b int64) (result int64, ok bool)
	unsigned func(z, a, b *big.Int) *big.Int // for integers beyond int64; nil: they are treated as floats
	floats   func(a, b float64) float64
}

// JSON.NUMINCRBY key path value
func cmdNUMINCRBY(r *request) error {
	return r.calculate(arithmetic{"json.numincrby", add, (*big.Int).Add, func(a, b float64) float64 { return a + b }})
}

// JSON.NUMMULTBY key path value
func cmdNUMMULTBY(r *request) error {
	return r.calculate(arithmetic{"json.nummultby", multiply, (*big.Int).Mul, func(a, b float64) float64 { return a * b }})
}

// JSON.NUMPOWBY key path value
func cmdNUMPOWBY(r *request) error {
	r.unknownToValkey()
	return r.calculate(arithmetic{"json.numpowby", power, nil, math.Pow})
}

func add(a, b int64) (int64, bool) { return a + b, a+b > a == (b > 0) }

func multiply(a, b int64) (int64, bool) {
	product := a * b
	return product, a == 0 || product/a == b && (a != -1 || b != math.MinInt64)
}

func power(base, exponent int64) (int64, bool) {
	result, ok := int64(1), exponent >= 0
	for ok && exponent > 0 {
		if exponent&1 == 1 {
			result, ok = multiply(result, base)
		}
		if exponent >>= 1; ok && exponent > 0 {
			base, ok = multiply(base, base)
		}
	}
	return result, ok
}

// compute returns the result of the operation, encoded in buf.
func (op *arithmetic) compute(buf []byte, a, b jsondoc.Value) (jsondoc.Value, error) {
	x, xIsInt := a.Int()
	if y, yIsInt := b.Int(); xIsInt && yIsInt {
		n, ok := op.integers(x, y)
		if !ok {
			return jsondoc.Value{}, errOverflow
		}
		return jsondoc.NewInt(buf, n), nil
	}
	if a.Kind() == jsondoc.Integer && b.Kind() == jsondoc.Integer && op.unsigned != nil {
		switch n := op.unsigned(new(big.Int), bigInt(a), bigInt(b)); {
		case n.IsInt64():
			return jsondoc.NewInt(buf, n.Int64()), nil
		case n.IsUint64():
			return jsondoc.NewUint(buf, n.Uint64()), nil
		}
		return jsondoc.Value{}, errOverflow
	}
	f := op.floats(a.Float(), b.Float())
	if math.IsInf(f, 0) || math.IsNaN(f) {
		return jsondoc.Value{}, errNotFinite
	}
	return jsondoc.NewFloat(buf, f), nil
}

func bigInt(v jsondoc.Value) *big.Int {
	if n, ok := v.Uint(); ok {
		return new(big.Int).SetUint64(n)
	}
	n, _ := v.Int()
	return big.NewInt(n)
}

// calculate applies an operation to all matching numbers. RESP3 gets an array of numbers, RESP2 gets JSON text.
func (r *request) calculate(op arithmetic) error {
	if err := r.findExisting(r.Args[2]); err != nil {
		return err
	}
	operand, err := r.parser.Parse(r.Args[3])
	if err != nil {
		return err
	}
	if !operand.IsNumber() {
		return errBadNumber
	}
	n, err := r.apply(&update{event: op.event, applies: jsondoc.Value.IsNumber,
		check: func(old jsondoc.Value) error {
			_, err := op.compute(r.scalar[:], old, operand)
			return err
		},
		apply: func(loc jsondoc.Location, old jsondoc.Value) error {
			v, err := op.compute(r.scalar[:], old, operand)
			if err != nil {
				return err
			}
			if r.V3 {
				r.replies = appendNumber(r.replies, true, v)
			} else {
				r.replies = jsondoc.AppendText(r.replies, v)
			}
			return r.doc.Replace(loc, v)
		}})
	switch {
	case err != nil:
		return err
	case r.V3:
		r.replyResults(n)
	case !r.path.Legacy():
		r.replyResultsAsText(n)
	case len(r.targets) == 0:
		return errNoNumber
	default:
		r.Bulk(r.result(r.targets[len(r.targets)-1]))
	}
	return nil
}

// replyResultsAsText is replyResults for results that are JSON text.
func (r *request) replyResultsAsText(n int) {
	mark := len(r.W.Out)
	out := append(r.W.Out, bulkHeader+"["...)
	for i, targets := 0, r.targets; i < n; i++ {
		if i > 0 {
			out = append(out, ',')
		}
		if len(targets) > 0 && targets[0].match == i {
			out, targets = append(out, r.result(targets[0])...), targets[1:]
		} else {
			out = append(out, "null"...)
		}
	}
	r.W.Out = endBulk(append(out, ']'), mark)
}

// JSON.TOGGLE key path
func cmdTOGGLE(r *request) error {
	if err := r.findExisting(r.Args[2]); err != nil {
		return err
	}
	return r.update(update{event: "json.toggle", noMatch: errNoBool,
		applies: func(v jsondoc.Value) bool { return v.Kind() == jsondoc.Bool },
		apply: func(loc jsondoc.Location, old jsondoc.Value) error {
			if r.path.Legacy() {
				r.replies = resp.AppendBulkString(r.replies, strconv.FormatBool(!old.Bool()))
			} else {
				r.replies = resp.AppendBool(r.replies, false, !old.Bool())
			}
			return r.doc.Replace(loc, jsondoc.NewBool(r.scalar[:], !old.Bool()))
		}})
}

// JSON.STRAPPEND key [path] value
func cmdSTRAPPEND(r *request) error {
	path, text := legacyRoot, r.Args[2]
	if len(r.Args) > 3 {
		path, text = r.Args[2], r.Args[3]
	}
	if err := r.findExisting(path); err != nil {
		return err
	}
	suffix, invalid := r.parser.Parse(text) // reported only if there is a string to append to
	if invalid == nil && suffix.Kind() != jsondoc.String {
		invalid = errWantString
	}
	return r.update(update{event: "json.strappend", noMatch: errNoString, adds: suffix,
		applies: func(v jsondoc.Value) bool { return v.Kind() == jsondoc.String },
		check:   func(jsondoc.Value) error { return invalid },
		apply: func(loc jsondoc.Location, old jsondoc.Value) error {
			r.replies = resp.AppendInt(r.replies, int64(len(old.Str())+len(suffix.Str())))
			return r.doc.AppendString(loc, suffix.Str())
		}})
}

// JSON.STRLEN key [path]
func cmdSTRLEN(r *request) error {
	return r.inspect(inspection{kind: jsondoc.String, noMatch: errNoPath, wrongKind: errWantString, noKey: errNoKey},
		func(v jsondoc.Value) { r.Integer(int64(len(v.Str()))) })
}
