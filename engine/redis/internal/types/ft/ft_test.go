// Tests of the search commands through an engine.

package ft_test

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
	"github.com/cachesrv/cachesrv/internal/replies"
)

type client struct {
	*typetest.Client
	t *testing.T
}

func newClient(t *testing.T, setup ...string) client {
	c := client{typetest.New(t), t}
	for _, line := range setup {
		c.must(line)
	}
	return c
}

// split cuts a line at spaces outside of backquotes. <1,2> is a vector.
func split(line string) (words []string) {
	for i, part := range strings.Split(line, "`") {
		if i%2 == 1 {
			words = append(words, part)
			continue
		}
		for word := range strings.FieldsSeq(part) {
			var x, y float32
			if n, _ := fmt.Sscanf(word, "<%g,%g>", &x, &y); n == 2 {
				word = string(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, math.Float32bits(x)), math.Float32bits(y)))
			}
			words = append(words, word)
		}
	}
	return words
}

func show(v replies.Value) string {
	var parts []string
	for _, element := range v.List {
		parts = append(parts, show(element))
	}
	switch {
	case v.Null:
		return "nil"
	case v.Kind == '-':
		return "-" + v.Text
	case v.Kind == '%':
		return "{" + strings.Join(parts, " ") + "}"
	case v.Kind == '*' || v.Kind == '~':
		return "[" + strings.Join(parts, " ") + "]"
	}
	return v.Text
}

func (c client) do(line string) string {
	c.t.Helper()
	raw := c.Do(split(line)...)
	in := bufio.NewReader(strings.NewReader(raw))
	v, err := (&replies.Reader{In: in, Budget: 1 << 30, MaxDepth: 200}).Next()
	if err != nil || in.Buffered() > 0 {
		c.t.Fatalf("%s: malformed reply %q: %v", line, raw, err)
	}
	return show(v)
}

func (c client) must(line string) string {
	c.t.Helper()
	reply := c.do(line)
	if strings.HasPrefix(reply, "-") {
		c.t.Fatalf("%s: %s", line, reply)
	}
	return reply
}

// script runs lines of the form "request => reply". In the reply, … stands for any text. Other lines must succeed.
func (c client) script(text string) {
	c.t.Helper()
	for line := range strings.Lines(strings.ReplaceAll(strings.TrimSpace(text), "´", "`")) {
		request, want, checked := strings.Cut(strings.TrimSpace(line), " => ")
		if !checked {
			c.must(request)
		} else if got := c.do(request); !fits(got, want) {
			c.t.Errorf("%s:\n got %s\nwant %s", request, got, want)
		}
	}
}

func fits(got, want string) bool {
	parts := strings.Split(want, "…")
	rest, ok := strings.CutPrefix(got, parts[0])
	for _, part := range parts[1:] {
		_, after, found := strings.Cut(rest, part)
		rest, ok = after, ok && found
	}
	return ok && (rest == "" || parts[len(parts)-1] == "")
}

// await repeats a request until background work has given it a reply.
func (c client) await(request, want string) {
	c.t.Helper()
	for start := time.Now(); !fits(c.do(request), want); time.Sleep(time.Millisecond) {
		if time.Since(start) > time.Minute {
			c.t.Fatalf("%s: got %s, want %s", request, c.do(request), want)
		}
	}
}

func newShop(t *testing.T) client {
	return newClient(t, "CONFIG SET search-timeout 0",
		"FT.CREATE shop PREFIX 1 p: SCHEMA name TEXT WEIGHT 2 SORTABLE about TEXT kind TAG price NUMERIC at GEO "+
			"v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2",
		"HSET p:1 name Kettle about `boils water quickly` kind Kitchen,sale price 30 at 2.35,48.85 v <0,0>",
		"HSET p:2 name Teapot about `keeps boiling water hot` kind kitchen price 12.5 at 13.4,52.5 v <1,0>",
		"HSET p:3 name `Water can` about `for the garden` kind garden v <3,0>",
		"HSET other name Kettle")
}

