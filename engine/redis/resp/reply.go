// ReadReply: RESP2 replies as plain Go values.

package resp

import (
	"bufio"
	"math"

	"github.com/cachesrv/cachesrv/internal/replies"
)

// Refusal is an error reply, as in "ERR syntax error".
type Refusal string

func (r Refusal) Error() string { return string(r) }

// ErrStrange means that the peer speaks another protocol.
var ErrStrange = replies.ErrProtocol

const maxReplyDepth = 8

// ReadReply reads one RESP2 reply: a string, an int64, nil, a Refusal, or a []any of them. Memory grows with the bytes
// received, whatever length the peer announces.
func ReadReply(in *bufio.Reader) (any, error) {
	r := replies.Reader{In: in, Budget: math.MaxInt, MaxDepth: maxReplyDepth, RESP2: true}
	v, err := r.Next()
	if err != nil {
		return nil, err
	}
	return replies.Native[Refusal](v), nil
}
