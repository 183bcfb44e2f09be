// The documents and queries of bench search.

package bench

import (
	"fmt"
	"strconv"
	"strings"
)

const (
	searchIndex  = "bench"
	searchSchema = "FT.CREATE " + searchIndex + " PREFIX 1 key: SCHEMA body TEXT user TAG kind TAG SORTABLE price NUMERIC SORTABLE at NUMERIC SORTABLE"

	vocabularySize   = 20_000
	documentWords    = 20
	documentsPerUser = 20
	documentKinds    = 20
	maxPrice         = 10_000
	rewriteWorkload  = "rewrite"
)

// corpus draws documents and queries. The frequencies of words follow Zipf's law, and at is the number of a document.
type corpus struct {
	documents int
	random    random
	ranks     zipf
}

func newCorpus(documents int, seed uint64) *corpus {
	return &corpus{documents, random{mix64(seed)}, newZipf(vocabularySize, 1)}
}

func (c *corpus) between(low, high int) int { return low + int(c.random.below(uint64(high-low))) }

// wordOf returns the word of a rank: three syllables, and for three words in eight an ending that stemmers remove.
func wordOf(rank int) string {
	const consonants, vowels = "bdfgklmnprtvz", "aiou"
	var word []byte
	for n := rank * 7919 % (52 * 52 * 52); len(word) < 6; n /= 52 {
		word = append(word, consonants[n%13], vowels[n/13%4])
	}
	return string(word) + []string{"", "k", "m", "p", "t", "ks", "ming", "ped"}[rank%8]
}

// common returns a word that is in 10 to 30 % of the documents.
func (c *corpus) common() string { return wordOf(c.between(5, 18)) }

// rare returns a word that is in 0.02 to 0.04 % of the documents.
func (c *corpus) rare() string { return wordOf(c.between(5000, 10_000)) }

func (c *corpus) user() string {
	return fmt.Sprintf("@user:{u%d}", c.between(0, c.documents/documentsPerUser))
}

func (c *corpus) kind() string { return fmt.Sprintf("@kind:{k%d}", c.between(0, documentKinds)) }

// document returns the command that writes the i-th document.
func (c *corpus) document(i int) []string {
	words := make([]string, documentWords)
	for i := range words {
		words[i] = wordOf(int(c.ranks.rank(&c.random)))
	}
	return []string{"HSET", "key:" + strconv.Itoa(i), "body", strings.Join(words, " "),
		"user", "u" + strconv.Itoa(i%(c.documents/documentsPerUser)), "kind", "k" + strconv.Itoa(c.between(0, documentKinds)),
		"price", strconv.Itoa(c.between(0, maxPrice)), "at", strconv.Itoa(i)}
}

// searchWorkload is one kind of request.
type searchWorkload struct {
	name    string
	request func(*corpus) []string
}

// searchRequest has no timeout, so that every server does all of the work.
func searchRequest(command, query, options string) []string {
	return append([]string{command, searchIndex, query, "TIMEOUT", "0", "DIALECT", "2"}, strings.Fields(options)...)
}

func ftSearch(query, options string) []string { return searchRequest("FT.SEARCH", query, options) }
func ftAggregate(query, options string) []string {
	return searchRequest("FT.AGGREGATE", query, options)
}

var searchWorkloads = []*searchWorkload{
	{"tag", func(c *corpus) []string { return ftSearch(c.user(), "") }},
	{"tag-wide-range", func(c *corpus) []string { return ftSearch(c.user()+" @price:[500 +inf]", "") }},
	{"narrow-range", func(c *corpus) []string {
		low := c.between(0, maxPrice-100)
		return ftSearch(fmt.Sprintf("@price:[%d %d]", low, low+99), "")
	}},
	{"rare-word", func(c *corpus) []string { return ftSearch(c.rare(), "") }},
	{"common-word", func(c *corpus) []string { return ftSearch(c.common(), "") }},
	{"two-words", func(c *corpus) []string { return ftSearch(c.common()+" "+wordOf(c.between(20, 100)), "") }},
	{"either-word", func(c *corpus) []string { return ftSearch(c.common()+"|"+wordOf(c.between(20, 100)), "") }},
	{"phrase", func(c *corpus) []string { return ftSearch(`"`+c.common()+" "+wordOf(c.between(18, 30))+`"`, "") }},
	{"prefix", func(c *corpus) []string { return ftSearch(c.rare()[:3]+"*", "") }},
	{"newest", func(*corpus) []string { return ftSearch("*", "SORTBY at DESC") }},
	{"newest-of-tag", func(c *corpus) []string { return ftSearch(c.kind(), "SORTBY at DESC") }},
	{"group-sum", func(*corpus) []string { return ftAggregate("*", "GROUPBY 1 @kind REDUCE SUM 1 @price AS total") }},
	{"first-rows", func(*corpus) []string { return ftAggregate("*", "LOAD 2 @user @price LIMIT 0 10") }},
	{rewriteWorkload, func(c *corpus) []string { return c.document(c.between(0, c.documents)) }},
}

func searchNames() (names []string) {
	for _, w := range searchWorkloads {
		names = append(names, w.name)
	}
	return names
}
