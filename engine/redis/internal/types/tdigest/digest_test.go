// Tests of the digest against sorted observations, without a store.

package tdigest

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func newDigest(compression uint64) digest {
	size, _ := sizeOf(compression)
	d := make(digest, size)
	d.reset(compression)
	return d
}

func TestAccuracy(t *testing.T) {
	const n = 5000
	r := rand.New(rand.NewPCG(1, 2))
	halves, all := []digest{newDigest(100), newDigest(100)}, make([]float64, n)
	for i := range all {
		all[i] = r.ExpFloat64()
		halves[i%2].add(centroid{all[i], 1})
	}
	slices.Sort(all)
	halves[0].absorb(halves[1].compressed())
	d := halves[0].compressed()
	if err := d.validate(); err != nil || d.weight() != n || d.quantile(0) != all[0] || d.quantile(1) != all[n-1] {
		t.Fatalf("%v, weight %v, from %v to %v", err, d.weight(), d.quantile(0), d.quantile(1))
	}
	for _, q := range []float64{0.001, 0.01, 0.25, 0.5, 0.9, 0.99, 0.999} {
		rank, _ := slices.BinarySearch(all, d.quantile(q))
		if cdf, limit := d.cdf(all[int(q*n)]), 0.1*q*(1-q)+2.0/n; math.Abs(float64(rank)/n-q) > limit || math.Abs(cdf-q) > limit {
			t.Errorf("quantile %v has rank %d, cdf %v", q, rank, cdf)
		}
	}
}

func TestObservingOnlySetsTheMark(t *testing.T) {
	d := newDigest(10)
	for i := range 50 {
		d.add(centroid{float64(i % 7), 1})
	}
	before := slices.Clone(d)
	seen := d.observe()
	if before[atObserved] = 1; !bytes.Equal(d, before) || seen.buffered() != 0 {
		t.Error("the digest was changed, or the copy is not compressed")
	}
}

func TestManyEqualValuesAreSortedInTime(t *testing.T) {
	const n = 50_000 // a quadratic sort would take more than a billion steps
	d := newDigest(n)
	for i := range n {
		d.add(centroid{float64(i % 2), 1})
	}
	d.sort(n)
	for i := range n {
		if want := float64(i / (n / 2)); d.mean(i) != want {
			t.Fatalf("centroid %d has mean %v", i, d.mean(i))
		}
	}
}

func TestExtremeValuesStayFinite(t *testing.T) {
	d := newDigest(1)
	for i := range 500 {
		d.add(centroid{math.MaxFloat64 * float64(i%3-1), 1})
	}
	if err := d.compressed().validate(); err != nil {
		t.Error(err)
	}
	if d.add(centroid{0, weightLimit - 1024}); d.add(centroid{0, 2048}) {
		t.Error("the weight overflowed")
	}
}
