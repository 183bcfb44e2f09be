// Error texts of the hash commands.

package hashes

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errHashInt       error = command.ReplyError("ERR hash value is not an integer")
	errHashFloat     error = command.ReplyError("ERR hash value is not a float")
	errIncrNaNOrInf  error = command.ReplyError("ERR value is NaN or Infinity")
	errNoFields      error = command.ReplyError("ERR Mandatory argument FIELDS is missing or not at the right position")
	errFieldsGreater error = command.ReplyError("ERR Parameter `numFields` should be greater than 0")
	errFieldsCount   error = command.ReplyError("ERR Number of fields must be a positive integer")
	errFieldsMatch   error = command.ReplyError("ERR The `numfields` parameter must match the number of arguments")
	errFieldsNumber  error = command.ReplyError("ERR invalid number of fields")
	errExpireSign    error = command.ReplyError("ERR invalid expire time, must be >= 0")
	errExpireMissing error = command.ReplyError("ERR missing expire time")
	errExpireOne     error = command.ReplyError("ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified")
	errFieldCond     error = command.ReplyError("ERR Only one of FXX or FNX arguments can be specified")
)

func errUnknownArgument(b []byte) error {
	return command.Errorf("ERR unknown argument: %s", command.CString(b, len(b)))
}
