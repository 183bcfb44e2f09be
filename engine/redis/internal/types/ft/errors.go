// Error replies. Clients recognize those without a code by their text.

package ft

import (
	"errors"
	"fmt"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

var (
	errExists       error = command.ReplyError("Index already exists")
	errUnknownIndex error = command.ReplyError("Unknown index name")
	errUnknownDrop  error = command.ReplyError("Unknown Index name")
	errAliasExists  error = command.ReplyError("Alias already exists")
	errNoAlias      error = command.ReplyError("Alias does not exist")
	errNoCursor     error = command.ReplyError("Cursor not found")
	errDatabase     error = command.ReplyError("Cannot create index on db != 0")
	errTimeout      error = command.ReplyError(warnTimeout)

	errOtherDatabase error = command.ReplyError("ERR indexes belong to database 0")
	errNoAccess      error = command.ReplyError("NOPERM No permissions to access the keys with the index's prefixes")
	errNoTemporary   error = command.ReplyError("NOPERM TEMPORARY needs the permission to run FT.DROPINDEX on all keys with the index's prefixes")
	errNoConfig      error = command.ReplyError("NOPERM FT.CONFIG SET needs the permission to run CONFIG SET")
	errRebuilding    error = command.ReplyError("LOADING the index is being rebuilt")
	errCursorMemory  error = command.ReplyError("OOM the rows that cursors keep exceed their limit of a sixteenth of maxmemory; omit SORTBY and GROUPBY, or delete other cursors")
	errCursorMoved   error = command.ReplyError("ERR slots have moved between shards since the cursor was opened")
	errCursorLost    error = command.ReplyError("ERR a shard has lost its part of the cursor")
	errLockedKey     error = command.ReplyError("BUSY a key of the result is locked by a script")
	errInTransaction error = command.ReplyError("ERR this command waits for other shards, and cannot be part of a transaction or script")
	errDiffers       error = command.ReplyError("ERR the shards have different definitions of the index; drop it and create it again")
)

// The warnings of RESP3 replies.
const (
	warnTimeout   = "Timeout limit was reached"
	warnExpansion = "Max prefix expansions limit was reached"
	warnIndexing  = "Existing keys are still being indexed"
)

func errNoIndex(name []byte) error {
	return command.Errorf("No such index %s", command.CString(name, 128))
}

// unsupportedError names a feature that does not exist here.
type unsupportedError string

func (e unsupportedError) Error() string { return string(e) + " is not supported" }

func unsupported(feature string) error { return unsupportedError(feature) }

func errArgument(word string) error { return fmt.Errorf("unknown argument `%.64s`", word) }

// replyError gives the errors of other packages a code.
func replyError(err error) error {
	var reply command.ReplyError
	if err == nil || errors.As(err, &reply) {
		return err
	}
	return command.ReplyError("ERR " + err.Error())
}
