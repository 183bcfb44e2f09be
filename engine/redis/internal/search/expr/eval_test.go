// Tests of parsing and evaluating expressions.

package expr

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func evaluate(s string) string {
	e, err := Parse(s, map[string]string{"p": "4"}, func(name string) (int, error) {
		if column := slices.Index([]string{"n", "s", "absent"}, name); column >= 0 {
			return column, nil
		}
		return 0, errors.New("unknown property")
	})
	var v Value
	if err == nil {
		v, err = e.Eval([]Value{Num(2.5), Str("Hello")})
	}
	switch {
	case err != nil:
		return "error: " + err.Error()
	case v.IsNull():
		return "null"
	case v.Kind == List:
		var parts []string
		for _, element := range v.List {
			parts = append(parts, element.Text())
		}
		return strings.Join(parts, "|")
	}
	return v.Text()
}

var evalCases = map[string]string{
	"1 + 2 * 3 - -@n":                    "9.5",
	"2 ^ 3 ^ 2 % 10":                     "2",
	"1e3 / 3":                            "333.333333333",
	"1 / 0":                              "nan",
	"-inf < 0 && !(@n >= 3) || 1/'x'":    "1",
	"$p * 2 == '8'":                      "1",
	"@s == 0":                            "0",
	"@s < 0":                             "error: Could not convert",
	"@absent + 1":                        "null",
	"@absent > 1 || @absent <= 1":        "0",
	"exists(@absent) + exists(@n)":       "1",
	"case(@n > 2, upper(@s), 1/'x')":     "HELLO",
	"substr(@s, -4, -1)":                 "ell",
	"substr(@s, -5, inf)":                "Hello",
	"contains('aaa', 'aa')":              "2",
	"strlen(@n)":                         "error: argument 1",
	`format('%s is 100%% "%s"', @s, @n)`: `Hello is 100% "2.5"`,
	"format('%s %s', 1)":                 "error: function 'format'",
	"split('a, b,,c')":                   "a|b|c",
	"geodistance('0,0', 0, 1)":           "111226.3",
	"timefmt(1609462800, '%U %W %V %G %g %C %x %X %r %k %l %P')": "00 00 53 2020 20 20 01/01/21 01:00:00 01:00:00 AM  1  1 am",
	"timefmt(1735560000, '%U %W %V %G %g %C %x %X %r %k %l %P')": "52 53 01 2025 25 20 12/30/24 12:00:00 12:00:00 PM 12 12 pm",

	"timefmt(1700000000)":                "2023-11-14T22:13:20Z",
	"parsetime('14 Nov 23', '%d %b %y')": "1699920000",
	"parsetime('2023-13', '%Y-%m')":      "null",
	"month(1700000000) + dayofyear(0)":   "1698796800",
	"nothing(1)":                         "error: Unknown function",
	"abs(1, 2)":                          "error: wrong number",
	"@other":                             "error: unknown property",
	"1 2":                                "error: Syntax error at offset 2",
	strings.Repeat("(", 1000):            "error: an expression is nested",
	strings.Repeat("1+", MaxNodes) + "1": "error: an expression has more",
}

func TestEval(t *testing.T) {
	for s, want := range evalCases {
		if got := evaluate(s); got != want && (!strings.HasPrefix(want, "error") || !strings.HasPrefix(got, want)) {
			t.Errorf("%.60s: got %s, want %s", s, got, want)
		}
	}
}

func TestOperandsAreLimited(t *testing.T) {
	row := []Value{Str(strings.Repeat("x", MaxString))}
	for s, want := range map[string]error{
		"format(''" + strings.Repeat(", @b", 8) + ")":                               nil,
		"format(''" + strings.Repeat(", to_str(@b)", 8) + ")":                       errHeld,
		strings.Repeat("format('', to_str(@b), ", 8) + "1" + strings.Repeat(")", 8): errHeld,
		strings.Repeat("to_str(@b) == (", 8) + "1" + strings.Repeat(")", 8):         errHeld,
	} {
		e, err := Parse(s, nil, func(string) (int, error) { return 0, nil })
		if err == nil {
			_, err = e.Eval(row)
		}
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", s, err, want)
		}
	}
}

func FuzzEval(f *testing.F) {
	for s := range evalCases {
		f.Add(s[:min(len(s), 100)])
	}
	f.Fuzz(func(_ *testing.T, s string) { evaluate(s) })
}
