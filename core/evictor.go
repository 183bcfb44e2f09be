// Eviction: keeping the used memory under its limit.

package core

import (
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core/evict"
)

// evictor holds the limit and the policy, and chooses victims.
type evictor struct {
	limit  atomic.Int64 // bytes, 0 none; at most the store's Capacity
	asked  atomic.Int64 // the limit as it was set
	policy atomic.Pointer[policy]

	choosers []chooser     // one for each processor, or loops would evict one after the other
	next     atomic.Uint32 // counts those that have been given one

	// making guards what is below. Settings change under the shard mutexes of a transaction too, so it is not mu: who evicts may wait for one of those.
	making  sync.Mutex
	options evict.Options
	name    string

	shrinks  atomic.Int64 // calls of Shrink that the running background eviction serves; 0: none runs
	carrying sync.Mutex   // one change of policy after the other; taken before shard mutexes

	resizing sync.Mutex   // Policy.Resize must not run beside itself; under a shard's mutex it is only tried
	told     atomic.Int64 // the number of items it was told last
}

// policy is an evict.Policy with what the hot path asks of it.
type policy struct {
	evict.Policy
	wantsMiss bool
	renews    bool
	segments  evict.Segmenter // nil for all but memcached-lru
}

// overwritten gives the access word of an item that is n bytes now.
func (p *policy) overwritten(hash uint64, access uint32, n int, expireAt int64) uint32 {
	if p.renews {
		return p.Insert(hash, uint32(n), expireAt)
	}
	return p.Hit(hash, access)
}

func (e *evictor) current() *policy { return e.policy.Load() }

func (e *evictor) init(s *Store, o Options) error {
	e.options = evict.Options{Samples: o.Samples, LFULogFactor: 10, LFUDecayMinutes: 1, NowMs: s.clock.Load, Seed: o.dice}
	if o.LFULogFactor != 0 {
		e.options.LFULogFactor = o.LFULogFactor
	}
	if o.LFUDecayMin != 0 {
		e.options.LFUDecayMinutes = o.LFUDecayMin
	}
	e.choosers = make([]chooser, runtime.GOMAXPROCS(0))
	for i := range e.choosers {
		e.choosers[i].rand = rand.New(rand.NewPCG(o.Seed[0], o.Seed[1]+uint64(i)))
	}
	e.setLimit(s, o.MaxMemory)
	name := o.Policy
	if name == "" {
		name = "noeviction"
	}
	return e.set(s, name)
}

func (e *evictor) setLimit(s *Store, n int64) {
	e.asked.Store(n)
	e.limit.Store(min(n, s.Capacity()))
}

// set makes the policy anew from its name and the options. e.making is held, or nobody else knows e yet.
func (e *evictor) set(s *Store, name string) error {
	p, err := evict.New(name, e.options)
	if err != nil {
		return err
	}
	e.name = name
	before := e.policy.Load()
	same := before == nil || evict.Follow(p, before.Policy)
	segments, _ := p.(evict.Segmenter)
	e.policy.Store(&policy{Policy: p, wantsMiss: p.WantsMiss(), renews: p.Renews(), segments: segments})
	if !same {
		s.carry(before.Policy, p)
	}
	e.resizing.Lock() // whoever resizes the old one never waits for us
	defer e.resizing.Unlock()
	e.resize(s)
	return nil
}

// carry begins to put the words of all items, which the policy before gave, into those of the new one. That needs the shards' locks, and who changes settings may hold
// some: so it is done in the background. Meanwhile an item that has its turn to come looks older or younger than it is. Without items there is nothing to do: those that come have words of
// the new policy, and must keep them.
func (s *Store) carry(from, to evict.Policy) {
	if s.items() == 0 {
		return
	}
	changed := s.now()
	s.start("policy", func() {
		s.evictor.carrying.Lock()
		defer s.evictor.carrying.Unlock()
		t := s.NewTx()
		t.SetAccess(Headers)
		for db := range s.dbs {
			if !s.uses(db) {
				continue
			}
			for place := range s.places() {
				t.carryPlace(db, place, func(it Item) bool {
					it.setAccess(evict.Carry(from, to, (t.now-changed)/1000, it.Access()))
					return true
				})
				select {
				case <-s.stop:
					return
				default:
				}
			}
		}
	})
}

func (t *Tx) carryPlace(db, place int, f func(Item) bool) {
	t.Enter()
	defer t.Leave()
	for w := (eachWalk{}); !w.done; {
		t.eachAt(db, place, &w, f)
	}
}

