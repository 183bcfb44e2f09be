// Store: what is shared by all workers, and its life.

package core

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/cachesrv/cachesrv/core/arena"
)

// Store is the shared memory core: databases of keys spread over locked shards. All its methods may be called from any goroutine.
type Store struct {
	mem    *arena.Arena
	shards []shard
	shift  uint8  // hash >> shift is the shard
	slots  uint64 // in cluster mode how many slots a shard has, less one; else 0
	seed   [2]uint64
	now    func() int64
	gate   storeLock // shared: everybody in the store; exclusive: Tx.Exclusive

	databases int // that can be seen
	catalog

	observerList atomic.Pointer[observerList] // nil without observers
	attaching    atomic.Bool                  // ExpectAttachments

	journal  Journal     // read under the gate, changed exclusively
	observed atomic.Bool // some shard has observers
	onLost   func(*Wait) // set before use
	listener Listener    // set before use, nil without
	tellNew  atomic.Bool // the listener wants new names
	alone    *Tx         // who holds the store exclusively, nil for nobody; as journal
	walk     *Snapshot   // the running snapshot or nil; as journal
	evictor  evictor
	crowding crowding
	taps     taps
	onWork   atomic.Pointer[func(Work, time.Duration)] // nil: nobody wants to know
	held     atomic.Bool                               // HoldExpiry
	heldFrom atomic.Int64                              // HoldExpiryFrom
	aside    atomic.Pointer[Slots]                     // SetAside; nil: none
	frozen   atomic.Pointer[Slots]                     // Freeze; nil: none
	active   atomic.Bool                               // the sweeper runs

	tier  *tier // set before use, nil without data tiering
	parts Parts // set before use, nil if values have no parts

	_       [64]byte     // what every request reads lies in other cache lines than what loops change
	clock   atomic.Int64 // Unix ms of the last Tick of anybody: the time that policies see
	came    atomic.Int64 // Unix ms of the last Tx.Arrive
	version atomic.Uint64
	foreign atomic.Int64
	derived atomic.Int64
	sizes   usage
	counts  counters
	freer   freer
	waits   waits // for keys

	tracking tracking

	compacting sync.Mutex                 // one compaction at a time
	pass       atomic.Pointer[compaction] // of the running compaction; nil while there is none, or its spans are being chosen
	compactNow chan struct{}
	noCompact  atomic.Bool // the compactor works only when it is asked to
	holds      holds
	waiters    waiters
	sweeper    sweeper
	activity   activity
	probe      shardProbe
	spawn      func(name string, f func())
	stop       chan struct{}
	hurry      atomic.Bool // what is being freed is freed to the end, whatever stop says
	file       *memoryFile // nil without
	container  int64       // Options.Container
	types      typeTable
	running    sync.WaitGroup
	closing    sync.Once
}

// Open makes a store and starts its sweeper and its compactor, unless that is left to Begin.
func Open(o Options) (*Store, error) {
	o.dice = o.Seed[0]
	if err := o.complete(); err != nil {
		return nil, err
	}
	s, err := open(o)
	if err != nil {
		return nil, err
	}
	if !o.Later {
		s.Begin()
	}
	return s, nil
}

// Begin starts the sweeper and the compactor of a store that was opened with Options.Later. Until then it can be told what it must know before anybody uses it: one that
// comes with data has work for them at once.
func (s *Store) Begin() {
	s.followActive() // the engine may have counted memory of its own since Open
	s.start("sweeper", s.sweep)
	s.start("compactor", s.compactLoop)
	if s.tier != nil {
		s.tier.begin()
	}
}

// open makes the store, without workers.
func open(o Options) (*Store, error) {
	if o.File != "" {
		return openWarm(o)
	}
	mem, err := arena.New(o.reserve(0))
	if err != nil {
		return nil, fmt.Errorf("core: no memory for the store: %w", err)
	}
	s, err := assemble(o, mem)
	if err != nil {
		mem.Close()
	}
	return s, err
}

// assemble is a store over an arena, which an error leaves to the caller.
func assemble(o Options, mem *arena.Arena) (*Store, error) {
	s := &Store{mem: mem, seed: o.Seed, now: o.Now, spawn: o.Spawn, stop: make(chan struct{}), compactNow: make(chan struct{}, 1)}
	s.gate.init()
	s.types.structures = builtIn
	s.shards = make([]shard, o.Shards)
	s.holds.mark = make([]atomic.Bool, o.Shards)
	s.Follow(-1)
	s.shift = uint8(64)
	for n := o.Shards; n > 1; n /= 2 {
		s.shift--
	}
	if o.Slots {
		s.slots = uint64(SlotCount/o.Shards - 1)
	}
	s.sizes.shards.Store(int64(len(s.shards)) * int64(unsafe.Sizeof(shard{})))
	s.databases, s.container = o.Databases, o.Container
	s.initCatalog(spaces(o.Databases))
	s.clock.Store(s.now())
	if err := s.evictor.init(s, o); err != nil {
		return nil, err
	}
	s.crowding.wake = make(chan struct{}, 1)
	s.followActive()
	s.sweeper.init(s.now())
	s.heldFrom.Store(math.MaxInt64)
	s.active.Store(!o.NoActiveSweep)
	s.sizes.startup = s.used()
	return s, nil
}

