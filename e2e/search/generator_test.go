//go:build campaign

// Random documents, queries and aggregations.

package search

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

const (
	indexName = "shop"
	schema    = "FT.CREATE " + indexName + " PREFIX 1 item: SCHEMA title TEXT WEIGHT 3 SORTABLE body TEXT colors TAG kind TAG SORTABLE " +
		"price NUMERIC SORTABLE stock NUMERIC place GEO"
	documents = 3000
)

var (
	verbs = strings.Fields("walk paint cook jump clean open print plant train work light play test mark load pack turn watch " +
		"mix roll sail lift fold heat melt pour rent seal stack wash")
	nouns = strings.Fields("table river garden engine window kettle market pillow rocket forest bridge candle ladder mirror " +
		"basket wallet helmet carpet bottle pencil cup box map key")
	colors = strings.Fields("red green blue black white grey brown pink purple yellow")
	kinds  = strings.Fields("book toy tool food game shoe lamp desk")
)

type generator struct {
	*rand.Rand
	words   []string // the first are the most frequent
	scorers []string // not BM25STD, for which Redis 8 has other constants
}

func newGenerator(r *rand.Rand) *generator {
	g := &generator{Rand: r, words: []string{"the", "and", "of"}, scorers: []string{"TFIDF.DOCNORM", "BM25", "DISMAX", "DOCSCORE"}}
	for _, verb := range verbs {
		g.words = append(g.words, verb, verb+"ed", verb+"ing", verb+"er")
	}
	for _, noun := range nouns {
		g.words = append(g.words, noun, noun+"s")
	}
	g.Shuffle(len(g.words), func(i, j int) { g.words[i], g.words[j] = g.words[j], g.words[i] })
	return g
}

func (g *generator) oneOf(list ...string) string { return list[g.IntN(len(list))] }

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func (g *generator) word() string {
	return g.words[int(math.Pow(g.Float64(), 2)*float64(len(g.words)))]
}

func (g *generator) several(least, most int, separator string, one func() string) string {
	list := make([]string, least+g.IntN(most-least+1))
	for i := range list {
		list[i] = one()
	}
	return strings.Join(list, separator)
}

func (g *generator) color() string { return g.oneOf(colors...) }

func (g *generator) point(separator string) string {
	return fmt.Sprintf("%.4f%s%.4f", 10+g.Float64(), separator, 50+g.Float64())
}

func (g *generator) document(key int) []string {
	write := []string{"HSET", "item:" + strconv.Itoa(key), "body", g.several(3, 25, " ", g.word), "kind", g.oneOf(kinds...)}
	for _, field := range [][2]string{{"title", g.several(1, 4, " ", g.word)}, {"colors", g.several(1, 3, ",", g.color)},
		{"price", strconv.Itoa(g.IntN(1000))}, {"stock", strconv.Itoa(g.IntN(50))}, {"place", g.point(",")}} {
		if g.chance(95) {
			write = append(write, field[:]...)
		}
	}
	return write
}

// load creates the index and its documents.
func (g *generator) load() [][]string {
	list := [][]string{strings.Fields(schema)}
	for key := range documents {
		list = append(list, g.document(key))
	}
	return list
}

// changes rewrites and deletes some documents. They stay in the average length of RediSearch, which BM25 depends on.
func (g *generator) changes() (list [][]string) {
	g.scorers = slices.DeleteFunc(g.scorers, func(name string) bool { return name == "BM25" })
	for range documents / 5 {
		write := g.document(g.IntN(documents))
		if g.chance(30) {
			write = []string{"DEL", write[1]}
		}
		list = append(list, write)
	}
	return list
}

// plainWord is no stop word, which RediSearch refuses in some places of a query.
func (g *generator) plainWord() string {
	for {
		if word := g.word(); word != "the" && word != "and" && word != "of" {
			return word
		}
	}
}

