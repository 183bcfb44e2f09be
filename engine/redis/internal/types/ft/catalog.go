// The catalog of indexes, and the family's state.

package ft

import (
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
)

// state is what the family keeps for one engine.
type state struct {
	server  *command.Server
	memory  *index.Memory
	catalog atomic.Pointer[catalog] // replaced only while the store is held exclusively
	cursors cursors

	timeout, onTimeout, dialect, scorer, maxResults, maxExpansions, minPrefix *config.Value

	mu      sync.Mutex           // guards dropped, and the start of workers against Close; a leaf
	dropped map[string]time.Time // in a cluster: when indexes and aliases were dropped lately
	stop    chan struct{}
	workers sync.WaitGroup
}

func start(server *command.Server) (command.State, error) {
	setting := server.Settings.Value
	s := &state{server: server, stop: make(chan struct{}), dropped: map[string]time.Time{},
		memory:  &index.Memory{Capacity: server.Store.Capacity(), Count: server.CountIndexMemory},
		timeout: setting("search-timeout"), onTimeout: setting("search-on-timeout"),
		dialect: setting("search-default-dialect"), scorer: setting("search-default-scorer"),
		maxResults: setting("search-max-search-results"), maxExpansions: setting("search-max-prefix-expansions"),
		minPrefix: setting("search-min-prefix")}
	s.catalog.Store(&catalog{entries: map[string]*entry{}, aliases: map[string]string{}})
	server.Quotas.AddSource(s.bytesOf)
	return s, nil
}

// Close ends the background work. The indexes stay, because the memory file is written afterwards.
func (s *state) Close() {
	s.mu.Lock()
	close(s.stop)
	s.mu.Unlock()
	s.workers.Wait()
	s.cursors.drop(nil)
}

// spawn starts a worker that Close waits for, unless the state is closed.
func (s *state) spawn(name string, work func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if isClosed(s.stop) {
		return
	}
	s.workers.Add(1)
	engine.Go(name, s.server.Log, func() {
		defer s.workers.Done()
		work()
	})
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// sleep reports whether the time has passed before the state or the channel was closed.
func (s *state) sleep(d time.Duration, interrupt <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-interrupt:
	case <-s.stop:
	}
	return false
}

// entry is one index with one definition. It is immutable once it is in the catalog.
type entry struct {
	*schema
	index   *index.Index
	usage   *usage        // is passed on to the entry that replaces this one
	scan    *scan         // of the keys that existed before
	retired chan struct{} // closed when the entry leaves the catalog
}

// usage holds the statistics of an index.
type usage struct {
	queries  atomic.Int64
	dialects atomic.Uint32 // a bit for each that was used
	lastUsed atomic.Int64  // Unix ms; only of a temporary index
	indexing atomic.Int64  // ns

	mu       sync.Mutex // guards failures; a leaf
	failures map[string]failure
}

// failure counts the keys that could not be indexed because of one field, or under "" for any reason.
type failure struct {
	Count       int64
	Key, Reason string // of the last one
}

// fingerprint identifies a definition across nodes.
func fingerprint(words []string) uint64 {
	h := fnv.New64a()
	h.Write(appendStrings(nil, words))
	return h.Sum64()
}

// catalog is immutable.
type catalog struct {
	entries map[string]*entry
	aliases map[string]string // to the name of an index

	list     []*entry // sorted by name
	prefixes []string // of all indexes, sorted, without those that start with another
}

// find returns the index of a name or alias, or nil.
func (c *catalog) find(name string) *entry {
	if e := c.entries[name]; e != nil {
		return e
	}
	if target, ok := c.aliases[name]; ok {
		return c.entries[target]
	}
	return nil
}

func (c *catalog) aliasesOf(e *entry) (names []string) {
	for alias, target := range c.aliases {
		if target == e.def.Name {
			names = append(names, alias)
		}
	}
	slices.Sort(names)
	return names
}

// covers reports whether a key has the prefix of any index.
func (c *catalog) covers(key []byte) bool {
	low, high := 0, len(c.prefixes)
	for low < high {
		middle := (low + high) / 2
		prefix := c.prefixes[middle]
		switch start := key[:min(len(key), len(prefix))]; {
		case string(start) == prefix:
			return true
		case string(start) < prefix:
			high = middle
		default:
			low = middle + 1
		}
	}
	return false
}

