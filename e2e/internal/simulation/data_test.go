// Which process holds which write, and the account of every write that is missing at the end of a phase.

package simulation

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"
)

// holdings are guarded by the world's mu.
type holdings struct {
	destroyed   map[string]time.Time // by token: when a fault last destroyed a node's only copy of it
	overwritten map[string]erasure   // by token: when a running process last lost it
	replicated  map[string]bool      // tokens that two servers of a shard have held at once
	copies      []byte               // all files that were saved before a full sync
	excused     map[string]bool      // tokens whose loss the last check has accepted
	everLost    map[string]bool      // the same for all checks
	shared      map[sharedKey]string // the part of a value that replicated is up to date with

	// Since the system was last settled:
	lacking  map[*node]map[string]bool // the tokens that a fault took from a node, and that it has not got back
	affected map[*node]bool            // by any fault
}

type erasure struct {
	node *node
	at   time.Time
}

type sharedKey struct{ shard, key int }

func newHoldings() holdings {
	return holdings{destroyed: map[string]time.Time{}, overwritten: map[string]erasure{}, replicated: map[string]bool{}, excused: map[string]bool{},
		everLost: map[string]bool{}, shared: map[sharedKey]string{}, lacking: map[*node]map[string]bool{}, affected: map[*node]bool{}}
}

func (w *world) discard(data []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.copies = append(w.copies, data...)
}

// contents returns the value of each key, and then the tokens of the readable cold values. It returns nil while the
// store is held exclusively.
func (w *world) contents(p *process) []string {
	tx := p.store.NewTx()
	if !tx.TryEnter() {
		return nil
	}
	defer tx.Leave()
	data := make([]string, 2*len(w.keys))
	for i, name := range w.keys {
		key := p.store.Key([]byte(name))
		tx.Lock1(key)
		if it := tx.Find(0, key); it.Ok() {
			data[i] = string(it.Value())
		}
		if tx.Unlock(); w.tiered {
			key = p.store.Key([]byte(coldKey(name)))
			tx.Lock1(key)
			if it := tx.Peek(0, key); it.Ok() && (!it.Cold() || !p.unreadable.Load()) {
				data[len(w.keys)+i] = coldTokenOf(i)
			}
			tx.Unlock()
		}
	}
	return data
}

