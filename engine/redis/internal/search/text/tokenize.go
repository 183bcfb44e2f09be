// Splitting text into words.

// Package text analyzes natural language for full-text search: it splits text into words, stems them, and matches them
// against patterns.
package text

import (
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Token is one word of a text.
type Token struct {
	Word       string // in lower case and without escapes; may alias the text
	Start, End int    // byte offsets in the text
}

// IsWordByte reports whether c belongs to a word without being escaped.
func IsWordByte(c byte) bool {
	return c >= utf8.RuneSelf || c == '_' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z'
}

// Tokens yields the words of s. They end at ASCII whitespace and punctuation, unless a backslash escapes it.
func (l *Language) Tokens(s string) iter.Seq[Token] {
	return func(yield func(Token) bool) {
		for start := 0; start < len(s); {
			end := l.wordEnd(s, start)
			if end == start {
				start++
				continue
			}
			if !yield(Token{Fold(Unescape(s[start:end])), start, end}) {
				return
			}
			start = end
		}
	}
}

func (l *Language) wordEnd(s string, start int) int {
	i := start
	for i < len(s) {
		switch c := s[i]; {
		case c == '\\' && i+1 < len(s):
			i += 2
		case c >= utf8.RuneSelf && l.ideographic:
			r, n := utf8.DecodeRuneInString(s[i:])
			han := unicode.Is(unicode.Han, r)
			if han && i == start {
				return i + n
			}
			if han || unicode.IsPunct(r) || unicode.IsSpace(r) || r == utf8.RuneError {
				return i
			}
			i += n
		case IsWordByte(c):
			i++
		default:
			return i
		}
	}
	return i
}

// Unescape removes each backslash that precedes a byte which would otherwise end a word.
func Unescape(s string) string {
	if !strings.Contains(s, `\`) {
		return s
	}
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		if s[i] == '\\' && i+1 < len(s) && (!IsWordByte(s[i+1]) || s[i+1] == '_') {
			i++
		}
		out = append(out, s[i])
	}
	return string(out)
}

// Fold converts s to lower case. In invalid UTF-8 it changes only ASCII letters, so that binary values stay distinct.
func Fold(s string) string {
	if utf8.ValidString(s) {
		return strings.ToLower(s)
	}
	out := []byte(s)
	for i, c := range out {
		if c >= 'A' && c <= 'Z' {
			out[i] = c | 0x20
		}
	}
	return string(out)
}

// StopWords is a sorted list of words that are neither indexed nor searched for.
type StopWords []string

// DefaultStopWords are those of an index that names none.
var DefaultStopWords = StopWords{"a", "an", "and", "are", "as", "at", "be", "but", "by", "for", "if", "in", "into", "is",
	"it", "no", "not", "of", "on", "or", "such", "that", "the", "their", "then", "there", "these", "they", "this", "to",
	"was", "will", "with"}

// NewStopWords folds and sorts words. The result is not nil.
func NewStopWords(words []string) StopWords {
	list := make(StopWords, len(words))
	for i, word := range words {
		list[i] = Fold(word)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// Has reports whether a folded word is in the list.
func (list StopWords) Has(word string) bool {
	_, found := slices.BinarySearch(list, word)
	return found
}
