// Route: what a gateway has to know about a request.

package relay

import (
	"bytes"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// NoSlot is the slot of a request without keys.
const NoSlot = -1

// Route describes a valid request.
type Route struct {
	Name string // in lower case: "get", "client|id"
	Slot int    // of its keys or its shard channel; -1 if it has none

	Reads    bool // it only reads data
	Writes   bool // it may change data or publish a message
	Blocks   bool // it may wait for another client
	Portable bool // without keys, its result does not depend on the node

	// As in the command's row.
	Runs        command.Placement
	Merge       command.Merge
	Unmergeable string
	Idempotent  bool // it may be repeated after an error
	NoAuth      bool // it is allowed before authentication
	Listener    bool // it is allowed to a subscriber that speaks RESP2
}

var errDatabase error = command.ReplyError("ERR a serverless cache has only database 0")

// RouteOf returns the route of a request. An error is the reply for the client; Name is set if the command exists.
func RouteOf(t *command.Table, args [][]byte) (Route, error) {
	cmd := t.Find(args[0])
	if cmd == nil {
		return Route{}, command.ErrUnknown(args)
	}
	if len(cmd.Subs) > 0 && len(args) > 1 {
		if sub := cmd.Sub(args[1]); sub != nil {
			cmd = sub
		} else if cmd.Flags&command.OwnSubs == 0 {
			return Route{}, command.ErrUnknownSub(cmd, args[1])
		}
	}
	r := Route{
		Name: cmd.Full, Reads: cmd.Flags&command.ReadOnly != 0, Runs: cmd.Runs, Merge: cmd.Merge, Unmergeable: cmd.Unmergeable,
		Idempotent: cmd.Flags&(command.ReadOnly|command.Idempotent) != 0,
		NoAuth:     cmd.Flags&command.NoAuth != 0,
		Listener:   cmd.Flags&command.Listener != 0,
	}
	if !cmd.ArityOK(len(args)) {
		return r, command.ErrArity(cmd)
	}
	r.Writes = !r.Reads && (cmd.Flags&(command.Write|command.MayReplicate) != 0 || cmd.Cats&command.CatScripting != 0 && cmd.HasKeys())
	r.Blocks = cmd.Flags&command.Blocking != 0 && (cmd.Cats&command.CatStream == 0 || hasWord(args, "block"))
	if changesDatabase(cmd, args) {
		return r, errDatabase
	}
	var err error
	r.Slot, err = slotOf(cmd, args)
	r.Portable = r.Slot == NoSlot && (cmd.HasKeys() || cmd.Runs == command.AnyNode)
	return r, err
}

func hasWord(args [][]byte, word string) bool {
	return slices.ContainsFunc(args, func(a []byte) bool { return command.EqualFold(a, word) })
}

// changesDatabase reports whether a request names a database other than 0, or is a write that needs two.
func changesDatabase(cmd *command.Row, args [][]byte) bool {
	for _, spec := range cmd.DBs {
		for at := spec.Last(args); at > 0; at = spec.Last(args[:at]) {
			if string(args[at]) != "0" || spec.Keyword == "" && cmd.Flags&command.Write != 0 {
				return true
			}
		}
	}
	return false
}

// slotOf returns the common slot of a request's keys.
func slotOf(cmd *command.Row, args [][]byte) (int, error) {
	switch {
	case cmd.Single > 0:
		return core.Slot(args[cmd.Single]), nil
	case len(cmd.Keys) == 0:
		return NoSlot, nil
	case !cmd.HasKeys(): // shard channels
		if len(args) < 2 {
			return NoSlot, nil
		}
		return core.Slot(args[1]), nil
	}
	slot := NoSlot
	for walk := cmd.WalkKeys(args); walk.Next(); {
		at := core.Slot(args[walk.Arg])
		if slot != NoSlot && at != slot {
			return slot, command.ErrCrossSlot
		}
		slot = at
	}
	if cmd.Flags&command.Patterns != 0 && !patternsInSlot(args[2:], slot) {
		return slot, command.ErrCrossSlot
	}
	return slot, nil
}

// patternsInSlot reports whether the BY and GET patterns of SORT can only match keys of one slot.
func patternsInSlot(options [][]byte, slot int) bool {
	for i := 0; i+1 < len(options); i++ {
		if command.EqualFold(options[i], "store") {
			i++
		} else if command.EqualFold(options[i], "by") || command.EqualFold(options[i], "get") {
			i++
			if pattern := options[i]; bytes.IndexByte(pattern, '*') >= 0 {
				_, rest, _ := bytes.Cut(pattern, []byte("{"))
				tag, _, closed := bytes.Cut(rest, []byte("}"))
				if !closed || len(tag) == 0 || bytes.IndexByte(tag, '*') >= 0 || core.Slot(pattern) != slot {
					return false
				}
			}
		}
	}
	return true
}
