// Aggregations whose steps are divided between two shards.

package cluster

import (
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// newPair returns two shards with 1,000 documents each, and a key in the slot of each shard's documents.
func newPair(t *testing.T, first, second *harness.Server) (g *growing, kept, moved string) {
	g = newGrowing(t, first)
	g.join(second, nil)
	kept, moved = g.newKey(), g.newKey()
	say(t, first, "FT.CREATE i FILTER exists(@n) SCHEMA n NUMERIC odd TAG SORTABLE")
	for i, key := range []string{kept, moved} {
		tell(t, first, "EVAL", "for n=ARGV[1],1999,2 do redis.call('HSET', '{'..KEYS[1]..'}k'..n, 'n', n, 'odd', math.floor(n/2)%2) end return 1", 1, key, i)
	}
	g.migrate(moved, first, second)
	for _, n := range []*harness.Server{first, second} {
		say(t, n, "CONFIG SET search-timeout 0")
		harness.Eventually(t, harness.Patience, "both shards answer", func() (bool, string) {
			_, err := ask(n, "FT.SEARCH", "i", "*", "LIMIT", 0, 0)
			return err == nil && served(t, n, slot(moved)) == second.Addr, "the migration is not known everywhere"
		})
	}
	return g, kept, moved
}

func checkAggregations(t *testing.T, nodes ...*harness.Server) {
	t.Helper()
	for _, n := range nodes {
		for steps, want := range map[string]string{
			"GROUPBY 1 @odd REDUCE COUNT 0 AS c REDUCE AVG 1 @n AS a SORTBY 1 @odd": "[2 [odd 0 c 1000 a 998.5] [odd 1 c 1000 a 1000.5]]",
			"GROUPBY 1 @n GROUPBY 0 REDUCE COUNT 0 AS c":                            "[1 [c 2000]]", // needs working memory on each shard
			"LOAD 1 @n FILTER @n<1000 SORTBY 2 @n DESC LIMIT 1 2":                   "[1000 [n 998] [n 997]]",
		} {
			if got := say(t, n, "FT.AGGREGATE i * "+steps); got != want {
				t.Errorf("%s: got %s, want %s", steps, got, want)
			}
		}
		keys := readAll(t, n, []any{"FT.AGGREGATE", "i", "*", "LOAD", 1, "__key", "LIMIT", 100, 1500, "WITHCURSOR", "COUNT", 400})
		if all, distinct := len(keys), len(slices.Compact(keys)); all != 1500 || distinct != all {
			t.Errorf("a cursor returns %d keys, of which %d are distinct", all, distinct)
		}
	}
}

func TestAggregationsOnTwoShards(t *testing.T) {
	first, second := start(t, harness.FreeNodePort(t), growingArgs...), start(t, harness.FreeNodePort(t), growingArgs...)
	g, kept, _ := newPair(t, first, second)
	checkAggregations(t, first, second)

	page := say(t, first, "FT.AGGREGATE i * LOAD 1 __key WITHCURSOR COUNT 5")
	id := page[strings.LastIndex(page, " ")+1 : len(page)-1]

	// A key that is on both shards counts once.
	g.open(kept, second)
	c := second.Dial(t)
	c.Do("ASKING")
	if reply := c.Do("HSET", "{"+kept+"}k0", "n", "0", "odd", "0"); reply.Str != "2" {
		t.Fatal(reply)
	}
	if got := say(t, first, "FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT 0 AS c"); got != "[1 [c 2000]]" {
		t.Errorf("during a migration: %s", got)
	}

	// The cursor could miss keys now.
	if got, err := ask(first, "FT.CURSOR", "READ", "i", id, "COUNT", 5000); err == nil || !strings.Contains(err.Error(), "slots have moved") {
		t.Errorf("a cursor from before the migration: %.100v, %v", got, err)
	}
}
