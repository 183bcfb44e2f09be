// Error replies of the slot commands.

package clusternode

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	ErrNoCluster   error = command.ReplyError("ERR This instance has cluster support disabled")
	errSlot        error = command.ReplyError("ERR Invalid slot")
	errSlotOrCount error = command.ReplyError("ERR Invalid slot or number of keys")
)
