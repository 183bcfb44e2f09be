// Error texts of scripts and functions.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// The errors of scripts and functions.
var (
	errNoSuchScript  error = command.ReplyError("NOSCRIPT No matching script.")
	errNoScript      error = command.ReplyError("NOSCRIPT No matching script. Please use EVAL.")
	errNegativeKeys  error = command.ReplyError("ERR Number of keys can't be negative")
	errTooManyKeys   error = command.ReplyError("ERR Number of keys can't be greater than number of args")
	errFunctionKeys  error = command.ReplyError("ERR Bad number of keys provided")
	errScriptUnknown error = command.ReplyError("ERR Unknown Redis command called from script")
	errScriptArity   error = command.ReplyError("ERR Wrong number of args calling Redis command from script")
	errNotInScript   error = command.ReplyError("ERR This Redis command is not allowed from script")
	errWriteInRO     error = command.ReplyError("ERR Write commands are not allowed from read-only scripts.")
	errWritingRO     error = command.ReplyError("ERR Can not execute a script with write flag using *_ro command.")
	errNotBusy       error = command.ReplyError("NOTBUSY No scripts in execution right now.")
	errUnkillable    error = command.ReplyError("UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.")
	errBusyScript    error = command.ReplyError("BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.")
	errBusyFunction  error = command.ReplyError("BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.")
	errScriptFlush   error = command.ReplyError("ERR SCRIPT FLUSH only support SYNC|ASYNC option")
	errScriptDebug   error = command.ReplyError("ERR Use SCRIPT DEBUG YES/SYNC/NO")
	errNoDebugger    error = command.ReplyError("ERR SCRIPT DEBUG is not supported: this server has no Lua debugger")
	errNoLibrary     error = command.ReplyError("ERR Library not found")
	errNoFunction    error = command.ReplyError("ERR Function not found")
	errScriptStale   error = command.ReplyError("ERR Can not execute the command on a stale replica")
	errFunctionFlush error = command.ReplyError("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
	errLibraryName   error = command.ReplyError("ERR library name argument was not given")
	errRestoreData   error = command.ReplyError("ERR failed loading functions.")
	errPolicy        error = command.ReplyError("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
)
