// Data tiering: which commands need the values of which keys.

package command

import (
	"iter"

	"github.com/cachesrv/cachesrv/core"
)

// ValueAccess returns how a request gets cold values. The default is complete items, so a new command is correct without
// a flag.
func (cmd *Row) ValueAccess(args [][]byte) core.ValueAccess {
	switch {
	case cmd.Values != nil:
		return cmd.Values(args)
	case cmd.Flags&HeaderOnly != 0:
		return core.Headers
	case cmd.Flags&(ReadOnly|MayReplicate) == ReadOnly:
		return core.Borrowed
	}
	return core.Resident
}

// ValueKeys yields the declared keys whose values a request uses.
func (cmd *Row) ValueKeys(store *core.Store, args [][]byte) iter.Seq[core.Key] {
	return func(yield func(core.Key) bool) {
		if cmd.ValueAccess(args) == core.Headers {
			return
		}
		for walk := cmd.WalkKeys(args); walk.Next(); {
			if walk.Access(args)&(OW|Reads) != OW && !yield(store.Key(args[walk.Arg])) {
				return
			}
		}
	}
}
