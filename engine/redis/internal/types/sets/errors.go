// Error texts of the set commands and of SORT.

package sets

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errManyKeys     error = command.ReplyError("ERR Number of keys can't be greater than number of args")
	errTooManyDraws error = command.ReplyError("ERR value is out of range, value must between -16777216 and 9223372036854775807")
)
