// The functions on numbers, strings and points.

package expr

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/geo"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

type function struct {
	name        string
	least, most int  // arguments
	strings     uint // bit i: argument i must be a string; if it is null, so is the result
	run         func(args []Value) (Value, error)
}

var functions = []function{
	{"abs", 1, 1, 0, func(a []Value) (Value, error) { return numeric(a[0], math.Abs) }},
	{"ceil", 1, 1, 0, func(a []Value) (Value, error) { return numeric(a[0], math.Ceil) }},
	{"exp", 1, 1, 0, func(a []Value) (Value, error) { return numeric(a[0], math.Exp) }},
	{"floor", 1, 1, 0, func(a []Value) (Value, error) { return numeric(a[0], math.Floor) }},
	{"log", 1, 1, 0, func(a []Value) (Value, error) { return numeric(a[0], math.Log) }},
	{"log2", 1, 1, 0, func(a []Value) (Value, error) { return numeric(a[0], math.Log2) }},
	{"sqrt", 1, 1, 0, func(a []Value) (Value, error) { return numeric(a[0], math.Sqrt) }},
	{"to_number", 1, 1, 0, toNumber},
	{"to_str", 1, 1, 0, func(a []Value) (Value, error) { return Str(a[0].Text()), nil }},
	{"exists", 1, 1, 0, func(a []Value) (Value, error) { return boolean(!a[0].IsNull()), nil }},
	{"case", 3, 3, 0, nil},
	{"lower", 1, 1, 0, func(a []Value) (Value, error) { return mapString(a[0], text.Fold) }},
	{"upper", 1, 1, 0, func(a []Value) (Value, error) { return mapString(a[0], strings.ToUpper) }},
	{"strlen", 1, 1, 1, func(a []Value) (Value, error) { return Num(float64(len(a[0].Str))), nil }},
	{"startswith", 2, 2, 3, func(a []Value) (Value, error) { return boolean(strings.HasPrefix(a[0].Str, a[1].Str)), nil }},
	{"contains", 2, 2, 3, contains},
	{"substr", 3, 3, 1, substr},
	{"format", 1, MaxNodes, 1, format},
	{"split", 1, 3, 7, split},
	{"geodistance", 2, 4, 0, geoDistance},
	{"timefmt", 1, 2, 2, timeFormat},
	{"parsetime", 2, 2, 3, parseTime},
	{"minute", 1, 1, 0, func(a []Value) (Value, error) { return roundedTime(a[0], 60) }},
	{"hour", 1, 1, 0, func(a []Value) (Value, error) { return roundedTime(a[0], 3600) }},
	{"day", 1, 1, 0, func(a []Value) (Value, error) { return roundedTime(a[0], 86400) }},
	{"month", 1, 1, 0, func(a []Value) (Value, error) { return calendar(a[0], monthStart) }},
	{"year", 1, 1, 0, func(a []Value) (Value, error) { return calendar(a[0], time.Time.Year) }},
	{"dayofmonth", 1, 1, 0, func(a []Value) (Value, error) { return calendar(a[0], time.Time.Day) }},
	{"dayofweek", 1, 1, 0, func(a []Value) (Value, error) { return calendar(a[0], time.Time.Weekday) }},
	{"dayofyear", 1, 1, 0, func(a []Value) (Value, error) { return calendar(a[0], dayOfYear) }},
	{"monthofyear", 1, 1, 0, func(a []Value) (Value, error) { return calendar(a[0], monthOfYear) }},
}

func findFunction(name string) *function {
	for i := range functions {
		if functions[i].name == name {
			return &functions[i]
		}
	}
	return nil
}

var errTooLong = fmt.Errorf("a computed value is larger than %d bytes", MaxString)

func numeric(v Value, f func(float64) float64) (Value, error) {
	x, ok := v.Float()
	if !ok {
		return Num(math.NaN()), nil
	}
	return Num(f(x)), nil
}

func toNumber(a []Value) (Value, error) {
	x, ok := a[0].Float()
	if !ok {
		return null, errNotNumber
	}
	return Num(x), nil
}

func mapString(v Value, f func(string) string) (Value, error) {
	if v.Kind != String {
		return null, nil
	}
	return Str(f(v.Str)), nil
}

