// Error replies, as Redis words them.

package hyperloglog

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errNotHLL     error = command.ReplyError("WRONGTYPE Key is not a valid HyperLogLog string value.")
	errCorruptHLL error = command.ReplyError("INVALIDOBJ Corrupted HLL object detected")
)
