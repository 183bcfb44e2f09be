//go:build linux

// Finding and parsing the replies of nodes, in RESP2 and RESP3.

package gateway

import (
	"bytes"
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

var errMalformed = errors.New("malformed reply")

// maxLength bounds the lengths that a reply announces, so that their sum cannot overflow.
const maxLength = 1 << 40

// header is the first line of a value.
type header struct {
	kind     byte
	text     []byte // the rest of the line, or the content of a string
	null     bool
	elements int // the values that follow and belong to it
	size     int // of the line and the content; 0 if they are incomplete
}

func readHeader(in []byte) (h header, err error) {
	end := bytes.IndexByte(in, '\n')
	if end < 0 {
		return h, nil
	}
	if end < 2 || in[end-1] != '\r' {
		return h, errMalformed
	}
	h = header{kind: in[0], text: in[1 : end-1], null: in[0] == '_', size: end + 1}
	switch h.kind {
	case '+', '-', ':', ',', '#', '_', '(':
		return h, nil
	}
	n, ok := resp.ParseInt(h.text)
	if !ok || n < -1 || n > maxLength {
		return h, errMalformed
	}
	h.text, h.null = nil, n < 0
	switch h.kind {
	case '$', '=', '!':
		if h.null {
			break
		}
		if int64(len(in)-h.size) < n+2 {
			return header{}, nil
		}
		h.text = in[h.size : h.size+int(n)]
		h.size += int(n) + 2
	case '*', '~', '>':
		h.elements = int(max(n, 0))
	case '%':
		h.elements = 2 * int(max(n, 0))
	case '|': // an attribute, and the value that it describes
		h.elements = 2*int(max(n, 0)) + 1
	default:
		return h, errMalformed
	}
	return h, nil
}

// frameScanner finds the end of a reply that arrives in pieces, without scanning a value twice.
type frameScanner struct{ at, missing int }

// next returns the length of the reply at the start of in. If that is 0, the next call must pass the same bytes and more.
func (s *frameScanner) next(in []byte) (int, error) {
	if s.missing == 0 {
		s.at, s.missing = 0, 1
	}
	for s.missing > 0 {
		h, err := readHeader(in[s.at:])
		if err != nil || h.size == 0 {
			return 0, err
		}
		s.at += h.size
		if s.missing += h.elements - 1; s.missing > maxLength {
			return 0, errMalformed
		}
	}
	return s.at, nil
}

// Reply is a parsed reply. Its slices alias the bytes that it was parsed from.
type Reply struct {
	Type     byte   // the first byte
	Text     []byte // of a string, status, error or number
	Int      int64
	Null     bool
	Elements []Reply // of a map: keys and values in turn
	raw      []byte
}

// maxDepth bounds the recursion of ParseReply. Replies that are only forwarded have no such limit.
const maxDepth = 32

// ParseReply parses one complete reply.
func ParseReply(raw []byte) (Reply, error) { return parseReply(raw, 0) }

func parseReply(in []byte, depth int) (Reply, error) {
	h, err := readHeader(in)
	if err != nil || h.size == 0 || depth > maxDepth {
		return Reply{}, errMalformed
	}
	r, size := Reply{Type: h.kind, Text: h.text, Null: h.null}, h.size
	if h.kind == ':' {
		r.Int, _ = resp.ParseInt(h.text)
	}
	for range h.elements {
		element, err := parseReply(in[size:], depth+1)
		if err != nil {
			return Reply{}, err
		}
		r.Elements = append(r.Elements, element)
		size += len(element.raw)
	}
	r.raw = in[:size]
	return r, nil
}

// replyError is an error reply without its leading dash.
type replyError string

func (e replyError) Error() string { return string(e) }

// errorOf returns the error of a complete reply, or nil if it is neither an error nor a refusal.
func errorOf(raw []byte) error {
	if raw[0] != '-' && raw[0] != '!' {
		return nil
	}
	h, _ := readHeader(raw)
	return replyError(h.text)
}

// hasCode reports whether err is an error reply whose first word is one of the codes.
func hasCode(err error, codes ...string) bool {
	var text replyError
	if !errors.As(err, &text) {
		return false
	}
	for _, code := range codes {
		if len(text) >= len(code) && string(text[:len(code)]) == code && (len(text) == len(code) || text[len(code)] == ' ') {
			return true
		}
	}
	return false
}

// temporary reports whether a request that was refused with err may succeed later, or on another node.
func temporary(err error) bool {
	return hasCode(err, "HALTED", "MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "READONLY", "MASTERDOWN", "LOADING")
}
