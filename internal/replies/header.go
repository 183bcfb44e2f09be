// Header: the grammar of a value's first line, which all ways of reading replies share.

// Package replies parses RESP2 and RESP3 replies. Scanner and Parse work on bytes in memory without copying them; Reader
// reads from a connection.
package replies

import (
	"bytes"
	"errors"
	"math"
)

// ErrProtocol means that the connection is out of sync and has to be closed.
var ErrProtocol = errors.New("invalid Redis protocol data")

// maxAnnounced bounds the lengths that a reply announces, so that their sum cannot overflow.
const maxAnnounced = min(1<<40, math.MaxInt/4)

// Header is the beginning of a value: all of it, unless it is an aggregate.
type Header struct {
	Kind     byte
	Text     []byte // the rest of the line, or the content of a string; it aliases the input
	Null     bool
	Elements int // the values that follow and belong to it
	Size     int // of the line and the content; 0 if they are incomplete
}

// isLine reports whether a value of this kind ends with its first line.
func isLine(kind byte) bool {
	switch kind {
	case '+', '-', ':', ',', '#', '_', '(':
		return true
	}
	return false
}

func isString(kind byte) bool { return kind == '$' || kind == '=' || kind == '!' }

// announced returns what follows the first line of a string or an aggregate: its bytes or its values, or -1 for a null.
func announced[T string | []byte](kind byte, text T) (n int, ok bool) {
	if len(text) == 2 && text[0] == '-' && text[1] == '1' {
		return -1, isString(kind) || kind == '*' || kind == '~' || kind == '>' || kind == '%'
	}
	var length int64
	for i := range len(text) {
		digit := text[i] - '0'
		if length = length*10 + int64(digit); digit > 9 || length > maxAnnounced {
			return 0, false
		}
	}
	switch n, ok = int(length), len(text) > 0; kind {
	case '$', '=', '!', '*', '~', '>':
		return n, ok
	case '%':
		return 2 * n, ok
	case '|': // attributes, and the value that they describe
		return 2*n + 1, ok
	}
	return 0, false
}

// ReadHeader parses the header at the start of in.
func ReadHeader(in []byte) (h Header, err error) {
	end := bytes.IndexByte(in, '\n')
	if end < 0 {
		return h, nil
	}
	if end < 2 || in[end-1] != '\r' {
		return h, ErrProtocol
	}
	h = Header{Kind: in[0], Text: in[1 : end-1], Null: in[0] == '_', Size: end + 1}
	if isLine(h.Kind) {
		return h, nil
	}
	n, ok := announced(h.Kind, h.Text)
	h.Text = nil
	switch {
	case !ok:
		return h, ErrProtocol
	case n < 0:
		h.Null = true
	case !isString(h.Kind):
		h.Elements = n
	case len(in)-h.Size < n+2:
		return Header{}, nil
	default:
		h.Text = in[h.Size : h.Size+n]
		h.Size += n + 2
	}
	return h, nil
}
