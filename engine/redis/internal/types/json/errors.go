// Error replies. Clients match on their texts, so they follow Redis's.

package json

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

var (
	errWrongType  error = command.ReplyError("WRONGTYPE Existing key has wrong Redis type")
	errNoKey      error = command.ReplyError("ERR could not perform this operation on a key that doesn't exist")
	errNotAtRoot  error = command.ReplyError("ERR new objects must be created at the root")
	errNotStatic  error = command.ReplyError("ERR wrong static path")
	errNoElement  error = command.ReplyError("ERR array index out of range")
	errIndex      error = command.ReplyError("ERR index out of bounds")
	errOverflow   error = command.ReplyError("ERR numeric overflow")
	errNotFinite  error = command.ReplyError("ERR result is not a number")
	errBadNumber  error = command.ReplyError("ERR bad input number")
	errFloatWidth error = command.ReplyError("ERR invalid FPHA type")
	errTooLarge   error = command.ReplyError("ERR document would exceed the maximum size of 512 MB")

	errValkeyDialect error = command.ReplyError("ERR this JSON command has a different result in Valkey, so a full sync is needed")

	errInputFormat  error = command.ReplyError("ERR wrong format")
	errReplyFormat  error = command.ReplyError("ERR wrong reply format")
	errFormatRESP2  error = command.ReplyError("ERR FORMAT argument is not supported on RESP2")
	errFormatLegacy error = command.ReplyError("ERR Legacy paths are supported only with FORMAT STRINGS")

	// A legacy path has no match, or none of the right type.
	errNoPath     error = command.ReplyError("ERR Path does not exist")
	errNoNumber   error = command.ReplyError("ERR Path does not exist or does not contains a number")
	errNoBool     error = command.ReplyError("ERR Path does not exist or not a bool")
	errNoString   error = command.ReplyError("ERR Path does not exist or not a string")
	errNoArray    error = command.ReplyError("ERR Path does not exist or not an array")
	errNoObject   error = command.ReplyError("ERR Path does not exist or not an object")
	errWantString error = command.ReplyError("WRONGTYPE wrong type of path value - expected string")
	errWantArray  error = command.ReplyError("WRONGTYPE wrong type of path value - expected array")
	errWantObject error = command.ReplyError("WRONGTYPE wrong type of path value - expected object")
)

// replyError gives the errors of the document and path packages an error code.
func replyError(err error) error {
	if reply, ok := errors.AsType[command.ReplyError](err); ok {
		return reply
	}
	if errors.Is(err, jsondoc.ErrNoMemory) {
		return command.ErrNoMemory
	}
	return command.Errorf("ERR %v", err)
}
