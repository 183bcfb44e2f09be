// Search queries that any node answers for the whole cluster.

package cluster

import (
	"encoding/binary"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// readAll opens a cursor on the index i, and returns the sorted names of the keys of all its pages.
func readAll(t *testing.T, n *harness.Server, request []any) (keys []string) {
	t.Helper()
	for id := ""; id != "0"; request = []any{"FT.CURSOR", "READ", "i", id} {
		page := tell(t, n, request...)
		keys = append(keys, regexp.MustCompile(`k\d+`).FindAllString(page, -1)...)
		id = page[strings.LastIndex(page, " ")+1 : len(page)-1]
	}
	slices.Sort(keys)
	return keys
}

func TestSearch(t *testing.T) {
	s := newTrio(t, "--group-secret=a secret of all nodes", "--search-timeout=0", "--cluster-require-full-coverage=no")
	words := func(line string, more ...any) (list []any) {
		for word := range strings.FieldsSeq(line) {
			list = append(list, word)
		}
		return append(list, more...)
	}
	point := func(x int) []byte { return binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(x))) }
	tell(t, s.nodes[0], words("FT.CREATE i SCHEMA n NUMERIC kind TAG v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2")...)
	tell(t, s.nodes[1], words("FT.ALIASADD alias i")...)
	const keys = 60
	large := strings.Repeat("x", 50_000) // a shard's reply takes several messages
	for i := range keys {
		if err := s.c.HSet(t.Context(), fmt.Sprint("k", i), "n", i, "kind", i%2, "v", point(i), "large", large).Err(); err != nil {
			t.Fatal(err)
		}
	}
	want := func(n *harness.Server, reply string, request []any) {
		t.Helper()
		if got := tell(t, n, request...); got != reply {
			t.Errorf("%q: got %.200s, want %s", request, got, reply)
		}
	}
	whole := func(n *harness.Server) {
		t.Helper()
		want(n, "[60 k57 k56]", words("FT.SEARCH alias * SORTBY n DESC LIMIT 2 2 NOCONTENT"))
		want(n, "[3 k9 k11 k13]", words("FT.SEARCH i", "@kind:{1}=>[KNN 3 @v $q]", "SORTBY", "n", "NOCONTENT", "DIALECT", 2, "PARAMS", 2, "q", point(11)))
		want(n, "[2 [kind 0 sum 870] [kind 1 sum 900]]", words("FT.AGGREGATE i * GROUPBY 1 @kind REDUCE SUM 1 @n AS sum SORTBY 1 @sum"))
		want(n, "[60 [n 57] [n 56]]", words("FT.AGGREGATE i * SORTBY 2 @n DESC LIMIT 2 2"))
		want(n, "[1 [rows 7]]", words("FT.AGGREGATE i * LIMIT 50 7 GROUPBY 0 REDUCE COUNT 0 AS rows"))
		want(n, "[1 [sum 33]]", words("FT.AGGREGATE i", "*=>[KNN 3 @v $q]", "GROUPBY", 0, "REDUCE", "SUM", 1, "@n", "AS", "sum",
			"DIALECT", 2, "PARAMS", 2, "q", point(11)))
		for _, steps := range []string{"", "SORTBY 1 @n MAX 100"} {
			if got := readAll(t, n, words("FT.AGGREGATE i * LOAD 1 __key WITHCURSOR COUNT 7 "+steps)); len(got) != keys || len(slices.Compact(got)) != keys {
				t.Errorf("a cursor with %q returns %v", steps, got)
			}
		}
	}
	for _, n := range s.nodes {
		whole(n)
	}
	if got := tell(t, s.nodes[2], words("FT.SEARCH i * LIMIT 0 100")...); strings.Count(got, large) != keys {
		t.Errorf("%d of %d documents have arrived", strings.Count(got, large), keys)
	}
	if got := tell(t, s.nodes[2], "FT.INFO", "i"); !strings.Contains(got, "num_docs 60 ") {
		t.Errorf("FT.INFO: %s", got)
	}

	for _, n := range s.nodes {
		tell(t, n, words("ACL SETUSER few on >word +@all ~k?", "(+ttl ~*)")...)
	}
	few := redis.NewClient(&redis.Options{Addr: s.nodes[0].Addr, Username: "few", Password: "word", Protocol: 2, ReadTimeout: harness.Patience})
	defer few.Close()
	if got, err := few.Do(t.Context(), words("FT.SEARCH i * LIMIT 0 0")...).Result(); fmt.Sprint(got) != "[10]" {
		t.Errorf("a user with ten keys gets %v, %v", got, err)
	}

	// The calls between shards need no client password.
	var locked []*redis.Client
	for _, n := range s.nodes {
		tell(t, n, words("CONFIG SET requirepass word")...)
		c := redis.NewClient(&redis.Options{Addr: n.Addr, Password: "word", Protocol: 2, ReadTimeout: harness.Patience})
		t.Cleanup(func() { _ = c.Close() })
		locked = append(locked, c)
	}
	for c, count := range map[*redis.Client]string{locked[1]: "[60]", few: "[10]"} {
		if got, err := c.Do(t.Context(), words("FT.SEARCH i * LIMIT 0 0")...).Result(); fmt.Sprint(got) != count {
			t.Errorf("with a password: got %v, %v, want %s", got, err, count)
		}
	}
	for _, c := range locked {
		if err := c.ConfigSet(t.Context(), "requirepass", "").Err(); err != nil {
			t.Fatal(err)
		}
	}

	// A shard that joins later gets the definition with the first query, and no query misses or repeats a moving key.
	late := start(t, harness.FreeNodePort(t), s.more...)
	late.AwaitReady(t)
	tell(t, late, "CLUSTER", "MEET", "127.0.0.1", s.nodes[0].Port)
	id := tell(t, late, "CLUSTER", "MYID")
	harness.Eventually(t, harness.Patience, "the migration starts", func() (bool, string) {
		_, err := ask(s.nodes[0], "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 3000, "NODE", id)
		return err == nil, fmt.Sprint(err)
	})
	harness.Eventually(t, harness.Patience, "the slots have moved", func() (bool, string) {
		got, err := ask(s.nodes[1], words("FT.SEARCH i * LIMIT 0 0")...)
		if err == nil && fmt.Sprint(got) != "[60]" || err != nil && !strings.HasPrefix(err.Error(), "TRYAGAIN") {
			t.Fatalf("during the migration: %v, %v", got, err)
		}
		return !slices.ContainsFunc(append(s.nodes[:], late), func(n *harness.Server) bool { return served(t, n, 0) != late.Addr }), fmt.Sprint(moves(s.nodes[0]))
	})
	whole(late)
	whole(s.nodes[0])

	s.nodes[2].Signal(t, syscall.SIGTERM)
	s.nodes[2].Wait(t, harness.Patience)
	if got, err := ask(s.nodes[0], words("FT.SEARCH i * LIMIT 0 0")...); err == nil || !strings.HasPrefix(err.Error(), "CLUSTERDOWN") {
		t.Errorf("without a shard: %v, %v", got, err)
	}
	s.start(2, s.nodes[2].Port)
	s.well()
	whole(s.nodes[2])

	tell(t, s.nodes[1], words("FT.DROPINDEX alias DD")...)
	for _, n := range append(s.nodes[:], late) {
		want(n, "[]", words("FT._LIST"))
		want(n, "0", words("DBSIZE"))
	}
}
