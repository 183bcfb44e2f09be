// Manager: the quotas of one store, and their definitions.

package quota

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// Quota is a definition that is in force.
type Quota struct {
	config.Quota
	Configured bool // by the setting, not by a command

	index *index // passes to the next definition of the same prefix, like counters
	*counters
	queued atomic.Bool // it is in Manager.exceeded

	// level is the usage up to which an excess is evicted in steps, because it is older than the definition. It is at
	// least MaxMemory, or 0 if unknown.
	level atomic.Int64
}

type counters struct{ hits, misses, evicted, rejected atomic.Int64 }

// Manager has no quotas before Start.
type Manager struct {
	root        atomic.Pointer[trie] // nil without quotas
	anyExceeded atomic.Bool
	sources     atomic.Pointer[[]Source] // replaced under mu

	store *core.Store
	log   hclog.Logger

	configured []config.Quota // guarded by the store's exclusive lock
	generation atomic.Int64   // counts the reasons to scan the store

	mu       sync.Mutex     // guards what follows; the slices are replaced, not modified
	defined  []config.Quota // by commands
	list     []*Quota       // sorted by prefix
	exceeded []*Quota
	scanning bool
	closed   bool
	workers  sync.WaitGroup
}

// Start applies the setting, and follows its changes. The caller is outside of the store.
func (m *Manager) Start(store *core.Store, settings *config.Settings, log hclog.Logger) {
	m.store, m.log = store, log
	setting := settings.Value("quota")
	configure := func() {
		tx := store.NewTx()
		tx.Enter()
		defer tx.Leave()
		tx.Exclusive(func() {
			m.configured, _ = config.ParseQuotas(strings.Fields(setting.Text())) // the setting has validated it
			m.Define(tx, m.Defined())
		})
	}
	if setting.Text() != "" {
		configure()
	}
	settings.OnChange("quota", func(string) { // the caller may be in the store
		m.mu.Lock()
		defer m.mu.Unlock()
		m.spawn(configure)
	})
}

// spawn starts background work, unless the manager is closed. mu is held.
func (m *Manager) spawn(f func()) {
	if !m.closed {
		m.workers.Add(1)
		engine.Go("quotas", m.log, func() {
			defer m.workers.Done()
			f()
		})
	}
}

// Close ends the background work.
func (m *Manager) Close() {
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	m.workers.Wait()
}

// On reports whether there is any quota.
func (m *Manager) On() bool { return m.root.Load() != nil }

// Find returns the quota with the longest prefix of a key, or nil.
func (m *Manager) Find(name []byte) *Quota { return m.root.Load().find(name) }

// Looked counts a client's lookup of a key as a hit or a miss.
func (m *Manager) Looked(name []byte, hit bool) {
	if m.root.Load() != nil {
		m.count(name, hit)
	}
}

func (m *Manager) count(name []byte, hit bool) {
	switch q := m.Find(name); {
	case q == nil:
	case hit:
		q.hits.Add(1)
	default:
		q.misses.Add(1)
	}
}

// List returns the quotas in force, sorted by prefix. The caller must not modify the slice.
func (m *Manager) List() []*Quota {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.list
}

// Defined returns a copy of the last definitions given to Define.
func (m *Manager) Defined() []config.Quota {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.defined)
}

// Define replaces the definitions that do not come from the setting. They override configured ones with the same name
// or prefix. tx holds the store exclusively.
func (m *Manager) Define(tx *core.Tx, defined []config.Quota) {
	tx.EndChanges()
	old, wasOn := m.root.Load(), m.On()
	list := m.merge(defined)
	kept, scan := map[*index]bool{}, false
	for _, q := range list {
		parent := old.find([]byte(q.Prefix))
		if parent != nil && parent.Prefix == q.Prefix {
			q.index, q.counters = parent.index, parent.counters
			kept[q.index] = true
			continue
		}
		if parent != nil { // some of its keys change hands
			parent.index.clear()
		}
		q.index, q.counters, scan = &index{store: m.store}, &counters{}, true
	}
	var root *trie
	if len(list) > 0 {
		root = buildTrie(list)
	}
	for _, q := range m.List() {
		if !kept[q.index] {
			q.index.clear()
			scan = scan || root.find([]byte(q.Prefix)) != nil // a shorter prefix inherits its keys
		}
	}
	m.root.Store(root)
	m.takeExceeded()
	m.mu.Lock()
	m.defined, m.list = defined, list
	m.mu.Unlock()
	if wasOn {
		tx.RemoveObserver(observer{m})
	}
	if m.On() { // with its new prefixes
		tx.AddObserver(observer{m}, core.FromNow)
	}
	for _, q := range list {
		q.settle()
		m.noteExcess(q)
	}
	if scan {
		m.scan(tx)
	}
}

// merge returns the quotas that will be in force, sorted by prefix and without their state.
func (m *Manager) merge(defined []config.Quota) (list []*Quota) {
	names, prefixes := map[string]bool{}, map[string]bool{}
	for i, d := range slices.Concat(defined, m.configured) {
		if !names[d.Name] && !prefixes[d.Prefix] {
			names[d.Name], prefixes[d.Prefix] = true, true
			list = append(list, &Quota{Quota: d, Configured: i >= len(defined)})
		}
	}
	slices.SortFunc(list, func(a, b *Quota) int { return strings.Compare(a.Prefix, b.Prefix) })
	return list
}