func (g *generator) clause() string {
	word, price := g.plainWord(), g.IntN(1000)
	switch n := g.IntN(100); {
	case n < 35:
		return word
	case n < 45:
		return "(@" + g.oneOf("title", "body", "title|body") + ":" + word + ")"
	case n < 50:
		return `"` + word + " " + g.plainWord() + `"`
	case n < 56:
		return word[:3] + "*"
	case n < 58:
		return g.oneOf("%"+word+"%", "*"+word[1:])
	case n < 68:
		return "@kind:{" + g.oneOf(kinds...) + "}"
	case n < 80:
		return "@colors:{" + g.several(1, 2, "|", g.color) + "}"
	case n < 92:
		return fmt.Sprintf("@price:[%s%d %s]", g.oneOf("", "("), price, g.oneOf("+inf", strconv.Itoa(price+g.IntN(500))))
	case n < 97:
		return fmt.Sprintf("@stock:[%d %d]", price%50, price%50+g.IntN(25))
	}
	return fmt.Sprintf("@place:[%s %d km]", g.point(" "), 5+g.IntN(40))
}

func (g *generator) query(depth int) string {
	operand := func() string {
		if depth > 1 && g.chance(25) {
			return "(" + g.query(depth-1) + ")"
		}
		return g.clause()
	}
	switch n := g.IntN(100); {
	case n < 25:
		return g.clause()
	case n < 55:
		return g.several(2, 3, " ", operand)
	case n < 75:
		return g.several(2, 3, " | ", func() string { return "(" + operand() + ")" }) // RediSearch reads "a | @f" as a list of fields
	case n < 84:
		return operand() + " -" + operand()
	case n < 93:
		return operand() + " ~" + operand()
	}
	return fmt.Sprintf("(%s)=>{$weight: %s} | (%s)", g.clause(), g.oneOf("0.5", "2", "10"), operand())
}

func (g *generator) request() []string {
	command, options, query := "FT.SEARCH", g.searchOptions, g.query(2)
	if g.chance(30) {
		command, options = "FT.AGGREGATE", g.steps
	}
	if g.chance(3) {
		query = "*"
	}
	return append([]string{command, indexName, query, "DIALECT", g.oneOf("1", "2", "2")}, strings.Fields(options())...)
}

func (g *generator) searchOptions() string {
	options := g.oneOf("NOCONTENT", "NOCONTENT", "RETURN 2 title price", "")
	for _, option := range []struct {
		percent int
		words   string
	}{
		{35, "SORTBY " + g.oneOf("price", "stock", "kind", "title") + g.oneOf(" ASC", " DESC")},
		{30, fmt.Sprintf("LIMIT %d %d", g.IntN(3)*10, 1+g.IntN(30))},
		{15, "SCORER " + g.oneOf(g.scorers...)},
		{10, "VERBATIM"},
		{3, "INFIELDS 1 body"},
		{3, "SLOP " + g.oneOf("0", "3", "2 INORDER")},
	} {
		if g.chance(option.percent) {
			options += " " + option.words
		}
	}
	return options
}

// steps sorts groups, whose order is otherwise unspecified.
func (g *generator) steps() string {
	direction := g.oneOf("ASC", "DESC")
	reducer := g.oneOf("COUNT 0", "SUM 1 @price", "MAX 1 @price", "MIN 1 @price", "COUNT_DISTINCT 1 @price")
	return g.oneOf(
		"GROUPBY 1 @kind REDUCE "+reducer+" AS r SORTBY 2 @kind "+direction,
		"GROUPBY 1 @kind REDUCE COUNT 0 AS r FILTER @r>2 SORTBY 4 @r "+direction+" @kind ASC MAX 5",
		"GROUPBY 0 REDUCE "+reducer+" AS r",
		fmt.Sprintf("LOAD 3 @__key @kind @stock LIMIT %d 10", g.IntN(20)),
		"LOAD 2 @__key @price SORTBY 2 @price "+direction+" LIMIT 0 15",
		"LOAD 1 @__key APPLY upper(@kind) AS k FILTER @k!='TOY' SORTBY 2 @k "+direction+" MAX 8",
	)
}
