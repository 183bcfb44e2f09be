// Tests of the seconds of a clock's ticks.
package evict

import (
	"sync/atomic"
	"testing"

	"github.com/cachesrv/cachesrv/core/racing"
)

// What is remembered of any tick is its second, or near to it if it is long ago; compared with a list of all.
func TestHistoryKnowsTheSecond(t *testing.T) {
	for _, speed := range []uint32{5, 0} { // ticks a second besides those of the marks
		var h history
		var clock atomic.Uint32
		clock.Store(1<<32 - 500) // it comes round in between
		var real []uint32        // by tick, from the first on
		first := clock.Load()
		h.begin(first, 1_800_000_000_000)
		for second := uint32(1_800_000_000); len(real) < 20_000; second++ {
			h.follow(&clock, int64(second)*1000+999, 0)
			clock.Add(speed)
			for uint32(len(real)) <= clock.Load()-first {
				real = append(real, second)
			}
		}
		now := real[len(real)-1]
		for i, second := range real {
			got := h.at(first + uint32(i))
			age := now - second
			tolerated := uint32(0)
			if age > historyExact {
				tolerated = age/(historyPart-2) + 1
			}
			if off := int32(got - second); uint32(max(off, -off)) > tolerated {
				t.Fatalf("%d ticks a second: tick %d of second %d, %d ago: %d", speed, i, second, age, got)
			}
		}
		if cap(h.marks) != historyMax {
			t.Errorf("room for %d marks, %d are counted", cap(h.marks), historyMax)
		}
	}
}

// A time before the history began has a tick too, which is as exact as the time is near.
func TestHistoryOfWhatWasBefore(t *testing.T) {
	var h history
	const now = 1_800_000_000_000
	h.begin(0, now)
	for ago := int64(0); ago < 190*86400; ago += 1 + ago/50 {
		if got := h.idle(h.tickOf(ago, now), now); got < ago || got > ago+ago/32+1 {
			t.Fatalf("%d s ago are told as %d", ago, got)
		}
	}
}

// A clock that nothing else moves is not used up by the seconds of three months.
func TestHistorySparesAQuietClock(t *testing.T) {
	racing.Alone(t)
	var h history
	var clock atomic.Uint32
	h.begin(0, 1_800_000_000_000)
	for second := int64(0); second < 90*86400; second++ {
		h.follow(&clock, (1_800_000_000+second)*1000, 0)
	}
	if n := clock.Load(); n >= 1<<20 {
		t.Errorf("%d ticks", n)
	}
}

// Every policy knows how long an item was not used; one that comes after another as well, and it knows items that it has met itself from those that it has not.
func TestEveryPolicyKnowsIdleTimes(t *testing.T) {
	for _, name := range Names() {
		for _, next := range Names() {
			p, clock := policy(t, name, Options{})
			p.Resize(1000)
			exact := func(p Policy) int64 { // an LFU policy keeps whole minutes
				if p.Kind() == LFU {
					return 60
				}
				return 0
			}
			check := func(p Policy, what string, access uint32, want, off int64) {
				t.Helper()
				if got := Since(p, access); got < want-off || got > want+off {
					t.Errorf("%s, then %s: %s was used %d s ago and not %d", name, next, what, got, want)
				}
			}
			old := p.Insert(1, 10, 0)
			clock.ms += 3_600_000
			young := p.Insert(2, 10, 0)
			clock.ms += 10_000
			check(p, "the old item", old, 3610, exact(p))
			check(p, "the young item", young, 10, exact(p))
			q, err := New(next, Options{NowMs: clock.now, Seed: 1})
			if err != nil {
				t.Fatal(err)
			}
			same := Follow(q, p)
			q.Resize(1000)
			clock.ms += 2_000
			fresh := q.Insert(3, 10, 0)
			clock.ms += 5_000
			if !same {
				old, young, fresh = Carry(p, q, 7, old), Carry(p, q, 7, young), Carry(p, q, 7, fresh)
			}
			off := max(exact(p), exact(q)) + exact(p)
			check(q, "the old item", old, 3617, off+3617/historyPart+1)
			check(q, "the young item", young, 17, off)
			check(q, "a new item", fresh, 5, exact(q))
		}
	}
}

// The time since an item was put or moved, as memcached shows it, also after a restart.
func TestSegmentedKnowsIdleTimes(t *testing.T) {
	p, clock := segments(t, 100, DefaultSegments)
	old := put(p, 0)
	clock.ms += 10_000
	young := put(p, 0)
	clock.ms += 5_000
	idle := func(p Policy, c Candidate, want int64) {
		t.Helper()
		if got, ok := p.Idle(c.Access); !ok || got != want {
			t.Fatalf("idle for %d s (%v), want %d", got, ok, want)
		}
	}
	idle(p, old, 15)
	idle(p, young, 5)
	old.Access = p.Hit(1, old.Access)
	idle(p, old, 15) // the first read moves nothing
	for range 30 {
		put(p, 0)
	}
	old.Access = p.Hit(1, old.Access) // from COLD to WARM
	idle(p, old, 0)
	clock.ms += 3_000
	idle(p, old, 3)
	old.Access = p.Hit(1, old.Access) // to the head of WARM, though nothing was inserted in this second
	idle(p, old, 0)

	q := reborn(t, p, 100).(*segmented)
	q.now = clock.now
	idle(q, young, 8)
}
