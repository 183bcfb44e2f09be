// ReadReply: replies as a client gets them.

package resp

import (
	"bufio"
	"errors"
	"io"
	"strconv"
	"strings"
)

// Refusal is an error reply, as in "ERR syntax error".
type Refusal string

func (r Refusal) Error() string { return string(r) }

// ErrStrange says that the other end speaks another protocol.
var ErrStrange = errors.New("invalid Redis protocol data")

const (
	deepestReply = 8
	longestReply = 512 << 20
)

// array is one of which elements are still to come.
type array struct {
	list []any
	left int64
}

// ReadReply reads one reply of version 2: a string, an int64, nil, a Refusal, or a []any of them. Memory grows with what has come, whatever length was announced.
func ReadReply(in *bufio.Reader) (any, error) {
	var inside []array // the outermost first
	for {
		value, size, err := readElement(in)
		if err != nil {
			return nil, err
		}
		if size > 0 {
			if len(inside) == deepestReply {
				return nil, ErrStrange
			}
			inside = append(inside, array{left: size})
			continue
		}
		for {
			if len(inside) == 0 {
				return value, nil
			}
			last := &inside[len(inside)-1]
			last.list = append(last.list, value)
			if last.left--; last.left > 0 {
				break
			}
			value, inside = last.list, inside[:len(inside)-1]
		}
	}
}

// readElement reads what is no array, or an empty one. Of others it reads the size.
func readElement(in *bufio.Reader) (value any, size int64, err error) {
	line, err := in.ReadString('\n')
	if err != nil {
		return nil, 0, err
	}
	line = strings.TrimRight(line, "\r\n")
	if line == "" {
		return nil, 0, ErrStrange
	}
	kind, rest := line[0], line[1:]
	switch kind {
	case '+':
		return rest, 0, nil
	case '-':
		return Refusal(rest), 0, nil
	}
	n, err := strconv.ParseInt(rest, 10, 64)
	switch {
	case err != nil || n > longestReply && kind != ':':
		return nil, 0, ErrStrange
	case kind == ':':
		return n, 0, nil
	case kind != '$' && kind != '*':
		return nil, 0, ErrStrange
	case n < 0:
		return nil, 0, nil
	case kind == '*':
		return []any{}, n, nil
	}
	var b strings.Builder
	if _, err := io.CopyN(&b, in, n); err != nil {
		return nil, 0, err
	}
	_, err = in.Discard(2)
	return b.String(), 0, err
}
