// Reading one field of JSON attributes. They are stored unvalidated, and are read only as far as that field.

package filter

import (
	"bytes"
	"encoding/json"
)

func skipSpace(b []byte) []byte {
	for len(b) > 0 && isSpace(b[0]) {
		b = b[1:]
	}
	return b
}

// after returns what follows a punctuation mark, without the white space around it.
func after(b []byte, mark byte) (rest []byte, ok bool) {
	if b = skipSpace(b); len(b) == 0 || b[0] != mark {
		return nil, false
	}
	return skipSpace(b[1:]), true
}

// field returns the first top-level field of a name.
func field(b, name []byte) (value, bool) {
	b, ok := after(b, '{')
	for ok && len(b) > 0 && b[0] == '"' {
		end := closingQuote(b, 0)
		if end < 0 {
			break
		}
		key := b[1:end]
		if b, ok = after(b[end+1:], ':'); !ok {
			break
		}
		length := valueLength(b)
		if bytes.Equal(key, name) {
			v, ok := decode(b[:length])
			if v.kind == array {
				_, ok = scanArray(v.text, nil)
			}
			return v, ok
		}
		b, ok = after(b[length:], ',')
	}
	return value{}, false
}

// valueLength is the length of the value that b begins with, or 0 if that is not closed.
func valueLength(b []byte) int {
	depth := 0
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case c == '"':
			if i = closingQuote(b, i); i < 0 || depth == 0 {
				return i + 1
			}
		case c == '[' || c == '{':
			depth++
		case depth == 0 && (c == ',' || c == ']' || c == '}' || isSpace(c)):
			return i
		case c == ']' || c == '}':
			if depth--; depth == 0 {
				return i + 1
			}
		}
	}
	if depth > 0 {
		return 0
	}
	return len(b)
}

// decode converts one value, as valueLength has delimited it. It does not look into an array.
func decode(b []byte) (value, bool) {
	switch {
	case len(b) == 0:
		return value{}, false
	case b[0] == '"':
		return unquote(b)
	case b[0] == '[':
		return value{kind: array, text: b}, true
	case string(b) == "null":
		return value{kind: null}, true
	case string(b) == "true" || string(b) == "false":
		return boolean(b[0] == 't'), true
	}
	n, length := leadingNumber(b)
	return value{number: n}, length > 0
}

func unquote(b []byte) (value, bool) {
	if bytes.IndexByte(b, '\\') < 0 {
		return value{kind: text, text: b[1 : len(b)-1]}, true
	}
	var s string
	err := json.Unmarshal(b, &s)
	return value{kind: text, text: []byte(s)}, err == nil
}

// scanArray searches a JSON array for an item, or only validates it if wanted is nil. Objects are not valid items.
func scanArray(b []byte, wanted *value) (found, valid bool) {
	b, ok := after(b, '[')
	for ok && string(b) != "]" {
		length := valueLength(b)
		item, decoded := decode(b[:length])
		if !decoded {
			return false, false
		}
		if wanted != nil && wanted.equals(&item) {
			return true, true
		}
		if b = skipSpace(b[length:]); string(b) != "]" {
			b, ok = after(b, ',')
		}
	}
	return false, ok
}
