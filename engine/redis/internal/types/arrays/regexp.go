// Regular expressions of ARGREP: POSIX extended syntax over bytes, translated to Go's syntax over runes.

package arrays

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const (
	maxRegexpBytes = 2048
	maxRepeat      = 255

	// maxInstructions limits the compiled size of all expressions of a command. Counted repetition makes it up to a
	// hundred times that of their text.
	maxInstructions = 1 << 17

	// highBytes is added to bytes outside ASCII, which makes them private-use runes without case.
	highBytes = 0xe000
)

// regexpProblems has Redis's texts for the syntax errors.
var regexpProblems = map[syntax.ErrorCode]string{
	syntax.ErrMissingParen:      "Missing ')'",
	syntax.ErrMissingBracket:    "Missing ']'",
	syntax.ErrInvalidRepeatSize: "Invalid contents of {}",
	syntax.ErrInvalidRepeatOp:   "Invalid use of repetition operators",
	syntax.ErrTrailingBackslash: "Trailing backslash",
	syntax.ErrInvalidCharRange:  "Invalid character range",
}

func invalidRegexp(problem string) error {
	return command.ReplyError("ERR invalid regular expression: " + problem)
}

// compileRegexp compiles a pattern, and subtracts the size of its program from budget.
func compileRegexp(pattern []byte, ignoreCase bool, budget *int) (*regexp.Regexp, error) {
	if len(pattern) == 0 {
		return nil, errEmptyRegexp
	}
	t := translator{in: pattern, out: []byte("(?s)")}
	if ignoreCase {
		t.out = append(t.out, "(?i)"...)
	}
	if err := t.translate(); err != nil {
		return nil, err
	}
	parsed, err := syntax.Parse(string(t.out), syntax.Perl)
	if bad, ok := errors.AsType[*syntax.Error](err); ok {
		if bad.Code == syntax.ErrInvalidCharRange && strings.HasPrefix(bad.Expr, "[:") {
			return nil, invalidRegexp("Unknown character class name")
		} else if problem := regexpProblems[bad.Code]; problem != "" {
			return nil, invalidRegexp(problem)
		}
		return nil, invalidRegexp(bad.Code.String())
	}
	program, err := syntax.Compile(parsed.Simplify())
	if err != nil || len(program.Inst) > *budget {
		return nil, errLargeRegexps
	}
	*budget -= len(program.Inst)
	re, err := regexp.Compile(string(t.out))
	if err != nil {
		return nil, errLargeRegexps
	}
	return re, nil
}

func runeOf(b byte) rune {
	if b >= utf8.RuneSelf {
		return highBytes + rune(b)
	}
	return rune(b)
}

// asRunes returns text with one rune for each byte. It aliases text or scratch.
func asRunes(text []byte, scratch *[]byte) []byte {
	if !slices.ContainsFunc(text, func(b byte) bool { return b >= utf8.RuneSelf }) {
		return text
	}
	*scratch = (*scratch)[:0]
	for _, b := range text {
		*scratch = utf8.AppendRune(*scratch, runeOf(b))
	}
	return *scratch
}

// translator rewrites what the two syntaxes spell differently, and leaves the other errors to the parser.
type translator struct {
	in, out []byte
	depth   int // of parentheses
}

func (t *translator) take() byte {
	b := t.in[0]
	t.in = t.in[1:]
	return b
}

// skip consumes a prefix if it is there.
func (t *translator) skip(prefix string) (ok bool) {
	t.in, ok = bytes.CutPrefix(t.in, []byte(prefix))
	return ok
}

func (t *translator) literal(b byte) { t.out = fmt.Appendf(t.out, `\x{%x}`, runeOf(b)) }

