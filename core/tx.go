// Tx: a worker's way into the store: entering, locking, leaving.

package core

import (
	"math/bits"
	"slices"

	"github.com/puzpuzpuz/xsync/v3"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/internal/coldlog"
)

// Tx is one worker's handle on the store, used by one goroutine at a time and reused for ever. The order of calls is: Enter or
// TryEnter, then for every command Lock…, reads and writes, Unlock, and Leave at the end of the batch.
type Tx struct {
	// NoTouch makes Read leave the access field alone (CLIENT NO-TOUCH). The caller sets it per command.
	NoTouch bool

	// By is for whom the changes are made, as Readers are told. The caller sets it; 0 is nobody.
	By uint64

	// Prompt tells that what comes next had arrived at the last Tick, so that TryEnter need not read the clock again. The caller sets it.
	Prompt bool

	// Cause is reported to observers with the changes of this Tx. The caller sets it.
	Cause Cause

	// Overwriting reports to observers that values are replaced by unrelated ones, which Put alone does not imply. The
	// caller sets it.
	Overwriting bool

	s     *Store
	in    bool          // between Enter and Leave
	token *xsync.RToken // of the shared side; may be nil while in
	now   int64
	large bool    // WorthWhile
	due   int64   // what expires up to then has expired: now, but for a replay
	one   *shard  // locked by Lock1
	oneAt int     // its position
	held  []int32 // locked by Lock, ascending
	all   bool    // LockAll
	alone bool    // inside Exclusive
	long  bool    // HoldLong

	marks []uint64 // scratch of collectMany: one bit per shard, all zero between calls

	ready   []*line // of keys that have changed: to be served
	served  int     // so many of them have been
	serving *line   // the one that is
	readers []byte  // scratch of Track

	waitedAt int64    // the arena's active bytes when it last waited for the compactor
	chooser  *chooser // nil until it evicts
	tap      tap
	recorded bool // the journal has got something
	group    group
	replays  bool  // Replay
	logged   int64 // RecordedAt

	changes  openChanges // for observers
	attached []Record    // by observers, and not in the journal yet

	access   ValueAccess
	fetch    *Fetch
	prepared map[coldlog.Addr]*coldlog.Read // what Prepare has read and not promoted
	copied   bool                           // it has made copies of cold bodies since DropCopies
}

// NewTx makes a worker's handle.
func (s *Store) NewTx() *Tx {
	now := s.now()
	return &Tx{s: s, now: now, due: now, tap: tap{follow: s.taps.follow.Load()}}
}

// Enter takes the shared side of the store for a batch of commands, waiting while somebody holds it exclusively, and ticks.
func (t *Tx) Enter() {
	t.token, t.in = t.s.gate.RLock(), true
	t.Tick()
}

// TryEnter is Enter without waiting. false: the store is held exclusively; try again when Store.OnFree calls.
func (t *Tx) TryEnter() bool {
	ok, token := t.s.gate.TryRLock()
	if ok {
		t.token, t.in = token, true
		if !t.Prompt || t.due != t.now { // the last one may have seen another time
			t.Arrive()
		}
	}
	return ok
}

// Leave gives the shared side back.
func (t *Tx) Leave() {
	if arena.Debug && t.locked() {
		panic("core: Leave with shards locked")
	}
	t.s.gate.RUnlock(t.token)
	t.token, t.in = nil, false
}

// Exclusive runs f while nobody else is in the store. Call it between Enter and Leave, without locks: it leaves, waits for all
// others to leave, runs f, which needs no locks, and enters again. Inside another Exclusive it just runs f.
func (t *Tx) Exclusive(f func()) {
	if t.alone {
		f()
		return
	}
	t.Leave()
	t.s.Wake()
	t.s.waiters.begin()
	t.s.gate.Lock()
	t.alone, t.s.alone = true, t
	defer func() {
		t.alone, t.s.alone = false, nil
		t.s.gate.Unlock()
		t.s.waiters.end()
		t.s.Wake() // if f took long, the store has seemed idle
		t.Enter()
	}()
	defer t.recordAttached()
	defer t.EndChanges()
	t.Tick()
	f()
}

// Outside runs f while this Tx is not in the store, for what takes long and holds up whoever wants the store to itself. false: it was not
// run, since shards are locked or the store is held exclusively.
func (t *Tx) Outside(f func()) bool {
	if t.alone || t.locked() {
		return false
	}
	t.Leave()
	defer t.Enter()
	f()
	return true
}

// Now is the time of the batch in Unix ms. Tick renews it.
func (t *Tx) Now() int64 { return t.now }

// Arrive is Tick for what clients have sent, which background work leaves the processors to.
func (t *Tx) Arrive() {
	t.Tick()
	if t.s.came.Load() != t.now {
		t.s.came.Store(t.now)
	}
}

// Tick reads the clock.
func (t *Tx) Tick() {
	if now := t.s.now(); now != t.now {
		t.now, t.large = now, false
	}
	t.tap.follow = t.s.taps.follow.Load()
	if t.s.clock.Load() != t.now {
		t.s.clock.Store(t.now)
	}
	t.due = t.now
	if t.replays {
		t.due = t.logged
		if t.logged != 0 {
			t.now = t.logged
		}
	}
}

// DueBy is the time up to which things have expired: Now, unless a journal is replayed.
func (t *Tx) DueBy() int64 { return t.due }

// Due tells that what expires at a Unix ms has expired by now.
func (t *Tx) Due(at int64) bool { return at <= t.due }

// SeeDue has nothing be due for this Tx until the next Tick: for who copies data. Who writes what its source still has needs HoldExpiry too, or others would remove it.
func (t *Tx) SeeDue() { t.due = 0 }