// complete fills in defaults and says what cannot be.
func (o *Options) complete() error {
	if o.Shards == 0 {
		o.Shards = 64
		for o.Shards < 64*runtime.GOMAXPROCS(0) {
			o.Shards *= 2
		}
		if o.Slots {
			o.Shards = min(max(o.Shards, slotShards), SlotCount/2)
		}
	}
	if o.Shards&(o.Shards-1) != 0 || o.Shards < 1 || o.Shards > 1<<16 {
		return fmt.Errorf("core: %d shards: want a power of two up to 65536", o.Shards)
	}
	if o.Slots && (o.Shards < slotShards || o.Shards >= SlotCount) {
		return fmt.Errorf("core: %d shards with slots: want %d to %d", o.Shards, slotShards, SlotCount/2)
	}
	switch {
	case o.Slots && o.Databases == 0:
		o.Databases = 1
	case o.Databases == 0:
		o.Databases = 16
	}
	if o.Databases < 0 || o.Slots && o.Databases > MostSlotted {
		return fmt.Errorf("core: %d databases", o.Databases)
	}
	if o.Now == nil {
		o.Now = func() int64 { return time.Now().UnixMilli() }
	}
	if o.Seed == [2]uint64{} {
		o.Seed = [2]uint64{rand.Uint64(), rand.Uint64()}
	}
	if o.Spawn == nil {
		o.Spawn = spawn
	}
	return nil
}

// spawn is the Spawn of stores that were given none. A panic ends the goroutine, not the process, and is told on stderr.
func spawn(name string, f func()) {
	go func() {
		defer func() {
			if r := recover(); r != nil {
				fmt.Fprintf(os.Stderr, "core: panic in %s: %v\n%s", name, r, debug.Stack())
			}
		}()
		f()
	}()
}

// start runs f as a background worker of the store; Close waits for it.
func (s *Store) start(name string, f func()) {
	s.running.Add(1)
	s.spawn(name, func() {
		defer s.running.Done()
		f()
	})
}

// Close ends the background workers and gives the memory back. Nobody may use the store or anything of it afterwards. Where a command still runs (one
// that outlived the server's end), the memory stays mapped below it: the process is about to end, and will give it back.
func (s *Store) Close() {
	s.closing.Do(func() {
		close(s.stop)
		if s.tier != nil && !s.tier.awaitStop() || !s.quiet() {
			return
		}
		if s.tier != nil {
			if err := s.tier.log.Close(); err != nil {
				s.tier.report(err)
			}
		}
		s.mem.Close()
		if s.file != nil {
			_ = s.file.f.Truncate(0) // nobody will read it: its memory or disk is free again
			s.file.close()
		}
	})
}

// quiet waits for the end of the workers and takes the store for good, so that nobody enters it any more; false: somebody is in it for longer than
// quietWait, and workers may wait for what he has locked.
func (s *Store) quiet() bool {
	ended := make(chan struct{})
	s.spawn("end of workers", func() {
		s.running.Wait()
		close(ended)
	})
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	last := time.Now() // that nobody was in it
	for over := false; ; {
		if s.gate.TryLock() {
			if over {
				return true
			}
			s.gate.Unlock() // the workers enter too
			last = time.Now()
		} else if time.Since(last) > quietWait {
			return false
		}
		if over {
			<-tick.C
			continue
		}
		select {
		case <-ended:
			over = true
		case <-tick.C:
		}
	}
}

// Databases and Shards are how many there are.
func (s *Store) Databases() int { return s.databases }
func (s *Store) Shards() int    { return len(s.shards) }

// Len is the number of items of a database, expired ones that were not yet removed included. It takes no lock.
func (s *Store) Len(db int) int {
	return s.total(db, false)
}

// total sums up the items of a database, or those that expire, without what is aside. There may be 16,384 places, and an idle node asks now and then.
func (s *Store) total(db int, expiring bool) int {
	if !s.uses(db) {
		return 0
	}
	n, aside, d := int64(0), s.aside.Load(), s.dbs[db].Load()
	for i := range d.pages {
		p := d.pages[i].Load()
		if p == s.blankPage {
			continue
		}
		for j := range p.counts {
			c := p.counts[j].items.Load()
			if expiring && c != 0 {
				c = p.counts[j].expiring.Load()
			}
			if c != 0 && (aside == nil || !aside.Has(i*pagePlaces+j)) {
				n += c
			}
		}
	}
	return int(n)
}

// Items is Len of all databases together.
func (s *Store) Items() (n int) {
	for db := range s.databases {
		n += s.Len(db)
	}
	return n
}

// items are those of all databases, of those beside too.
func (s *Store) items() (n int) {
	for db := range s.dbs {
		n += s.Len(db)
	}
	return n
}

// Expiring is how many items of a database have an expiry. It takes no lock.
func (s *Store) Expiring(db int) int {
	return s.total(db, true)
}

// NextCAS gives a version that this store never gave before, ascending from 1.
func (s *Store) NextCAS() uint64 { return s.version.Add(1) }

// SeenCAS tells of a version that another store gave: NextCAS gives only higher ones from now on.
func (s *Store) SeenCAS(cas uint64) {
	for now := s.version.Load(); now < cas && !s.version.CompareAndSwap(now, cas); now = s.version.Load() {
	}
}
