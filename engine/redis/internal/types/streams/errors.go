// Error texts of the stream commands.

package streams

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errStreamID       error = command.ReplyError("ERR Invalid stream ID specified as stream command argument")
	errStreamStart    error = command.ReplyError("ERR invalid start ID for the interval")
	errStreamEnd      error = command.ReplyError("ERR invalid end ID for the interval")
	errStreamZero     error = command.ReplyError("ERR The ID specified in XADD must be greater than 0-0")
	errStreamTop      error = command.ReplyError("ERR The ID specified in XADD is equal or smaller than the target stream top item")
	ErrStreamSpent    error = command.ReplyError("ERR The stream has exhausted the last possible ID, unable to add more items")
	errStreamTooLarge error = command.ReplyError("ERR Elements are too large to be stored")

	errTrimTwice  error = command.ReplyError("ERR syntax error, MAXLEN and MINID options at the same time are not compatible")
	errTrimLength error = command.ReplyError("ERR The MAXLEN argument must be >= 0.")
	errTrimLimit  error = command.ReplyError("ERR The LIMIT argument must be >= 0.")
	errTrimHow    error = command.ReplyError("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy")
	errTrimExact  error = command.ReplyError("ERR syntax error, LIMIT cannot be used without the special ~ option")
	errTrimWhat   error = command.ReplyError("ERR syntax error, XTRIM must be called with a trimming strategy")

	errProducerTwice error = command.ReplyError("ERR syntax error, IDMP/IDMPAUTO specified multiple times")
	errProducerID    error = command.ReplyError("ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs")
	errProducerAuto  error = command.ReplyError("ERR syntax error, IDMPAUTO requires a non-empty producer ID")
	errProducerEmpty error = command.ReplyError("ERR syntax error, IDMP requires a non-empty producer ID")
	errMessageEmpty  error = command.ReplyError("ERR syntax error, IDMP requires a non-empty idempotent ID")

	errNackMode   error = command.ReplyError("ERR mode must be SILENT, FAIL, or FATAL")
	errNackNumber error = command.ReplyError("ERR numids must be a positive integer")
	errNackIDs    error = command.ReplyError("ERR number of IDs doesn't match numids")
	errNackRetry  error = command.ReplyError("ERR Invalid RETRYCOUNT value, must be >= 0")
	errNackNone   error = command.ReplyError("ERR syntax error, expected IDS keyword")

	errSetIDDeleted  error = command.ReplyError("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
	errSetIDNow      error = command.ReplyError("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id")
	errSetIDTop      error = command.ReplyError("ERR The ID specified in XSETID is smaller than the target stream top item")
	errSetIDAdded    error = command.ReplyError("ERR The entries_added specified in XSETID is smaller than the target stream length")
	errSetIDNegative error = command.ReplyError("ERR entries_added must be positive")

	errReadGroup   error = command.ReplyError("ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.")
	errReadClaim   error = command.ReplyError("ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.")
	errReadNoack   error = command.ReplyError("ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.")
	errReadNew     error = command.ReplyError("ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.")
	errReadPlus    error = command.ReplyError("ERR The + ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The + ID would just return an empty result set.")
	errReadLast    error = command.ReplyError("ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.")
	errReadNoGroup error = command.ReplyError("ERR Missing GROUP option for XREADGROUP")

	errGroupKey   error = command.ReplyError("ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.")
	errGroupBusy  error = command.ReplyError("BUSYGROUP Consumer Group name already exists")
	errGroupCount error = command.ReplyError("ERR value for ENTRIESREAD must be positive or -1")

	errClaimIdle     error = command.ReplyError("ERR Invalid min-idle-time argument for XCLAIM")
	errClaimIdleOpt  error = command.ReplyError("ERR Invalid IDLE option argument for XCLAIM")
	errClaimTime     error = command.ReplyError("ERR Invalid TIME option argument for XCLAIM")
	errClaimRetry    error = command.ReplyError("ERR Invalid RETRYCOUNT option argument for XCLAIM")
	errAutoclaimIdle error = command.ReplyError("ERR Invalid min-idle-time argument for XAUTOCLAIM")
	errAutoclaimMany error = command.ReplyError("ERR COUNT must be > 0")
)

// errNoGroup is about a group or the key that it should be of.
func errNoGroup(key, group []byte) error {
	return command.Errorf("NOGROUP No such key '%s' or consumer group '%s'", cut(key), cut(group))
}

func errNoGroupOf(key, group []byte) error {
	return command.Errorf("NOGROUP No such consumer group '%s' for key name '%s'", cut(group), cut(key))
}