func TestSearch(t *testing.T) {
	newShop(t).script(`
		FT.SEARCH shop kettle RETURN 5 name absent price AS cost => [1 p:1 [name Kettle cost 30]]
		FT.SEARCH shop water NOCONTENT SCORER BM25STD => [3 p:3 p:1 p:2]
		FT.SEARCH shop boil NOCONTENT => [2 p:1 p:2]
		FT.SEARCH shop boil VERBATIM => [0]
		FT.SEARCH shop ´"boiling water"´ NOCONTENT => [1 p:2]
		FT.SEARCH shop ´hot keeps´ SLOP 2 NOCONTENT => [1 p:2]
		FT.SEARCH shop ´hot keeps´ SLOP 2 INORDER => [0]
		FT.SEARCH shop ´tea*|*tle|%gardan%´ NOCONTENT SORTBY name DESC => [3 p:3 p:2 p:1]
		FT.SEARCH shop water INFIELDS 1 name NOCONTENT => [1 p:3]
		FT.SEARCH shop the => [0]
		FT.SEARCH shop ´@kind:{KITCHEN} -@price:[(12.5 inf]´ NOCONTENT => [1 p:2]
		FT.SEARCH shop ´@at:[2 49 100 km]´ NOCONTENT => [1 p:1]
		FT.SEARCH shop * FILTER price 0 (30 NOCONTENT => [1 p:2]
		FT.SEARCH shop * INKEYS 2 p:3 other NOCONTENT => [1 p:3]
		FT.SEARCH shop * SORTBY price DESC WITHSORTKEYS NOCONTENT => [3 p:1 #30 p:2 #12.5 p:3 nil]
		FT.SEARCH shop * SORTBY about LIMIT 1 1 NOCONTENT => [3 p:3]
		FT.SEARCH shop * LIMIT 0 0 => [3]
		FT.SEARCH shop boil HIGHLIGHT RETURN 1 about LIMIT 0 1 => [2 p:1 [about <b>boils</b> water quickly]]
		FT.SEARCH shop ´*=>[KNN 2 @v $q]´ PARAMS 2 q <2.5,0> DIALECT 2 RETURN 1 __v_score => [2 p:3 [__v_score 0.25] p:2 [__v_score 2.25]]
		FT.SEARCH shop ´@kind:{sale}=>[KNN 2 @v $q AS d]´ PARAMS 2 q <3,0> DIALECT 2 RETURN 1 d => [1 p:1 [d 9]]
		FT.SEARCH shop ´@v:[VECTOR_RANGE 1 $q]=>{$yield_distance_as: d}´ PARAMS 2 q <1,0> DIALECT 2 SORTBY d RETURN 1 d => [2 p:2 [d 0] p:1 [d 1]]
		FT.SEARCH shop ´*=>[KNN 2 @v $q]´ PARAMS 2 q short DIALECT 2 => -ERR …blob size (5)…(8)
		FT.SEARCH shop @absent:{a} => [0]
		FT.SEARCH shop @absent:{a} DIALECT 2 => -ERR Unknown field at offset 0 near absent
		FT.SEARCH shop * SORTBY absent => -ERR Property …
		FT.SEARCH shop * LIMIT 0 1000001 => -ERR LIMIT exceeds maximum of 1000000
		FT.SEARCH absent * => -No such index absent
		FT.EXPLAIN shop ´@price:[1 2] -@kind:{a}´ => INTERSECT {…NUMERIC {1.000000 <= @price <= 2.000000}…NOT {…TAG:@kind…
		FT.PROFILE shop SEARCH QUERY ´water tea*´ NOCONTENT => [[1 p:2] […[Iterators profile [Type INTERSECT Time … Counter 1 Child iterators …Terms [teapot]]]]]]
		FT.TAGVALS shop kind => [garden kitchen sale]
		FT.MGET shop p:3 other => [[name Water can …] nil]
		HELLO 3
		FT.SEARCH shop kettle RETURN 1 name WITHSCORES SCORER DOCSCORE => {attributes [] format STRING results [{id p:1 score 1 extra_attributes {name Kettle} values []}] total_results 1 warning []}
		FT.PROFILE shop AGGREGATE LIMITED QUERY tea* => {…profile {…Iterators profile [{Type UNION … union is 1}]}}
		HSET p:4 name teacup
		CONFIG SET search-max-prefix-expansions 1
		FT.SEARCH shop tea* LIMIT 0 0 => {…total_results 1 warning [Max prefix expansions limit was reached]}`)
}

