// The shorthand syntax for structures, such as Key=a,Value=b.

package awscli

import (
	"fmt"
	"strings"
)

// A value is a word, several words with commas, [a list] or {a=structure}. Quotes keep commas and brackets; a backslash
// keeps a comma.
//
//	Key=team,Value=web            → {Key: team, Value: web}
//	Name=engine,Values=redis,memcached → {Name: engine, Values: [redis, memcached]}
//	Slots=0-8191,ReplicaAvailabilityZones=[a,b]
type shorthand struct {
	text string
	at   int
}

// maxNesting is far deeper than any input is.
const maxNesting = 32

func parseShorthand(text string) (any, error) {
	s := &shorthand{text: strings.TrimSpace(text)}
	object := map[string]any{}
	for {
		key, err := s.key(object)
		if err != nil {
			return nil, err
		}
		value, err := s.value(0, ",")
		if err != nil {
			return nil, err
		}
		// Words up to the next key= belong to this one.
		list := []any{value}
		for s.peek() == ',' && !s.keyFollows() {
			s.at++
			if value, err = s.value(0, ","); err != nil {
				return nil, err
			}
			list = append(list, value)
		}
		object[key] = list[0]
		if len(list) > 1 {
			object[key] = list
		}
		if s.peek() == 0 {
			return object, nil
		}
		if err := s.expect(','); err != nil {
			return nil, err
		}
	}
}

// peek skips spaces and returns the next character, or 0 at the end.
func (s *shorthand) peek() byte {
	for s.at < len(s.text) && strings.IndexByte(" \t\r\n", s.text[s.at]) >= 0 {
		s.at++
	}
	if s.at == len(s.text) {
		return 0
	}
	return s.text[s.at]
}

func (s *shorthand) expect(c byte) error {
	if got := s.peek(); got != c {
		found := "EOF"
		if got != 0 {
			found = string(got)
		}
		return fmt.Errorf("Expected: '%c', received: '%s' for input:\n%s\n%s^", c, found, s.text, strings.Repeat(" ", s.at)) //nolint:staticcheck // the original's words
	}
	s.at++
	return nil
}

func isKeyChar(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("-_.#/:", c) >= 0
}

func (s *shorthand) key(object map[string]any) (string, error) {
	s.peek()
	begin := s.at
	for s.at < len(s.text) && isKeyChar(s.text[s.at]) {
		s.at++
	}
	key := s.text[begin:s.at]
	if err := s.expect('='); err != nil {
		return "", err
	}
	if _, twice := object[key]; twice {
		return "", fmt.Errorf("Second instance of key %q encountered for input:\n%s\n%s^\nThis is often because there is a preceding \",\" instead of a space.", key, s.text, strings.Repeat(" ", begin)) //nolint:staticcheck // the original's words
	}
	return key, nil
}

// keyFollows reports whether a comma is followed by the next key rather than by another value.
func (s *shorthand) keyFollows() bool {
	rest := strings.TrimLeft(s.text[s.at+1:], " \t\r\n")
	end := 0
	for end < len(rest) && isKeyChar(rest[end]) {
		end++
	}
	return strings.HasPrefix(strings.TrimLeft(rest[end:], " \t\r\n"), "=")
}

// value reads one word, list or structure. A bare word ends before one of the stops.
func (s *shorthand) value(depth int, stops string) (any, error) {
	if depth > maxNesting {
		return nil, fmt.Errorf("brackets are nested more than %d levels deep", maxNesting)
	}
	switch s.peek() {
	case '[':
		return s.list(depth)
	case '{':
		return s.structure(depth)
	case '"', '\'':
		return s.quoted()
	}
	var b strings.Builder
	for ; s.at < len(s.text); s.at++ {
		c := s.text[s.at]
		if c == '\\' && s.at+1 < len(s.text) && s.text[s.at+1] == ',' {
			s.at++
			c = ','
		} else if strings.IndexByte(stops, c) >= 0 {
			break
		}
		b.WriteByte(c)
	}
	return strings.TrimRight(b.String(), " \t\r\n"), nil
}

func (s *shorthand) list(depth int) (any, error) {
	s.at++
	list := []any{}
	for s.peek() != ']' {
		if len(list) > 0 {
			if err := s.expect(','); err != nil {
				return nil, err
			}
		}
		value, err := s.value(depth+1, ",]")
		if err != nil {
			return nil, err
		}
		list = append(list, value)
	}
	s.at++
	return list, nil
}

func (s *shorthand) structure(depth int) (any, error) {
	s.at++
	object := map[string]any{}
	for s.peek() != '}' {
		if len(object) > 0 {
			if err := s.expect(','); err != nil {
				return nil, err
			}
		}
		key, err := s.key(object)
		if err != nil {
			return nil, err
		}
		if object[key], err = s.value(depth+1, ",}"); err != nil {
			return nil, err
		}
	}
	s.at++
	return object, nil
}

func (s *shorthand) quoted() (any, error) {
	quote := s.text[s.at]
	var b strings.Builder
	for s.at++; s.at < len(s.text); s.at++ {
		c := s.text[s.at]
		if c == quote {
			s.at++
			return b.String(), nil
		}
		if c == '\\' && s.at+1 < len(s.text) && (s.text[s.at+1] == quote || s.text[s.at+1] == '\\') {
			s.at++
			c = s.text[s.at]
		}
		b.WriteByte(c)
	}
	return nil, fmt.Errorf("unterminated quote: %s", s.text)
}
