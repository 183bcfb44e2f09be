// Approximate matching of words: edit distance and wildcards.

package text

import (
	"slices"
	"unicode/utf8"
)

// Fuzzy matches the words within a Levenshtein distance of one word. It is for one goroutine.
type Fuzzy struct {
	word     []rune
	distance int
	row      []int
}

// NewFuzzy returns a matcher for word.
func NewFuzzy(word string, distance int) *Fuzzy {
	runes := []rune(word)
	return &Fuzzy{runes, distance, make([]int, len(runes)+1)}
}

// Match reports whether s is within the distance.
func (f *Fuzzy) Match(s string) bool {
	if n := utf8.RuneCountInString(s); n > len(f.word)+f.distance || n < len(f.word)-f.distance {
		return false
	}
	row := f.row
	for i := range row {
		row[i] = i
	}
	for _, r := range s {
		diagonal := row[0]
		row[0]++
		for i, want := range f.word {
			if r != want {
				diagonal++
			}
			diagonal, row[i+1] = row[i+1], min(diagonal, row[i]+1, row[i+1]+1)
		}
		if slices.Min(row) > f.distance {
			return false
		}
	}
	return row[len(f.word)] <= f.distance
}

// MatchWildcard matches s against a pattern in which * is any text, ? is one character, and a backslash escapes.
func MatchWildcard(pattern, s string) bool {
	p, i := 0, 0
	afterStar, retry := -1, 0
	for i < len(s) {
		if p < len(pattern) {
			switch c := pattern[p]; {
			case c == '*':
				p++
				afterStar, retry = p, i
				continue
			case c == '?':
				_, n := utf8.DecodeRuneInString(s[i:])
				p, i = p+1, i+n
				continue
			case c == '\\' && p+1 < len(pattern):
				if pattern[p+1] == s[i] {
					p, i = p+2, i+1
					continue
				}
			case c == s[i]:
				p, i = p+1, i+1
				continue
			}
		}
		if afterStar < 0 {
			return false
		}
		_, n := utf8.DecodeRuneInString(s[retry:])
		retry += n
		p, i = afterStar, retry
	}
	for p < len(pattern) && pattern[p] == '*' {
		p++
	}
	return p == len(pattern)
}
