// The tags of migrated keys. They follow in requests of their own, so that the payloads stay those of Redis.

package migrate

import (
	"fmt"
	"slices"
	"strings"
)

var wordsTAG = [][]byte{[]byte("CACHESRV"), []byte("TAG")}

func (c client) tagsOf(i int) [][]byte { return c.Server.Tags.View().Of(c.DB, c.Keys[i]) }

// sendTags tags the keys that the target has restored, and enters a failure in their refusals.
func (c client) sendTags(m *migration, there []int, refusals []string) error {
	const batch = 256 // keys; bounds the replies that wait unread
	var tagged []int  // by their place in there
	for n, i := range there {
		if refusals[n] == "" && c.tagsOf(i) != nil {
			tagged = append(tagged, n)
		}
	}
	each := 1
	if m.asking {
		each = 2
	}
	for some := range slices.Chunk(tagged, batch) {
		for _, n := range some {
			if m.asking {
				m.begin([]byte("ASKING"))
			}
			m.begin(slices.Concat(wordsTAG, [][]byte{c.Keys[there[n]].Name}, c.tagsOf(there[n]))...)
		}
		replies, err := m.refusals(each * len(some))
		if err != nil {
			return err
		}
		for k, n := range some {
			if refusal := replies[each*(k+1)-1]; refusesTags(refusal) {
				refusals[n] = fmt.Sprintf("%s (key %.200q was copied without its tags)", refusal, c.Keys[there[n]].Name)
			}
		}
	}
	return nil
}

// refusesTags reports whether an error of CACHESRV TAG comes from a target that has tags, and still has the key.
func refusesTags(refusal string) bool {
	return refusal != "" && !strings.HasPrefix(refusal, "ERR unknown ") && !strings.HasPrefix(refusal, "ERR no such key")
}
