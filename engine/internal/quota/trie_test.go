// Tests of trie.go against a linear search.

package quota

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/config"
)

func TestTrieFindsTheLongestPrefix(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	word := func() string {
		b := make([]byte, random.IntN(7))
		for i := range b {
			b[i] = "\x00ac\xff"[random.IntN(4)]
		}
		return string(b)
	}
	for range 100 {
		prefixes := make([]string, 1+random.IntN(12))
		for i := range prefixes {
			prefixes[i] = word()
		}
		slices.Sort(prefixes)
		var list []*Quota
		for _, prefix := range slices.Compact(prefixes) {
			list = append(list, &Quota{Quota: config.Quota{Prefix: prefix}})
		}
		root := buildTrie(list)
		for range 100 {
			start := list[random.IntN(len(list))].Prefix
			name := start[:random.IntN(len(start)+1)] + word()
			var want *Quota
			for _, q := range list { // sorted, so the last match is the longest
				if strings.HasPrefix(name, q.Prefix) {
					want = q
				}
			}
			if got := root.find([]byte(name)); got != want {
				t.Fatalf("%q among %q: %v, want %v", name, prefixes, got, want)
			}
		}
	}
}