func (t *translator) translate() (err error) {
	empty := true // there is nothing to repeat, which POSIX leaves undefined and Redis accepts
	for len(t.in) > 0 && err == nil {
		b := t.take()
		if empty && strings.IndexByte("*+?{", b) >= 0 {
			t.out = append(t.out, "(?:)"...)
		}
		empty = b == '(' || b == '|'
		switch {
		case b == '\\':
			err = t.escape()
		case b == '[':
			err = t.bracket()
		case b == '{':
			err = t.repeat()
		case b >= utf8.RuneSelf, b == ')' && t.depth == 0:
			t.literal(b)
		case b == '(':
			t.depth++
			if t.out = append(t.out, b); t.skip("?") {
				t.out, empty = append(t.out, '?'), false
			}
		case b == ')':
			t.depth--
			t.out = append(t.out, b)
		default:
			t.out = append(t.out, b)
		}
	}
	return err
}

func (t *translator) escape() error {
	if len(t.in) == 0 {
		return invalidRegexp(regexpProblems[syntax.ErrTrailingBackslash])
	}
	switch b := t.take(); {
	case b >= '0' && b <= '9':
		return errBackreference
	case strings.IndexByte("afnrtbBdDwW", b) >= 0:
		t.out = append(t.out, '\\', b)
	case b == 's':
		t.out = append(t.out, "[[:space:]]"...)
	case b == 'S':
		t.out = append(t.out, "[^[:space:]]"...)
	case b == '<' || b == '>':
		t.out = append(t.out, `\b`...)
	case b == 'e':
		t.literal(0x1b)
	case b == 'Q':
		for len(t.in) > 0 && !t.skip(`\E`) {
			t.literal(t.take())
		}
	case b == 'x':
		return t.hexadecimal()
	default:
		t.literal(b)
	}
	return nil
}

// hexadecimal translates the rest of \xHH or \x{HH}.
func (t *translator) hexadecimal() error {
	braces := t.skip("{")
	n := len(t.in) - len(bytes.TrimLeft(t.in, "0123456789abcdefABCDEF"))
	if !braces {
		n = min(n, 2)
	}
	code, err := strconv.ParseUint("0"+string(t.in[:n]), 16, 8)
	if t.in = t.in[n:]; err != nil || braces && !t.skip("}") {
		return invalidRegexp(regexpProblems[syntax.ErrInvalidRepeatSize])
	}
	t.literal(byte(code))
	return nil
}

// bracket translates the rest of a bracket expression, in which a backslash is a literal.
func (t *translator) bracket() error {
	if t.out = append(t.out, '['); t.skip("^") {
		t.out = append(t.out, '^')
	}
	for first := true; len(t.in) > 0; first = false {
		switch b := t.take(); {
		case b == ']' && !first:
			t.out = append(t.out, b)
			return nil
		case b == '[' && (t.skip(".") || t.skip("=")):
			return invalidRegexp("Unknown collating element")
		case b == '[' && t.skip(":"):
			name, rest, ok := bytes.Cut(t.in, []byte(":]"))
			if !ok {
				return invalidRegexp("Unknown character class name")
			}
			t.in, t.out = rest, fmt.Appendf(t.out, "[:%s:]", name)
		case b == '-':
			t.out = append(t.out, b)
		default:
			t.literal(b)
		}
	}
	return invalidRegexp(regexpProblems[syntax.ErrMissingBracket])
}

// repeat translates the rest of {n}, {n,}, {,m} or {n,m}.
func (t *translator) repeat() error {
	bounds, rest, ok := bytes.Cut(t.in, []byte("}"))
	if !ok {
		return invalidRegexp("Missing '}'")
	} else if len(bounds) == 0 {
		return invalidRegexp(regexpProblems[syntax.ErrInvalidRepeatSize])
	}
	t.in, t.out = rest, append(t.out, '{')
	for i, digits := range strings.SplitN(string(bounds), ",", 2) {
		if i > 0 {
			if t.out = append(t.out, ','); digits == "" {
				break
			}
		}
		n, err := strconv.ParseUint("0"+digits, 10, 64)
		if err != nil {
			return invalidRegexp(regexpProblems[syntax.ErrInvalidRepeatSize])
		} else if n > maxRepeat {
			return invalidRegexp("Maximum repetition in {} larger than 255")
		}
		t.out = strconv.AppendUint(t.out, n, 10)
	}
	t.out = append(t.out, '}')
	return nil
}