// Replay is for running the records of a journal again: for this Tx nothing expires by itself, whatever time it is, and nothing is evicted or refused for want of room, since the
// journal says what went. The sweeper should rest meanwhile. It holds until it is taken back.
func (t *Tx) Replay(on bool) {
	t.replays, t.logged = on, 0
	t.Tick()
}

// Replays tells whether Replay is on.
func (t *Tx) Replays() bool { return t.replays }

// RecordedAt says when what is replayed next was recorded, in Unix ms: that is the time then, and what was due by it has expired. 0: not known, the time is that of the
// clock.
func (t *Tx) RecordedAt(at int64) {
	t.logged = at
	t.Tick()
}

// Lock1 locks the shard of one key.
func (t *Tx) Lock1(k Key) {
	t.mustBeFree()
	t.s.Wake()
	i := int(k.Hash >> t.s.shift)
	sh := &t.s.shards[i]
	sh.lock()
	t.one, t.oneAt = sh, i
}

// Lock locks the shards of several keys, each once, in ascending order.
func (t *Tx) Lock(keys []Key) {
	if len(keys) == 1 {
		t.Lock1(keys[0])
		return
	}
	t.mustBeFree()
	if len(keys) > 0 {
		t.s.Wake()
	}
	t.collect(keys)
	for _, i := range t.held {
		t.s.shards[i].lock()
	}
}

// collect puts the positions of the keys' shards into held, ascending, each once.
func (t *Tx) collect(keys []Key) {
	if len(keys) >= bitmapFrom {
		t.collectMany(keys)
		return
	}
	for _, k := range keys {
		t.held = append(t.held, int32(k.Hash>>t.s.shift))
	}
	slices.Sort(t.held)
	t.held = slices.Compact(t.held)
}

// bitmapFrom is the number of keys from which marking their shards in a bitmap is faster than sorting them.
const bitmapFrom = 6

// collectMany is collect without comparisons, whose outcomes the CPU cannot predict.
func (t *Tx) collectMany(keys []Key) {
	if t.marks == nil {
		t.marks = make([]uint64, (len(t.s.shards)+63)/64)
	}
	for _, k := range keys {
		i := k.Hash >> t.s.shift
		t.marks[i/64] |= 1 << (i % 64)
	}
	for i, word := range t.marks {
		for ; word != 0; word &= word - 1 {
			t.held = append(t.held, int32(i*64+bits.TrailingZeros64(word)))
		}
	}
	clear(t.marks)
}

// LockAll locks every shard.
func (t *Tx) LockAll() {
	t.mustBeFree()
	t.s.Wake()
	for i := range t.s.shards {
		t.s.shards[i].lock()
	}
	t.all = true
}

// Also locks the shards of more keys, whatever is locked already, as far as that needs no waiting: anybody may hold them and wait for what is
// locked here. false: some shard is taken, and nothing has changed.
func (t *Tx) Also(keys []Key) bool {
	if t.all || t.alone {
		return true
	}
	if t.one != nil {
		if !slices.ContainsFunc(keys, func(k Key) bool { return t.s.shardOf(k) != t.one }) {
			return true
		}
		for i := range t.s.shards {
			if &t.s.shards[i] == t.one {
				t.held = append(t.held, int32(i))
			}
		}
		t.one = nil
	}
	had := len(t.held)
	for _, k := range keys {
		i := int32(k.Hash >> t.s.shift)
		if slices.Contains(t.held, i) {
			continue
		}
		if !t.s.shards[i].mu.TryLock() {
			for _, j := range t.held[had:] {
				t.s.shards[j].mu.Unlock()
			}
			t.held = t.held[:had]
			return false
		}
		t.held = append(t.held, i)
	}
	slices.Sort(t.held)
	return true
}

// Unlock releases what Lock1, Lock, Also or LockAll took.
func (t *Tx) Unlock() {
	if len(t.changes.open) > 0 {
		t.unlockChanged()
		return
	}
	if t.long {
		t.endLong()
		t.long = false
		defer t.s.waiters.end()
	}
	if t.one != nil {
		t.one.mu.Unlock()
		t.one = nil
		return
	}
	for _, i := range t.held {
		t.s.shards[i].mu.Unlock()
	}
	t.held = t.held[:0]
	if t.all {
		t.all = false
		for i := range t.s.shards {
			t.s.shards[i].mu.Unlock()
		}
	}
}

// Abandon releases whatever is held, after a panic in a handler. The Tx can be used again.
func (t *Tx) Abandon() {
	t.ready, t.served, t.serving = nil, 0, nil
	t.group.drop()
	t.attached = nil
	t.access, t.fetch, t.prepared = Resident, nil, nil
	t.Unlock()
	if t.in {
		t.Leave()
	}
}

func (t *Tx) locked() bool { return t.one != nil || len(t.held) > 0 || t.all }

// mustBeFree fails loudly where a deadlock would be silent.
func (t *Tx) mustBeFree() {
	if t.locked() || !t.in && !t.alone {
		panic("core: lock taken twice, or outside of Enter and Leave")
	}
}

// mustHold checks, in debug builds, that the shard of a key is locked by this Tx.
func (t *Tx) mustHold(k Key) {
	if arena.Debug && !t.Holds(k) {
		panic("core: access to a key whose shard is not locked")
	}
}

// within runs f under the lock of shard i, which Exclusive and LockAll hold already.
func (t *Tx) within(i int, f func(sh *shard)) {
	sh := &t.s.shards[i]
	if t.all || t.alone {
		f(sh)
		return
	}
	t.mustBeFree()
	sh.lock()
	t.one, t.oneAt = sh, i
	f(sh)
	t.Unlock()
}
