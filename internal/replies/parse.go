// Finding and parsing replies in memory.

package replies

import "strconv"

// Scanner finds the end of a reply that arrives in pieces, without scanning a value twice.
type Scanner struct{ at, missing int }

// Next returns the length of the reply at the start of in. If that is 0, the next call must pass the same bytes and more.
func (s *Scanner) Next(in []byte) (int, error) {
	if s.missing == 0 {
		s.at, s.missing = 0, 1
	}
	for s.missing > 0 {
		h, err := ReadHeader(in[s.at:])
		if err != nil || h.Size == 0 {
			return 0, err
		}
		s.at += h.Size
		if s.missing += h.Elements - 1; s.missing > maxAnnounced {
			return 0, ErrProtocol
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
	Raw      []byte  // the whole reply
}

// maxDepth bounds the recursion of Parse. Replies that are only forwarded have no such limit.
const maxDepth = 32

// Parse parses one complete reply.
func Parse(raw []byte) (Reply, error) { return parse(raw, 0) }

func parse(in []byte, depth int) (Reply, error) {
	h, err := ReadHeader(in)
	if err != nil || h.Size == 0 || depth > maxDepth {
		return Reply{}, ErrProtocol
	}
	r, size := Reply{Type: h.Kind, Text: h.Text, Null: h.Null}, h.Size
	if h.Kind == ':' {
		r.Int, _ = strconv.ParseInt(string(h.Text), 10, 64)
	}
	for range h.Elements {
		element, err := parse(in[size:], depth+1)
		if err != nil {
			return Reply{}, err
		}
		r.Elements = append(r.Elements, element)
		size += len(element.Raw)
	}
	r.Raw = in[:size]
	return r, nil
}
