// Replies in RESP: reading them, and writing them as people read them.

package console

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// reply is one value. kind is its first byte in the protocol.
type reply struct {
	kind byte
	text string  // of all but lists
	list []reply // of maps: names and values in turn
	null bool
}

// The bounds of what a page takes. A value of 512 MB is nothing to read in a browser.
const (
	maxReply = 4 << 20 // bytes of all replies to what a page asks at once
	maxDepth = 32
)

var errTooLong = errors.New("the reply exceeds the console's limit of 4 MB")

// replies reads them from a connection.
type replies struct {
	in   *bufio.Reader
	left int // bytes that they may still take
}

func (r *replies) next() (reply, error) { return r.value(0) }

func (r *replies) line() (string, error) {
	var line []byte
	for {
		part, err := r.in.ReadSlice('\n')
		if r.left -= len(part) + 64; r.left < 0 { // 64: what a value takes here, however short it is
			return "", errTooLong
		}
		line = append(line, part...)
		if err == nil {
			return strings.TrimSuffix(string(line[:len(line)-1]), "\r"), nil
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return "", err
		}
	}
}

func (r *replies) value(depth int) (reply, error) {
	line, err := r.line()
	if err != nil {
		return reply{}, err
	}
	if line == "" || depth > maxDepth {
		return reply{}, errors.New("cannot parse the server's reply")
	}
	v := reply{kind: line[0], text: line[1:]}
	switch v.kind {
	case '$', '=', '!':
		n, err := strconv.Atoi(v.text)
		switch {
		case err != nil:
			return reply{}, fmt.Errorf("cannot parse the server's reply: %w", err)
		case n < 0:
			return reply{kind: v.kind, null: true}, nil
		}
		if r.left -= n; r.left < 0 {
			return reply{}, errTooLong
		}
		body := make([]byte, n+2)
		if _, err := io.ReadFull(r.in, body); err != nil {
			return reply{}, err
		}
		v.text = string(body[:n])
		if v.kind == '=' && n >= 4 {
			v.text = v.text[4:] // txt: or mkd:
		}
	case '*', '~', '>', '%', '|':
		n, err := strconv.Atoi(v.text)
		switch {
		case err != nil:
			return reply{}, fmt.Errorf("cannot parse the server's reply: %w", err)
		case n < 0:
			return reply{kind: v.kind, null: true}, nil
		case v.kind == '%' || v.kind == '|':
			n *= 2
		}
		for range n {
			one, err := r.value(depth + 1)
			if err != nil {
				return reply{}, err
			}
			v.list = append(v.list, one)
		}
		v.text = ""
		if v.kind == '|' { // attributes of the value behind them
			return r.value(depth)
		}
	case '_':
		v.null = true
	}
	return v, nil
}

// err gives an error reply as an error.
func (v reply) err() error {
	if v.kind != '-' && v.kind != '!' {
		return nil
	}
	if strings.HasPrefix(v.text, "NOAUTH") || strings.HasPrefix(v.text, "WRONGPASS") {
		return errLogin
	}
	return errors.New(v.text)
}

// pairs gives a list of names and values.
func (v reply) pairs() (list [][2]string) {
	for i := 0; i+1 < len(v.list); i += 2 {
		list = append(list, [2]string{v.list[i].text, v.list[i+1].text})
	}
	return list
}

// String writes a reply as redis-cli does.
func (v reply) String() string {
	var b strings.Builder
	v.write(&b, "")
	return b.String()
}

func (v reply) write(b *strings.Builder, indent string) {
	switch {
	case v.null:
		b.WriteString("(nil)")
	case v.kind == '-' || v.kind == '!':
		b.WriteString("(error) " + v.text)
	case v.kind == ':':
		b.WriteString("(integer) " + v.text)
	case v.kind == ',':
		b.WriteString("(double) " + v.text)
	case v.kind == '#':
		b.WriteString(map[string]string{"t": "(true)", "f": "(false)"}[v.text])
	case v.kind == '$':
		b.WriteString(strconv.Quote(v.text))
	case v.kind == '%':
		v.writeList(b, indent, 2)
	case v.kind == '*' || v.kind == '~' || v.kind == '>':
		v.writeList(b, indent, 1)
	default:
		b.WriteString(v.text)
	}
}

func (v reply) writeList(b *strings.Builder, indent string, step int) {
	if len(v.list) == 0 {
		b.WriteString("(empty)")
		return
	}
	digits := len(strconv.Itoa(len(v.list) / step))
	for i := 0; i < len(v.list); i += step {
		if i > 0 {
			b.WriteString("\n" + indent)
		}
		fmt.Fprintf(b, "%*d) ", digits, i/step+1)
		within := indent + strings.Repeat(" ", digits+2)
		v.list[i].write(b, within)
		if step == 2 {
			b.WriteString(" => ")
			v.list[i+1].write(b, within)
		}
	}
}
