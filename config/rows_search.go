// Defaults and limits of search queries.

package config

import "math"

func searchRows() []Row {
	const i64 = math.MaxInt64
	return []Row{
		works("search-timeout", Int(0, i64), "500", "Milliseconds after which a search query without `TIMEOUT` ends; 0 means never."),
		works("search-on-timeout", Enum("auto", "return", "fail"), "auto", "Whether a query that times out returns the results found so far, or an error. Only RESP3 can mark such results, so `auto` returns them in RESP3 and fails in RESP2."),
		works("search-default-dialect", Int(1, 4), "1", "Query dialect of a search without `DIALECT`."),
		works("search-default-scorer", Enum("tfidf", "tfidf.docnorm", "bm25", "bm25std", "bm25std.norm", "bm25std.tanh", "dismax", "docscore", "hamming"), "tfidf", "Scoring function of a search without `SCORER`. Redis 7 uses `tfidf`, and Redis 8 `bm25std`."),
		works("search-max-search-results", Int(-1, i64), "1000000", "Maximum offset and count in the `LIMIT` of `FT.SEARCH`; -1 means no limit."),
		works("search-max-prefix-expansions", Int(1, i64), "200", "Maximum number of words or tags that a prefix, suffix, wildcard or fuzzy pattern matches."),
		works("search-min-prefix", Int(1, i64), "2", "Minimum number of characters in a prefix or suffix pattern. A shorter one matches nothing."),
	}
}