func TestAggregate(t *testing.T) {
	c := newShop(t)
	c.script(`
		FT.AGGREGATE shop * LOAD 1 kind APPLY split(lower(@kind)) AS k GROUPBY 1 @k REDUCE COUNT 0 REDUCE SUM 1 @price AS sum SORTBY 2 @k DESC MAX 2 => [3 [k sale __generated_aliascount 1 sum 30] [k kitchen __generated_aliascount 2 sum 42.5]]
		FT.AGGREGATE shop * GROUPBY 0 REDUCE AVG 1 price AS a REDUCE MIN 1 price AS b REDUCE MAX 1 price AS c REDUCE STDDEV 1 price AS d REDUCE QUANTILE 2 price 0.5 AS e => [1 [a 21.25 b 12.5 c 30 d 12.3743686708 e 12.5]]
		FT.AGGREGATE shop * GROUPBY 0 REDUCE TOLIST 1 name AS a REDUCE COUNT_DISTINCT 1 price AS b REDUCE FIRST_VALUE 3 name BY price AS c REDUCE RANDOM_SAMPLE 2 price 5 AS d => [1 [a [kettle teapot water can] b 2 c teapot d [30 12.5]]]
		FT.AGGREGATE shop * LOAD 2 __key @price FILTER @price<20 => [1 [__key p:2 price 12.5]]
		FT.AGGREGATE shop * SORTBY 1 @name LIMIT 1 1 => [3 [name teapot]]
		FT.AGGREGATE shop garden LOAD * APPLY strlen(@about) AS n => [1 [about for the garden n 14 name Water can kind garden v …]]
		FT.AGGREGATE shop ´*=>[KNN 1 @v $q AS d]´ PARAMS 2 q <0,2> DIALECT 2 APPLY sqrt(@d) AS d => [1 [d 2]]
		FT.AGGREGATE shop * APPLY @price AS p => -ERR Property ´price´ not loaded nor in pipeline
		FT.AGGREGATE shop * APPLY @name*2 AS p => -ERR Could not convert value to a number
		FT.AGGREGATE shop * GROUPBY 0 LOAD 1 name => -ERR LOAD cannot follow GROUPBY
		FT.CURSOR READ shop 1 => -Cursor not found`)

	var id int64
	if _, err := fmt.Sscanf(c.must("FT.AGGREGATE shop * LOAD 1 name WITHCURSOR COUNT 1"), "[[3 [name Kettle]] %d]", &id); err != nil {
		t.Fatal(err)
	}
	c.script(fmt.Sprintf(`
		FT.INFO shop => …index_total 1]…
		FT.CURSOR READ shop %d COUNT 5 => [[3 [name Teapot] [name Water can]] 0]
		FT.CURSOR DEL shop %[1]d => -Cursor not found
		FT.AGGREGATE shop * WITHCURSOR COUNT 1 MAXIDLE 1`, id))
	c.await("FT.INFO shop", "…index_total 0]…")
}

