// Search expressions: an optional schema, and terms joined by AND, OR and NOT.

package metrics

import (
	"regexp"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

type predicate func(m *cloudwatch.Metric) bool

// searchExpression is a parsed search expression. It belongs to one goroutine.
type searchExpression struct {
	schema  []string // the namespace and the names of all dimensions; nil for any
	matches predicate
	terms   int

	rest  []string            // the tokens that have not been parsed
	split map[string][]string // a cache of wordsOf
}

// searchToken matches quoted text, a word, or any other character.
var searchToken = regexp.MustCompile(`"(\\.|[^"\\])*"|[^\s"{}(),=]+|\S`)

// parseSearch parses an expression of up to maxExpression characters, which bounds the recursion.
func parseSearch(text string) (*searchExpression, error) {
	s := &searchExpression{rest: searchToken.FindAllString(text, -1), split: map[string][]string{}, terms: 1}
	ok := len(s.rest) > 0
	if s.take("{") {
		for more := true; more && ok; more = s.take(",") {
			var name string
			name, _, ok = s.text()
			s.schema = append(s.schema, name)
		}
		ok = ok && s.take("}")
	}
	s.matches = func(*cloudwatch.Metric) bool { return true }
	if ok && len(s.rest) > 0 {
		s.matches = s.alternatives("")
	}
	if !ok || s.matches == nil || len(s.rest) > 0 {
		return nil, wrongFormula("Syntax error in the search expression %q at %q.", text, strings.Join(s.rest, " "))
	}
	return s, nil
}

func (s *searchExpression) take(token string) bool {
	is := len(s.rest) > 0 && s.rest[0] == token
	if is {
		s.rest = s.rest[1:]
	}
	return is
}

var searchEscape = regexp.MustCompile(`\\(.)`)

// text consumes a word or quoted text.
func (s *searchExpression) text() (text string, quoted, ok bool) {
	if len(s.rest) == 0 || slices.Contains([]string{`"`, "{", "}", "(", ")", ",", "=", "AND", "OR", "NOT"}, s.rest[0]) {
		return "", false, false
	}
	text, s.rest = s.rest[0], s.rest[1:]
	if text[0] == '"' {
		return searchEscape.ReplaceAllString(text[1:len(text)-1], "$1"), true, true
	}
	return text, false, true
}

// alternatives parses terms up to the end or a closing parenthesis. AND may be omitted, and binds more tightly than OR.
// The terms are compared with a property, or with all if that is "". It returns nil for a syntax error.
func (s *searchExpression) alternatives(property string) predicate {
	groups := [][]predicate{nil}
	for {
		p := s.term(property)
		if p == nil {
			return nil
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], p)
		if s.take("OR") {
			groups = append(groups, nil)
		} else if !s.take("AND") && (len(s.rest) == 0 || s.rest[0] == ")") {
			break
		}
	}
	return func(m *cloudwatch.Metric) bool {
		return slices.ContainsFunc(groups, func(all []predicate) bool {
			return !slices.ContainsFunc(all, func(p predicate) bool { return !p(m) })
		})
	}
}

func (s *searchExpression) term(property string) predicate {
	if s.take("NOT") {
		p := s.term(property)
		if p == nil {
			return nil
		}
		return func(m *cloudwatch.Metric) bool { return !p(m) }
	}
	if s.take("(") {
		if p := s.alternatives(property); s.take(")") {
			return p
		}
		return nil
	}
	text, exact, ok := s.text()
	if !ok {
		return nil
	}
	if property == "" && text != "" && s.take("=") {
		return s.term(text)
	}
	s.terms++
	equal := func(value string) bool { return value == text || !exact && s.hasWords(value, text) }
	return func(m *cloudwatch.Metric) bool {
		return (property == "" || property == "MetricName") && equal(m.MetricName) || (property == "" || property == "Namespace") && equal(m.Namespace) ||
			slices.ContainsFunc(m.Dimensions, func(d cloudwatch.Dimension) bool {
				return property == "" && equal(d.Name) || (property == "" || property == d.Name) && equal(d.Value)
			})
	}
}

// hasWords is the partial match: part is one or several consecutive words of value, in any case.
func (s *searchExpression) hasWords(value, part string) bool {
	words, wanted := s.wordsOf(value), strings.Join(s.wordsOf(part), "")
	for first := range words {
		rest := wanted
		for _, word := range words[first:] {
			var is bool
			if rest, is = strings.CutPrefix(rest, word); !is {
				break
			} else if rest == "" {
				return true
			}
		}
	}
	return false
}

var (
	acronymEnd = regexp.MustCompile(`([A-Z])([A-Z][a-z])`)
	searchWord = regexp.MustCompile(`[A-Z]*[a-z]+|[A-Z]+|[0-9]+`)
)

// wordsOf splits EngineCPUUtilization into engine, cpu and utilization, and shop-001 into shop and 001.
func (s *searchExpression) wordsOf(text string) []string {
	words, known := s.split[text]
	if !known {
		for _, word := range searchWord.FindAllString(acronymEnd.ReplaceAllString(text, "$1 $2"), -1) {
			words = append(words, strings.ToLower(word))
		}
		s.split[text] = words
	}
	return words
}

// fitsSchema reports whether metrics with exactly these dimensions are searched.
func (s *searchExpression) fitsSchema(set []cloudwatch.Dimension) bool {
	return s.schema == nil || s.schema[0] == namespace && len(set) == len(s.schema)-1 &&
		!slices.ContainsFunc(set, func(d cloudwatch.Dimension) bool { return !slices.Contains(s.schema[1:], d.Name) })
}