// grown is told that a database has so many items in a shard; it calls resize when that hints at twice as many items as the policy knows of.
func (e *evictor) grown(s *Store, db int, k Key, items int64) {
	if s.slots != 0 { // one slot says little about all
		items = s.itemsBeside(db, k)
	}
	if e.limit.Load() > 0 && items*int64(len(s.shards)) > 2*e.told.Load() && e.resizing.TryLock() {
		defer e.resizing.Unlock()
		e.resize(s)
	}
}

// resize tells the policy how many items there are; without a limit it needs no memory of them. e.resizing is held.
func (e *evictor) resize(s *Store) {
	n := 0
	if e.limit.Load() > 0 {
		n = s.items()
	}
	e.told.Store(int64(n))
	e.current().Resize(n)
}

// MakeRoom evicts until need more bytes fit under the limit. Call it between Enter and Leave, without locks, with an estimate of what
// the command adds; 0 asks whether there is room at all. ErrFull: nothing (more) may go, or it would not help. Without a limit it
// costs one load, with one and nothing to do a few more. With a disk tier it first moves values there, and may wait for the disk.
func (t *Tx) MakeRoom(need int) error { return t.makeRoom(need, true) }

// TryMakeRoom is MakeRoom for event loops: instead of waiting for the disk tier it returns ErrCongested.
func (t *Tx) TryMakeRoom(need int) error { return t.makeRoom(need, false) }

func (t *Tx) makeRoom(need int, wait bool) error {
	limit := t.s.evictor.limit.Load()
	if limit == 0 || t.replays {
		return nil
	}
	if t.s.mem.Active() > t.s.crowding.threshold.Load() {
		t.assist(limit, need)
	}
	if ti := t.s.tier; ti != nil {
		if congested := t.Congested(need); congested && !wait {
			return ErrCongested
		}
		fits := ti.spill(t, int64(need), true)
		if ti.admitted(int64(need)); fits {
			t.s.overLimit(false, t.now)
			return nil
		}
	}
	if t.s.used()+int64(need) <= limit {
		if t.s.counts.overSince.Load() != 0 {
			t.s.overLimit(false, t.now)
		}
		return nil
	}
	var began time.Time
	f := t.s.onWork.Load()
	if f != nil {
		began = time.Now()
	}
	err := t.evictUntil(need, limit)
	t.s.overLimit(err != nil && t.s.used() > limit, t.now)
	if f != nil {
		(*f)(Evicting, time.Since(began))
	}
	return err
}

func (t *Tx) evictUntil(need int, limit int64) error {
	for t.s.used()+int64(need) > limit {
		if t.s.fixed()+int64(need) > limit {
			t.Trim()       // the limit may have been lowered
			return ErrFull // even if every item went
		}
		if err := t.evictOne(); err != nil && t.s.used()+int64(need) > limit { // else somebody else has made the room meanwhile
			return err
		}
	}
	return nil
}

// SetMaxMemory changes the limit in bytes, 0 none. What is above it goes at once, in the background; while the store is to change nothing by
// itself, at the next MakeRoom.
func (s *Store) SetMaxMemory(n int64) {
	e := &s.evictor
	e.setLimit(s, n)
	e.resizing.Lock()
	e.resize(s)
	e.resizing.Unlock()
	s.followActive()
	s.Shrink()
}

// Trim evicts what is above the limit, as far as the policy allows. Call it as MakeRoom.
func (t *Tx) Trim() {
	if t.s.tier != nil && !t.replays && t.s.tier.spill(t, 0, true) {
		return
	}
	for !t.replays && t.s.excess(t.s.evictor.limit.Load()) && t.evictOne() == nil {
	}
}

// excess tells that items have to go though nothing is written. Client buffers that exceed the limit by themselves are no
// reason: emptying the store would not help, and they pass.
func (s *Store) excess(limit int64) bool {
	used := s.used()
	if s.fixed() > limit {
		used -= s.foreign.Load()
	}
	return limit > 0 && used > limit
}

// Shrink evicts in the background what is above the limit, for memory that no write has made room for: client buffers.
func (s *Store) Shrink() {
	e := &s.evictor
	if s.Demotes() {
		s.tier.notice(0)
		return
	}
	if s.excess(e.limit.Load()) && s.sweeps() && e.shrinks.Add(1) == 1 {
		s.start("eviction", s.shrink)
	}
}

