// Values: null, numbers, strings and lists.

// Package expr implements the expressions of APPLY and FILTER. It knows neither indexes nor commands.
package expr

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Kind is the type of a Value.
type Kind uint8

const (
	Absent Kind = iota // the row has no such property; it acts like Null, but is left out of replies
	Null
	Number
	String
	List
)

// Value is an immutable operand or result.
type Value struct {
	Kind Kind
	Num  float64
	Str  string
	List []Value
}

// Num returns a number.
func Num(f float64) Value { return Value{Kind: Number, Num: f} }

// Str returns a string.
func Str(s string) Value { return Value{Kind: String, Str: s} }

// ListOf returns a list.
func ListOf(values []Value) Value { return Value{Kind: List, List: values} }

var null = Value{Kind: Null}

func boolean(b bool) Value {
	if b {
		return Num(1)
	}
	return Num(0)
}

// IsNull reports whether v is Null or Absent.
func (v Value) IsNull() bool { return v.Kind <= Null }

// Float converts a number or a numeric string. The empty string is 0.
func (v Value) Float() (float64, bool) {
	switch {
	case v.Kind == Number:
		return v.Num, true
	case v.Kind != String:
		return 0, false
	case v.Str == "":
		return 0, true
	}
	f, err := strconv.ParseFloat(v.Str, 64)
	return f, err == nil
}

// True reports whether v passes a filter.
func (v Value) True() bool { return v.Num != 0 || v.Str != "" || len(v.List) > 0 }

// Text returns a string, or a number as text.
func (v Value) Text() string {
	if v.Kind == Number {
		return FormatNumber(v.Num)
	}
	return v.Str
}

// FormatNumber prints an integer in full, and any other number with 12 significant digits.
func FormatNumber(f float64) string {
	switch {
	case math.IsNaN(f):
		return "nan"
	case math.IsInf(f, 1):
		return "inf"
	case math.IsInf(f, -1):
		return "-inf"
	case f == math.Trunc(f) && math.Abs(f) < 1<<63:
		return strconv.FormatInt(int64(f), 10)
	}
	return strconv.FormatFloat(f, 'g', 12, 64)
}

// Bytes estimates the memory of v.
func (v Value) Bytes() int {
	n := 56 + len(v.Str)
	for _, element := range v.List {
		n += element.Bytes()
	}
	return n
}

// AppendKey appends an encoding of v that is the same exactly for equal values of one kind.
func (v Value) AppendKey(b []byte) []byte {
	b = append(b, byte(max(v.Kind, Null)))
	switch v.Kind {
	case Number:
		if v.Num == 0 { // either sign
			return binary.LittleEndian.AppendUint64(b, 0)
		}
		return binary.LittleEndian.AppendUint64(b, math.Float64bits(v.Num))
	case String:
		return append(binary.AppendUvarint(b, uint64(len(v.Str))), v.Str...)
	case List:
		b = binary.AppendUvarint(b, uint64(len(v.List)))
		for _, element := range v.List {
			b = element.AppendKey(b)
		}
	}
	return b
}

// Compare is a total order for sorting: nulls, numbers, strings, lists.
func Compare(a, b Value) int {
	switch {
	case a.Kind != b.Kind:
		return cmp.Compare(max(a.Kind, Null), max(b.Kind, Null))
	case a.Kind == Number:
		return cmp.Compare(a.Num, b.Num)
	case a.Kind == List:
		return slices.CompareFunc(a.List, b.List, Compare)
	}
	return strings.Compare(a.Str, b.Str)
}

// Order is Compare for a sort key: nulls come last in either direction.
func Order(a, b Value, descending bool) int {
	if descending || a.IsNull() || b.IsNull() {
		return Compare(b, a)
	}
	return Compare(a, b)
}
