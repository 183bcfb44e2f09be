// Error replies, as Redis words them.

package bitmaps

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errBitOffset error = command.ReplyError("ERR bit offset is not an integer or out of range")
	errBitValue  error = command.ReplyError("ERR bit is not an integer or out of range")
	errFieldType error = command.ReplyError("ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.")
)
