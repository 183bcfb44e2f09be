// Writing: how much a write grows its keys, and how much of them it replaces.

package command

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// LargeOverwrite is the size from which it is worth a lookup to evict only for the growth of a key.
const LargeOverwrite = 1024

// Writing is the current request of a Context, before it has changed anything.
type Writing struct {
	Context *Context
	Cmd     *Row
	Bound   int64 // what the handler has asked Room for, if it has
	Locked  bool  // the client may hold locks, so keys that they do not cover cannot be looked up
}

// Replacer returns about how many bytes of an item a write replaces. args are the key and the arguments up to the next
// one, and have not been validated. The item exists, is locked and is not cold, but may have any type.
type Replacer func(c *Context, it core.Item, args [][]byte) int64

// WholeValue is the Replacer of a command that overwrites its key, although its key spec does not have OW.
func WholeValue(_ *Context, it core.Item, _ [][]byte) int64 { return it.Bytes() }

// writtenKey is the position of a key, and the end of the arguments that are stored in it.
type writtenKey struct {
	at, end    int
	overwrites bool
}

// written yields the keys that the request adds to.
func (w Writing) written(yield func(writtenKey) bool) {
	args := w.Context.Args
	var key writtenKey
	for walk := w.Cmd.WalkKeys(args); walk.Next(); {
		if key.end = max(walk.Arg, key.at+1); key.at > 0 && !yield(key) {
			return
		}
		key = writtenKey{}
		if access := walk.Access(args); access&(Inserts|Updates) != 0 || w.Cmd.Single > 0 {
			key.at, key.overwrites = walk.Arg, access&OW != 0
		}
	}
	if key.end = len(args); key.at > 0 {
		yield(key)
	}
}

// database returns the database that the request writes to.
func (w Writing) database() int {
	c := w.Context
	for _, spec := range w.Cmd.DBs {
		if at := spec.Last(c.Args); at > 0 && spec.At > 0 {
			if n, ok := resp.ParseInt(c.Args[at]); ok && n >= 0 && n < int64(c.Server.Store.Databases()) {
				return int(n)
			}
		}
	}
	return c.DB
}

// measure applies f to the item of a key. It returns 0 if there is none, or if the key cannot be locked at once.
func (w Writing) measure(db int, name []byte, f func(core.Item) int64) int64 {
	tx, k := w.Context.Tx, w.Context.Server.Store.Key(name)
	if !tx.Holds(k) {
		if w.Locked || !tx.TryLock1(k) {
			return 0
		}
		defer tx.Unlock()
	}
	if it := tx.Peek(db, k); it.Ok() {
		return f(it)
	}
	return 0
}

// replaced returns the bytes of a key that the request replaces, and whether they are on the disk tier.
func (w Writing) replaced(db int, key writtenKey) (bytes int64, cold bool) {
	if !key.overwrites && w.Cmd.Replaces == nil {
		return 0, false
	}
	args := w.Context.Args[key.at:key.end]
	bytes = w.measure(db, args[0], func(it core.Item) int64 {
		switch cold = it.Cold(); {
		case key.overwrites:
			return it.Bytes()
		case cold: // its parts are unknown, so the write is taken to replace as much as it brings
			n := 0
			for _, a := range args {
				n += len(a)
			}
			return min(int64(n), it.Bytes())
		}
		return w.Cmd.Replaces(w.Context, it, args)
	})
	return bytes, cold
}

// Growth is what Row.Grows adds to the request's arguments. It looks the key up only where it matters, so that one bit set
// in a long bitmap does not evict as much as the bitmap.
func (w Writing) Growth() int64 {
	if w.Cmd.Grows == nil {
		return 0
	}
	c := w.Context
	n := int64(w.Cmd.Grows(c.Args))
	if n < LargeOverwrite || w.Cmd.Keys[0].Access&OW != 0 {
		return n
	}
	return max(n-w.measure(c.DB, c.Args[max(w.Cmd.Single, 1)], func(it core.Item) int64 { return int64(it.ValueLen()) }), 0)
}

// Freed returns the memory that the request frees by overwriting.
func (w Writing) Freed() (bytes int64) {
	db := w.database()
	for key := range w.written {
		if n, cold := w.replaced(db, key); !cold {
			bytes += n
		}
	}
	return bytes
}
