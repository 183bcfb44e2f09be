// A cache of stems, because a stemmer costs more than all else that is done to index a word.

package text

import (
	"hash/maphash"
	"strings"
	"sync/atomic"
)

// The cache is shared by all languages, and takes at most 2 MB. A word replaces the one with the same position.
var (
	stemCache [1 << 14]atomic.Pointer[cachedStem]
	stemSeed  = maphash.MakeSeed()
)

const maxCached = 24 // bytes of a word

type cachedStem struct {
	language   *Language
	word, stem string
}

func (l *Language) cachedStem(word string) string {
	if len(word) > maxCached {
		return l.stem(word)
	}
	entry := &stemCache[maphash.String(stemSeed, word)%uint64(len(stemCache))]
	if c := entry.Load(); c != nil && c.language == l && c.word == word {
		return c.stem
	}
	word = strings.Clone(word) // it may be part of a long text
	c := &cachedStem{l, word, l.stem(word)}
	entry.Store(c)
	return c.stem
}
