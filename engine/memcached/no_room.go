// Values that are not taken: too large, or no memory for them. The same for every protocol.

package memcached

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/invalidation"
	"github.com/cachesrv/cachesrv/engine/internal/quota"
)

// itemOverhead is an upper estimate of what the store adds to a key and its value.
const itemOverhead = 64

// largeOverwrite is the size from which only the growth of an item needs room. A smaller one needs all of its size, as
// in memcached, and evicts little for it.
const largeOverwrite = 64 << 10

// makeRoom makes room for what the request may add to its key. Without room, what stores is turned away; handlers that make an item or
// a longer number only now and then ask x.full. Nothing is locked.
func (x *call) makeRoom() bool {
	need := itemOverhead + len(x.key.Name) + len(x.body)
	if x.cmd != nil && x.cmd.has(flagTags) {
		need += int(invalidation.Cost(x.key.Name, x.operands(2)))
	}
	if x.e.quotas.On() && !x.admitQuota(need) {
		x.full = true
		return false
	}
	if need >= largeOverwrite && !x.tx.Fits(int64(need)) {
		if bytes, cold := x.replaced(); !cold {
			if bytes >= need/2 && x.s != nil {
				x.s.c.ExemptInput()
			}
			need = max(need-bytes, itemOverhead)
		}
	}
	x.full = x.tx.MakeRoom(need) != nil
	return !x.full
}

// replaced returns the size of the item that the request overwrites, if any. Nothing is locked.
func (x *call) replaced() (bytes int, cold bool) {
	if len(x.body) == 0 || x.cmd == nil || x.cmd.has(flagExtends) || x.cmd.meta != nil && (x.meta.mode == 'A' || x.meta.mode == 'P') {
		return 0, false
	}
	x.tx.Lock1(x.key)
	defer x.tx.Unlock()
	if it := x.tx.Peek(0, x.key); it.Ok() {
		return int(it.Bytes()), it.Cold()
	}
	return 0, false
}

// admitQuota evicts within the key's quota, or refuses the request. A replica's records have no session, and only the
// primary enforces quotas.
func (x *call) admitQuota(need int) bool {
	quotas := &x.e.quotas
	q := quotas.Find(x.key.Name)
	if x.s == nil || quotas.HasRoom(q, int64(need)) {
		return true
	}
	var room [1]quota.Demand
	list := room[:0]
	if q != nil {
		replaced, _ := x.replaced()
		if replaced > 0 { // which includes the item's real overhead
			replaced += itemOverhead
		}
		list = quotas.Add(list, 0, x.key.Name, int64(need), int64(replaced))
	}
	return quotas.Admit(x.tx, list) == nil && x.s.quotaRoom.Hold(list) == nil
}

// turnAway is for a value that is refused before its handler runs; cmd is the command's name in the log of events. Nothing is locked.
func (x *call) turnAway(name []byte, why error, cmd string) {
	x.key = x.keyOf(name)
	x.tx.Lock1(x.key)
	if x.e.watch.wants(watchStore) {
		status := "no_memory"
		if why == core.ErrTooLarge {
			status = "too_large"
		}
		x.watchedStore(name, status, cmd, 0, 0)
	}
	if x.cmd.has(flagReplace) && x.e.watch.wants(watchFetch) {
		x.watchedFetch(name, x.tx.Peek(0, x.key))
	}
	x.notTaken(why)
	x.tx.Unlock()
}

// refused turns the store's error into the reply of a line. The shard is locked.
func (x *call) refused(why error) string {
	if x.notTaken(why) {
		return replyTooLarge
	}
	return replyNoMemory
}

// notTaken counts a value that is not stored and tells whether it was too large. A set then leaves nothing behind: a client must not
// read an old value that it believes overwritten. The shard is locked.
func (x *call) notTaken(why error) (tooLarge bool) {
	if x.cmd.has(flagReplace) {
		x.drop(x.key)
	}
	if why == core.ErrTooLarge {
		x.tally.inc(storeTooLarge)
		return true
	}
	x.tally.of(storeNoMemory, x.newSize(len(x.body)))
	return false
}

// notMade counts, for its class, an item with a value of n bytes that is no storage command's and found no memory.
func (x *call) notMade(n int) {
	x.tally.classes.inc(x.newSize(n), classNoMemory)
}

// newSize is about the size of an item with a value of n bytes: what it may have besides name and value is not known yet.
func (x *call) newSize(n int) int { return core.ItemBytes(len(x.key.Name), &core.Value{}) + n }
