// The merging t-digest (Dunning and Ertl, 2019): its layout, insertion and compression.

package tdigest

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// digest is a header and an array of centroids: first the merged ones, sorted by mean, then the buffered ones in order
// of arrival. A full array is compressed, which merges the buffer.
//
// Products are converted to float64 before they are added, here and in the estimates. That prevents fused
// multiply-add, whose results would differ between architectures.
type digest []byte

// Offsets in the header.
const (
	atCompression    = 0  // uint32
	atMerged         = 4  // uint32: a number of centroids
	atBuffered       = 8  // uint32: a number of centroids
	atObserved       = 12 // one byte; see observe
	atMin            = 16 // float64
	atMax            = 24 // float64
	atMergedWeight   = 32 // float64
	atBufferedWeight = 40 // float64
	atCompressions   = 48 // uint64
	headerSize       = 56
	centroidSize     = 16
)

// weightLimit is more than any digest weighs, since replies report weights as 64-bit integers.
const weightLimit = 1 << 63

// centroid stands for weight observations around mean. The weight is a whole number.
type centroid struct{ mean, weight float64 }

func capacityOf(compression uint64) uint64 { return 6*compression + 10 }

func sizeOf(compression uint64) (int, error) {
	return sketch.Size(headerSize, capacityOf(min(compression, sketch.MaxSize)), centroidSize)
}

// reset makes d an empty digest.
func (d digest) reset(compression uint64) {
	clear(d[:headerSize])
	sketch.PutU32(d, atCompression, uint32(compression))
	sketch.PutF64(d, atMin, math.MaxFloat64)
	sketch.PutF64(d, atMax, -math.MaxFloat64)
}

func (d digest) compression() uint64     { return uint64(sketch.U32(d, atCompression)) }
func (d digest) capacity() int           { return int(capacityOf(d.compression())) }
func (d digest) merged() int             { return int(sketch.U32(d, atMerged)) }
func (d digest) buffered() int           { return int(sketch.U32(d, atBuffered)) }
func (d digest) min() float64            { return sketch.F64(d, atMin) }
func (d digest) max() float64            { return sketch.F64(d, atMax) }
func (d digest) mergedWeight() float64   { return sketch.F64(d, atMergedWeight) }
func (d digest) bufferedWeight() float64 { return sketch.F64(d, atBufferedWeight) }
func (d digest) weight() float64         { return d.mergedWeight() + d.bufferedWeight() }
func (d digest) compressions() uint64    { return sketch.U64(d, atCompressions) }
func (d digest) mean(i int) float64      { return sketch.F64(d, headerSize+i*centroidSize) }

// used returns the size of the header and the centroids.
func (d digest) used() int { return headerSize + (d.merged()+d.buffered())*centroidSize }

func (d digest) at(i int) centroid {
	return centroid{d.mean(i), sketch.F64(d, headerSize+i*centroidSize+8)}
}

func (d digest) set(i int, c centroid) {
	sketch.PutF64(d, headerSize+i*centroidSize, c.mean)
	sketch.PutF64(d, headerSize+i*centroidSize+8, c.weight)
}

// add buffers a centroid. It returns false if the total weight would overflow or if compression frees no room.
func (d digest) add(c centroid) bool {
	if d.merged()+d.buffered() >= d.capacity()-1 {
		d.compress()
	}
	n := d.merged() + d.buffered()
	if n >= d.capacity() || d.mergedWeight()+(d.bufferedWeight()+c.weight) >= weightLimit {
		return false
	}
	if c.mean < d.min() {
		sketch.PutF64(d, atMin, c.mean)
	}
	if c.mean > d.max() {
		sketch.PutF64(d, atMax, c.mean)
	}
	d.set(n, c)
	sketch.PutU32(d, atBuffered, uint32(d.buffered()+1))
	sketch.PutF64(d, atBufferedWeight, d.bufferedWeight()+c.weight)
	return true
}

// absorb adds the centroids of a compressed digest. If it returns false, it has added only some.
func (d digest) absorb(from digest) bool {
	d.compress()
	for i := range from.merged() {
		if !d.add(from.at(i)) {
			return false
		}
	}
	return true
}

// compress sorts all centroids and combines neighbors, as far as the size bound at their quantile allows. The bound
// is proportional to q(1-q), so the centroids at both ends stay single observations.
func (d digest) compress() {
	if !d.compressible() {
		return
	}
	n, total := d.merged()+d.buffered(), d.weight()
	d.sort(n)
	scale := float64(d.compression()) / (2 * math.Pi * total * sketch.Log(total))
	fits := func(weight, rank float64) bool {
		q := rank / total
		return weight*scale <= q*(1-q)
	}
	done, below, current := 0, 0.0, d.at(0)
	for i := 1; i < n; i++ {
		next := d.at(i)
		if weight := current.weight + next.weight; fits(weight, below) && fits(weight, below+weight) {
			current = combine(current, next)
			continue
		}
		d.set(done, current)
		done, below, current = done+1, below+current.weight, next
	}
	d.set(done, current)
	d.setMerged(done + 1)
	sketch.PutU64(d, atCompressions, d.compressions()+1)
}

// combine merges two centroids, of which a has the lower mean.
func combine(a, b centroid) centroid {
	weight := a.weight + b.weight
	mean := a.mean + (b.mean-a.mean)*b.weight/weight
	if math.IsInf(mean, 0) { // an intermediate result overflowed
		mean = min(max(float64(a.mean*(a.weight/weight))+float64(b.mean*(b.weight/weight)), a.mean), b.mean)
	}
	return centroid{mean, weight}
}

func (d digest) compressible() bool { return d.buffered() > 0 && d.weight() > 1 }

// compressed returns d if its buffer is empty, and otherwise a copy with an empty buffer and no room to add to.
func (d digest) compressed() digest {
	if d.buffered() == 0 {
		return d
	}
	c := append(digest(nil), d[:d.used()]...)
	if c.compress(); c.buffered() > 0 { // a single observation
		c.setMerged(1)
	}
	return c
}

// setMerged declares that the first n centroids hold all observations and are sorted.
func (d digest) setMerged(n int) {
	sketch.PutU32(d, atMerged, uint32(n))
	sketch.PutU32(d, atBuffered, 0)
	sketch.PutF64(d, atMergedWeight, d.weight())
	sketch.PutF64(d, atBufferedWeight, 0)
}

// observe returns the compressed form for a query or a snapshot, and notes that it has been seen.
//
// Later estimates depend on when a digest was compressed. Redis compresses in place on every query and snapshot, so
// its replicas drift. Here only writes change the centroids. A primary compresses an observed digest before the next
// write and replicates that step, which gives the same results as in Redis, and brings the primary into the state of a
// replica that has loaded the snapshot. The mark is not part of the data: replicas ignore their own.
func (d digest) observe() digest {
	d.markObserved()
	return d.compressed()
}

func (d digest) markObserved() {
	if d.compressible() {
		d[atObserved] = 1
	}
}

func (d digest) observed() bool { return d[atObserved] != 0 }
