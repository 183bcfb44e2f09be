// The advisor: what the hit rate would be with other memory and other policies, by small models of the store that are fed with all accesses to a few keys.

package insight

import (
	"math"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/evict"
	"github.com/cachesrv/cachesrv/core/evict/sim"
)

// How many keys are followed: enough for a hit rate within about a point, few enough for 0.2 % of a processor. Keys are chosen by their hash (SHARDS, Waldspurger and
// others 2015), so a model with the same part of the memory behaves as the whole would.
const (
	followed     = 2048 // keys at most that the store holds
	mostAccesses = 4000 // a second: one takes up to 2 µs
	fewItems     = 1000 // below which there are no models

	memoryOf = 600.0 // seconds after which an access counts half
)

// advisor has a model for each memory and policy that is compared.
type advisor struct {
	bits   int // one key in 1<<bits is followed
	spared int // of them, because of how much the keys are used
	models []*model
	base   conditions
	since  time.Time
	clock  int64 // Unix ms: the time of the last access, which is the models' time

	flushes      int64
	hits, misses int64   // as the engine counts them, when they were last looked at
	found, all   float64 // look-ups of the whole store lately
	expected     float64 // of them, those to followed keys
}

// conditions are what models are made for; with others they begin anew.
type conditions struct {
	limit  int64
	policy string
}

// model is one answer in the making.
type model struct {
	Factor float64 // of the memory that there is
	Policy string
	cache  *sim.Cache
	missed float64
}

// rivals are the policies that the one in force is compared with: no others that may evict what it may not.
func rivals(policy string) []string {
	kin := []string{"allkeys-lru", "allkeys-lfu", "allkeys-adaptive", "allkeys-density"}
	if p, err := evict.New(policy, evict.Options{NowMs: func() int64 { return 0 }}); err == nil && p.Volatile() {
		kin = []string{"volatile-lru", "volatile-lfu", "volatile-adaptive", "volatile-density"}
	}
	if policy == "noeviction" {
		return kin
	}
	return append([]string{policy}, slices.DeleteFunc(kin, func(name string) bool { return name == policy })...)
}

// prepare makes the models that fit the store as it is. A small one is not worth any, and where nothing is evicted there is nothing to compare.
func (a *advisor) prepare(s *core.Store, items int64, now time.Time) {
	want := conditions{s.MaxMemory(), s.Policy()}
	if want.limit == 0 && a.models != nil {
		a.models = nil
		s.Follow(-1)
	}
	if items < fewItems || want.limit == 0 {
		return
	}
	bits := a.spared
	for kept := items; kept > followed; kept /= 2 {
		bits++
	}
	switch {
	case a.models == nil || want != a.base || bits < a.bits-2 || a.flushes != s.Flushes():
		a.begin(s, want, bits, now)
	case bits > a.bits:
		a.narrow(s, bits)
	}
}

func (a *advisor) begin(s *core.Store, want conditions, bits int, now time.Time) {
	*a = advisor{bits: bits, spared: a.spared, base: want, since: now, clock: a.clock, flushes: s.Flushes(), hits: a.hits, misses: a.misses, found: a.found, all: a.all}
	for _, f := range []float64{0.5, 1, 2} {
		for _, name := range rivals(want.policy) {
			cache, err := sim.NewCache(name, evict.Options{LFULogFactor: 10, LFUDecayMinutes: 1, NowMs: func() int64 { return a.clock }, Seed: 1})
			if err == nil {
				a.models = append(a.models, &model{Factor: f, Policy: name, cache: cache})
			}
		}
	}
	s.Follow(bits)
}

// narrow follows fewer keys, of those that were followed.
func (a *advisor) narrow(s *core.Store, bits int) {
	a.bits = bits
	for _, m := range a.models {
		m.cache.Keep(func(hash uint64) bool { return hash&(1<<bits-1) == 0 })
	}
	s.Follow(bits)
}

// learn takes the accesses of about a second, in the order of time, and the look-ups that the engine has counted so far.
func (a *advisor) learn(s *core.Store, accesses []core.Access, hits, misses int64, seconds float64) {
	if a.models == nil {
		a.hits, a.misses = hits, misses
		return
	}
	newHits, newMisses := hits-a.hits, misses-a.misses
	if newHits < 0 || newMisses < 0 { // the counters were reset
		newHits, newMisses = hits, misses
	}
	a.hits, a.misses = hits, misses
	fade := math.Exp2(-seconds / memoryOf)
	a.found = a.found*fade + float64(newHits)
	a.all = a.all*fade + float64(newHits+newMisses)
	a.expected = a.expected*fade + float64(newHits+newMisses)/float64(int64(1)<<a.bits)
	mem := s.Memory()
	for _, m := range a.models {
		m.missed *= fade
	}
	largest := a.models[len(a.models)-len(rivals(a.base.policy))]
	room := make([]int64, len(a.models))
	for i, m := range a.models {
		room[i] = m.room(mem, a.base.limit) >> a.bits
	}
	for i := range accesses {
		a.take(&accesses[i], largest, room)
	}
	for _, m := range a.models {
		m.cache.Expire(a.clock)
	}
	if len(accesses) > mostAccesses && a.spared < 8 {
		a.spared++
		a.narrow(s, a.bits+1)
	}
}

// take has all models see an access.
func (a *advisor) take(ac *core.Access, largest *model, room []int64) {
	a.clock = ac.At
	// What the store has, and the largest model has not, was there before the models were. Nobody knows whether the others would have it.
	unknown := ac.Kind == core.Hit && !largest.cache.Has(ac.Hash, ac.At)
	size := uint32(min(ac.Size, math.MaxUint32))
	for i, m := range a.models {
		switch ac.Kind {
		case core.Deleted:
			m.cache.Delete(ac.Hash)
			continue
		case core.Hit, core.Missed:
			if !unknown {
				if m.cache.Read(ac.Hash, ac.At) {
					continue
				}
				m.missed++
			}
			if ac.Kind == core.Missed {
				continue // the client will store it
			}
		}
		m.cache.Put(ac.Hash, size, ac.ExpireAt) // also for a client that would have missed, and stored the value again
		m.cache.Fit(room[i])
	}
}

// room is how many bytes of items the model's memory would hold: less than all of it, in the same proportion as now.
func (m *model) room(mem core.Memory, limit int64) int64 {
	data := mem.Items + mem.Tables + mem.Wheels
	fixed := mem.Used - data
	return int64((m.Factor*float64(limit) - float64(fixed)) * float64(mem.Items) / float64(max(data, 1)))
}

// ratio is the part of look-ups that would be hits. It goes by the misses: the hottest keys have none, and whether one of them is followed is chance.
func (a *advisor) ratio(m *model) float64 {
	return max(0, 1-m.missed/math.Max(a.expected, 1))
}
