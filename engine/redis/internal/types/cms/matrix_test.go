// Tests of the matrix against exact counts, without a store.

package cms

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

func newMatrix(width, depth uint64) matrix {
	size, _ := sizeOf(width, depth)
	m := make(matrix, size)
	m.format(width, depth)
	return m
}

func TestEstimatesStayWithinTheBound(t *testing.T) {
	width, depth := dimensions(0.01, 0.001)
	m, exact, r := newMatrix(uint64(width), uint64(depth)), map[string]uint64{}, rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		item, n := strconv.Itoa(r.IntN(1000)), r.Uint64N(10)
		exact[item] += n
		if got := m.add([]byte(item), n); got != m.estimate([]byte(item)) {
			t.Fatalf("add returned %d, the estimate is %d", got, m.estimate([]byte(item)))
		}
	}
	for item, n := range exact {
		if got := uint64(m.estimate([]byte(item))); got < n || got > n+m.total()/100 {
			t.Errorf("%s: estimate %d for %d of %d", item, got, n, m.total())
		}
	}
}

func TestDimensionsAtPowersOfTwo(t *testing.T) {
	for n := 1; n <= 15; n++ {
		if _, depth := dimensions(0.5, math.Ldexp(1, -n)); depth != float64(n) {
			t.Errorf("2^-%d: depth %v", n, depth)
		}
	}
}

func TestMerge(t *testing.T) {
	a, b, item := newMatrix(5, 2), newMatrix(5, 2), []byte("x")
	a.add(item, 10)
	b.add(item, 4)
	for _, weights := range [][2]int64{{1, -3}, {1 << 30, 0}, {math.MaxInt64, 1}, {math.MinInt64, 0}, {1 << 62, -1 << 63}} {
		if mergeable([]term{{a, weights[0]}, {b, weights[1]}}) {
			t.Errorf("weights %v were accepted", weights)
		}
	}
	terms := []term{{b, -2}, {a, 3}}
	if !mergeable(terms) {
		t.Fatal("a negative partial sum was refused")
	}
	if a.merge(terms); a.estimate(item) != 22 || a.total() != 22 {
		t.Errorf("estimate %d, total %d", a.estimate(item), a.total())
	}
	if a.add(item, math.MaxInt64) != saturated || a.add(item, 1) != saturated {
		t.Error("a counter wrapped around")
	}
}
