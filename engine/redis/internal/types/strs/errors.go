// Error replies, as Redis words them.

package strs

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errDecrement    error = command.ReplyError("ERR decrement would overflow")
	errNumKeysValue error = command.ReplyError("ERR invalid numkeys value or out of range")
	errOffset       error = command.ReplyError("ERR offset is out of range")
)
