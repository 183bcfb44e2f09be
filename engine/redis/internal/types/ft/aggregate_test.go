// Tests of aggregations and their cursors on many documents.

package ft_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// newPages has n hashes with their number, and a body that is not indexed.
func newPages(t *testing.T, n int) client {
	return newClient(t, "CONFIG SET search-timeout 0", "FT.CREATE i PREFIX 1 k SCHEMA n NUMERIC SORTABLE odd TAG SORTABLE",
		fmt.Sprintf("EVAL `for i=1,%d do redis.call('HSET', 'k'..i, 'n', i, 'odd', i%%2, 'body', string.rep('x', 200)) end` 0", n))
}

var keyPattern = regexp.MustCompile(`__key (k\d+)`)

// page sends a request for a page, counts its keys, and returns the cursor.
func (c client) page(request string, seen map[string]int) string {
	c.t.Helper()
	reply := c.must(request)
	for _, match := range keyPattern.FindAllStringSubmatch(reply, -1) {
		seen[match[1]]++
	}
	return reply[strings.LastIndex(reply, " ")+1 : len(reply)-1]
}

func TestSortsAndLimits(t *testing.T) {
	newPages(t, 50).script(`
		FT.AGGREGATE i * SORTBY 1 @n MAX 2 LIMIT 0 4 => [50 [n 1] [n 2] [n 3] [n 4]]
		FT.AGGREGATE i * LIMIT 1 4 SORTBY 1 @n MAX 2 => [50 [n 2] [n 3]]
		FT.AGGREGATE i * SORTBY 2 @n DESC MAX 2 GROUPBY 0 REDUCE SUM 1 @n AS s => [1 [s 99]]
		FT.AGGREGATE i * LOAD 1 @n SORTBY 2 @odd DESC LIMIT 0 2 => [50 [n 49 odd 1] [n 47 odd 1]]
		FT.AGGREGATE i * LOAD 1 @n SORTBY 4 @odd DESC @odd ASC LIMIT 0 2 => [50 [n 1 odd 1] [n 3 odd 1]]
		FT.AGGREGATE i * SORTBY 1 @n LIMIT 0 0 => [50]
		FT.AGGREGATE i * LIMIT 0 0 SORTBY 1 @n MAX 2 => [50]
		FT.AGGREGATE i * LIMIT 0 1 SORTBY 1 @n MAX 0 GROUPBY 0 REDUCE COUNT 0 AS rows => [1 [rows 10]]
		FT.AGGREGATE i @n<=11 DIALECT 2 SORTBY 0 => [11 [] [] [] [] [] [] [] [] [] [] []]
		FT.AGGREGATE i * SORTBY 0 MAX 2 => [50 [] []]
		FT.AGGREGATE i * SORTBY 0 MAX 2 LIMIT 0 3 => [50 [] [] []]
		FT.AGGREGATE i ´-@n:[2 2]´ LOAD 1 @n LIMIT 1 1 => [49 [n 3]]
		FT.AGGREGATE i * LOAD 1 @n LIMIT 1 1 WITHOUTCOUNT => [1 [n 2]]
		FT.AGGREGATE i * LOAD 1 @body APPLY @n AS body LIMIT 0 1 => [50 [body 1 n 1]]
		FT.AGGREGATE i * _SPLIT 0 => -ERR unknown argument …`)
}

func TestLoadReturnsAllMatchesInDialect3(t *testing.T) {
	newClient(t, "CONFIG SET search-timeout 0", "FT.CREATE j ON JSON SCHEMA $.n[*] AS n NUMERIC",
		`JSON.SET a $ {"n":[3,1]}`, `JSON.SET b $ {"n":[2,9]}`, `JSON.SET c $ {}`).script(`
		FT.AGGREGATE j * LOAD 1 @n => [3 [n 3] [n 2] []]
		FT.AGGREGATE j * LOAD 1 @n APPLY @n*2 AS twice SORTBY 1 @n MAX 2 DIALECT 3 => [3 [n [2,9] twice 4] [n [3,1] twice 6]]
		FT.AGGREGATE j * LOAD 1 @n APPLY @n+1 AS n LIMIT 0 1 DIALECT 3 => [3 [n 4]]`)
}

