// Sorting of centroids by mean.

package tdigest

import (
	"cmp"
	"slices"
)

// sort orders the first n centroids.
//
// The order of equal means affects which centroids are combined. For estimates to match Redis's, this is a quicksort
// with Lomuto's partition around the middle element. That is quadratic for many equal means, so a budget, which
// digests of the default size never exhaust, hands the remaining ranges to a stable sort.
func (d digest) sort(n int) {
	type span struct{ first, last int }
	budget := 1<<18 + 64*n
	for todo := append(make([]span, 0, 32), span{0, n - 1}); len(todo) > 0; {
		s := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		switch {
		case s.last <= s.first:
		case s.last == s.first+1:
			if d.mean(s.last) < d.mean(s.first) {
				d.swap(s.first, s.last)
			}
		case budget < 0:
			d.sortStable(s.first, s.last)
		default:
			budget -= s.last - s.first
			pivot := d.partition(s.first, s.last)
			todo = append(todo, span{pivot + 1, s.last}, span{s.first, pivot - 1})
		}
	}
}

// partition moves the smaller means before the middle element, and returns that element's new index.
func (d digest) partition(first, last int) int {
	d.swap((first+last)/2, last)
	pivot, boundary := d.mean(last), first
	for i := first; i < last; i++ {
		if d.mean(i) < pivot {
			d.swap(boundary, i)
			boundary++
		}
	}
	d.swap(boundary, last)
	return boundary
}

func (d digest) swap(i, j int) {
	a, b := (*[centroidSize]byte)(d[headerSize+i*centroidSize:]), (*[centroidSize]byte)(d[headerSize+j*centroidSize:])
	*a, *b = *b, *a
}

func (d digest) sortStable(first, last int) {
	all := make([]centroid, last-first+1)
	for i := range all {
		all[i] = d.at(first + i)
	}
	slices.SortStableFunc(all, func(a, b centroid) int { return cmp.Compare(a.mean, b.mean) })
	for i, c := range all {
		d.set(first+i, c)
	}
}
