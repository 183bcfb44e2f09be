// Error texts: every reply that starts with "-", as the real server words it.

package redis

import (
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// The errors that need no arguments, made once so that failing costs no memory.
var (
	errDBFirst       error = command.ReplyError("ERR invalid first DB index")
	errDBSecond      error = command.ReplyError("ERR invalid second DB index")
	errMonitorDenied error = command.ReplyError("ERR MONITOR isn't allowed for DENY BLOCKING client")
	errMonitorData   error = command.ReplyError("ERR Replica can't interact with the keyspace")
	errNoAuth        error = command.ReplyError("NOAUTH Authentication required.")
	errNoAuthHello   error = command.ReplyError("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time")
	errWrongPass     error = command.ReplyError("WRONGPASS invalid username-password pair or user is disabled.")
	errNoPassSet     error = command.ReplyError("ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?")
	errNoProto       error = command.ReplyError("NOPROTO unsupported protocol version")
	errProtoInt      error = command.ReplyError("ERR Protocol version is not an integer or out of range")
	errClientName    error = command.ReplyError("ERR Client names cannot contain spaces, newlines or special characters.")
	errDebugOff      error = command.ReplyError("ERR DEBUG command not allowed. If the enable-debug-command option is set to \"local\", you can run it from a local connection, otherwise you need to set this option in the configuration file, and then restart the server.")
	errClusterSelect error = command.ReplyError("ERR SELECT is not allowed in cluster mode")
	errClusterSwap   error = command.ReplyError("ERR SWAPDB is not allowed in cluster mode")
	errLoading       error = command.ReplyError("LOADING Redis is loading the dataset in memory")
	errUnsaved       error = command.ReplyError("MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that may modify the data set are disabled, because this instance is configured to report errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error.")
	errSaveRuns      error = command.ReplyError("ERR Background save already in progress")
	errRewriteRuns   error = command.ReplyError("ERR Background append only file rewriting already in progress")
	errRewrite       error = command.ReplyError("ERR Can't execute an AOF background rewriting. Please check the server logs for more information.")
	errOtherJob      error = command.ReplyError("ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible.")
	errBare          error = command.ReplyError("ERR")
	errStop          error = command.ReplyError("ERR Errors trying to SHUTDOWN. Check logs.")
	errModuleOff     error = command.ReplyError("ERR MODULE command not allowed. If the enable-module-command option is set to \"local\", you can run it from a local connection, otherwise you need to set this option in the configuration file, and then restart the server.")
	errNoRewrite     error = command.ReplyError("ERR The server is running without a config file")
)

// The errors of transactions.
var (
	errNestedMulti  error = command.ReplyError("ERR MULTI calls can not be nested")
	errExecAlone    error = command.ReplyError("ERR EXEC without MULTI")
	errDiscardAlone error = command.ReplyError("ERR DISCARD without MULTI")
	errWatchInMulti error = command.ReplyError("ERR WATCH inside MULTI is not allowed")
	errInMulti      error = command.ReplyError("ERR Command not allowed inside a transaction")
	errExecAbort    error = command.ReplyError("EXECABORT Transaction discarded because of previous errors.")
)

// errSubSyntax is for a subcommand with more arguments than it takes, which its arity does not tell.
func errSubSyntax(c *client) error {
	return command.Errorf("ERR unknown subcommand or wrong number of arguments for '%s'. Try %s HELP.", command.CString(c.Args[1], 128), upper(c.Cmd.Parent.Name))
}

// errListening refuses what would mix replies with messages.
func errListening(cmd *command.Row) error {
	return command.Errorf("ERR Can't execute '%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context", cmd.Full)
}

var errClosing = engine.ErrStopped
