// Rule: downsamples a source series into a destination.

package series

import "math"

// NoBucket is the Start of a rule that has seen no sample.
const NoBucket = -1

// Rule aggregates the bucket of its source's newest sample, the open bucket. The destination gets the result when a
// sample arrives in a later one.
type Rule struct {
	Dest []byte
	Grid
	Start  int64 // of the open bucket
	Filled bool  // a sample has contributed to it
	State  Aggregator
}

// RuleBytes is the length of an encoded rule, without Dest.
const RuleBytes = 11*8 + 3

func (r *Rule) times() [8]*int64 {
	a := &r.State
	return [...]*int64{&r.Duration, &r.Align, &r.Start, &a.Prev, &a.Entry, &a.Exit, &a.From, &a.To}
}

func (r *Rule) append(b []byte) []byte {
	for _, t := range r.times() {
		b = le.AppendUint64(b, uint64(*t))
	}
	a := &r.State
	b = le.AppendUint64(le.AppendUint64(le.AppendUint64(b, math.Float64bits(a.A)), math.Float64bits(a.B)), a.N)
	return append(b, byte(a.Kind), flag(a.Flag), flag(r.Filled))
}

func (r *Rule) open(b []byte) {
	for _, t := range r.times() {
		*t, b = getInt(b), b[8:]
	}
	a := &r.State
	a.A, a.B, a.N = getFloat(b), getFloat(b[8:]), le.Uint64(b[16:])
	a.Kind, a.Flag, r.Filled = Kind(b[24]), b[25] != 0, b[26] != 0
}

// Pending returns the open bucket's result so far.
func (r *Rule) Pending() (Sample, bool) {
	return Sample{r.Start, r.State.result()}, r.Start != NoBucket && r.Filled
}

// Add takes the source's new last sample, and returns the result of the bucket that it closes, if there is one.
func (r *Rule) Add(x Sample) (closed Sample, ok bool) {
	if first, last := r.Bucket(x.Time); first > r.Start {
		r.State.leave(x)
		closed, ok = r.Pending()
		r.State.begin(first, addTimes(last, 1))
		r.Start, r.Filled = first, false
	}
	r.Filled = r.State.add([]Sample{x}) || r.Filled
	return closed, ok
}

// Closed reports whether t is before the bucket of the source's last sample.
func (r *Rule) Closed(src *Series, t int64) bool {
	first, _ := r.Bucket(src.Last().Time)
	return t < first
}

// recompute aggregates the bucket that has t from the source's samples.
func (r *Rule) recompute(src *Series, t int64) (a Aggregator, filled bool) {
	first, last := r.Bucket(t)
	a = NewAggregator(r.State.Kind)
	near := neighbors{series: src}
	if a.begin(first, addTimes(last, 1)); a.Kind == TWA {
		if found := near.before(first); len(found) > 0 {
			a.enter(found[0])
		}
	}
	src.Scan(first, last, false, func(list []Sample) bool {
		filled = a.add(list) || filled
		return true
	})
	if a.Kind == TWA && last < math.MaxInt64 {
		if found := near.after(last + 1); len(found) > 0 {
			a.leave(found[0])
		}
	}
	return a, filled
}

// Refresh rewrites the destination's sample for the closed bucket that has t, or removes it if the bucket is empty.
func (r *Rule) Refresh(src, dest *Series, t int64) error {
	first, _ := r.Bucket(t)
	if a, filled := r.recompute(src, t); filled {
		return dest.Put(Sample{first, a.result()}, KeepLast)
	}
	_, err := dest.Remove(first, first)
	return err
}

// Reopen makes the bucket of the source's last sample the open one, and recomputes it.
func (r *Rule) Reopen(src *Series) {
	if src.Count() == 0 {
		r.Start, r.Filled, r.State = NoBucket, false, NewAggregator(r.State.Kind)
		return
	}
	r.Start, _ = r.Bucket(src.Last().Time)
	r.State, r.Filled = r.recompute(src, r.Start)
}

// Removed follows the removal of the source's samples from one time to another. newest was its last time before.
func (r *Rule) Removed(src, dest *Series, from, to, newest int64) error {
	if from > to {
		return nil
	}
	open, _ := r.Bucket(newest)
	if to >= open {
		r.Reopen(src)
	}
	// The buckets between the two ends are empty now. Those at the ends may have samples left.
	if from < open {
		to = min(to, open-1)
		_, headEnd := r.Bucket(from)
		tail, _ := r.Bucket(to)
		if err := r.Refresh(src, dest, from); err != nil {
			return err
		}
		if headEnd < tail {
			if _, err := dest.Remove(headEnd+1, tail-1); err != nil {
				return err
			}
			if err := r.Refresh(src, dest, to); err != nil {
				return err
			}
		}
	}
	if r.Start == NoBucket || r.Start >= open {
		return nil
	}
	_, err := dest.Remove(r.Start, r.Start) // it had been closed
	return err
}