// edit replaces the catalog by a modified copy, and frees what has left it. The store is held exclusively.
func (s *state) edit(modify func(*catalog)) {
	old := s.catalog.Load()
	next := &catalog{entries: maps.Clone(old.entries), aliases: maps.Clone(old.aliases)}
	modify(next)
	maps.DeleteFunc(next.aliases, func(_, target string) bool { return next.entries[target] == nil })
	var prefixes []string
	for _, name := range slices.Sorted(maps.Keys(next.entries)) {
		next.list = append(next.list, next.entries[name])
		prefixes = append(prefixes, next.entries[name].def.Prefixes...)
	}
	slices.Sort(prefixes)
	for _, prefix := range prefixes {
		if n := len(next.prefixes); n == 0 || !strings.HasPrefix(prefix, next.prefixes[n-1]) {
			next.prefixes = append(next.prefixes, prefix)
		}
	}
	s.catalog.Store(next)
	for name, e := range old.entries {
		successor := next.entries[name]
		if successor != e {
			close(e.retired)
		}
		if successor == nil || successor.index != e.index {
			e.index.Close()
			s.server.Quotas.Recount()
			s.spawn("freeing an index", e.index.Free)
			s.cursors.drop(e.usage)
		}
	}
	for name, e := range next.entries {
		if old.entries[name] != e {
			s.activate(e)
		}
	}
}

// change is edit for a caller that may add the first index or drop the last. Without indexes, writes pay nothing.
func (s *state) change(tx *core.Tx, modify func(*catalog)) {
	tx.EndChanges()
	had := len(s.catalog.Load().entries) > 0
	s.edit(modify)
	switch has := len(s.catalog.Load().entries) > 0; {
	case has && !had:
		tx.AddObserver(s, core.FromNow)
	case had && !has:
		tx.RemoveObserver(s)
	case has:
		tx.RefreshObservers()
	}
}

// newEntry returns an empty index that is not in the catalog yet.
func (s *state) newEntry(sch *schema, mode scanMode) (*entry, error) {
	x, err := index.New(sch.def, s.memory)
	if err != nil {
		return nil, err
	}
	return &entry{schema: sch, index: x, usage: &usage{}, scan: newScan(mode), retired: make(chan struct{})}, nil
}

// activate starts the background work of an entry that has entered the catalog.
func (s *state) activate(e *entry) {
	s.startScan(e)
	if e.def.Temporary > 0 {
		e.touch()
		s.spawn("expiry of a temporary index", func() { s.expire(e) })
	}
}

func (e *entry) touch() {
	if e.def.Temporary > 0 {
		e.usage.lastUsed.Store(time.Now().UnixMilli())
	}
}

// timeLeft is how long a temporary index remains if it is not used.
func (e *entry) timeLeft() time.Duration {
	return time.Until(time.UnixMilli(e.usage.lastUsed.Load() + 1000*e.def.Temporary))
}

// expire drops a temporary index with its documents once it is idle. A replica does not see the queries on its
// primary, so there the idle time starts with the promotion.
func (s *state) expire(e *entry) {
	for wasReplica := s.server.Engine.IsReplica(); s.sleep(time.Second, e.retired); {
		isReplica := s.server.Engine.IsReplica()
		if isReplica || wasReplica {
			e.touch()
		}
		if wasReplica = isReplica; e.timeLeft() > 0 {
			continue
		}
		if _, err := s.server.Engine.Call("", nil, command.Words("FT._DROPINDEXIFX", e.def.Name, ifIdle)); err != nil {
			s.server.Log.Debug("A temporary index cannot be dropped now", "index", e.def.Name, "error", err)
			wasReplica = true // a node without a primary or a lease refuses too, and its clients may be elsewhere
		}
	}
}

// dropAll drops every index. The store is held exclusively.
func dropAll(server *command.Server, tx *core.Tx) {
	command.StateOf[*state](server).change(tx, func(c *catalog) { clear(c.entries) })
}

// flushed drops the indexes along with their database, as Redis does.
func flushed(server *command.Server, tx *core.Tx, db int) {
	if db > 0 {
		return
	}
	s := command.StateOf[*state](server)
	for _, e := range s.catalog.Load().list {
		s.noteRemoved(tx, e)
	}
	dropAll(server, tx)
}
