// slotFilter: what the change log has about some slots.

package clusternode

import (
	"errors"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// SlotFilter picks the commands that change certain slots out of the stream of changes, byte for byte. In a cluster a command, and a transaction, has keys of one slot. SELECT goes with
// the first that needs it.
type SlotFilter struct {
	Table *command.Table
	Slots *core.Slots

	db     int // of the stream that comes in, and 1; 0: not known yet
	sentDB int // of the one that goes out, likewise

	rest   []byte // the beginning of a command
	words  [][]byte
	group  []byte // what has come since MULTI
	inside bool
	some   bool // the group has changes of these slots
	before int  // told, before the group
}

// errFlushed ends a move: what the target has would have to go too.
var errFlushed = errors.New("the source's data was flushed")

// Forget is for something else that has gone out.
func (f *SlotFilter) Forget() { f.sentDB = 0 }

// Pass takes what comes next in the stream, and appends to out what is to be passed on.
func (f *SlotFilter) Pass(out, in []byte) ([]byte, error) {
	if len(f.rest) > 0 {
		f.rest = append(f.rest, in...)
		in = f.rest
	}
	at := 0
	for at < len(in) {
		words, used, err := changelog.CutCommand(in[at:], f.words[:0])
		if err != nil {
			return out, err
		}
		if used == 0 {
			break
		}
		f.words = words
		if out, err = f.command(out, in[at:at+used], words); err != nil {
			return out, err
		}
		at += used
	}
	f.rest = append(f.rest[:0], in[at:]...)
	return out, nil
}

// command takes one command: its bytes and its words.
func (f *SlotFilter) command(out, raw []byte, words [][]byte) ([]byte, error) {
	cmd, _ := f.Table.Recorded(words)
	switch {
	case cmd == nil: // a question to replicas, or what only they know
		return out, nil
	case cmd.Name == "select":
		db, err := strconv.Atoi(string(words[1]))
		f.db = db + 1
		return out, err
	case cmd == f.Table.Multi:
		f.group, f.inside, f.some, f.before = append(f.group[:0], raw...), true, false, f.sentDB
		return out, nil
	case cmd == f.Table.Exec:
		if f.inside = false; f.some {
			return append(append(out, f.group...), raw...), nil
		}
		f.sentDB = f.before
		return out, nil
	case cmd.Name == "flushall" || cmd.Name == "flushdb":
		return out, errFlushed
	}
	if slot := ChangesSlot(cmd, words); slot == NoSlot || !f.Slots.Has(slot) {
		return out, nil
	}
	if f.inside {
		f.group, f.some = f.add(f.group, raw), true
		return out, nil
	}
	return f.add(out, raw), nil
}

// add appends a command, behind a SELECT if its database is another one.
func (f *SlotFilter) add(out, raw []byte) []byte {
	if f.db != f.sentDB {
		f.sentDB = f.db
		out = changelog.AppendSelect(out, f.db-1)
	}
	return append(out, raw...)
}

// ChangesSlot is the slot that a recorded command is about, noSlot without one.
func ChangesSlot(cmd *command.Row, words [][]byte) int {
	if cmd.Full == "cluster|flushslot" {
		if slot, err := slotNumber(words[2]); err == nil {
			return slot
		}
	}
	if walk := cmd.WalkKeys(words); walk.Next() {
		return core.Slot(words[walk.Arg])
	}
	return NoSlot
}
