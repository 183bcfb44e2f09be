// Tree: a sorted set of pairs of integers.

package index

import (
	"iter"
	"math"
	"slices"
)

type pair struct{ key, value uint64 }

func (p pair) less(other pair) bool {
	return p.key < other.key || p.key == other.key && p.value < other.value
}

// keyOf maps numbers to keys of the same order. No number has the key 0.
func keyOf(f float64) uint64 {
	if f < 0 {
		return ^math.Float64bits(f)
	}
	return math.Float64bits(f) | 1<<63
}

func numberOf(key uint64) float64 {
	if key < 1<<63 {
		return math.Float64frombits(^key)
	}
	return math.Float64frombits(key &^ (1 << 63))
}

// tree is a B+ tree of two levels, whose leaves are in the arena.
type tree struct {
	memory *account
	leaves []leaf
	len    int
}

type leaf struct {
	last  pair
	pairs array[pair] // not empty
}

const (
	leafPairs = 256
	leafBytes = 40 // in tree.leaves, with the spare capacity
)

// position is that of a pair in a tree. The end has the leaf len(leaves).
type position struct{ leaf, index int }

func (t *tree) pairs(leaf int) []pair { return t.leaves[leaf].pairs.items(t.memory) }

// findLeaf returns the first leaf with a pair that is not less than p, or len(leaves).
func (t *tree) findLeaf(p pair) int {
	low, high := 0, len(t.leaves)
	for low < high {
		if middle := (low + high) / 2; t.leaves[middle].last.less(p) {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

func findPair(pairs []pair, p pair) int {
	low, high := 0, len(pairs)
	for low < high {
		if middle := (low + high) / 2; pairs[middle].less(p) {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// find returns the position of the first pair that is not less than p.
func (t *tree) find(p pair) position {
	i := t.findLeaf(p)
	if i == len(t.leaves) {
		return position{leaf: i}
	}
	return position{i, findPair(t.pairs(i), p)}
}

// insert adds a pair unless the tree has it. It reports false if the arena is full.
func (t *tree) insert(p pair) bool {
	at := t.find(p)
	switch n := len(t.leaves); {
	case at.leaf < n && t.pairs(at.leaf)[at.index] == p:
		return true
	case at.leaf < n && t.leaves[at.leaf].pairs.len >= leafPairs:
		return t.split(at.leaf) && t.insert(p)
	case at.leaf == n && (n == 0 || t.leaves[n-1].pairs.len >= leafPairs): // ascending keys leave full leaves behind
		if !t.addLeaf(n, p) {
			return false
		}
		t.len++
		return true
	case at.leaf == n:
		at = position{n - 1, int(t.leaves[n-1].pairs.len)}
	}
	l := &t.leaves[at.leaf]
	if !l.pairs.grow(t.memory, 1, leafPairs) {
		return false
	}
	if l.pairs.replace(t.memory, at.index, at.index, p); l.last.less(p) {
		l.last = p
	}
	t.len++
	return true
}

func (t *tree) addLeaf(i int, pairs ...pair) bool {
	l := leaf{last: pairs[len(pairs)-1]}
	if !l.pairs.grow(t.memory, len(pairs), leafPairs) {
		return false
	}
	l.pairs.push(t.memory, pairs...)
	t.leaves = slices.Insert(t.leaves, i, l)
	t.memory.onHeap += leafBytes
	return true
}

func (t *tree) dropLeaf(i int) {
	t.leaves[i].pairs.free(t.memory)
	t.leaves = slices.Delete(t.leaves, i, i+1)
	t.memory.onHeap -= leafBytes
}

func (t *tree) split(i int) bool {
	const half = leafPairs / 2
	pairs := t.pairs(i)
	if !t.addLeaf(i+1, pairs[half:]...) {
		return false
	}
	l := &t.leaves[i]
	l.last, l.pairs.len = pairs[half-1], half
	l.pairs.move(t.memory, half+half/4) // if that fails, the larger block serves as well
	return true
}

// remove deletes a pair if the tree has it.
func (t *tree) remove(p pair) {
	at := t.find(p)
	if at.leaf == len(t.leaves) || t.pairs(at.leaf)[at.index] != p {
		return
	}
	t.len--
	l := &t.leaves[at.leaf]
	if l.pairs.replace(t.memory, at.index, at.index+1); l.pairs.len == 0 {
		t.dropLeaf(at.leaf)
		return
	}
	l.pairs.trim(t.memory)
	pairs := t.pairs(at.leaf)
	if l.last = pairs[len(pairs)-1]; at.leaf == 0 {
		return
	}
	if before := &t.leaves[at.leaf-1]; before.pairs.len+l.pairs.len <= leafPairs/2 && before.pairs.grow(t.memory, len(pairs), leafPairs) {
		before.pairs.push(t.memory, pairs...)
		before.last = l.last
		t.dropLeaf(at.leaf)
	}
}

func (t *tree) free() {
	for i := range slices.Backward(t.leaves) {
		t.dropLeaf(i)
	}
	t.leaves, t.len = nil, 0
}

// span is the pairs of a tree from one position up to another. It is valid until the tree changes.
type span struct {
	*tree
	from, to position
}

// between returns the pairs whose keys are those of the numbers from low to high.
func (t *tree) between(low, high float64) span {
	if low > high {
		return span{tree: t}
	}
	return span{t, t.find(pair{key: keyOf(low)}), t.find(pair{key: keyOf(high) + 1})}
}

// chunks yields the pairs leaf by leaf.
func (s span) chunks(yield func([]pair) bool) {
	for i := s.from.leaf; i <= s.to.leaf && i < len(s.leaves); i++ {
		pairs := s.pairs(i)
		if i == s.to.leaf {
			pairs = pairs[:s.to.index]
		}
		if i == s.from.leaf {
			pairs = pairs[s.from.index:]
		}
		if !yield(pairs) {
			return
		}
	}
}

func (s span) count() int {
	n := s.to.index - s.from.index
	for _, l := range s.leaves[s.from.leaf:s.to.leaf] {
		n += int(l.pairs.len)
	}
	return n
}

// estimate is count in constant time.
func (s span) estimate() int {
	if leaves := s.to.leaf - s.from.leaf; leaves > 16 {
		return leaves * s.len / len(s.leaves)
	}
	return s.count()
}

// ordered yields the pairs one by one.
func (s span) ordered(backward bool) iter.Seq[pair] {
	return func(yield func(pair) bool) {
		for from, to := s.from, s.to; from != to; {
			at := from
			if backward {
				if to.index == 0 {
					to = position{to.leaf - 1, len(s.pairs(to.leaf - 1))}
				}
				to.index--
				at = to
			} else if from.index++; from.index == len(s.pairs(from.leaf)) {
				from = position{leaf: from.leaf + 1}
			}
			if !yield(s.pairs(at.leaf)[at.index]) {
				return
			}
		}
	}
}
