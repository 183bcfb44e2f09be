// Error replies that several families share, as Redis words them.

package command

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/cachesrv/cachesrv/core"
)

// ReplyError is an error reply without its leading dash. Its first word is the error code.
type ReplyError string

func (e ReplyError) Error() string { return string(e) }

// The errors that need no arguments, made once so that failing costs no memory.
var (
	ErrSyntax        error = ReplyError("ERR syntax error")
	ErrNotInt        error = ReplyError("ERR value is not an integer or out of range")
	ErrNotFloat      error = ReplyError("ERR value is not a valid float")
	errRange         error = ReplyError("ERR value is out of range, value must between -2147483648 and 2147483647")
	ErrPositive      error = ReplyError("ERR value is out of range, must be positive")
	ErrWrongType     error = ReplyError("WRONGTYPE Operation against a key holding the wrong kind of value")
	ErrNoKey         error = ReplyError("ERR no such key")
	ErrDBRange       error = ReplyError("ERR DB index is out of range")
	ErrCursor        error = ReplyError("ERR invalid cursor")
	ErrOverflow      error = ReplyError("ERR increment or decrement would overflow")
	ErrNaNOrInf      error = ReplyError("ERR increment would produce NaN or Infinity")
	ErrLimitNegative error = ReplyError("ERR LIMIT can't be negative")
	ErrNumKeys       error = ReplyError("ERR numkeys should be greater than 0")
	ErrCountPositive error = ReplyError("ERR count should be greater than 0")
	ErrRange64       error = ReplyError("ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807")
	ErrOutOfRange    error = ReplyError("ERR value is out of range")
	ErrTooLong       error = ReplyError("ERR string exceeds maximum allowed size (proto-max-bulk-len)")
	ErrReplyTooLong  error = ReplyError("ERR the reply would be too long; request fewer elements")
	ErrOOM           error = ReplyError("OOM command not allowed when used memory > 'maxmemory'.")
	ErrNoMemory      error = ReplyError("OOM out of memory")
	errTimeoutFloat  error = ReplyError("ERR timeout is not a float or out of range")
	ErrPayload       error = ReplyError("ERR DUMP payload version or checksum are wrong")
	ErrBadData       error = ReplyError("ERR Bad data format")
	errTimeout       error = ReplyError("ERR timeout is not an integer or out of range")
	errTimeoutNeg    error = ReplyError("ERR timeout is negative")
	errTimeoutRange  error = ReplyError("ERR timeout is out of range")
)

// Errorf makes an error reply from a format.
func Errorf(format string, args ...any) error { return ReplyError(fmt.Sprintf(format, args...)) }

// CString is a client's bytes as they appear inside an error: up to the first NUL, at most n of them.
func CString(b []byte, n int) string {
	if i := bytes.IndexByte(b, 0); i >= 0 {
		b = b[:i]
	}
	if len(b) > n {
		b = b[:n]
	}
	return string(b)
}

func ErrExpire(cmd *Row) error {
	return Errorf("ERR invalid expire time in '%s' command", cmd.Full)
}

func ErrArity(cmd *Row) error {
	return Errorf("ERR wrong number of arguments for '%s' command", cmd.Full)
}

// StoreError gives the reply for an error of the store.
func StoreError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, core.ErrFull):
		return ErrOOM
	case errors.Is(err, core.ErrTooLarge):
		return ErrTooLong
	case errors.Is(err, core.ErrNoMemory):
		return ErrNoMemory
	}
	return Errorf("ERR %v", err)
}

// ErrSubcommand is for a subcommand whose arguments make no sense.
func ErrSubcommand(c *Context) error {
	return Errorf("ERR unknown subcommand or wrong number of arguments for '%s'. Try %s HELP.", CString(c.Args[1], 128), strings.ToUpper(string(c.Args[0])))
}

// Redirection is the error by which a client learns which node to ask, or that it has to wait. The request was not run.
type Redirection string

func (r Redirection) Error() string { return string(r) }

const (
	ErrCrossSlot   Redirection = "CROSSSLOT Keys in request don't hash to the same slot"
	ErrTryAgain    Redirection = "TRYAGAIN Multiple keys request during rehashing of slot"
	ErrClusterDown Redirection = "CLUSTERDOWN The cluster is down"
	ErrReadsOnly   Redirection = "CLUSTERDOWN The cluster is down and only accepts read commands"
	ErrUnserved    Redirection = "CLUSTERDOWN Hash slot not served"
)

// ErrUnknown names the command and the start of its arguments.
func ErrUnknown(args [][]byte) error {
	var list []byte
	for _, a := range args[1:] {
		if len(list) >= 128 {
			break
		}
		list = fmt.Appendf(list, "'%s' ", CString(a, 128-len(list)))
	}
	return Errorf("ERR unknown command '%s', with args beginning with: %s", CString(args[0], 128), list)
}

func ErrUnknownSub(cmd *Row, word []byte) error {
	return Errorf("ERR unknown subcommand '%s'. Try %s HELP.", CString(word, 128), strings.ToUpper(cmd.Name))
}
