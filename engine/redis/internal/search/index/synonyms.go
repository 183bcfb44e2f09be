// Synonyms: the groups of words that match each other.

package index

import (
	"slices"

	"github.com/google/btree"
)

// Synonyms is immutable, and shares most of its memory with the versions that are derived from it. One goroutine at a
// time may derive one. The zero value has no words.
type Synonyms struct {
	words *btree.BTreeG[synonym]
	bytes int64
}

type synonym struct {
	word   string   // folded
	groups []string // sorted
}

func (s synonym) bytes() int64 {
	if len(s.groups) == 0 {
		return 0
	}
	n := 72 + len(s.word)
	for _, group := range s.groups {
		n += 16 + len(group)
	}
	return int64(n)
}

// Bytes estimates the memory.
func (s Synonyms) Bytes() int64 { return s.bytes }

// Groups returns those of a folded word.
func (s Synonyms) Groups(word string) []string {
	if s.words == nil {
		return nil
	}
	found, _ := s.words.Get(synonym{word: word})
	return found.groups
}

// All yields each word with its groups, in order.
func (s Synonyms) All(yield func(word string, groups []string) bool) {
	if s.words != nil {
		s.words.Ascend(func(one synonym) bool { return yield(one.word, one.groups) })
	}
}

// ByGroup returns the sorted words of each group.
func (s Synonyms) ByGroup() map[string][]string {
	members := map[string][]string{}
	for word, groups := range s.All {
		for _, group := range groups {
			members[group] = append(members[group], word)
		}
	}
	return members
}

// With returns a version in which folded words belong to a group, or do not.
func (s Synonyms) With(group string, words []string, belong bool) Synonyms {
	if s.words == nil {
		s.words = btree.NewG(16, func(a, b synonym) bool { return a.word < b.word })
	} else {
		s.words = s.words.Clone()
	}
	for _, word := range words {
		old := synonym{word, s.Groups(word)}
		next := old
		switch i, has := slices.BinarySearch(old.groups, group); {
		case has == belong:
			continue
		case belong:
			next.groups = slices.Concat(old.groups[:i], []string{group}, old.groups[i:])
		default:
			next.groups = slices.Concat(old.groups[:i], old.groups[i+1:])
		}
		if s.bytes += next.bytes() - old.bytes(); len(next.groups) > 0 {
			s.words.ReplaceOrInsert(next)
		} else {
			s.words.Delete(old)
		}
	}
	return s
}
