// Reader: RESP replies as a client receives them.

package replies

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strconv"
	"strings"
)

// Value is one reply, or one element of it.
type Value struct {
	Kind byte // the type byte of the protocol
	Null bool
	Text string  // of a scalar; without the format prefix of a verbatim string
	List []Value // of an aggregate; the keys and values of a map alternate
}

// ErrTooLong means that the budget is used up. The connection is out of sync and has to be closed.
var ErrTooLong = errors.New("the reply is too long")

const (
	maxLength = 512 << 20 // of a string or an aggregate
	lineCost  = 64        // about the size of a Value, so that Budget also bounds the memory of many short elements
)

// Reader reads replies. Its memory grows with the bytes received, whatever length the peer announces.
type Reader struct {
	In       *bufio.Reader
	Budget   int  // bytes that may still be read; reading reduces it
	MaxDepth int  // of nested aggregates, which bounds the recursion; 0 allows only scalars
	RESP2    bool // refuses the types of RESP3
}

// Next reads one reply. It skips attributes.
func (r *Reader) Next() (Value, error) { return r.value(0) }

// Line reads one line, which may be empty, and returns it without its terminator. It is for the parts of the
// replication protocol that are not RESP.
func (r *Reader) Line() (string, error) {
	var line []byte
	for r.Budget -= lineCost; ; {
		part, err := r.In.ReadSlice('\n')
		if r.Budget -= len(part); r.Budget < 0 {
			return "", ErrTooLong
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return "", err
		}
		if err != nil || line != nil {
			line = append(line, part...)
			part = line
		}
		if err == nil {
			return string(bytes.TrimRight(part, "\r\n")), nil
		}
	}
}

// Finish reads the rest of a reply whose first line the caller has read.
func (r *Reader) Finish(line string) (Value, error) { return r.finish(line, 0) }

func (r *Reader) value(depth int) (Value, error) {
	line, err := r.Line()
	if err != nil {
		return Value{}, err
	}
	return r.finish(line, depth)
}

func (r *Reader) finish(line string, depth int) (Value, error) {
	if line == "" || r.RESP2 && strings.IndexByte("+-:$*", line[0]) < 0 {
		return Value{}, ErrProtocol
	}
	kind, text := line[0], line[1:]
	if kind == ':' {
		if _, err := strconv.ParseInt(text, 10, 64); err != nil {
			return Value{}, ErrProtocol
		}
	}
	if isLine(kind) {
		return Value{Kind: kind, Text: text, Null: kind == '_'}, nil
	}
	switch n, ok := announced(kind, text); {
	case !ok || n > maxLength:
		return Value{}, ErrProtocol
	case n < 0:
		return Value{Kind: kind, Null: true}, nil
	case isString(kind):
		return r.bulk(kind, n)
	default:
		return r.aggregate(kind, n, depth)
	}
}

func (r *Reader) bulk(kind byte, n int) (Value, error) {
	if r.Budget -= n; r.Budget < 0 {
		return Value{}, ErrTooLong
	}
	var body strings.Builder
	for body.Len() < n {
		part, err := r.In.Peek(min(n-body.Len(), r.In.Size()))
		if err != nil {
			return Value{}, truncated(err)
		}
		body.Write(part)
		_, _ = r.In.Discard(len(part)) // cannot fail after Peek
	}
	end, err := r.In.Peek(2)
	if err != nil {
		return Value{}, truncated(err)
	}
	if string(end) != "\r\n" {
		return Value{}, ErrProtocol
	}
	_, _ = r.In.Discard(2)
	v := Value{Kind: kind, Text: body.String()}
	if kind == '=' && n >= len("txt:") {
		v.Text = v.Text[len("txt:"):]
	}
	return v, nil
}

func truncated(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

func (r *Reader) aggregate(kind byte, n, depth int) (Value, error) {
	if depth >= r.MaxDepth && n > 0 {
		return Value{}, ErrProtocol
	}
	v := Value{Kind: kind}
	for range n {
		element, err := r.value(depth + 1)
		if err != nil {
			return Value{}, err
		}
		v.List = append(v.List, element)
	}
	if kind == '|' { // attributes precede the value that they describe
		return v.List[n-1], nil
	}
	return v, nil
}

// Native converts a RESP2 value to a string, an int64, nil, an error reply of type E, or a []any of these.
func Native[E ~string](v Value) any {
	switch {
	case v.Null:
		return nil
	case v.Kind == '-':
		return E(v.Text)
	case v.Kind == ':':
		n, _ := strconv.ParseInt(v.Text, 10, 64) // the Reader has checked it
		return n
	case v.Kind != '*':
		return v.Text
	}
	list := make([]any, len(v.List))
	for i, element := range v.List {
		list[i] = Native[E](element)
	}
	return list
}
