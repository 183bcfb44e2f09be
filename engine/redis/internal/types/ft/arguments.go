// Reading the options of commands.

package ft

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// arguments reads a request's words, which it has copied. The first error latches and ends the input.
type arguments struct {
	rest []string
	last string // the option that was taken last
	err  error
}

func newArguments(words [][]byte) *arguments { return &arguments{rest: toStrings(words)} }

func toStrings(words [][]byte) []string {
	list := make([]string, len(words))
	for i, word := range words {
		list[i] = string(word)
	}
	return list
}

// upper converts a keyword to upper case. It leaves long words alone, which are values.
func upper(s string) string {
	if len(s) > 32 {
		return s
	}
	return strings.ToUpper(s)
}

func (a *arguments) more() bool { return len(a.rest) > 0 }

func (a *arguments) fail(err error) {
	if a.err == nil {
		a.err = err
	}
	a.rest = nil
}

func (a *arguments) invalid(want string) {
	a.fail(fmt.Errorf("bad arguments for %.64s: expected %s", a.last, want))
}

// option takes the next word and returns it in upper case.
func (a *arguments) option() string {
	a.last = upper(a.text())
	return a.last
}

// take consumes the next word if it is the given keyword.
func (a *arguments) take(keyword string) bool {
	if !a.more() || !strings.EqualFold(a.rest[0], keyword) {
		return false
	}
	a.last, a.rest = keyword, a.rest[1:]
	return true
}

func (a *arguments) text() string {
	if !a.more() {
		a.invalid("a value")
		return ""
	}
	word := a.rest[0]
	a.rest = a.rest[1:]
	return word
}

// integer reads an integer of at least least. It caps larger ones at MaxInt32.
func (a *arguments) integer(least int) int {
	n, err := strconv.ParseInt(a.text(), 10, 64)
	if err != nil || n < int64(least) {
		a.invalid(fmt.Sprintf("an integer of at least %d", least))
		return least
	}
	return int(min(n, math.MaxInt32))
}

func (a *arguments) float(least, most float64) float64 {
	f, err := strconv.ParseFloat(a.text(), 64)
	if err != nil || !(f >= least && f <= most) {
		a.invalid(fmt.Sprintf("a number from %g to %g", least, most))
		return least
	}
	return f
}

// list reads a count and as many words. The result is not nil.
func (a *arguments) list() []string {
	n := a.integer(0)
	if n > len(a.rest) {
		a.invalid(fmt.Sprintf("%d arguments", n))
	}
	if a.err != nil {
		return []string{}
	}
	list := append([]string{}, a.rest[:n]...)
	a.rest = a.rest[n:]
	return list
}

// nested has f read the words of a list.
func (a *arguments) nested(f func(*arguments)) {
	inner := &arguments{rest: a.list(), last: a.last}
	if a.err != nil {
		return
	}
	if f(inner); inner.more() {
		inner.fail(errArgument(inner.rest[0]))
	}
	if inner.err != nil {
		a.fail(inner.err)
	}
}

// choice reads one of some names, and returns its position.
func (a *arguments) choice(names ...string) int {
	word := a.text()
	for i, name := range names {
		if strings.EqualFold(word, name) {
			return i
		}
	}
	a.invalid("one of " + strings.Join(names, ", "))
	return 0
}
