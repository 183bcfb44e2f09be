// Transfer: all data, in one of two forms.

package psync

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"strings"
)

const markBytes = 40

// Transfer is a reader of the RDB file that a primary sends. io.EOF: it has come whole, and the stream follows.
type Transfer struct {
	Size int64 // -1: the primary does not know it

	c    *Conn
	left int64  // of Size
	mark []byte // ends a file of unknown size: so many random digits that no data has them
	over bool
}

// errCut is the end of a connection where there should be more.
var errCut = errors.New("the connection closed during the data transfer")

// Transfer waits for the data that was promised, for as long as the primary shows that it is there.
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
	case t.over || t.mark == nil && t.left == 0:
		return 0, io.EOF
	case len(b) == 0:
		return 0, nil
	case t.mark == nil:
		n, err = t.c.in.Read(b[:min(int64(len(b)), t.left)])
		t.left -= int64(n)
	default:
		n, err = t.search(b)
	}
	if errors.Is(err, io.EOF) && !t.over {
		err = errCut
	}
	return n, err
}

// search gives what certainly lies before the mark: as long as less than a mark is there, more has to come.
func (t *Transfer) search(b []byte) (int, error) {
	in := t.c.in
	if _, err := in.Peek(markBytes); err != nil {
		return 0, err
	}
	there, _ := in.Peek(in.Buffered())
	at := bytes.Index(there, t.mark)
	if at == 0 {
		t.over = true
		_, _ = in.Discard(markBytes) // it is in the buffer
		return 0, io.EOF
	}
	if at < 0 {
		at = len(there) - markBytes + 1
	}
	return in.Read(b[:min(len(b), at)])
}
