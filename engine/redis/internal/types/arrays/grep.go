// ARGREP: searching the elements of a range.

package arrays

import (
	"bytes"
	"math"
	"regexp"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/glob"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const maxPredicates = 250

type predicateKind uint8

const (
	exact predicateKind = iota
	substring
	wildcard
	expression
)

var predicateNames = [...]string{exact: "exact", substring: "match", wildcard: "glob", expression: "re"}

type predicate struct {
	kind   predicateKind
	text   []byte // in lower case if the search ignores case, except for patterns
	regexp *regexp.Regexp
	size   int // instructions of regexp
}

// search selects elements and replies with them.
type search struct {
	predicates []predicate
	all        bool // every predicate must hold, instead of any
	ignoreCase bool
	withValues bool
	limit      int64
	scratch    []byte
	matcher    matcher
}

// ARGREP key start end predicate [predicate ...] [AND | OR] [LIMIT limit] [WITHVALUES] [NOCASE]
func cmdARGREP(c *command.Context) error {
	var bounds [2]uint64
	for i, arg := range c.Args[2:4] {
		if string(arg) != "-" && string(arg) != "+" {
			var err error
			if bounds[i], err = parseIndex(arg); err != nil {
				return err
			}
		}
	}
	s := search{limit: math.MaxInt64, matcher: matcher{now: time.Now}}
	if err := s.parse(c.Args[4:]); err != nil {
		return err
	}
	if err := s.prepare(); err != nil {
		return err
	}
	t, err := readTree(c)
	if err != nil {
		return err
	}
	for i, arg := range c.Args[2:4] {
		if string(arg) == "+" {
			bounds[i] = max(t.length, 1) - 1
		}
	}
	return s.reply(c, &t, bounds[0], bounds[1])
}

func (s *search) parse(args [][]byte) error {
	in := command.Scanner{Args: args}
	for in.More() {
		var arg []byte
		switch {
		case s.takePredicate(&in):
		case in.Word("and"):
			s.all = true
		case in.Word("or"):
			s.all = false
		case in.Word("withvalues"):
			s.withValues = true
		case in.Word("nocase"):
			s.ignoreCase = true
		case in.Take("limit", &arg):
			s.limit, in.Err = parseLimit(arg)
		default:
			in.Fail(command.ErrSyntax)
		}
	}
	if len(s.predicates) == 0 {
		in.Fail(command.ErrSyntax)
	}
	return in.Err
}

func (s *search) takePredicate(in *command.Scanner) bool {
	for kind, name := range predicateNames {
		text, ok := in.Option(name)
		if !ok {
			continue
		}
		if len(s.predicates) == maxPredicates {
			in.Fail(errPredicates)
		} else if predicateKind(kind) == expression && len(text) > maxRegexpBytes {
			in.Fail(errLongRegexp)
		}
		s.predicates = append(s.predicates, predicate{kind: predicateKind(kind), text: text})
		return true
	}
	return false
}

// prepare compiles the predicates, which depends on all options.
func (s *search) prepare() (err error) {
	budget := maxInstructions
	for i := range s.predicates {
		switch p := &s.predicates[i]; {
		case p.kind == expression:
			before := budget
			if p.regexp, err = compileRegexp(p.text, s.ignoreCase, &budget); err != nil {
				return err
			}
			p.size = before - budget
		case p.kind != wildcard && s.ignoreCase:
			p.text = appendLower(nil, p.text)
		}
	}
	return nil
}

func appendLower(dst, text []byte) []byte {
	for _, b := range text {
		if b >= 'A' && b <= 'Z' {
			b += 'a' - 'A'
		}
		dst = append(dst, b)
	}
	return dst
}

func (s *search) holds(p *predicate, value []byte) bool {
	switch {
	case p.kind == expression:
		return s.matcher.match(p.regexp, p.size, value)
	case p.kind == wildcard && s.ignoreCase:
		return glob.MatchFold(p.text, value)
	case p.kind == wildcard:
		return glob.Match(p.text, value)
	case p.kind == exact && len(value) != len(p.text):
		return false
	case s.ignoreCase:
		s.scratch = appendLower(s.scratch[:0], value)
		value = s.scratch
	}
	return bytes.Contains(value, p.text)
}

func (s *search) selects(value []byte) bool {
	for i := range s.predicates {
		if s.holds(&s.predicates[i], value) != s.all {
			return !s.all
		}
	}
	return s.all
}

func (s *search) reply(c *command.Context, t *tree, from, to uint64) error {
	mark, n := c.OpenArray(), 0
	for index, value := range t.scan(from, to) {
		selected := s.selects(value)
		if s.matcher.expired {
			return errSlowRegexps
		}
		if !selected {
			continue
		}
		if s.withValues {
			c.Array(2)
			replyUnsigned(c, index)
			c.Bulk(value)
		} else {
			replyUnsigned(c, index)
		}
		if err := c.ReserveReply(0); err != nil {
			return err
		}
		if n++; int64(n) == s.limit {
			break
		}
	}
	c.CloseArray(mark, n)
	return nil
}
