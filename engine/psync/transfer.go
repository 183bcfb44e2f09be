// Transfer: the RDB file of a full sync, delimited by a length or an end marker.

package psync

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"strings"
)

const markBytes = 40

// Transfer reads the RDB file that a primary sends. io.EOF means that it is complete, and the stream follows.
type Transfer struct {
	Size int64 // -1 if unknown

	c    *Conn
	left int64  // bytes of Size not yet read
	mark []byte // the random marker that ends a file of unknown size
	done bool
}

// errTruncated means that the connection closed before the end of the file.
var errTruncated = errors.New("the connection closed during the data transfer")

// Transfer waits for the start of the RDB file, for as long as the primary sends keepalives.
func (c *Conn) Transfer() (*Transfer, error) {
	text, err := c.line()
	if err != nil {
		return nil, err
	}
	t := &Transfer{Size: -1, c: c}
	if mark, ok := strings.CutPrefix(text, "$EOF:"); ok && len(mark) == markBytes {
		t.mark = []byte(mark)
		return t, nil
	}
	if digits, ok := strings.CutPrefix(text, "$"); ok {
		if t.Size, err = strconv.ParseInt(digits, 10, 64); err == nil && t.Size >= 0 {
			t.left = t.Size
			return t, nil
		}
	}
	return nil, refusal("sending the data", text)
}

// Read implements io.Reader.
func (t *Transfer) Read(b []byte) (n int, err error) {
	switch {
	case t.done || t.mark == nil && t.left == 0:
		return 0, io.EOF
	case len(b) == 0:
		return 0, nil
	case t.mark == nil:
		n, err = t.c.in.Read(b[:min(int64(len(b)), t.left)])
		t.left -= int64(n)
	default:
		n, err = t.readUntilMark(b)
	}
	if errors.Is(err, io.EOF) && !t.done {
		err = errTruncated
	}
	return n, err
}

// readUntilMark returns the buffered bytes that cannot be part of the end marker.
func (t *Transfer) readUntilMark(b []byte) (int, error) {
	in := t.c.in
	if _, err := in.Peek(markBytes); err != nil {
		return 0, err
	}
	there, _ := in.Peek(in.Buffered())
	at := bytes.Index(there, t.mark)
	if at == 0 {
		t.done = true
		_, _ = in.Discard(markBytes) // cannot fail after Peek
		return 0, io.EOF
	}
	if at < 0 {
		at = len(there) - markBytes + 1
	}
	return in.Read(b[:min(len(b), at)])
}
