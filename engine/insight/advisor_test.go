package insight

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/racing"
)

// traffic is a cache as applications use it: what is missed is stored. Popular keys are a power of chance, a part of the look-ups goes round in a loop.
func (r *rig) traffic(lookups int, each func()) (ratio float64) {
	random := rand.New(rand.NewPCG(9, 9))
	hits := 0
	for i := range lookups {
		name := fmt.Sprintf("k:%d", int(40_000*math.Pow(random.Float64(), 3)))
		if r.get(0, name) {
			hits++
		} else {
			r.put(0, name, 60+len(name)*7%90)
		}
		if i%2_000 == 1_999 {
			r.now.Add(1000)
			r.tx.Tick()
			if i < lookups/2 { // what fills the cache tells nothing of it
				hits = 0
			}
			each()
		}
	}
	return float64(hits) / float64(lookups-lookups/2)
}

// TestAdviceComesTrue: what the models of one store say of other memory and policies is what other stores then do.
func TestAdviceComesTrue(t *testing.T) {
	if racing.On {
		t.Skip("one goroutine, and much work")
	}
	const lookups, memory = 100_000, 1 << 20
	r := newRig(t, core.Options{MaxMemory: memory, Policy: "allkeys-lru"})
	a, seen := &r.in.advisor, 0
	r.traffic(lookups, func() {
		r.in.collect(r.in.collected.Add(time.Second))
		if seen += 2_000; seen <= lookups/2 { // as in the stores that it is compared with
			a.expected = 0
			for _, m := range a.models {
				m.missed = 0
			}
		}
	})
	if a.bits == 0 || len(a.models) != 12 {
		t.Fatalf("one key in %d, %d models", 1<<a.bits, len(a.models))
	}
	for _, m := range a.shown() {
		if m.Policy != "allkeys-lru" && m.Factor != 1 || m.Policy == "allkeys-lfu" { // which counts minutes, and here are seconds
			continue
		}
		other := newRig(t, core.Options{MaxMemory: m.memory, Policy: m.Policy})
		if got := other.traffic(lookups, func() {}); math.Abs(got-m.hits) > 0.04 {
			t.Errorf("%s with %v of the memory: %.3f was said, %.3f it is", m.Policy, m.Factor, m.hits, got)
		}
	}
}

func TestAdviceBeginsAnew(t *testing.T) {
	r := newRig(t, core.Options{MaxMemory: 1 << 20, Policy: "allkeys-lru"})
	if lines := r.in.Advise(); len(lines) != 1 {
		t.Errorf("of an empty store: %v", lines)
	}
	for i := range 2000 {
		r.put(0, fmt.Sprint(i), 50)
	}
	if lines := r.in.Advise(); len(lines) != 2 || !strings.HasPrefix(lines[1].Figures, "not enough lookups") {
		t.Errorf("%d lines: %v", len(lines), lines)
	}
	for i := range 3000 {
		r.get(0, fmt.Sprint(i))
	}
	r.in.collect(r.in.collected.Add(time.Second))
	if lines := r.in.Advise(); len(lines) != 14 || !strings.HasPrefix(lines[13].Figures, "half the memory: ") {
		t.Errorf("%d lines: %v", len(lines), lines)
	}
	began := r.in.advisor.since
	r.store.SetMaxMemory(2 << 20)
	r.in.Advise()
	if !r.in.advisor.since.After(began) {
		t.Error("models for another limit go on")
	}
	if err := r.store.SetPolicy("volatile-lru"); err != nil {
		t.Fatal(err)
	}
	for _, m := range func() []*model { r.in.Advise(); return r.in.advisor.models }() {
		if m.Policy[:9] != "volatile-" {
			t.Errorf("%s would evict what may not go", m.Policy)
		}
	}
}
