// Error replies.

package bloom

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// Those of Redis.
const (
	errBadRate        command.ReplyError = "ERR bad error rate"
	errRateRange      command.ReplyError = "ERR error rate must be in the range (0.000000, 1.000000)"
	errBadCapacity    command.ReplyError = "ERR bad capacity"
	errCapacityRange  command.ReplyError = "ERR capacity must be in the range [1, 1073741824]"
	errNoExpansion    command.ReplyError = "ERR no expansion"
	errBadExpansion   command.ReplyError = "ERR bad expansion"
	errExpansionRange command.ReplyError = "ERR expansion must be in the range [0, 32768]"
	errCannotExpand   command.ReplyError = "Nonscaling filters cannot expand"
	errCannotCreate   command.ReplyError = "ERR could not create filter"

	errInsertRate      command.ReplyError = "Bad error rate"
	errInsertCapacity  command.ReplyError = "Bad capacity"
	errInsertExpansion command.ReplyError = "Bad expansion"
	errFilterFull      command.ReplyError = "ERR non scaling filter is full"
	errCannotGrow      command.ReplyError = "ERR problem inserting into filter"

	errInfoField    command.ReplyError = "Invalid information value"
	errScanIterator command.ReplyError = "Second argument must be numeric"
	errLoadIterator command.ReplyError = "ERR Second argument must be numeric"
	errBadData      command.ReplyError = "ERR received bad data"
	errChunkOffset  command.ReplyError = "ERR invalid offset - no link found"
	errChunkLength  command.ReplyError = "ERR invalid chunk - Too big for current filter"
)

// Those of the options and commands that only Valkey has.
const (
	errTightening    command.ReplyError = "ERR (0 < tightening ratio range < 1)"
	errSeed          command.ReplyError = "ERR invalid seed"
	errScaleFixed    command.ReplyError = "ERR cannot use NONSCALING and VALIDATESCALETO options together"
	errScaleSize     command.ReplyError = "ERR provided VALIDATESCALETO causes bloom object to exceed memory limit"
	errScaleRate     command.ReplyError = "ERR provided VALIDATESCALETO causes false positive to degrade to 0"
	errBusyKey       command.ReplyError = "BUSYKEY Target key name already exists."
	errValkeyChunked command.ReplyError = "ERR a filter in Valkey's format cannot be transferred in chunks; use DUMP and RESTORE"
)
