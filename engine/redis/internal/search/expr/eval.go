// The evaluation of operators.

package expr

import (
	"cmp"
	"errors"
	"fmt"
	"math"
)

var errNotNumber = errors.New("Could not convert value to a number") //nolint:staticcheck // wire text

// Eval computes the expression for a row. Columns past its end are absent. Arithmetic on a null gives null.
func (e *Expr) Eval(row []Value) (Value, error) { return e.eval(row, 0) }

// maxHeld bounds the bytes of the computed operands that wait for their operator or function.
const maxHeld = 4 * MaxString

var errHeld = fmt.Errorf("the operands of an expression are larger than %d bytes", maxHeld)

// allocated is the memory that the evaluation of e has taken for its value v.
func (e *Expr) allocated(v Value) int {
	if e.function == nil {
		return 0
	}
	return v.Bytes()
}

// eval is Eval while the enclosing expressions keep operands of held bytes.
func (e *Expr) eval(row []Value, held int) (Value, error) {
	switch {
	case e.function != nil:
		return e.call(row, held)
	case e.op != "":
	case e.column < 0:
		return e.constant, nil
	case e.column < len(row):
		return row[e.column], nil
	default:
		return Value{}, nil
	}
	a, err := e.args[0].eval(row, held)
	switch {
	case err != nil:
		return null, err
	case e.op == "!":
		return boolean(!a.True()), nil
	case e.op == "&&" && !a.True(), e.op == "||" && a.True():
		return boolean(a.True()), nil
	}
	b, err := e.args[1].eval(row, held+e.args[0].allocated(a))
	if err != nil {
		return null, err
	}
	switch e.op {
	case "&&", "||":
		return boolean(b.True()), nil
	case "==", "!=", "<", "<=", ">", ">=":
		return comparison(e.op, a, b)
	}
	return arithmetic(e.op, a, b)
}

func comparison(op string, a, b Value) (Value, error) {
	order := Compare(a, b)
	switch {
	case a.IsNull() != b.IsNull():
		return boolean(op == "!="), nil
	case a.Kind == Number || b.Kind == Number:
		x, xOK := a.Float()
		y, yOK := b.Float()
		if (!xOK || !yOK) && op != "==" && op != "!=" {
			return null, errNotNumber
		}
		if !xOK || !yOK || math.IsNaN(x) || math.IsNaN(y) {
			return boolean(op == "!="), nil
		}
		order = cmp.Compare(x, y)
	}
	switch op {
	case "==":
		return boolean(order == 0), nil
	case "!=":
		return boolean(order != 0), nil
	case "<":
		return boolean(order < 0), nil
	case "<=":
		return boolean(order <= 0), nil
	case ">":
		return boolean(order > 0), nil
	}
	return boolean(order >= 0), nil
}

func arithmetic(op string, a, b Value) (Value, error) {
	if a.IsNull() || b.IsNull() {
		return null, nil
	}
	x, xOK := a.Float()
	y, yOK := b.Float()
	switch {
	case !xOK || !yOK:
		return null, errNotNumber
	case op == "+":
		return Num(x + y), nil
	case op == "-":
		return Num(x - y), nil
	case op == "*":
		return Num(x * y), nil
	case op == "^":
		return Num(math.Pow(x, y)), nil
	case y == 0:
		return Num(math.NaN()), nil
	case op == "/":
		return Num(x / y), nil
	}
	return Num(math.Mod(x, y)), nil
}

func (e *Expr) call(row []Value, held int) (Value, error) {
	if held > maxHeld {
		return null, errHeld
	}
	f := e.function
	if f.name == "case" { // evaluates only one branch
		condition, err := e.args[0].eval(row, held)
		if err != nil {
			return null, err
		}
		if condition.True() {
			return e.args[1].eval(row, held)
		}
		return e.args[2].eval(row, held)
	}
	args := make([]Value, len(e.args))
	for i, arg := range e.args {
		var err error
		if args[i], err = arg.eval(row, held); err != nil {
			return null, err
		}
		held += arg.allocated(args[i])
		if f.strings>>i&1 != 0 && args[i].IsNull() {
			return null, nil
		}
		if f.strings>>i&1 != 0 && args[i].Kind != String {
			return null, fmt.Errorf("argument %d of function '%s' must be a string", i+1, f.name)
		}
	}
	return f.run(args)
}
