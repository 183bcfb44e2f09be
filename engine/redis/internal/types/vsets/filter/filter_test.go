// Tests of expressions, of malformed attributes and of the limits.

package filter

import (
	"errors"
	"strings"
	"testing"
)

const attributes = ` { "n": 5, "s":"abc", "ns":"12", "hex":"0x10", "e":"", "t":true, "f":false, "nul":null, "o":{"n":1,"x":"}"},
	"arr":[1, "x", [3], null], "none":[], "objects":[1,{}], "a-b":1e2, "quote":"a\"b", "uni":"\u00e9", "dup":1, "dup":2, "last":-1.5E+2 garbage`

var (
	matching = []string{
		`.n == 5`, `.n == "5"`, `.s == 'abc'`, `.s == 0`, `.ns + 1 == 13`, `.hex == 16`, `.s`, `.t`, `.f == 0`, `.t == true`, `.f == false`,
		`.nul == null`, `.nul != 1`, `not .nul`, `.nul < 1`, `.arr`, `.none`, `1 in .arr`, `"x" in .arr`, `"1" in .arr`, `null in .arr`,
		`"b" in .s`, `.n in [1,5]`, `.n in ["5"]`, `.n in [-5, 5,]`, `-5 == 0 - .n`, `.n -1 == 4`, `.n - -1 == 6`, `(.n)-1 == 4`, `(-1) < 0`,
		`2 ** 3 ** 2 == 512`, `-2 ** 2 == 4`, `2 * 3 ** 2 == 18`, `1 - 2 - 3 == -4`, `7.5 % 2 == 1.5`, `-5 % 3 == -2`, `1 / 0 > 5`, `0 / 0`,
		`! 5 + 1`, `!!1`, `1 or 0 and 0`, `1 && 1 || 0`, `1 < 2 == 1`, `1 + 1 in [2]`, `1e-2 == 0.01`, `.a-b == 100`, `.quote == 'a"b'`,
		`.uni == "é"`, `.dup == 1`, `.last == -150`, `.n>=5and.n<=5`, `.n != 4`, "\t1\n",
	}
	failing = []string{
		`.s > "abb"`, `.ns == "12.0"`, `.e`, `.nul`, `.nul == 0`, `.missing or 1`, `1 or .missing`, `not .missing`, `.o`, `.x`, `1 in .objects`,
		`3 in .arr`, `1 in .none`, `5 in .n`, `2 in .ns`, `.n in []`, `not .n == 1`, `2 == 2 in [2]`, `.quote == "a\"b"`, `""`, `1 and 0`, `.n > 5`,
	}
	// invalid maps expressions to the text that their error shows.
	invalid = map[string]string{
		``: ``, `.x >`: `.x >`, `.x @ 3`: `@ 3`, `(.x`: `(.x`, `.x) + 1`: `.x) + 1`, `()`: `()`, `1 2`: `1 2`, `.x = 5`: ` 5`, `"ab`: `"ab`,
		`1 + 1.2.3`: `1.2.3`, `[1 2]`: `2]`, `[[5]]`: `[5]]`, `[.n]`: `.n]`, `[1`: `[1`, `- .n`: `- .n`, `.o.x`: `.o.x`, `not`: `not`, "1\x00": "\x00",
	}
)

func TestExpressions(t *testing.T) {
	for want, sources := range map[bool][]string{true: matching, false: failing} {
		for _, source := range sources {
			if e, err := Compile([]byte(source)); err != nil {
				t.Errorf("%s: %v", source, err)
			} else if e.Matches([]byte(attributes)) != want {
				t.Errorf("%s is not %t", source, want)
			}
		}
	}
	for source, near := range invalid {
		var syntax *SyntaxError
		if _, err := Compile([]byte(source)); !errors.As(err, &syntax) || string(syntax.Near) != near {
			t.Errorf("%q: %v, want an error near %q", source, err, near)
		}
	}
}

func TestMalformedAttributesDoNotMatch(t *testing.T) {
	e, err := Compile([]byte(".a or 1"))
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{``, `[1]`, `{`, `{"a`, `{"a"`, `{"a":`, `{"a":"x`, `{"a":"\x"}`, `{"a":[1,2}`, `{"a":[1 2]}`, `{"a":truex}`, `{"b":[,"a":1`} {
		if e.Matches([]byte(text)) {
			t.Errorf("%s matches", text)
		}
	}
}

func TestLimits(t *testing.T) {
	for source, want := range map[string]error{
		strings.Repeat("!", MaxTokens-1) + "1":        nil,
		strings.Repeat("!", MaxTokens) + "1":          ErrTooLong,
		"[" + strings.Repeat("1,", 2*MaxTokens) + "]": nil,
		"'" + strings.Repeat("x", MaxBytes-2) + "'":   nil,
		"'" + strings.Repeat("x", MaxBytes-1) + "'":   ErrTooLong,
	} {
		if _, err := Compile([]byte(source)); !errors.Is(err, want) {
			t.Errorf("%.20s of %d bytes: %v, want %v", source, len(source), err, want)
		}
	}
}

// An expression keeps its value in parentheses, and evaluation leaves no state behind.
func FuzzFilter(f *testing.F) {
	for _, source := range matching {
		f.Add(source, attributes)
	}
	for source := range invalid {
		f.Add(source, `{"x":[1,"a"]}`)
	}
	f.Fuzz(func(t *testing.T, source, text string) {
		e, err := Compile([]byte(source))
		if err != nil {
			return
		}
		got := e.Matches([]byte(text))
		e.Matches([]byte(attributes))
		enclosed, err := Compile([]byte("(" + source + ")"))
		if errors.Is(err, ErrTooLong) {
			return
		}
		if err != nil || enclosed.Matches([]byte(text)) != got || e.Matches([]byte(text)) != got {
			t.Errorf("%q on %q is not always %t: %v", source, text, got, err)
		}
	})
}