// contains counts the occurrences of a string, including those that overlap.
func contains(a []Value) (Value, error) {
	s, part := a[0].Str, a[1].Str
	if part == "" {
		return Num(float64(len(s) + 1)), nil
	}
	n := 0
	for i := strings.Index(s, part); i >= 0; i = strings.Index(s, part) {
		if s, n = s[i+1:], n+1; n*len(part) > 16*MaxString {
			return null, errTooLong
		}
	}
	return Num(float64(n)), nil
}

// substr takes an offset and a length in bytes. Either counts from the end if it is negative.
func substr(a []Value) (Value, error) {
	if a[1].Kind != Number || a[2].Kind != Number || math.IsNaN(a[1].Num) || math.IsNaN(a[2].Num) {
		return null, errors.New("the offset and length of function 'substr' must be numbers")
	}
	size, offset, length := float64(len(a[0].Str)), math.Trunc(a[1].Num), math.Trunc(a[2].Num)
	if offset < 0 {
		offset += size
	}
	if offset < 0 || offset > size {
		return Str(""), nil
	}
	if length < 0 {
		length = max(size-offset+length, 0)
	}
	// A copy, because a part would keep the whole string in memory but count only as itself.
	return Str(strings.Clone(a[0].Str[int(offset):int(min(offset+length, size))])), nil
}

// format replaces each %s with the next argument.
func format(a []Value) (Value, error) {
	var out strings.Builder
	for layout, args := a[0].Str, a[1:]; ; layout = layout[1:] {
		before, after, found := strings.Cut(layout, "%")
		out.WriteString(before)
		switch layout = after; {
		case out.Len() > MaxString:
			return null, errTooLong
		case !found:
			return Str(out.String()), nil
		case strings.HasPrefix(layout, "%"):
			out.WriteByte('%')
		case !strings.HasPrefix(layout, "s") || len(args) == 0:
			return null, errors.New("function 'format' takes only %s and %%, and one argument for each %s")
		case args[0].IsNull():
			out.WriteString("(null)")
			args = args[1:]
		default:
			out.WriteString(args[0].Text())
			args = args[1:]
		}
	}
}

// split cuts a string at any of some separators, and trims the parts.
func split(a []Value) (Value, error) {
	separators, trimmed := ",", " "
	if len(a) > 1 {
		separators = a[1].Str
	}
	if len(a) > 2 {
		trimmed = a[2].Str
	}
	if len(separators) > 256 || len(trimmed) > 256 {
		return null, errors.New("function 'split' takes at most 256 separators")
	}
	var parts []Value
	for part := range strings.FieldsFuncSeq(a[0].Str, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		if part = strings.Trim(part, trimmed); part != "" {
			parts = append(parts, Str(strings.Clone(part))) // as in substr
		}
		if len(parts)*null.Bytes() > MaxString {
			return null, errTooLong
		}
	}
	return ListOf(parts), nil
}

// ParsePoint parses "longitude,latitude".
func ParsePoint(s string) (p geo.Point, ok bool) {
	lon, lat, found := strings.Cut(s, ",")
	if !found {
		lon, lat, _ = strings.Cut(strings.TrimSpace(s), " ")
	}
	var lonErr, latErr error
	p.Lon, lonErr = strconv.ParseFloat(strings.TrimSpace(lon), 64)
	p.Lat, latErr = strconv.ParseFloat(strings.TrimSpace(lat), 64)
	return p, lonErr == nil && latErr == nil && !math.IsNaN(p.Lon+p.Lat) && p.Valid()
}

// geoDistance returns the meters between two points, each of which is a string or two numbers.
func geoDistance(a []Value) (Value, error) {
	var points []geo.Point
	for len(a) > 0 {
		p, ok := ParsePoint(a[0].Str)
		if !ok && len(a) > 1 {
			p, ok = ParsePoint(a[0].Text() + "," + a[1].Text())
			a = a[1:]
		}
		if !ok {
			return Num(math.NaN()), nil
		}
		points, a = append(points, p), a[1:]
	}
	if len(points) != 2 {
		return Num(math.NaN()), nil
	}
	return Num(math.Round(geo.Distance(points[0], points[1])*100) / 100), nil
}