func TestJSON(t *testing.T) {
	newClient(t).script(`
		FT.CREATE j ON JSON SCHEMA $.name AS name TEXT $.tags AS tag TAG $.sizes[*] AS size NUMERIC $.vs[*] AS v VECTOR FLAT 6 TYPE FLOAT16 DIM 2 DISTANCE_METRIC L2
		JSON.SET a $ {"name":"cup","tags":["x,y",true],"sizes":[1,9007199254740993],"vs":[[0,0],[0,1]],"o":{"p":null}}
		JSON.SET b $ {"name":null,"sizes":[5],"vs":[[4,0]]}
		JSON.SET c $ {"name":7}
		FT.SEARCH j ´@tag:{x,y} @tag:{true} @size:[2 inf]´ RETURN 4 name $.sizes[1] $.o $.absent => [1 a [name cup $.sizes[1] 9007199254740993 $.o {"p":null}]]
		FT.SEARCH j cup RETURN 1 size DIALECT 3 => [1 a [size [1,9007199254740993]]]
		FT.SEARCH j -cup => [1 b [$ {"name":null,"sizes":[5],"vs":[[4,0]]}]]
		FT.SEARCH j ´*=>[KNN 2 @v $q AS d]´ PARAMS 2 q <0,0> DIALECT 2 => -ERR …expected size (4)
		FT.INFO j => …num_docs 2 …[indexing failures 1 last indexing error field name: invalid JSON type: a number cannot be indexed as text last indexing error key c …
		JSON.NUMINCRBY b $.sizes[0] 1
		FT.SEARCH j ´@size:[6 6]´ NOCONTENT => [1 b]`)
}

func TestSeveralVectorsPerKey(t *testing.T) {
	newClient(t).script(`
		FT.CREATE k ON JSON SCHEMA $[*] AS v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2
		JSON.SET a $ [[0,2],[0,1],[0,3]]
		JSON.SET b $ [[4,0]]
		FT.SEARCH k ´*=>[KNN 2 @v $q AS d]´ PARAMS 2 q <0,0> DIALECT 2 RETURN 1 d => [2 a [d 1] b [d 16]]
		JSON.SET a $ [[0,5]]
		FT.SEARCH k ´*=>[KNN 2 @v $q AS d]´ PARAMS 2 q <0,0> DIALECT 2 RETURN 1 d => [2 b [d 16] a [d 25]]`)
}

func TestIndexFollowsTheStore(t *testing.T) {
	c := newShop(t)
	c.script(`
		RENAME p:1 gone
		RENAME other p:4
		SET p:3 string
		COPY p:2 p:5
		HSET p:2 price cheap
		FT.SEARCH shop * NOCONTENT => [2 p:4 p:5]
		FT.INFO shop => …hash_indexing_failures 1 …field price: Invalid numeric value: 'cheap' last indexing error key p:2 …
		HDEL p:2 price
		MOVE p:4 1
		PEXPIRE p:5 100
		HPEXPIRE p:2 100 FIELDS 2 about v
		FT.SEARCH shop hot NOCONTENT => [2 p:5 p:2]`)
	c.Now.Add(100) // nothing removes the key and the fields
	c.script(`
		FT.SEARCH shop hot LIMIT 0 0 => [0]
		FT.SEARCH shop ´*=>[KNN 5 @v $q]´ PARAMS 2 q <0,0> DIALECT 2 LIMIT 0 0 => [0]
		FT.SEARCH shop teapot => [1 p:2 [name Teapot kind kitchen at 13.4,52.5]]
		SWAPDB 0 1
		FT.SEARCH shop * NOCONTENT => [1 p:4]
		MULTI
		SWAPDB 0 1
		HSET p:9 name teapot
		FT.SEARCH shop teapot NOCONTENT SORTBY kind
		EXEC => [OK 1 [2 p:2 p:9]]
		EVAL ´redis.call('DEL', 'p:9') return redis.call('FT.SEARCH', 'shop', 'teapot', 'RETURN', 1, 'name')´ 0 => [1 p:2 [name Teapot]]
		SELECT 1
		FT.CREATE other SCHEMA a TAG => -Cannot create index on db != 0
		FLUSHDB
		SELECT 0
		FT._LIST => [shop]
		FLUSHDB
		FT._LIST => []`)
	if n := c.Store.Memory().Derived; n != 0 {
		t.Errorf("%d bytes are still counted", n)
	}
}

