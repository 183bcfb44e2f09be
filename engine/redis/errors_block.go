// Error texts of the commands that wait.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errUnblocked  error = command.ReplyError("UNBLOCKED client unblocked via CLIENT UNBLOCK")
	errUnblockHow error = command.ReplyError("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR")
	errLocalRange error = command.ReplyError("ERR value is out of range, value must between 0 and 1")
	errNoAppend   error = command.ReplyError("ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.")
)
