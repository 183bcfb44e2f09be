// Finding the best completions of a prefix.

package suggestions

import (
	"bytes"
	"cmp"
	"container/heap"
	"math"
	"slices"
	"unicode/utf8"
)

// completion is an entry with its score for one prefix.
type completion struct {
	entry entry
	score float32
}

// compare puts the better one first.
func compare(a, b completion) int {
	if order := cmp.Compare(b.score, a.score); order != 0 {
		return order
	}
	return bytes.Compare(a.entry[1:], b.entry[1:])
}

// search collects completions. It is a heap with the worst one on top.
type search struct {
	prefix []byte // folded
	length int    // bytes of the prefix as it was sent
	fuzzy  bool
	most   int

	best  []completion
	runes []rune // of prefix
	row   []int  // of edit distances
}

func (s *search) Len() int           { return len(s.best) }
func (s *search) Less(i, j int) bool { return compare(s.best[i], s.best[j]) > 0 }
func (s *search) Swap(i, j int)      { s.best[i], s.best[j] = s.best[j], s.best[i] }
func (s *search) Push(c any)         { s.best = append(s.best, c.(completion)) }

func (s *search) Pop() any {
	last := s.best[len(s.best)-1]
	s.best = s.best[:len(s.best)-1]
	return last
}

// run returns the best completions in order. They alias the arena.
func (s *search) run(d *dictionary) []completion {
	s.runes = bytes.Runes(s.prefix)
	s.row = make([]int, len(s.runes)+1)
	at := d.tree.Seek(0)
	for _, e := d.next(&at); e != nil; _, e = d.next(&at) {
		edits, skipTo := s.match(e)
		if edits >= 0 {
			s.offer(e, edits)
		}
		if edits >= 0 && len(s.best) == s.most && float64(s.best[0].score) > ceiling(e[0]) {
			skipTo = s.pastCompletions(e)
		}
		if skipTo != nil {
			at = d.seek(skipTo)
		}
	}
	slices.SortFunc(s.best, compare)
	return s.best
}

// match returns the edits that make the prefix one of an entry, or -1. skipTo, if it is not nil, is a higher key below
// which no further entry matches.
func (s *search) match(e entry) (edits int, skipTo []byte) {
	folded := e.folded()
	switch {
	case bytes.HasPrefix(folded, s.prefix):
		return 0, nil
	case s.fuzzy:
		return s.matchFuzzy(e, folded)
	case bytes.Compare(folded, s.prefix) < 0:
		return -1, append([]byte{e[0]}, s.prefix...)
	}
	return -1, after(e[:1])
}

func (s *search) matchFuzzy(e entry, folded []byte) (edits int, skipTo []byte) {
	row := s.row
	for i := range row {
		row[i] = i
	}
	for end, valid := 0, true; row[len(s.runes)] > 1; {
		if end == len(folded) {
			return -1, nil
		}
		r, n := utf8.DecodeRune(folded[end:])
		end, valid = end+n, valid && r != utf8.RuneError
		diagonal := row[0]
		row[0]++
		for i, want := range s.runes {
			if r != want {
				diagonal++
			}
			diagonal, row[i+1] = row[i+1], min(diagonal, row[i]+1, row[i+1]+1)
		}
		if valid && slices.Min(row) > 1 { // an invalid byte may begin a character in other entries
			return -1, after(e[:1+end])
		}
	}
	return 1, nil
}

// pastCompletions returns the key after the entries that begin like e and are longer than the prefix, or nil if e is
// not one of them. In a tier that is too light, only a whole word can still rank.
func (s *search) pastCompletions(e entry) []byte {
	folded, end := e.folded(), 0
	for range s.runes {
		r, n := utf8.DecodeRune(folded[end:])
		if end += n; r == utf8.RuneError {
			return nil
		}
	}
	if end == len(folded) {
		return nil
	}
	return after(e[:1+end])
}

// isWholeWord reports whether a matching text outranks all completions. As in Redis, it has the length of the prefix,
// and its first half is that of the folded prefix.
func (s *search) isWholeWord(text []byte) bool {
	if utf8.RuneCount(text) != len(s.runes) {
		return false
	}
	half := (len(s.runes) + 1) / 2
	return slices.Equal(bytes.Runes(text)[:half], s.runes[:half])
}

// offer lowers a score for each edit, and with the length that the entry adds. The roundings are those of Redis.
func (s *search) offer(e entry, edits int) {
	text, score, _ := e.parts()
	if s.isWholeWord(text) {
		score = math.MaxInt32
	}
	added := math.Abs(float64(utf8.RuneCount(text) - s.length))
	if edits > 0 {
		score = float32(float64(score) * math.Exp(-2*float64(edits)))
	}
	switch c := (completion{e, float32(float64(score) / math.Sqrt(1+added))}); {
	case len(s.best) < s.most:
		heap.Push(s, c)
	case compare(c, s.best[0]) < 0:
		s.best[0] = c
		heap.Fix(s, 0)
	}
}