func TestGroupsShowAllMatchesInDialect3(t *testing.T) {
	newClient(t, "CONFIG SET search-timeout 0",
		"FT.CREATE j ON JSON SCHEMA $.n[*] AS n NUMERIC $.t[*] AS t TEXT $.t[*] AS sorted TAG SORTABLE $.k AS k TAG SORTABLE $.n AS list NUMERIC SORTABLE",
		`JSON.SET a $ {"n":[3,1],"t":["x","y"],"k":"p"}`, `JSON.SET b $ {"n":[3,9],"t":["z"],"k":"p"}`, `JSON.SET c $ {}`).script(`
		FT.AGGREGATE j * GROUPBY 1 @n REDUCE COUNT 0 AS c => [2 [n 3 c 2] [n nil c 1]]
		FT.AGGREGATE j * GROUPBY 1 @n REDUCE COUNT 0 AS c DIALECT 3 => [2 [n [3,1] c 2] [n nil c 1]]
		FT.AGGREGATE j @k:{p} GROUPBY 3 @t @sorted @k DIALECT 3 => [2 [t ["x","y"] sorted ["x","y"] k p] [t ["z"] sorted z k p]]
		FT.AGGREGATE j @k:{p} GROUPBY 1 @list REDUCE SUM 1 @list AS s DIALECT 3 => [1 [list [[3,1]] s 6]]
		FT.AGGREGATE j @k:{p} FILTER @list>0 GROUPBY 1 @list DIALECT 3 => [1 [list [[3,1]]]]
		FT.AGGREGATE j @k:{p} LOAD 2 @n @t GROUPBY 1 @n REDUCE MAX 1 @n AS t APPLY @n*2 AS d DIALECT 3 => [1 [n [3,1] t 3 d 6]]
		FT.AGGREGATE j @k:{p} GROUPBY 2 @n @t GROUPBY 1 @t SORTBY 2 @t DESC DIALECT 3 => [2 [t ["z"]] [t ["x","y"]]]
		FT.AGGREGATE j @k:{p} LOAD 1 @n APPLY @n+1 AS n GROUPBY 1 @n DIALECT 3 => [1 [n 4]]`)
}

func TestAnEmptyListIsGroupedAsNull(t *testing.T) {
	newPages(t, 2).script("FT.AGGREGATE i * APPLY split(',') AS parts GROUPBY 1 @parts REDUCE COUNT 0 AS rows => [1 [parts nil rows 2]]")
}

func TestResultsHaveEachNameOnce(t *testing.T) {
	newPages(t, 1).script("FT.SEARCH i * RETURN 8 n n body AS n n AS m => [1 k1 [n 1 m 1]]")
}

func TestTimeoutsShortenPagesButLoseNoRow(t *testing.T) {
	const keys = 3000
	c := newPages(t, keys)
	slow := "FT.AGGREGATE i * LOAD 2 __key @body" + strings.Repeat(" APPLY upper(@body) AS body", 10) + " TIMEOUT 1 "
	c.script(slow + "=> -Timeout limit was reached")
	for _, steps := range []string{"", "SORTBY 2 @body DESC MAX 9999"} {
		seen, pages := map[string]int{}, 1
		for id := c.page(slow+steps+" WITHCURSOR COUNT 9999", seen); id != "0"; pages++ {
			id = c.page("FT.CURSOR READ i "+id, seen)
		}
		if len(seen) != keys || pages == 1 {
			t.Errorf("%q: %d keys in %d pages", steps, len(seen), pages)
		}
	}
	c.script("CONFIG SET search-on-timeout return\n" + slow + "LIMIT 2999 1 => […]")
}

func TestCursorReturnsEachKeyOnceUnderWrites(t *testing.T) {
	c, seen := newPages(t, 100), map[string]int{}
	id := c.page("FT.AGGREGATE i * LOAD 2 __key @body WITHCURSOR COUNT 10", seen)
	c.script(`
		HSET k1 n 0
		HSET k50 n 0
		DEL k60
		FT.ALTER i SCHEMA ADD other TAG`)
	for id != "0" {
		id = c.page("FT.CURSOR READ i "+id, seen)
	}
	if len(seen) != 99 || seen["k1"] != 1 || seen["k50"] != 1 {
		t.Errorf("got %v", seen)
	}
}

func TestCursorOutlastsAFullPage(t *testing.T) {
	c := newPages(t, 2)
	c.script("FT.CURSOR READ i " + c.page("FT.AGGREGATE i * WITHCURSOR COUNT 2", nil) + " => [[0] 0]")
}

func TestCursorsNeverEvict(t *testing.T) {
	c := newPages(t, 5000)
	c.Store.SetMaxMemory(c.Store.Memory().Used + 200_000)
	c.must("CONFIG SET maxmemory-policy allkeys-lru")
	for range 100 {
		c.must("FT.AGGREGATE i * LOAD 1 @body WITHCURSOR COUNT 10")
	}
	sorted := "FT.AGGREGATE i * LOAD 1 @body SORTBY 1 @n MAX 5000 WITHCURSOR COUNT 10"
	id := c.page(sorted, nil)
	c.script(fmt.Sprintf(`
		%s => -OOM the rows that cursors keep …
		FT.CURSOR READ i %s COUNT 1 => [[5000 [body x… n 11]] %[2]s]
		FT.CURSOR DEL i %[2]s
		%[1]s
		SET other 1
		DBSIZE => 5001`, sorted, id))
}

func TestCursorFollowsTheRightsOfItsUser(t *testing.T) {
	c, seen := newPages(t, 30), map[string]int{}
	c.script("ACL SETUSER u on nopass +@all ~k*\nAUTH u any")
	id := c.page("FT.AGGREGATE i * LOAD 2 __key @body SORTBY 1 @n MAX 30 WITHCURSOR COUNT 1", seen)
	c.must("ACL SETUSER u resetkeys ~k?")
	if id = c.page("FT.CURSOR READ i "+id+" COUNT 100", seen); id != "0" || len(seen) != 9 {
		t.Errorf("got %v, and the cursor %s", seen, id)
	}
}
