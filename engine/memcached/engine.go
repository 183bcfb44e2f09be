// Engine: the memcached personality of one process.

package memcached

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/insight"
	"github.com/cachesrv/cachesrv/engine/internal/budget"
	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/internal/quota"
)

// Version is the memcached whose behaviour this is, as version and stats give it.
const Version = config.MemcachedVersion

// Engine makes the sessions and holds what they share.
type Engine struct {
	engine.Defaults // there is nothing on the disk

	store    *core.Store
	working  budget.Budget
	conf     *config.Settings
	set      rules
	log      hclog.Logger
	commands *table
	started  time.Time

	verbose     atomic.Int32 // 0 to 3: from 2 on every command goes to the log
	trackOn     atomic.Bool  // stats sizes
	prefixes    prefixes     // stats detail
	flusher     flusher
	invalidator invalidator
	watch       watchers
	cluster     cluster
	auth        *auth
	listeners   []listener // that speak a protocol of their own
	insight     *insight.Insight
	quotas      quota.Manager
	replicas    replicas
	replica     atomic.Pointer[replica] // the last one, which may have ended; nil: the server has never followed another
	group       membership
	conditions  condition.Set          // without the status in the group: see allConditions
	turning     sync.Mutex             // one order to follow another server at a time
	next        atomic.Pointer[string] // whom the latest order has it follow, until it does; nil: nobody
	binary      *binaryTable
	udp         udpTally
	removals    removals
	expired     expiredKeys
	tempTTL     atomic.Int64             // the last temporary-ttl that was not negative, which the original shows when there is none
	warnLRU     sync.Once                // that the queues are tuned and there are none
	lost        segmentTally             // what the store removed
	evictedIdle [classLimit]atomic.Int64 // seconds since the last victim was used

	server atomic.Pointer[engine.Server]       // nil until Attach
	certs  atomic.Pointer[engine.Certificates] // nil without TLS

	// calls has one entry per worker, found by Worker.Serial. The slice is replaced, never changed, under workers.
	calls   atomic.Pointer[[]*call]
	workers sync.Mutex
}

// New makes the engine over a store.
func New(store *core.Store, conf *config.Settings, log hclog.Logger) (*Engine, error) {
	e := &Engine{store: store, conf: conf, set: newRules(conf), log: log, commands: newTable(families), started: time.Now()}
	e.working.Init(store.MaxMemory)
	var err error
	if e.auth, err = newAuth(conf); err != nil {
		return nil, err
	}
	e.listeners = newListeners(conf)
	conf.OnReload(e.reloadUsers)
	e.followTuning()
	e.followLimit()
	e.binary = newBinaryTable(binaryOps(), e.commands)
	e.calls.Store(new([]*call))
	e.trackOn.Store(e.set.trackSizes)
	e.prefixes.delimiter = e.set.delimiter
	e.prefixes.on.Store(e.set.detail)
	e.flusher.e = e
	e.invalidator.init(e)
	e.watch.init(int(conf.Int("watcher-buffer")), log)
	store.SetListener(e)
	e.insight = insight.New(store, e.lookups)
	e.verbose.Store(int32(conf.Int("verbosity")))
	conf.OnChange("verbosity", func(string) { e.verbose.Store(int32(conf.Int("verbosity"))) })
	e.followCluster()
	e.replicas.init(e)
	if err := e.group.init(e); err != nil {
		return nil, err
	}
	e.watchConditions()
	e.recall(store.Warm().Memo)
	e.quotas.Start(store, conf, log)
	return e, nil
}

// Name implements engine.Engine.
func (e *Engine) Name() string { return "memcached" }

// Attach tells the engine which server runs it. Call it before the server listens.
func (e *Engine) Attach(s *engine.Server) {
	e.server.Store(s)
	s.SetWorkingMemory(&e.working)
	all := engine.Limits{
		QueryMax: e.conf.Int("item-size-max") + 1<<20, // an item and its line
		PauseAt:  1 << 20,                             // as the original: no reading while replies wait
	}
	before := all
	before.OutHard = 1 << 10 // before the first valid command replies are all errors
	s.SetLimits(engine.ForAll(all), before)
	if e.group.on {
		s.SetGate(&e.group)
	}
	e.insight.Start(e.log)
}

// dropped has the server return the memory of discarded buffers to the system.
func (e *Engine) dropped(bytes int64) {
	if s := e.server.Load(); s != nil {
		s.Dropped(bytes)
	}
}

// HasPassword tells whether there is a file of users: then protected mode lets other machines in.
func (e *Engine) HasPassword() bool { return e.auth.required }

// MustAuthenticate is the same: what has to be shown has to be shown first.
func (e *Engine) MustAuthenticate() bool { return e.auth.required }

// SetCertificates gives the engine the certificates of TLS. Without it there is no TLS.
func (e *Engine) SetCertificates(certs engine.Certificates) { e.certs.Store(&certs) }

// Close ends what follows this server or another one, a timed flush that is still pending, the log of events, and the look at the keys.
func (e *Engine) Close() {
	e.insight.Close()
	e.invalidator.worker.Close()
	e.quotas.Close()
	e.group.end()
	e.replica.Load().close()
	e.replicas.close()
	e.flusher.close()
	e.watch.shut()
}

// Open implements engine.Engine.
func (e *Engine) Open(c *engine.Conn) engine.Session {
	if e.watch.wants(watchConn) {
		e.watchedConn(c, true)
	}
	return e.newSession(&session{e: e, c: c})
}

// Refusal implements engine.Engine.
func (e *Engine) Refusal(reason engine.Refusal) []byte {
	switch reason {
	case engine.TooManyClients:
		return []byte(refusalTooMany)
	case engine.ProtectedMode:
		return []byte(refusalProtected)
	}
	return nil
}

// callOf returns the call of a worker. Two workers never have the same Serial.
func (e *Engine) callOf(w *engine.Worker) *call {
	if calls := *e.calls.Load(); w.Serial < len(calls) && calls[w.Serial] != nil {
		return calls[w.Serial]
	}
	return e.newCall(w.Serial)
}

func (e *Engine) newCall(serial int) *call {
	e.workers.Lock()
	defer e.workers.Unlock()
	old := *e.calls.Load()
	calls := make([]*call, max(len(old), serial+1))
	copy(calls, old)
	if calls[serial] == nil {
		calls[serial] = &call{e: e, tally: &tally{}}
	}
	e.calls.Store(&calls)
	return calls[serial]
}

// lookups are the hits and misses of all that reads.
func (e *Engine) lookups() (hits, misses int64) {
	return int64(e.sum(getHits) + e.sum(touchHits)), int64(e.sum(getMisses) + e.sum(touchMisses))
}

// sum adds a counter up over all workers.
func (e *Engine) sum(c counter) (n uint64) {
	for _, x := range *e.calls.Load() {
		if x != nil {
			n += x.tally.sums[c].Load()
		}
	}
	return n
}
