// Error texts of DUMP, RESTORE and MIGRATE.

package generic

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errBusyKey  error = command.ReplyError("BUSYKEY Target key name already exists.")
	errTTL      error = command.ReplyError("ERR Invalid TTL value, must be >= 0")
	errIdleTime error = command.ReplyError("ERR Invalid IDLETIME value, must be >= 0")
	errFreq     error = command.ReplyError("ERR Invalid FREQ value, must be >= 0 and <= 255")
)

var (
	errSameObject  error = command.ReplyError("ERR source and destination objects are the same")
	errExpireNX    error = command.ReplyError("ERR NX and XX, GT or LT options at the same time are not compatible")
	errExpireGTLT  error = command.ReplyError("ERR GT and LT options at the same time are not compatible")
	errClusterCopy error = command.ReplyError("ERR Copying to another database is not allowed in cluster mode")
	errClusterMove error = command.ReplyError("ERR MOVE is not allowed in cluster mode")
	errNotLFU      error = command.ReplyError("ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.")
	errIsLFU       error = command.ReplyError("ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.")
	errSortBy      error = command.ReplyError("ERR BY option of SORT denied due to insufficient ACL permissions.")
	errSortGet     error = command.ReplyError("ERR GET option of SORT denied due to insufficient ACL permissions.")
	errSortBySlot  error = command.ReplyError("ERR BY option of SORT denied in Cluster mode.")
	errSortGetSlot error = command.ReplyError("ERR GET option of SORT denied in Cluster mode.")
	errSortScore   error = command.ReplyError("ERR One or more scores can't be converted into double")
)
