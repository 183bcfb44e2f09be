// Waiter: how a client waits for the disk tier without blocking its event loop.

// Package tierwait is the part of data tiering that both engines' dispatchers share. For each command with keys:
//
//	if !w.Reading() { w.Need(…) for each key whose value the command uses }
//	if w.MustRead() || w.MustThrottle(…) { w.LookAhead(…) for later commands; w.Suspend(…); retry the command later }
//	w.Begin(tx); run the command; w.End(tx)
package tierwait

import "github.com/cachesrv/cachesrv/core"

// maxAttempts is how often a command is suspended for reads. Other clients, and compaction, can move its values again
// each time; after that it reads them synchronously.
const maxAttempts = 4

// maxThrottles is how often MustThrottle delays a command. Its own retries can restart a futile search for room.
const maxThrottles = 16

// Waiter belongs to one client. The zero value is ready for use.
type Waiter struct {
	fetch     *core.Fetch // nil unless the current command or later ones have cold keys
	inRound   bool        // Need has begun a round of the fetch for this attempt
	stressed  bool        // the command has waited for core.TierOptions.Stress
	attempts  int
	throttles int
	ahead     int // commands that the fetch has values for, the current one included

	reads, throttled bool // why the command has to wait
	need             int
	room             int64 // see MadeRoom

	large     bool // see Large
	suspended bool // by Suspend, since the last KeepsMemory
}

// Large declares that the current command's values take working memory, which the dispatcher has reserved.
func (w *Waiter) Large() { w.large = true }

// KeepsMemory is called when a client stops being served. It reports whether the client waits for the tier with Large
// values, whose reservation then has to last. Otherwise it drops such values. w may be nil.
func (w *Waiter) KeepsMemory() bool {
	if w == nil || !w.large {
		return false
	}
	if w.suspended || w.fetch != nil && w.fetch.Running() {
		w.suspended = false
		return true
	}
	w.release()
	return false
}

// Reading reports whether the reads of an earlier attempt are still running, as after a wake-up for another reason.
// The command then has to wait again.
func (w *Waiter) Reading() bool {
	w.reads = w.fetch != nil && w.fetch.Running()
	return w.reads
}

// Need prefetches a key of the current command, and reports whether it is cold. Its shard is locked, or none is.
func (w *Waiter) Need(tx *core.Tx, db int, k core.Key) bool {
	if w.fetch == nil {
		if !tx.IsCold(db, k) {
			return false
		}
		w.fetch = core.NewFetch()
	}
	if !w.inRound {
		w.inRound = true
		w.fetch.NextRound()
	}
	return tx.Prefetch(w.fetch, db, k)
}

// MustRead reports whether the command has to wait for reads.
func (w *Waiter) MustRead() bool {
	w.reads = w.reads || w.fetch != nil && w.fetch.NeedsDisk() && w.attempts < maxAttempts
	return w.reads
}

// MustThrottle reports whether a command has to wait until values have moved to disk. If grows is set, it adds about
// need bytes.
func (w *Waiter) MustThrottle(tx *core.Tx, grows bool, need int) bool {
	if tx.Stressed() && !w.stressed {
		w.stressed = true
		w.Throttle(0)
	} else if grows && w.throttles < maxThrottles && tx.Congested(need) {
		w.throttles++
		w.Throttle(need)
	}
	return w.throttled
}

// Throttle makes the command wait for need bytes of room.
func (w *Waiter) Throttle(need int) { w.throttled, w.need = true, need }

// MadeRoom records that the current command's result of n bytes has room. Making it may have moved the command's own
// values to disk, and they take that room again when it is repeated. It must then run beyond the limit, or never would.
func (w *Waiter) MadeRoom(n int64) {
	if w != nil {
		w.room = n
	}
}

// HasRoom reports whether MadeRoom covers n bytes. w may be nil, for both.
func (w *Waiter) HasRoom(n int64) bool { return w != nil && w.room > 0 && n <= w.room }

// Waits reports whether Suspend is due. w may be nil.
func (w *Waiter) Waits() bool { return w != nil && (w.reads || w.throttled) }

// LooksAhead reports whether the dispatcher should pass more keys of later commands to LookAhead.
func (w *Waiter) LooksAhead() bool {
	return w.reads && !w.large && w.fetch.NeedsDisk() && !w.fetch.Full()
}

// LookAhead prefetches a key of the n-th command after the current one, counting those that call End. A wrong guess
// only wastes a read. No shard is locked.
func (w *Waiter) LookAhead(tx *core.Tx, db int, k core.Key, n int) {
	if tx.PrefetchAhead(w.fetch, db, k) {
		w.ahead = n + 1
	}
}

// Suspend starts the wait, and calls resume when the command should be retried. resume must not block.
func (w *Waiter) Suspend(store *core.Store, resume func()) {
	reads := w.reads
	w.inRound, w.reads, w.throttled, w.suspended = false, false, false, w.large
	if reads {
		w.attempts++
		w.fetch.Start(resume)
		return
	}
	if w.fetch != nil && w.fetch.NeedsDisk() { // reads that are never started would keep their segments pinned
		w.release()
	}
	store.OnRoom(w.need, resume)
}

// Proceed replaces Suspend for a command that cannot be retried, and will read synchronously. No read may be running.
func (w *Waiter) Proceed() { w.reads, w.throttled = false, false }

// Begin lets the command use the fetched values.
func (w *Waiter) Begin(tx *core.Tx) { tx.Attach(w.fetch) }

// End follows the command, and releases the fetched values after the last command that uses them.
func (w *Waiter) End(tx *core.Tx) {
	if w.stressed, w.throttles, w.room = false, 0, 0; w.fetch == nil {
		w.large = false
		return
	}
	tx.Attach(nil)
	w.inRound, w.attempts = false, 0
	if w.ahead--; w.ahead <= 0 || w.large || w.fetch.NeedsDisk() {
		w.release()
	}
}

func (w *Waiter) release() {
	if w.fetch != nil {
		w.fetch.Release()
	}
	w.fetch, w.ahead, w.inRound, w.large, w.suspended = nil, 0, false, false, false
}
