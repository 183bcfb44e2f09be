// Hot key tracking: the execution time and the traffic of commands, summed by key while HOTKEYS has a session.
//
// The always-on sampling in package insight counts uses and lets them fade, so it cannot provide these sums.

package redis

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// hotKeys holds the current or last session. Requests use it only while AlertHotKeys is set.
type hotKeys struct {
	mu      sync.Mutex // guards session and its fields; a leaf, which may be taken with shards locked
	session *hotKeySession
}

func (h *hotKeys) running() bool { return h.session != nil && !h.session.stopped }

type hotKeySession struct {
	count  int           // keys to report
	sample int64         // one in this many commands is attributed to its keys
	limit  time.Duration // zero: until it is stopped
	slots  *core.Slots   // nil: all

	stopped              bool
	startedAt            int64         // Unix ms
	start, end           time.Duration // on Engine.clock
	cpuAtStart, cpuAtEnd cpuFigures

	all, selected, sampled commandCost
	keyBytes               int64    // traffic that was attributed to keys
	byTime, byBytes        *topKeys // nil if the metric was not requested
}

type commandCost struct {
	time  time.Duration
	bytes int64
}

func (c *commandCost) add(more commandCost) { c.time, c.bytes = c.time+more.time, c.bytes+more.bytes }

// lockHotKeys locks the state, and stops a session whose duration has passed.
func (e *Engine) lockHotKeys() *hotKeys {
	h := &e.hotKeys
	h.mu.Lock()
	if s := h.session; h.running() && s.limit > 0 && e.clock() >= s.start+s.limit {
		e.stopHotKeys(s.start + s.limit)
	}
	return h
}

// stopHotKeys ends the running session. The state is locked.
func (e *Engine) stopHotKeys(at time.Duration) {
	s := e.hotKeys.session
	s.stopped, s.end, s.cpuAtEnd = true, at, readCPU()
	e.alert.And(^command.AlertHotKeys)
}

// trackHotKeys divides the cost of a command among its keys. The commands of a transaction count instead of EXEC,
// whereas a script counts as a whole, for the keys that it declares.
func (e *Engine) trackHotKeys(cmd *command.Row, args [][]byte, took time.Duration, reply int) {
	if e.alert.Load()&command.AlertHotKeys == 0 || cmd.Flags&command.NoHotKeys != 0 {
		return
	}
	cost, keys := commandCost{took, int64(wireBytes(args...) + reply)}, int64(0)
	for walk := cmd.WalkKeys(args); walk.Next(); {
		keys++
	}
	h := e.lockHotKeys()
	defer h.mu.Unlock()
	if !h.running() {
		return
	}
	s := h.session
	if s.all.add(cost); keys == 0 || s.slots != nil && !s.slots.Has(firstSlot(cmd, args)) {
		return
	}
	if s.selected.add(cost); rand.Int64N(s.sample) != 0 {
		return
	}
	s.sampled.add(cost)
	for walk := cmd.WalkKeys(args); walk.Next(); {
		s.byTime.add(args[walk.Arg], int64(took)/keys)
		s.byBytes.add(args[walk.Arg], cost.bytes/keys)
		s.keyBytes += cost.bytes / keys
	}
}

const (
	topKeysKept = 1024 // a table grows to twice as many, and is then pruned
	topKeyBytes = 1024 // longer names are truncated
)

// topKeys finds the keys with the largest sums in bounded memory, by the Space-Saving algorithm with batched eviction.
// A key's sum is exact if it was never evicted, and too low otherwise.
type topKeys struct {
	keys    map[string]*keySum
	evicted int64 // the highest bound of an evicted key
}

type keySum struct {
	name   string
	sum    int64
	missed int64 // at most this much was evicted before the key was last inserted
}

func (k *keySum) bound() int64 { return k.sum + k.missed }

// add does nothing for a nil table.
func (t *topKeys) add(name []byte, n int64) {
	if t == nil {
		return
	}
	name = name[:min(len(name), topKeyBytes)]
	k := t.keys[string(name)]
	if k == nil {
		if t.keys == nil {
			t.keys = map[string]*keySum{}
		} else if len(t.keys) == 2*topKeysKept {
			t.prune()
		}
		k = &keySum{name: string(name), missed: t.evicted}
		t.keys[k.name] = k
	}
	k.sum += n
}

func (t *topKeys) prune() {
	lowest := slices.SortedFunc(maps.Values(t.keys), func(a, b *keySum) int { return cmp.Compare(a.bound(), b.bound()) })
	for _, k := range lowest[:len(lowest)-topKeysKept] {
		t.evicted = k.bound()
		delete(t.keys, k.name)
	}
}

// top returns up to n keys, the largest sum first.
func (t *topKeys) top(n int) []*keySum {
	keys := slices.SortedFunc(maps.Values(t.keys), func(a, b *keySum) int {
		return cmp.Or(cmp.Compare(b.sum, a.sum), cmp.Compare(a.name, b.name))
	})
	return keys[:min(n, len(keys))]
}
