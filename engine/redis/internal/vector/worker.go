// The scratch space of one operation, and the distances that it computes.

package vector

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/vector/simd"
)

// worker runs one search or change at a time.
type worker struct {
	records
	n      int
	kernel simd.Kernel

	deadline  time.Time
	yield     func() (*Graph, time.Time)
	ticks     int
	tickMask  int // the clock is read when these bits of ticks are 0
	timedOut  bool
	abandoned bool // yield has returned no graph, so the records may have been freed

	marks []uint8 // by slot; a node is marked if its byte equals epoch
	epoch uint8

	pointers  []*byte
	distances []float32
	fresh     []uint32
	beam      []candidate
	frontier  heap
	nearest   heap
	ranked    []candidate
	pairs     []uint64
}

var workers = sync.Pool{New: func() any { return new(worker) }}

func (g *Graph) worker() *worker {
	w := workers.Get().(*worker)
	w.records, w.n, w.kernel = g.records, g.n, g.options.kernel()
	w.deadline, w.yield, w.ticks, w.timedOut, w.abandoned = time.Time{}, nil, 0, false, false
	return w
}

// limit adopts the deadline of a query. A filter may be slow, so the clock is then read for every batch of distances.
func (w *worker) limit(q *Query) {
	w.deadline, w.tickMask = q.Deadline, 15
	if q.Filter != nil {
		w.tickMask = 0
	}
}

func (w *worker) release() { workers.Put(w) }

func (o Options) kernel() simd.Kernel {
	switch {
	case o.Type == Q8:
		return simd.Best().DotInt8
	case o.Type == Binary:
		return simd.Hamming
	case o.Type == Float16 && o.Metric == L2:
		return simd.Best().L2Float16
	case o.Type == Float16:
		return simd.Best().DotFloat16
	case o.Metric == L2:
		return simd.Best().L2Float32
	}
	return simd.Best().DotFloat32
}

// expired is called once per batch of distances. It may yield, so no address in the graph is valid across it.
func (w *worker) expired() bool {
	if w.ticks&w.tickMask == 0 && !w.timedOut && !w.deadline.IsZero() && time.Until(w.deadline) < 0 {
		w.timedOut = w.yield == nil || !w.resume(w.yield())
	}
	w.ticks++
	return w.timedOut
}

// resume continues a search in the graph that Query.Yield has returned.
func (w *worker) resume(g *Graph, deadline time.Time) bool {
	if w.abandoned = g == nil; w.abandoned {
		return false
	}
	w.records, w.n, w.deadline = g.records, g.n, deadline
	if len(w.marks) < w.n {
		w.marks = append(w.marks, make([]uint8, w.n+w.n/4-len(w.marks))...)
	}
	return true
}

func (w *worker) clearMarks() {
	if len(w.marks) < w.n {
		w.marks = make([]uint8, w.n+w.n/4)
	}
	if w.epoch++; w.epoch == 0 {
		clear(w.marks)
		w.epoch = 1
	}
}

// visit marks slots, and returns those that were not marked yet. The result is valid until the next call.
func (w *worker) visit(slots []uint32) []uint32 {
	w.fresh = slices.Grow(w.fresh[:0], len(slots))
	fresh, marks, epoch, n := w.fresh[:len(slots)], w.marks, w.epoch, 0
	for _, slot := range slots {
		fresh[n] = slot
		n += int((uint32(marks[slot]^epoch) + 255) >> 8) // a branch would be mispredicted half of the time
		marks[slot] = epoch
	}
	return fresh[:n]
}

// measure returns the distances from v to nodes, valid until the next call. They are symmetric and never NaN. Products
// are converted explicitly, so that no architecture fuses them with the subtraction.
func (w *worker) measure(v Vector, slots []uint32) []float32 {
	if len(slots) == 0 {
		return nil
	}
	if len(w.pointers) < len(slots) {
		w.pointers, w.distances = make([]*byte, 2*len(slots)), make([]float32, 2*len(slots))
	}
	pointers, out := w.pointers[:len(slots)], w.distances[:len(slots)]
	for i, slot := range slots {
		pointers[i] = w.at(slot)
	}
	w.kernel(&v.Data[:w.padded][0], &pointers[0], len(slots), w.padded, &out[0])
	switch o := &w.options; {
	case o.Type == Binary:
		for i, differing := range out {
			out[i] = differing * 2 / float32(o.Dim)
		}
	case o.Type == Q8:
		unit := v.Scale / 127
		for i, dot := range out {
			out[i] = cosineDistance(dot, unit*(w.headerOf(pointers[i]).scale/127))
		}
	case o.Metric == Cosine:
		for i, dot := range out {
			out[i] = cosineDistance(dot, v.Scale*w.headerOf(pointers[i]).scale)
		}
	default:
		for i, d := range out {
			if o.Metric == InnerProduct {
				d = 1 - d
			}
			if math.IsNaN(float64(d)) {
				d = float32(math.Inf(1))
			}
			out[i] = d
		}
	}
	return out
}

func cosineDistance(dot, scale float32) float32 {
	d := 1 - float32(dot*scale)
	switch {
	case d < 0:
		return 0
	case d <= 2:
		return d
	}
	return 2 // also for NaN
}

// Distance is the distance between v and a node.
func (g *Graph) Distance(v Vector, slot uint32) float32 {
	w := g.worker()
	defer w.release()
	return w.measure(v, []uint32{slot})[0]
}

// candidate packs a distance, a slot and the flag expanded into a number that sorts by distance, then slot.
type candidate uint64

const expanded candidate = 1

func candidateOf(distance float32, slot uint32) candidate {
	b := math.Float32bits(distance)
	return candidate(b^(uint32(int32(b)>>31)|signBit))<<32 | candidate(slot<<1)
}

func (c candidate) slot() uint32 { return uint32(c) >> 1 }

func (c candidate) distance() float32 {
	b := uint32(c >> 32)
	return math.Float32frombits(b ^ (uint32(int32(^b)>>31) | signBit))
}

// heap is a binary heap with the largest candidate first. One of complemented candidates has the smallest first.
type heap []candidate

func (h *heap) push(c candidate) {
	*h = append(*h, c)
	s, i := *h, len(*h)-1
	for ; i > 0 && s[(i-1)/2] < c; i = (i - 1) / 2 {
		s[i] = s[(i-1)/2]
	}
	s[i] = c
}

func (h heap) replaceTop(c candidate) {
	i := 0
	for child := 1; child < len(h); child = 2*i + 1 {
		if child+1 < len(h) && h[child+1] > h[child] {
			child++
		}
		if h[child] <= c {
			break
		}
		h[i], i = h[child], child
	}
	h[i] = c
}

func (h *heap) pop() candidate {
	s := *h
	top, last := s[0], s[len(s)-1]
	if *h = s[:len(s)-1]; len(s) > 1 {
		h.replaceTop(last)
	}
	return top
}

// admits reports whether c would be among the k smallest candidates.
func (h heap) admits(c candidate, k int) bool { return len(h) < k || c < h[0] }

// keep adds a candidate that the heap admits.
func (h *heap) keep(c candidate, k int) {
	if len(*h) < k {
		h.push(c)
	} else {
		h.replaceTop(c)
	}
}
