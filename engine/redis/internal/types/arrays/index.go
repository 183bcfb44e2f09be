// Indexes in requests and replies. They are unsigned, so not all of them fit into a RESP integer.

package arrays

import (
	"bytes"
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// parseUnsigned accepts all that Redis does, since a Redis primary replicates indexes as they were written. Unless the
// argument is a plain 64-bit integer, that is C's syntax: white space, a sign and digits, up to a zero byte.
func parseUnsigned(arg []byte) (uint64, error) {
	if n, ok := resp.ParseInt(arg); ok && n < 0 {
		return 0, errIndex
	} else if ok {
		return uint64(n), nil
	}
	arg, _, _ = bytes.Cut(arg, []byte{0})
	digits, negative := bytes.CutPrefix(bytes.TrimLeft(arg, " \t\n\v\f\r"), []byte("-"))
	if !negative {
		digits = bytes.TrimPrefix(digits, []byte("+"))
	}
	n, err := strconv.ParseUint(string(digits), 10, 64)
	if err != nil {
		return 0, errIndex
	} else if negative {
		return -n, nil
	}
	return n, nil
}

func parseIndex(arg []byte) (uint64, error) {
	n, err := parseUnsigned(arg)
	if n > maxIndex {
		return 0, errIndex
	}
	return n, err
}

// checkIndexes validates every step-th argument, so that a command fails before its first change.
func checkIndexes(args [][]byte, step int) error {
	for i := 0; i < len(args); i += step {
		if _, err := parseIndex(args[i]); err != nil {
			return err
		}
	}
	return nil
}

// checkedIndex parses an argument that checkIndexes has accepted.
func checkedIndex(arg []byte) uint64 {
	n, _ := parseIndex(arg)
	return n
}

// parseRange parses the two arguments after the key.
func parseRange(c *command.Context) (from, to uint64, err error) {
	if from, err = parseIndex(c.Args[2]); err != nil {
		return 0, 0, err
	}
	to, err = parseIndex(c.Args[3])
	return from, to, err
}

func parseLimit(arg []byte) (int64, error) {
	n, err := command.Integer(arg)
	if err == nil && n <= 0 {
		return 0, errLimit
	}
	return n, err
}

// replyUnsigned replies with an integer, or with its digits if it is too large for one.
func replyUnsigned(c *command.Context, n uint64) {
	var buf [20]byte
	switch {
	case n <= math.MaxInt64:
		c.Integer(int64(n))
	case c.V3:
		c.W.Out = append(strconv.AppendUint(append(c.W.Out, '('), n, 10), "\r\n"...)
	default:
		c.Bulk(strconv.AppendUint(buf[:0], n, 10))
	}
}
