// Error replies, as Redis words them.

package lists

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errIndex          error = command.ReplyError("ERR index out of range")
	errRankZero       error = command.ReplyError("ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list")
	errCountNegative  error = command.ReplyError("ERR COUNT can't be negative")
	errMaxlenNegative error = command.ReplyError("ERR MAXLEN can't be negative")
)
