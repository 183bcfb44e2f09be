// RESP replies: the console's limits, and formatting for display.

package console

import (
	"bufio"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/internal/replies"
)

type reply = replies.Value

// Limits of a page: a browser cannot usefully show a value of 512 MB.
const (
	maxReply = 4 << 20 // bytes of all replies to one batch of commands
	maxDepth = 32
)

var errTooLong = errors.New("the reply exceeds the console's limit of 4 MB")

// newReplyReader returns a reader for one batch of commands.
func newReplyReader(in *bufio.Reader) *replies.Reader {
	return &replies.Reader{In: in, Budget: maxReply, MaxDepth: maxDepth}
}

// errorOf returns the error of an error reply, and nil for any other.
func errorOf(v reply) error {
	if v.Kind != '-' && v.Kind != '!' {
		return nil
	}
	if strings.HasPrefix(v.Text, "NOAUTH") || strings.HasPrefix(v.Text, "WRONGPASS") {
		return errLogin
	}
	return errors.New(v.Text)
}

// pairsOf splits a list of alternating names and values.
func pairsOf(v reply) (list [][2]string) {
	for i := 0; i+1 < len(v.List); i += 2 {
		list = append(list, [2]string{v.List[i].Text, v.List[i+1].Text})
	}
	return list
}

// formatReply formats a reply as redis-cli does.
func formatReply(v reply) string {
	var b strings.Builder
	writeReply(&b, v, "")
	return b.String()
}

func writeReply(b *strings.Builder, v reply, indent string) {
	switch {
	case v.Null:
		b.WriteString("(nil)")
	case v.Kind == '-' || v.Kind == '!':
		b.WriteString("(error) " + v.Text)
	case v.Kind == ':':
		b.WriteString("(integer) " + v.Text)
	case v.Kind == ',':
		b.WriteString("(double) " + v.Text)
	case v.Kind == '#':
		b.WriteString(map[string]string{"t": "(true)", "f": "(false)"}[v.Text])
	case v.Kind == '$':
		b.WriteString(strconv.Quote(v.Text))
	case v.Kind == '%':
		writeAggregate(b, v, indent, 2)
	case v.Kind == '*' || v.Kind == '~' || v.Kind == '>':
		writeAggregate(b, v, indent, 1)
	default:
		b.WriteString(v.Text)
	}
}

func writeAggregate(b *strings.Builder, v reply, indent string, step int) {
	if len(v.List) == 0 {
		b.WriteString("(empty)")
		return
	}
	digits := len(strconv.Itoa(len(v.List) / step))
	for i := 0; i < len(v.List); i += step {
		if i > 0 {
			b.WriteString("\n" + indent)
		}
		fmt.Fprintf(b, "%*d) ", digits, i/step+1)
		within := indent + strings.Repeat(" ", digits+2)
		writeReply(b, v.List[i], within)
		if step == 2 {
			b.WriteString(" => ")
			writeReply(b, v.List[i+1], within)
		}
	}
}
