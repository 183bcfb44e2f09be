// The array commands, compared with Redis 8.8.

package diff

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const lastArrayIndex = "18446744073709551614"

var arrayKey = word("a1", "a1", "a1", "a2", "a2", "a3")

// arrayIndex is mostly low, so that commands meet.
func arrayIndex(s *source) []string {
	switch s.IntN(16) {
	case 0:
		return edge(s)
	case 1:
		return word("4095", "4096", "8388608", "9223372036854775808", "18446744073709551613", lastArrayIndex)(s)
	case 2, 3, 4:
		return []string{strconv.Itoa(s.IntN(400))}
	}
	return []string{strconv.Itoa(s.IntN(20))}
}

// arrayValue adds short decimal fractions and integers around 2^61, at which Redis changes the encoding.
func arrayValue(s *source) []string {
	switch s.IntN(8) {
	case 0:
		return []string{strconv.FormatFloat(float64(s.IntN(20000)-5000)/1000, 'f', 1+s.IntN(3), 64)}
	case 1:
		return word("Foo", "foo bar", "É", "a\nb", "2305843009213693951", "2305843009213693952", "-2305843009213693952", "-2305843009213693953")(s)
	}
	return value(s)
}

var arrayPredicate = one(
	opt("exact", word("foo", "1", "", "\xc3\xa9")), opt("match", word("a", "O", "", "12", "\xc3")),
	opt("glob", word("*", "a*", "?", "*[0-3]", "F?O*", "", "*ab*", "abc", "\\*")),
	opt("re", word("^a", "b$", "^.$", "^..$", `\d{2,3}`, "ab|cd", "(a|b)+c", `[\d]`, "[^a-c0-9]", "[[:upper:]]", `\<bar`, `\s`, `\.5`, "a.b",
		"(?i)foo", "x{,2}a", `\x61`, "É", "[]a]", "*a", "a)", "", "(", "[a", "a{2,1}", "a{256}", `(a)\1`, "[z-a]", "a**")),
)

// sameArrayInfo compares the fields about the elements; of those about their storage, only the names.
func sameArrayInfo(_ []string, a, b harness.Reply) bool {
	i := -1
	return a.Kind == b.Kind && slices.EqualFunc(a.Elems, b.Elems, func(x, y harness.Reply) bool {
		i++
		return x.Raw == y.Raw || i > 6 && i%2 == 1 && x.Kind == y.Kind
	})
}

var arrayRows = []row{
	{name: "arset", weight: 8, args: seq(arrayKey, arrayIndex, rep(1, 12, arrayValue))},
	{name: "armset", weight: 4, args: seq(arrayKey, rep(1, 6, seq(arrayIndex, arrayValue)))},
	{name: "arinsert", weight: 6, args: seq(arrayKey, rep(1, 12, arrayValue))},
	{name: "arring", weight: 3, args: seq(arrayKey, one(arrayIndex, lit("7")), rep(1, 9, arrayValue))},
	{name: "arseek", weight: 2, args: seq(arrayKey, one(arrayIndex, arrayIndex, lit("18446744073709551615")))},
	{name: "ardel", weight: 3, args: seq(arrayKey, rep(1, 5, arrayIndex))},
	{name: "ardelrange", weight: 2, args: seq(arrayKey, rep(1, 2, seq(arrayIndex, arrayIndex)))},
	{name: "arget", weight: 2, args: seq(arrayKey, arrayIndex)},
	{name: "armget", weight: 2, args: seq(arrayKey, rep(1, 5, arrayIndex))},
	{name: "argetrange", weight: 2, args: seq(arrayKey, arrayIndex, arrayIndex)},
	{name: "arlastitems", weight: 3, args: seq(arrayKey, number, maybe(opt("rev")))},
	{name: "arscan", weight: 3, args: seq(arrayKey, arrayIndex, arrayIndex, maybe(opt("limit", number)))},
	{name: "arscan", args: seq(arrayKey, one(lit("0", lastArrayIndex), lit(lastArrayIndex, "0")))},
	{name: "argrep", weight: 8, tame: true, args: seq(arrayKey, one(lit("-", "+"), lit("+", "-"), rep(2, 2, one(arrayIndex, word("-", "+")))),
		rep(1, 3, arrayPredicate), some(opt("and"), opt("or"), opt("nocase"), opt("nocase"), opt("withvalues"), opt("limit", number), word("re", "x")))},
	{name: "arop", weight: 8, args: seq(arrayKey, arrayIndex, arrayIndex, one(word("sum", "MIN", "max", "and", "or", "xor", "used"), lit("sum"), opt("match", arrayValue)))},
	{name: "arcount", args: arrayKey},
	{name: "arlen", args: arrayKey},
	{name: "arnext", args: arrayKey},
	{name: "arinfo", args: seq(arrayKey, maybe(opt("full"))), same: sameArrayInfo, why: "the storage is another"},
	{name: "copy", tame: true, args: seq(arrayKey, arrayKey, lit("replace"))},
	{name: "type", args: arrayKey},
	{name: "set", tame: true, args: lit("a3", "text")},
	{name: "del", weight: 2, args: lit("a3")},
}

func TestArrayDifferential(t *testing.T) {
	ours, theirs, wheel := inChain(t, "ours", nil), inChain(t, "redis8", nil), newWheel(arrayRows)
	a, b := ours.Dial(t), theirs.Dial(t)
	for i := range 2 {
		p := &pair{d: &dialects[i], ours: ours, theirs: theirs}
		x := &session{t: t, p: p, s: newSource(harness.Seed(t) + uint64(i)), found: newCollector(t)}
		for x.sent < total(t)/20 && !x.found.full() {
			if err := p.reset(); err != nil {
				t.Fatal(err)
			}
			x.history = x.history[:0]
			steps := make([]step, 5*batchSize)
			for i := range steps {
				r := wheel.draw(x.s)
				steps[i] = step{r, withoutZeroBytes(r.line(x.s))}
			}
			if x.play(steps) {
				exchangeArray(t, a, b)
				exchangeArray(t, b, a)
			}
		}
		p.close()
		x.found.finish()
	}
}

// withoutZeroBytes keeps them out of the values, because Redis's $ also matches before one.
func withoutZeroBytes(args []string) []string {
	if slices.Contains([]string{"arset", "armset", "arinsert", "arring"}, strings.ToLower(args[0])) {
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "\x00", "\x01")
		}
	}
	return args
}

// exchangeArray restores one server's payload on the other, where it must equal that server's own array.
func exchangeArray(t *testing.T, from, to *harness.Conn) {
	t.Helper()
	payload := from.Do("DUMP", "a1")
	if payload.Null {
		return
	}
	if r := to.Do("RESTORE", "restored", "0", payload.Str, "REPLACE"); r.IsError() {
		t.Fatalf("RESTORE of %q: %s", payload.Str, r.Raw)
	}
	for _, line := range []string{"ARSCAN 0 " + lastArrayIndex, "ARNEXT", "AROP 0 20 SUM"} {
		words := strings.Fields(line)
		got, want := to.Do(slices.Insert(slices.Clone(words), 1, "restored")...), to.Do(slices.Insert(words, 1, "a1")...)
		if got.Raw != want.Raw {
			t.Fatalf("%s after RESTORE: %q, want %q", line, got.Raw, want.Raw)
		}
	}
}