// shrink evicts a few items at a time until the store is below its limit, or nothing more may go.
func (s *Store) shrink() {
	for {
		calls := s.evictor.shrinks.Load()
		more := s.shrinkSome()
		if s.listener != nil {
			s.listener.Quiet()
		}
		if !more && s.evictor.shrinks.CompareAndSwap(calls, 0) { // else the limit or the policy may have changed meanwhile
			return
		}
		select {
		case <-s.stop:
			return
		default:
		}
	}
}

func (s *Store) shrinkSome() (more bool) {
	const few = 64
	t := s.NewTx()
	t.Enter()
	defer t.Leave()
	for range few {
		if !s.excess(s.evictor.limit.Load()) || !s.sweeps() || s.Demotes() || t.evictOne() != nil {
			return false
		}
	}
	return true
}

// SetPolicy changes the eviction policy; the error lists the names there are. When items were used last stays known.
func (s *Store) SetPolicy(name string) error {
	e := &s.evictor
	e.making.Lock()
	defer e.making.Unlock()
	defer s.Shrink() // the policy before may have left the store above its limit
	return e.set(s, name)
}

// SetSamples changes how many candidates a victim is chosen from, 0: the policy's own number.
func (s *Store) SetSamples(n int) {
	s.setOptions(func(o *evict.Options) { o.Samples = n })
}

// SetLFU changes the parameters of the LFU policies as Redis documents them; decay in minutes.
func (s *Store) SetLFU(logFactor, decay int) {
	s.setOptions(func(o *evict.Options) { o.LFULogFactor, o.LFUDecayMinutes = logFactor, decay })
}

// SetSegments changes what the policy memcached-lru makes of its queues, without forgetting what it knows of the items.
func (s *Store) SetSegments(t evict.SegmentTuning) {
	e := &s.evictor
	e.making.Lock()
	defer e.making.Unlock()
	e.options.Segments = t
	if p := e.current(); p.segments != nil {
		p.segments.Tune(t)
	}
}

// Segmenter is the policy in force if it is memcached-lru, else nil.
func (s *Store) Segmenter() evict.Segmenter { return s.evictor.current().segments }

func (s *Store) setOptions(f func(*evict.Options)) {
	e := &s.evictor
	e.making.Lock()
	defer e.making.Unlock()
	f(&e.options)
	if err := e.set(s, e.name); err != nil {
		panic("core: policy " + e.name + " cannot be recreated: " + err.Error())
	}
}

// MaxMemory is the limit in bytes, 0 none. Policy is the name of the eviction policy, PolicyKind its family.
func (s *Store) MaxMemory() int64       { return s.evictor.asked.Load() }
func (s *Store) Policy() string         { return s.evictor.current().Name() }
func (s *Store) PolicyKind() evict.Kind { return s.evictor.current().Kind() }

// SetIdle and SetFrequency make an item look as if it had been used last so many seconds ago, or so often; no effect if it is not there
// or the policy keeps no such thing. The shard must be locked.
func (t *Tx) SetIdle(db int, k Key, seconds int64) {
	if access, ok := t.s.evictor.current().WithIdle(seconds); ok {
		t.setAccess(db, k, access)
	}
}

func (t *Tx) SetFrequency(db int, k Key, n int) {
	if access, ok := t.s.evictor.current().WithFreq(n); ok {
		t.setAccess(db, k, access)
	}
}

func (t *Tx) setAccess(db int, k Key, access uint32) {
	if _, _, it := t.find(db, k); it.Ok() {
		it.setAccess(access)
	}
}

// IdleSeconds and Frequency read an item's access field as the policy keeps it; false if it does not keep that.
func (s *Store) IdleSeconds(it Item) (int64, bool) { return s.evictor.current().Idle(it.Access()) }
func (s *Store) Frequency(it Item) (int, bool)     { return s.evictor.current().Freq(it.Access()) }

// SinceUse is the seconds since an item was used, as exactly as the policy knows: those that Redis's clients are told no idle time of know the minute.
func (s *Store) SinceUse(it Item) int64 { return evict.Since(s.evictor.current().Policy, it.Access()) }

// Fits tells whether n more bytes fit under the limit. Locks may be held.
func (t *Tx) Fits(n int64) bool {
	limit := t.s.evictor.limit.Load()
	return limit == 0 || t.replays || t.s.used()+n <= limit
}

// Evicts tells whether the policy ever removes an item.
func (s *Store) Evicts() bool { return s.evictor.current().Samples() > 0 }
