// Top: the smallest elements of a sequence.

package index

import "slices"

// Top keeps the k smallest of the elements that it is given, in memory for 2k.
type Top[T any] struct {
	k       int
	compare func(a, b T) int
	list    []T
	trimmed bool // list[k-1] is an upper bound of the result
}

// NewTop returns an empty Top.
func NewTop[T any](k int, compare func(a, b T) int) *Top[T] { return &Top[T]{k: k, compare: compare} }

// Wants reports whether an element may be among the smallest.
func (t *Top[T]) Wants(element T) bool {
	return t.k > 0 && (!t.trimmed || t.compare(element, t.list[t.k-1]) < 0)
}

// Add offers an element.
func (t *Top[T]) Add(element T) {
	if !t.Wants(element) {
		return
	}
	if t.list = append(t.list, element); len(t.list)/2 >= t.k {
		t.list, t.trimmed = t.Sorted(), true
	}
}

// Sorted returns the smallest elements in order.
func (t *Top[T]) Sorted() []T {
	slices.SortFunc(t.list, t.compare)
	return t.list[:min(t.k, len(t.list))]
}
