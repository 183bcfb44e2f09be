// Tests of ranking, and of the details of FT.SEARCH. The scores are those of RediSearch 2.10.

package ft_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestRanking(t *testing.T) {
	newClient(t, "FT.CREATE i SCHEMA title TEXT WEIGHT 3 body TEXT kind TAG promo TAG at NUMERIC SORTABLE",
		"HSET a body `jumped over` kind mug promo no at 1", "HSET b body `jump jump far away` kind mug promo no at 2",
		"HSET c title jumping body high kind mug promo yes at 2", "HSET d body `cup far` kind cup promo yes at 2").script(`
		FT.SEARCH i ´@kind:{mug} ~@promo:{yes}´ NOCONTENT => [3 a c b]
		FT.SEARCH i ´(@promo:{no}) | (@promo:{yes})=>{$weight: 50}´ NOCONTENT DIALECT 2 => [4 d c a b]
		FT.SEARCH i jumped NOCONTENT WITHSCORES => [3 a 3 b 2 c 0.3333333333333333]
		FT.SEARCH i ´jump away´ NOCONTENT WITHSCORES => [1 b 1.5]
		FT.SEARCH i * NOCONTENT WITHSCORES => [4 a 1 d 1 b 0.5 c 0.3333333333333333]
		FT.SEARCH i *ump NOCONTENT SORTBY at => [3 a b c]
		FT.SEARCH i * NOCONTENT SORTBY at DESC LIMIT 0 2 => [4 d c]
		FT.SEARCH i far NOCONTENT SORTBY at DESC => [2 d b]
		FT.SEARCH i * NOCONTENT SORTBY kind DESC => [4 c b a d]
		FT.SEARCH i * NOCONTENT SORTBY kind ASC => [4 d a b c]`)
}

func TestExplainScore(t *testing.T) {
	newClient(t, "FT.CREATE i SCHEMA t TEXT", "HSET a t `red red fox`", "HSET b t red").script(`
		FT.SEARCH i fox EXPLAINSCORE => -ERR EXPLAINSCORE must be accompanied with WITHSCORES
		FT.SEARCH i ´red fox´ NOCONTENT WITHSCORES EXPLAINSCORE => [1 a [2 [TFIDF 2.00 = clauses 4.00 … highest frequency 2 / distance 1 [[…
		FT.SEARCH i ´red fox´ NOCONTENT WITHSCORES EXPLAINSCORE => …[2.00 for "fox": weight 1.00, frequency 1, IDF 2.00 2.00 for "red": …
		FT.SEARCH i fox NOCONTENT WITHSCORES EXPLAINSCORE SCORER DOCSCORE => [1 a [1 DOCSCORE 1.00 = the document's score]]
		FT.SEARCH i fox NOCONTENT WITHSCORES EXPLAINSCORE SCORER BM25STD.NORM => [1 a [1 [BM25STD.NORM 1.00 = … length 3, average length 2.00]]]]`)
}

func TestEscapedTagParameter(t *testing.T) {
	newClient(t, "FT.CREATE i SCHEMA t TAG", "HSET k t a-b").script(`
		FT.SEARCH i @t:{$p} NOCONTENT PARAMS 2 p a\-b DIALECT 2 => [1 k]
		FT.SEARCH i @t:{$p} NOCONTENT PARAMS 2 p a-b DIALECT 2 => [1 k]
		FT.SEARCH i @t:{$p*} NOCONTENT PARAMS 2 p a\- DIALECT 2 => [1 k]`)
}

func TestPathWithoutItsFirstDot(t *testing.T) {
	newClient(t, "FT.CREATE i ON JSON SCHEMA $t AS t TEXT", `JSON.SET k $ {"t":"hello"}`).script(`
		FT.SEARCH i hello RETURN 1 $t => [1 k [$t hello]]`)
}

// The results of a search use reused memory first, and then the heap.
func TestResultsBeyondOnePage(t *testing.T) {
	c, want := newClient(t, "FT.CREATE i SCHEMA n NUMERIC"), "[40"
	for i := range 40 {
		fields := fmt.Sprintf("n %d text %s", i, strings.Repeat(fmt.Sprint(i%10), 60))
		for j := range 3 {
			fields += fmt.Sprintf(" f%d %s", j, strings.Repeat("x", 60))
		}
		c.must(fmt.Sprint("HSET k", i, " ", fields))
		want += fmt.Sprintf(" k%d [%s]", i, fields)
	}
	for range 2 {
		if got := c.do("FT.SEARCH i * SORTBY n LIMIT 0 40"); got != want+"]" {
			t.Errorf("got %s", got)
		}
	}
}
