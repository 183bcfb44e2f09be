//go:build campaign

// Package search compares random queries and aggregations with RediSearch 2.10, which is not packaged: build it, and
// name the module in REDISEARCH_MODULE.
package search

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

var (
	seed     = flag.Uint64("seed", 1, "seed of the documents and requests")
	requests = flag.Int("requests", 10_000, "number of requests")
)

func TestMain(m *testing.M) { harness.Main(m) }

// answer is the part of a reply that is compared.
type answer struct {
	total string // of a search; that of an aggregation has no fixed meaning in RediSearch
	rows  []string
}

func answerOf(request []string, reply harness.Reply) (a answer) {
	if len(reply.Elems) == 0 {
		return answer{total: "error: " + reply.Str}
	}
	if request[0] == "FT.SEARCH" {
		a.total = reply.Elems[0].Str
	}
	for _, element := range reply.Elems[1:] {
		var fields []string // in no particular order
		for pair := range slices.Chunk(element.Elems, 2) {
			fields = append(fields, pair[0].Str+"="+pair[1].Str)
		}
		slices.Sort(fields)
		a.rows = append(a.rows, element.Str+strings.Join(fields, ","))
	}
	return a
}

// The known kinds of differences. The manual describes them.
const (
	omittedTerms  = "RediSearch leaves matching terms out of a score"
	rangeDistance = "the distance that a range adds to a score"
	unexplained   = "other"
)

// servers are the two that are compared.
type servers struct{ ours, theirs *harness.Conn }

// factors are the sum of a score's clauses and the distance that it is divided by.
type factors struct{ sum, distance float64 }

var (
	sumPattern      = regexp.MustCompile(`(?:clauses|words \w+|children DISMAX) ([\d.]+)`)
	distancePattern = regexp.MustCompile(`(?:distance|slop) (\d+)`)
)

// explain returns the factors of all results of a search.
func explain(c *harness.Conn, request []string, extra ...string) map[string]factors {
	if i := slices.Index(request, "LIMIT"); i >= 0 {
		request = slices.Delete(slices.Clone(request), i, i+3)
	}
	reply := c.Do(slices.Concat(request, extra, strings.Fields("NOCONTENT WITHSCORES EXPLAINSCORE LIMIT 0 10000"))...)
	all := map[string]factors{}
	for result := range slices.Chunk(reply.Elems[1:], 2) {
		text := result[1].Elems[1]
		if len(text.Elems) > 0 {
			text = text.Elems[0]
		}
		find := func(pattern *regexp.Regexp) (f float64) {
			if found := pattern.FindStringSubmatch(text.Str); found != nil {
				f, _ = strconv.ParseFloat(found[1], 64) // the pattern has only digits
			}
			return f
		}
		all[result[0].Str] = factors{find(sumPattern), find(distancePattern)}
	}
	return all
}

// classify finds out from the explanations of the scores why a search has its results in another order. It names a known
// kind only if that accounts for every document.
func (s servers) classify(request []string) string {
	if request[0] != "FT.SEARCH" || slices.Contains(request, "SORTBY") {
		return unexplained
	}
	ours, theirs, kind := explain(s.ours, request), explain(s.theirs, request), unexplained
	hasRange := strings.Contains(request[2], ":[")
	for key, a := range ours {
		switch b, found := theirs[key]; {
		case !found || len(ours) != len(theirs):
			return unexplained
		case a == b:
		case a.sum == b.sum && hasRange:
			if kind == unexplained {
				kind = rangeDistance
			}
		case b.sum < a.sum && (kind == omittedTerms || explain(s.theirs, request, "INKEYS", "1", key)[key].sum == a.sum):
			kind = omittedTerms // asked about one such document alone, RediSearch agrees
		default:
			return unexplained
		}
	}
	return kind
}

func (s servers) write(t *testing.T, list [][]string) {
	for _, words := range list {
		if a, b := s.ours.Do(words...), s.theirs.Do(words...); a.Raw != b.Raw || a.Kind == '-' {
			t.Fatalf("%q: got %q, want %q", words, a.Raw, b.Raw)
		}
	}
	// Until its garbage is collected, RediSearch counts removed documents in the frequencies of words.
	if reply := s.theirs.Do("FT.DEBUG", "GC_FORCEINVOKE", indexName); reply.Kind == '-' {
		t.Fatal(reply.Str)
	}
}

// At most 1 % of the answers may differ other than in the two known ways, both of which only change the order.
func TestAgainstRediSearch(t *testing.T) {
	module := os.Getenv("REDISEARCH_MODULE")
	if module == "" {
		t.Skip("REDISEARCH_MODULE is not set")
	}
	s := servers{harness.Redis(t, "--search-timeout=0").Dial(t), harness.Redis8.Start(t, harness.FreePort(t),
		"--enable-debug-command", "yes", "--loadmodule", module, "TIMEOUT", "0", "FORK_GC_CLEAN_THRESHOLD", "0").Dial(t)}
	g := newGenerator(rand.New(rand.NewPCG(*seed, 0)))
	s.write(t, g.load())
	kinds, same, sameTotal, withResults := map[string]int{}, 0, 0, 0
	for i := range *requests {
		if i == *requests/2 {
			s.write(t, g.changes())
		}
		request, reply := s.acceptedRequest(t, g)
		a, b := answerOf(request, s.ours.Do(request...)), answerOf(request, reply)
		if withResults += min(len(b.rows), 1); a.total == b.total {
			sameTotal++
		}
		if a.total == b.total && slices.Equal(a.rows, b.rows) {
			same++
			continue
		}
		kind := unexplained
		if a.total == b.total {
			kind = s.classify(request)
		}
		if kinds[kind]++; kind == unexplained {
			t.Logf("%q\n got %.300s\nwant %.300s", request, fmt.Sprint(a), fmt.Sprint(b))
		}
	}
	t.Logf("of %d answers, %d have results, %d have the same total, and %d are the same", *requests, withResults, sameTotal, same)
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		t.Logf("%s: %d", kind, kinds[kind])
	}
	if kinds[unexplained] > *requests/100 || withResults < *requests/2 {
		t.Error("too many answers differ, or too few have results")
	}
}

// acceptedRequest returns a request with RediSearch's reply. Its grammar lacks some mixed unions.
func (s servers) acceptedRequest(t *testing.T, g *generator) ([]string, harness.Reply) {
	for range 10 {
		request := g.request()
		if reply := s.theirs.Do(request...); !strings.HasPrefix(reply.Str, "Syntax error") {
			return request, reply
		}
	}
	t.Fatal("RediSearch refuses all requests")
	return nil, harness.Reply{}
}
