// slotFilter: what the change log has about some slots.

package redis

import (
	"errors"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// slotFilter picks the commands that change certain slots out of the stream of changes, byte for byte. In a cluster a command, and a transaction, has keys of one slot. SELECT goes with
// the first that needs it.
type slotFilter struct {
	table *table
	slots *core.Slots

	db   int // of the stream that comes in, and 1; 0: not known yet
	told int // of the one that goes out, likewise

	rest   []byte // the beginning of a command
	words  [][]byte
	group  []byte // what has come since MULTI
	inside bool
	some   bool // the group has changes of these slots
	before int  // told, before the group
}

// errFlushed ends a move: what the target has would have to go too.
var errFlushed = errors.New("the source's data was flushed")

// forget is for something else that has gone out.
func (f *slotFilter) forget() { f.told = 0 }

// pass takes what comes next in the stream, and appends to out what is to be passed on.
func (f *slotFilter) pass(out, in []byte) ([]byte, error) {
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
func (f *slotFilter) command(out, raw []byte, words [][]byte) ([]byte, error) {
	cmd, _ := f.table.recorded(words)
	switch {
	case cmd == nil: // a question to replicas, or what only they know
		return out, nil
	case cmd.Name == "select":
		db, err := strconv.Atoi(string(words[1]))
		f.db = db + 1
		return out, err
	case cmd == f.table.multi:
		f.group, f.inside, f.some, f.before = append(f.group[:0], raw...), true, false, f.told
		return out, nil
	case cmd == f.table.exec:
		if f.inside = false; f.some {
			return append(append(out, f.group...), raw...), nil
		}
		f.told = f.before
		return out, nil
	case cmd.Name == "flushall" || cmd.Name == "flushdb":
		return out, errFlushed
	}
	if slot := changesSlot(cmd, words); slot == noSlot || !f.slots.Has(slot) {
		return out, nil
	}
	if f.inside {
		f.group, f.some = f.add(f.group, raw), true
		return out, nil
	}
	return f.add(out, raw), nil
}

// add appends a command, behind a SELECT if its database is another one.
func (f *slotFilter) add(out, raw []byte) []byte {
	if f.db != f.told {
		f.told = f.db
		out = changelog.AppendSelect(out, f.db-1)
	}
	return append(out, raw...)
}
