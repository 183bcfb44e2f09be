// What a family needs to write to keys that no request names, and to keep metadata in snapshots.

package command

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// Names of auxiliary RDB fields. Their values are commands in RESP, as Private makes them.
const (
	TagsField     = rdb.DerivedAux + "tags" // the tags of one key
	PrefixesField = rdb.StateAux + "prefixes"
	EventsField   = rdb.StateAux + "events"   // a file that has it is loaded with its expired keys, which cause events
	PendingField  = rdb.DerivedAux + "events" // one event that is not in its stream yet
)

// Background is the engine as a goroutine that writes on the server's behalf sees it.
type Background interface {
	// NewWriter returns a client for RunWrites, which belongs to one goroutine.
	NewWriter() *Context
	// RunWrites runs f inside the store, or returns why the server cannot write now.
	RunWrites(c *Context, f func() error) error
	// IsReplica reports whether a primary decides about this server's keys.
	IsReplica() bool
	// StableSlots returns the slots that this node serves and does not migrate key by key; nil without cluster mode.
	StableSlots() *core.Slots
}

// KeyWriter is the Host of a Context whose command has the flag OwnLocks, or of a Background writer.
type KeyWriter interface {
	// WriteKey runs f like a write command of its own, with the key locked. f journals its changes with Tell. It fails
	// without calling f while the server cannot write.
	WriteKey(k core.Key, f func() error) error
	// MayWrite reports whether the user may write to a key.
	MayWrite(name []byte) bool
	// MayWriteAll reports whether the user may write to every key with a prefix.
	MayWriteAll(prefix []byte) bool
	UserName() string
}

// Number returns an argument for a record.
func Number[T int | int64 | uint64](n T) []byte { return strconv.AppendInt(nil, int64(n), 10) }

// FieldOf encodes commands as the value of an auxiliary field.
func FieldOf(commands ...[][]byte) string {
	var out []byte
	for _, words := range commands {
		out = changelog.AppendCommand(out, words)
	}
	return string(out)
}

// EachInField calls f with the arguments of each command that FieldOf has encoded. f may keep them.
func EachInField(value string, f func(args [][]byte) error) error {
	for rest := []byte(value); len(rest) > 0; {
		words, used, err := changelog.CutCommand(rest, nil)
		if err != nil || used == 0 || len(words) < 2 {
			return ReplyError("invalid auxiliary field")
		}
		if err := f(words[2:]); err != nil {
			return err
		}
		rest = rest[used:]
	}
	return nil
}

// Database parses the database number in a record. s is nil if a file is only being checked.
func (s *Server) Database(arg []byte) (int, error) {
	n, err := strconv.Atoi(string(arg))
	if err != nil || n < 0 || s != nil && n >= s.Store.Databases() {
		return 0, ErrDBRange
	}
	return n, nil
}

// ErrPrivate refuses a client's call of a command that exists for the journal.
var ErrPrivate error = ReplyError("ERR this subcommand is only valid in the replication stream and the append-only file")

// Scoped returns the database and the arguments of a keyless subcommand. Other shards and the journal get the database
// as a first argument; see Scope.
func (c *Context) Scoped() (db int, args [][]byte, err error) {
	if !c.Internal && !c.Tx.Replays() {
		return c.DB, c.Args[2:], nil
	}
	if len(c.Args) < 3 {
		return 0, nil, ErrArity(c.Cmd)
	}
	db, err = c.Server.Database(c.Args[2])
	return db, c.Args[3:], err
}

// Scope returns the form of a subcommand that Scoped expects from another shard or the journal.
func Scope(sub string, db int, args ...[]byte) [][]byte {
	return Private(sub, append([][]byte{Number(db)}, args...)...)
}

// TagsOf returns the value of a TagsField.
func TagsOf(db int, key []byte, tags [][]byte) string {
	return FieldOf(Scope("tag", db, append([][]byte{key}, tags...)...))
}
