//go:build linux

// The replies of nodes, and the errors among them.

package gateway

import (
	"errors"

	"github.com/cachesrv/cachesrv/internal/replies"
)

var errMalformed = replies.ErrProtocol

// Reply is a parsed reply. Its slices alias the bytes that it was parsed from.
type Reply = replies.Reply

// ParseReply parses one complete reply.
func ParseReply(raw []byte) (Reply, error) { return replies.Parse(raw) }

// replyError is an error reply without its leading dash.
type replyError string

func (e replyError) Error() string { return string(e) }

// errorOf returns the error of a complete reply, or nil if it is neither an error nor a refusal.
func errorOf(raw []byte) error {
	if raw[0] != '-' && raw[0] != '!' {
		return nil
	}
	h, _ := replies.ReadHeader(raw)
	return replyError(h.Text)
}

// hasCode reports whether err is an error reply whose first word is one of the codes.
func hasCode(err error, codes ...string) bool {
	var text replyError
	if !errors.As(err, &text) {
		return false
	}
	for _, code := range codes {
		if len(text) >= len(code) && string(text[:len(code)]) == code && (len(text) == len(code) || text[len(code)] == ' ') {
			return true
		}
	}
	return false
}

// temporary reports whether a request that was refused with err may succeed later, or on another node.
func temporary(err error) bool {
	return hasCode(err, "HALTED", "MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "READONLY", "MASTERDOWN", "LOADING")
}
