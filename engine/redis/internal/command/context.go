// Context: what a handler works with.

package command

import (
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// Context is the part of a client that handlers see. It belongs to the goroutine that runs the request. The engine's
// client embeds it, and the fields that every request uses come first.
type Context struct {
	Server *Server
	DB     int

	V3           bool // the client speaks RESP3
	Told         bool // the journal already has everything about the current command
	Unheard      bool // changes cause no keyspace events: the client migrates slots
	DenyBlocking bool // a blocking command replies at once, as if it had timed out
	FromValkey   bool // the commands are the replication stream of a Valkey primary
	Internal     bool // the command comes from Engine.Call

	// These are valid only while a request runs.
	W        *engine.Worker
	Tx       *core.Tx
	Lookups  *Lookups
	Cmd      *Row
	Args     [][]byte   // the request; aliases the read buffer until the handler returns
	Keys     []core.Key // its keys, locked, in the order of the row's key specs
	Replaced [][]byte   // what the journal gets instead of Args
	Dirty    int        // changes made by the current command

	pending pendingEvent // what the current command's next keyspace event carries

	Quota   QuotaState
	Working Working
	Host    Host
}

// Host is the client that a Context belongs to. It does what depends on transactions, scripts, users and connections.
type Host interface {
	// Journal appends one record to the journal, inside MULTI and EXEC if a transaction or script is running.
	Journal(words [][]byte)
	// TellAtOnce is Tell for several records that must be applied atomically.
	TellAtOnce(list [][][]byte)
	// WroteIn reports a write to another database than DB, which the dispatcher cannot see.
	WroteIn(db int, k core.Key)
	// NeedRoom decides about a command that needs n bytes more than are free. See Context.Room.
	NeedRoom(n int64) error
	// ReserveWorking makes the request's share of the working memory total bytes. An atomic request cannot be
	// repeated. See Context.Reserve.
	ReserveWorking(total int64, atomic bool) error
	// AwaitWorkingTurn is the slow path of Context.AwaitTurn.
	AwaitWorkingTurn() error
	// ReadsAnything reports whether the user may read keys that the request does not name.
	ReadsAnything() bool
	// MayRead reports whether the user may read one such key.
	MayRead(name []byte) bool
	// Reach makes sure that keys are locked. kept is false if it had to release the earlier locks. See LockLinked.
	Reach(keys []core.Key, writes bool) (kept bool, err error)
	// RunAlone runs f with the store held exclusively. Nothing may be locked. Return its error.
	RunAlone(f func()) error
	// LargeBulk replies with a large string, and may send it at once. See Context.OnlyBulk.
	LargeBulk(b []byte)

	// Block suspends the client until the row's Ready accepts one of the keys. See Context.Await.
	Block(keys []core.Key, ms int64)
	// Waiter is what Ready will get. Fill it in before Await.
	Waiter() *Waiter
	// RecheckSoon, called after Await, has Ready called again after Waiter.Soon even if no key changes.
	RecheckSoon()
}

// Lookups are the keyspace hits and misses of one worker. INFO reads them from other goroutines.
type Lookups struct{ Hits, Misses atomic.Int64 }

// DropPending discards event details that a command has noted but not published, because it failed or changed nothing.
func (c *Context) DropPending() {
	if c.pending.active {
		c.pending = pendingEvent{}
	}
}