func TestDefinitions(t *testing.T) {
	c := newShop(t)
	c.script(`
		FT.INFO shop => [index_name shop index_options [] index_definition [key_type HASH prefixes [p:] default_score 1] attributes [[identifier name attribute name type TEXT WEIGHT 2 SORTABLE] …[identifier kind attribute kind type TAG SEPARATOR ,] …[identifier v attribute v type VECTOR algorithm HNSW data_type FLOAT32 dim 2 distance_metric L2 M 16 ef_construction 200]] num_docs 3 …
		FT.CREATE shop SCHEMA a TAG => -Index already exists
		FT.CREATE x SCHEMA a TAG a TEXT => -ERR Duplicate field in schema - a
		FT.CREATE x SCHEMA a VECTOR SVS-VAMANA 0 => -ERR SVS-VAMANA is not supported
		FT.CREATE x SCHEMA a VECTOR FLAT 2 DIM 2 => -ERR a VECTOR field needs …
		FT.CREATE x ON JSON SCHEMA $[ TAG => -ERR invalid JSONPath …
		FT.ALIASADD a shop
		FT.ALIASADD a shop => -Alias already exists
		FT.ALIASADD b a => -ERR Unknown index name …
		FT._ALIASLIST => [a shop]
		HSET p:1 color red
		FT.ALTER a SCHEMA ADD color TAG`)
	c.await("FT.SEARCH a @color:{red} NOCONTENT", "[1 p:1]")
	c.script(`
		FT.CREATE skip SKIPINITIALSCAN FILTER startswith(@__key,'p:')&&@n!=2 SCORE_FIELD s SCHEMA n NUMERIC
		HSET p:6 n 1 s 0.5
		HSET p:7 n 2
		FT.SEARCH skip * WITHSCORES SCORER DOCSCORE => [1 p:6 0.5 [n 1]]
		FT.DROPINDEX skip
		FT.DROPINDEX a DD
		FT.DROPINDEX shop => -Unknown Index name
		FT.ALIASDEL a => -Alias does not exist
		KEYS * => [other]
		FT.CREATE brief TEMPORARY 1 SCHEMA name TAG`)
	c.await("DBSIZE", "0")
	c.script("FT.INFO brief => -Unknown index name")
}

func TestKeyPermissions(t *testing.T) {
	newShop(t).script(`
		HSET p:secret price hidden
		ACL SETUSER u on nopass +@all ~p:1 %R~p:3
		AUTH u any
		FT.SEARCH shop water NOCONTENT SORTBY name => [2 p:1 p:3]
		FT.SEARCH shop ´*=>[KNN 1 @v $q]´ PARAMS 2 q <1,0> DIALECT 2 NOCONTENT => [1 p:1]
		FT.AGGREGATE shop * GROUPBY 0 REDUCE SUM 1 price AS sum => [1 [sum 30]]
		FT.SEARCH shop teapot => [0]
		FT.INFO shop => -NOPERM …
		FT.GET shop p:2 => -NOPERM …
		FT.DROPINDEX shop DD => -NOPERM …
		EXISTS p:1 p:3 => 2
		FT.PROFILE shop SEARCH QUERY tea* => -NOPERM …
		FT.PROFILE shop AGGREGATE QUERY tea* => -NOPERM …
		FT.CREATE t TEMPORARY 1000 SCHEMA x TAG => -NOPERM …
		ACL SETUSER u ~mine:* %R~read:*
		FT.CREATE t TEMPORARY 1000 PREFIX 2 mine: read: SCHEMA x TAG => -NOPERM …
		FT.CREATE t TEMPORARY 1000 PREFIX 1 mine: SCHEMA x TAG => OK
		ACL SETUSER u -ft.dropindex -@admin +acl +config +ft.config
		FT.CREATE t2 TEMPORARY 1000 PREFIX 1 mine: SCHEMA x TAG => -NOPERM …
		FT._LIST => -NOPERM …
		ACL SETUSER u -ft.search +ft.search|shop
		FT.SEARCH shop water NOCONTENT SORTBY name => [2 p:1 p:3]
		ACL SETUSER u resetkeys ~p:3
		FT.TAGVALS shop kind => [garden]
		ACL SETUSER u -config
		FT.CONFIG SET TIMEOUT 1 => -NOPERM …`)
}