// sample returns the contents of a store, and records the tokens that it has lost or got back since the last sample.
func (w *world) sample(p *process) []string {
	data := w.contents(p)
	if all := strings.Join(data, ""); strings.IndexByte(all, foreignToken) >= 0 {
		w.violate(2, "%s has the data of another group: %s", p.node, all)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if data == nil {
		return p.data
	}
	for i, before := range p.data {
		if !strings.HasPrefix(data[i], before) {
			for _, token := range tokens(before) {
				if !strings.Contains(data[i], token) {
					w.overwritten[token] = erasure{p.node, time.Now()}
				}
			}
		}
	}
	if lacking := w.lacking[p.node]; len(lacking) > 0 && !p.doomed && !slices.Equal(data, p.data) {
		for _, token := range tokens(strings.Join(data, "")) {
			delete(lacking, token)
		}
	}
	p.data, p.sampled = data, time.Now()
	return data
}

// sampleAll samples every store, and records the tokens that have reached a replica.
func (w *world) sampleAll() {
	for shard := range w.shards {
		var samples [][]string
		for _, n := range w.servers(shard) {
			if p := n.live(); p != nil {
				if data := w.sample(p); data != nil && !p.isStopping() { // its final snapshot lacks what it receives now
					samples = append(samples, data)
				}
			}
		}
		for key := range 2 * len(w.keys) {
			longest := ""
			for i, a := range samples {
				for _, b := range samples[:i] {
					if common := commonTokens(a[key], b[key]); len(common) > len(longest) {
						longest = common
					}
				}
			}
			w.mu.Lock()
			for _, token := range tokens(longest[len(commonTokens(longest, w.shared[sharedKey{shard, key}])):]) {
				w.replicated[token] = true
			}
			w.shared[sharedKey{shard, key}] = longest
			w.mu.Unlock()
		}
	}
}

// commonTokens returns the tokens with which both values begin.
func commonTokens(a, b string) string {
	n := min(len(a), len(b))
	for n > 0 && a[:n] != b[:n] {
		n -= tokenSize
	}
	return a[:n]
}

// destroy records that a process is about to exit without saving its data. final is false if its log has every write
// that it has acknowledged.
func (w *world) destroy(p *process, final bool) {
	if p.node.arbiter || p.node.foreign {
		return
	}
	w.sampleAll()
	data := w.sample(p)
	w.mu.Lock()
	defer w.mu.Unlock()
	p.doomed = true
	w.take(p.node, data, final)
	for token, op := range w.writes { // a stuck script has kept the store from being sampled since these
		if op.process == p && !op.acknowledged.Before(p.sampled) {
			w.take(p.node, []string{token}, final)
		}
	}
}

// destroyCold records that the cold values of a process have become unreadable.
func (w *world) destroyCold(p *process) {
	w.sampleAll()
	before := w.sample(p)
	p.unreadable.Store(true)
	w.sample(p)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.take(p.node, before[len(w.keys):], true)
}

// take records that a fault takes tokens from a node. mu is held.
func (w *world) take(n *node, data []string, final bool) {
	if w.lacking[n] == nil {
		w.lacking[n] = map[string]bool{}
	}
	for _, token := range tokens(strings.Join(data, "")) {
		if w.lacking[n][token] = true; final {
			w.destroyed[token] = time.Now()
		}
	}
}

// owner returns the shard whose primary has a key, in a settled system; 0 if none has.
func (w *world) owner(key int) int {
	for shard := range w.shards {
		if p := w.primary(shard).live(); p != nil {
			if data := w.sample(p); data != nil && data[key] != "" {
				return shard
			}
		}
	}
	return 0
}

// checkData accounts for every write that the settled system lacks, although a client has seen it acknowledged or has
// read it in sync mode.
func (w *world) checkData(planned bool) {
	w.mu.Lock()
	writes := maps.Clone(w.read)
	maps.Copy(writes, w.writes)
	maps.Copy(writes, w.coldWrites)
	w.mu.Unlock()
	present := map[string]bool{}
	for shard := range w.shards {
		if p := w.primary(shard).live(); p != nil {
			data := w.sample(p)
			for _, token := range tokens(strings.Join(data, "")) {
				present[token] = true
			}
			w.await(2, 5*time.Second, func() string { return w.diverged(shard, data[shard]) })
		}
	}
	for _, token := range slices.Sorted(maps.Keys(writes)) {
		w.mu.Lock()
		invariant, wrong := 0, ""
		if !present[token] && !w.excused[token] {
			w.everLost[token] = true
			invariant, wrong = w.judge(token, planned)
		}
		w.excused[token] = !present[token]
		w.mu.Unlock()
		if wrong != "" {
			w.violate(invariant, "%s, which %s acknowledged, %s", token, writes[token].process.node, wrong)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.lacking)
	clear(w.affected)
}

// judge returns the invariant that the loss of a write violates, and how; "" if the manual allows it. mu is held.
func (w *world) judge(token string, planned bool) (invariant int, wrong string) {
	destroyed, wasDestroyed := w.destroyed[token]
	erased, wasErased := w.overwritten[token]
	lastCopyDestroyed := wasDestroyed && (!wasErased || !destroyed.Before(erased.at))
	saved := bytes.Contains(w.copies, []byte(token))
	lostHolders := 0
	for _, lacking := range w.lacking {
		if lacking[token] {
			lostHolders++
		}
	}
	switch {
	case planned:
		return 3, "is lost by planned operations"
	case w.replicated[token] && !w.forced && (len(w.affected) < 2 || !saved && lostHolders < 2 && lastCopyDestroyed):
		return 6, "had reached a replica, and is lost with one node"
	case w.sync && !w.forced && !lastCopyDestroyed:
		return 4, "is lost in sync mode although a copy survived"
	case !saved && !lastCopyDestroyed && wasErased:
		return 2, "was discarded by " + erased.node.name + " without a copy"
	case !saved && !lastCopyDestroyed:
		return 2, "was in a log, and is lost without a copy"
	}
	return 0, ""
}

// diverged names a replica that lacks a part of what its primary had.
func (w *world) diverged(shard int, value string) string {
	for _, n := range w.servers(shard) {
		if data := w.sample(n.live()); data == nil || !strings.HasPrefix(data[shard], value) {
			return n.name + " is ready but does not have its primary's data"
		}
	}
	return ""
}
