// Synonyms, spelling and hybrid search on two shards.

package cluster

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestWordsOnTwoShards(t *testing.T) {
	first, second := start(t, harness.FreeNodePort(t), growingArgs...), start(t, harness.FreeNodePort(t), growingArgs...)
	_, kept, moved := newPair(t, first, second)
	want := func(n *harness.Server, request, reply string) {
		t.Helper()
		if got := say(t, n, request); !strings.HasPrefix(got, reply) {
			t.Errorf("%s: got %s, want %s", request, got, reply)
		}
	}
	say(t, first, "FT.CREATE w PREFIX 1 w: SCHEMA t TEXT v VECTOR FLAT 6 TYPE UINT8 DIM 2 DISTANCE_METRIC L2")
	say(t, second, "FT.SYNUPDATE w g SKIPINITIALSCAN car auto")
	want(second, "FT.DICTADD d cat", "1")
	say(t, first, "HSET w:{"+kept+"} t car v aa")
	say(t, second, "HSET w:{"+moved+"} t auto v ab")
	for _, n := range []*harness.Server{first, second} {
		want(n, "FT.SEARCH w car LIMIT 0 0", "[2]")
		want(n, "FT.SPELLCHECK w auto", "[]")
		want(n, "FT.SPELLCHECK w cab TERMS INCLUDE d", "[[TERM cab [[0.5 car] [0 cat]]]]")
		want(n, "FT.HYBRID w SEARCH none VSIM @v ab COMBINE RRF 4 CONSTANT 0 YIELD_SCORE_AS s LOAD 1 @t",
			"[total_results 2 results [[t auto s 1] [t car s 0.5]]")
	}

	// A shard that was flushed gets the synonyms back with the definition.
	say(t, second, "FLUSHALL")
	want(second, "FT.SYNDUMP w", "[auto [g] car [g]]")
}
