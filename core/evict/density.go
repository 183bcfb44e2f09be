// The density policy: the adaptive policy's estimate of hits, divided by the memory that an item occupies.
package evict

import "math"

const (
	// Most cached items are small and worth keeping, so it takes a larger sample to find the few that are not. With mixed
	// sizes, 16, 32 and 64 candidates avoid about 27, 34 and 38 % of the adaptive policy's misses (sim.BenchmarkSizes).
	densitySample = 64

	// slotBytes is an item's share of the store's hash table, which Candidate.Size does not include.
	slotBytes = 13
)

// density evicts the candidate with the lowest hit density: expected hits per byte and unit of time (Beckmann, Chen and
// Cidon, "LHD", NSDI 2018). Access words, ghost entries and statistics are those of the adaptive policy, so a store can
// switch between the two without losing what it has learned.
type density struct{ *adaptive }

func newDensity(b base, o Options) Policy {
	b.sampled(densitySample)
	return density{newAdaptive(b, o).(*adaptive)}
}

// Pick breaks ties by age. Before there are statistics, the rate of hits is taken to be the inverse of the age.
func (p density) Pick(cands []Candidate) int {
	l := p.memory.Load().learner
	now := p.clock.Load()
	best, bestDensity, bestAge := -1, float32(0), uint32(0)
	for i := range cands {
		c := &cands[i]
		if !p.allowed(c) {
			continue
		}
		a := age(now, c.Access)
		rate := 1 / float32(a+1)
		if l != nil {
			rate = math.Float32frombits(l.rank(c.Access&levelMask, a))
		}
		d := rate / (float32(c.Size) + slotBytes)
		if best < 0 || d < bestDensity || d == bestDensity && a > bestAge {
			best, bestDensity, bestAge = i, d, a
		}
	}
	return best
}
