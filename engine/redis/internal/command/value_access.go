// Data tiering: which commands need the values of which keys.

package command

import (
	"iter"
	"slices"

	"github.com/cachesrv/cachesrv/core"
)

// headerCommands never look at the value of an existing key, so they do not read it from disk. Any other command gets
// complete items: a new one is correct without an entry here.
var headerCommands = []string{
	"del", "unlink", "exists", "touch", "type", "watch", "keys", "scan", "clusterscan", "randomkey",
	"expire", "pexpire", "expireat", "pexpireat", "persist", "ttl", "pttl", "expiretime", "pexpiretime",
	"setex", "psetex", "setnx", "mset", "msetnx", "msetex", "restore", "restore-asking",
	"object|idletime", "object|freq", "cluster|getkeysinslot", "cachesrv|state", "cachesrv|key-state",
}

// AccessOf returns the function that tells how a request of a command gets cold values.
func AccessOf(cmd *Row) func(args [][]byte) core.ValueAccess {
	access := core.Resident
	switch {
	case cmd.Full == "set":
		return accessOfSet
	case slices.Contains(headerCommands, cmd.Full):
		access = core.Headers
	case cmd.Flags&(ReadOnly|MayReplicate) == ReadOnly, cmd.Full == "sort": // promoting all keys of BY could exhaust memory
		access = core.Borrowed
	}
	return func([][]byte) core.ValueAccess { return access }
}

// ValueAccess returns how a request gets cold values.
func (cmd *Row) ValueAccess(args [][]byte) core.ValueAccess {
	switch {
	case cmd.Values != nil:
		return cmd.Values(args)
	case cmd.Flags&HeaderOnly != 0:
		return core.Headers
	}
	return AccessOf(cmd)(args)
}

// accessOfSet looks for GET and the conditions IFEQ, IFNE, IFDEQ and IFDNE.
func accessOfSet(args [][]byte) core.ValueAccess {
	for _, word := range args[min(3, len(args)):] {
		if EqualFold(word, "get") || len(word) > 2 && EqualFold(word[:2], "if") {
			return core.Borrowed
		}
	}
	return core.Headers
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
