// SlotFilter: extracts the changes of a set of slots from the change log.

package clusternode

import (
	"errors"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// SlotFilter copies the commands that change certain slots from the change stream, byte for byte. In a cluster, all
// keys of a command or transaction are in one slot. SELECT is emitted before the first command that needs it.
type SlotFilter struct {
	Table *command.Table
	Slots *core.Slots

	db     int // database of the input stream plus 1; 0: not known yet
	sentDB int // the same for the output stream

	rest   []byte // an incomplete command
	words  [][]byte
	group  []byte // output buffered since MULTI
	inside bool
	some   bool // the transaction changes these slots
	before int  // sentDB before the transaction
}

// errFlushed aborts a migration, because the target's copy would have to be flushed too.
var errFlushed = errors.New("the source's data was flushed")

// Forget resets the output's selected database. Call it after other data has been written to the output stream.
func (f *SlotFilter) Forget() { f.sentDB = 0 }

// Pass consumes the next bytes of the stream, and appends the commands to forward to out.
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

// command processes one command, given as raw bytes and as arguments.
func (f *SlotFilter) command(out, raw []byte, words [][]byte) ([]byte, error) {
	cmd, _ := f.Table.Recorded(words)
	switch {
	case cmd == nil: // REPLCONF GETACK, or another command that only replicas understand
		return out, nil
	case cmd.Flags&command.Selects != 0:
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
	case cmd.Flags&command.WholeDB != 0:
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

// add appends a command, preceded by SELECT if the database has changed.
func (f *SlotFilter) add(out, raw []byte) []byte {
	if f.db != f.sentDB {
		f.sentDB = f.db
		out = changelog.AppendSelect(out, f.db-1)
	}
	return append(out, raw...)
}

// ChangesSlot returns the slot that a recorded command changes, or NoSlot.
func ChangesSlot(cmd *command.Row, words [][]byte) int {
	if cmd.SlotAt > 0 {
		if slot, err := slotNumber(words[cmd.SlotAt]); err == nil {
			return slot
		}
	}
	if walk := cmd.WalkKeys(words); walk.Next() {
		return core.Slot(words[walk.Arg])
	}
	return NoSlot
}