func TestIndexMemoryIsLimited(t *testing.T) {
	c := newClient(t)
	write := func(from, to int) {
		for i := from; i < to; i++ {
			c.Do("HSET", fmt.Sprint("k", i), "t", fmt.Sprintf("a%d b%[1]d c%[1]d d%[1]d", i))
		}
	}
	write(0, 400)
	limit := c.Store.Memory().Used + 100_000
	c.Store.SetMaxMemory(limit)
	c.must("FT.CREATE i SCHEMA t TEXT")
	c.await("FT.INFO i", "…indexing 1 …background indexing status paused: out of memory…")
	c.script(`
		HSET new t x => -OOM …
		HELLO 3
		FT.SEARCH i * LIMIT 0 0 => …warning [Existing keys are still being indexed]}
		HELLO 2`)
	if err := c.Store.SetPolicy("allkeys-random"); err != nil {
		t.Fatal(err)
	}
	c.await("FT.INFO i", "…indexing 0 …")
	write(400, 600)
	c.Store.SetMaxMemory(0)
	if used := c.Store.Memory().Used; used > limit+20_000 {
		t.Errorf("%d bytes are used with a limit of %d", used, limit)
	}
	c.await("EVAL `return redis.call('DBSIZE') == redis.call('FT.SEARCH', 'i', '*', 'LIMIT', 0, 0)[1]` 0", "1")
	if c.Store.Stats().Evicted == 0 {
		t.Error("nothing was evicted")
	}
}

func TestTimeout(t *testing.T) {
	c := newShop(t)
	slow := "FT.SEARCH shop `" + strings.Repeat("-(*ater*) ", 20_000) + "` TIMEOUT 1 DIALECT 2"
	c.must("HELLO 3")
	if got := c.do(slow); !fits(got, "…warning [Timeout limit was reached]}") {
		t.Errorf("got %s", got)
	}
	c.must("FT.CONFIG SET ON_TIMEOUT fail")
	if got := c.do(slow); got != "-Timeout limit was reached" {
		t.Errorf("got %s", got)
	}
}

// FuzzCommands sends arguments to the commands that parse options.
func FuzzCommands(f *testing.F) {
	for _, seed := range []string{
		"* SORTBY price DESC RETURN 3 name AS n LIMIT 0 2 SUMMARIZE LEN 2 HIGHLIGHT",
		"* LOAD 1 kind APPLY split(@kind) AS k GROUPBY 1 @k REDUCE QUANTILE 2 price 0.5 SORTBY 1 k LIMIT 0 1 WITHCURSOR",
		"ON JSON PREFIX 1 a STOPWORDS 0 SCHEMA $.a AS a TAG SEPARATOR ; $.v VECTOR HNSW 6 TYPE INT8 DIM 2 DISTANCE_METRIC IP",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, arguments string) {
		c := newShop(t)
		for _, name := range []string{"FT.SEARCH shop ", "FT.AGGREGATE shop ", "FT.CREATE new ", "FT.ALTER shop SCHEMA ADD "} {
			c.do(name + arguments)
		}
	})
}

func TestPhoneticFields(t *testing.T) {
	newClient(t, "CONFIG SET search-timeout 0", "FT.CREATE i SCHEMA name TEXT PHONETIC dm:en city TEXT",
		"HSET a name Jon city Smith", "HSET b name John city Smyth").script(`
		FT.SEARCH i jon NOCONTENT SORTBY name => [2 b a]
		FT.SEARCH i jon NOCONTENT VERBATIM => [1 a]
		FT.SEARCH i ´"jon"´ NOCONTENT => [1 a]
		FT.SEARCH i ´@name:(jon)=>{$phonetic:false}´ NOCONTENT DIALECT 2 => [1 a]
		FT.SEARCH i smith NOCONTENT => [1 a]
		FT.SEARCH i ´@city:(smith)=>{$phonetic:true}´ DIALECT 2 => -…does not support phonetics
		FT.SEARCH i jon HIGHLIGHT RETURN 1 name SORTBY name LIMIT 0 1 => [2 b [name <b>John</b>]]
		FT.EXPLAIN i jon => …<JN(expanded)…
		DEL b
		FT.SEARCH i john NOCONTENT => [1 a]
		FT.CREATE j SCHEMA name TEXT PHONETIC soundex => -…DM:EN…`)
}
