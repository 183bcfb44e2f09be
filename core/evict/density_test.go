// Tests of the density policy's ranking; package sim measures its hit ratio.
package evict

import "testing"

func TestDensityEvictsTheLargerOfEquallyUsedItems(t *testing.T) {
	for _, items := range []int{0, 1000} { // without and with statistics
		p, _ := policy(t, "volatile-density", Options{})
		p.Resize(items)
		access := p.Insert(1, 1, 1)
		cands := []Candidate{
			{Access: access, Size: 100, ExpireAt: 1},
			{Access: access, Size: 1 << 31},
			{Access: access, Size: 5000, ExpireAt: 1},
			{Access: access, Size: 0, ExpireAt: 1},
		}
		if got := p.Pick(cands); got != 2 {
			t.Errorf("%d items: picked %d, want the largest item with a TTL", items, got)
		}
	}
}

func TestDensityKeepsALargerItemThatIsHitMoreOften(t *testing.T) {
	p, _ := policy(t, "allkeys-density", Options{})
	p.Resize(1000)
	cands := []Candidate{{Access: word(0, levelMask), Size: 1000}, {Access: word(0, 0), Size: 100}}
	if got := p.Pick(cands); got != 1 {
		t.Errorf("picked %d, want the item that was used once", got)
	}
}

func TestSwitchBetweenAdaptiveAndDensityKeepsStatistics(t *testing.T) {
	first, _ := policy(t, "allkeys-adaptive", Options{})
	first.Resize(1000)
	second, _ := policy(t, "allkeys-density", Options{})
	third, _ := policy(t, "volatile-adaptive", Options{})
	if !Follow(second, first) || !Follow(third, second) {
		t.Fatal("the access words would be rewritten")
	}
	if third.(*adaptive).memory.Load() != first.(*adaptive).memory.Load() {
		t.Error("the statistics were lost")
	}
}
