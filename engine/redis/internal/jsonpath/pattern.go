// The regular expressions of =~, match and search.

package jsonpath

import (
	"regexp"
	"regexp/syntax"
	"strings"
)

// pattern is a compiled regular expression. It is immutable.
type pattern struct {
	text   string
	regexp *regexp.Regexp // nil if the text is invalid; it then matches nothing, as in Redis and RFC 9535
	size   int            // instructions of its program
}

// matches reports whether s contains a match of a regular expression or, for opMatch, is one. In the worst case,
// matching takes time in proportion to the string's length times the program's size.
func (q *Query) matches(e *expression, s, text []byte) bool {
	p := e.pattern.Load()
	if p == nil || p.text != string(text) {
		if len(text) > MaxLength {
			return false
		}
		p = compile(e.op, string(text))
		if e.pattern.Store(p); !q.spend(len(text) + p.size) {
			return false
		}
	}
	if p.regexp == nil || !q.spendSteps(int64(len(s)+1)*int64(p.size)) {
		return false
	}
	if e.op != opMatch {
		return p.regexp.Match(s)
	}
	span := p.regexp.FindIndex(s) // if all of s matches, that is the leftmost longest match
	return span != nil && span[1]-span[0] == len(s)
}

func compile(op operator, text string) *pattern {
	p := &pattern{text: text}
	if op != opRegexp {
		text = fromIRegexp(text)
	}
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return p
	}
	if program, err := syntax.Compile(tree.Simplify()); err == nil {
		p.size = len(program.Inst)
	}
	if re, err := regexp.Compile(text); err == nil {
		if p.regexp = re; op == opMatch {
			re.Longest()
		}
	}
	return p
}

// fromIRegexp translates an I-Regexp (RFC 9485) to RE2. The only difference is that its dot does not match a carriage
// return either. A pattern in which RE2's flags, quoting or class syntax could change what a dot means is no I-Regexp,
// and is returned as it is.
func fromIRegexp(text string) string {
	var out strings.Builder
	inClass := false
	for i := 0; i < len(text); i++ {
		starts := func(prefix string) bool { return strings.HasPrefix(text[i:], prefix) }
		switch c := text[i]; {
		case starts(`\Q`), inClass && c == '[', !inClass && (starts("(?") || starts("[]") || starts("[^]")):
			return text
		case c == '\\' && i+1 < len(text):
			out.WriteByte(c)
			i++
		case c == '[' || c == ']':
			inClass = c == '['
		case c == '.' && !inClass:
			out.WriteString(`[^\n\r]`)
			continue
		}
		out.WriteByte(text[i])
	}
	return out.String()
}
