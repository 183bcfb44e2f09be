// FT.INFO. Clients read parts of it by position, so the order is that of Redis.

package ft

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

// report is what one shard knows about a name.
type report struct {
	Words       []string // the definition; nil if there is no such index
	Aliases     []string
	HasSynonyms bool
	Dropped     []string // the names that it has dropped lately

	Stats            index.Stats
	Queries          int64
	Dialects         uint32
	IndexingTime     time.Duration
	Scanning, Paused bool
	Visited, Keys    int64 // the progress of the scan
	Failures         map[string]failure
	Cursors          [2]int // on this index, and on all
}

func (r *request) report(name string) report {
	c := r.catalog.Load()
	e, rep := c.find(name), report{Dropped: r.droppedLately()}
	if e == nil {
		return rep
	}
	rep.HasSynonyms = e.def.Synonyms.Bytes() > 0
	if rep.Words, rep.Aliases = e.words, c.aliasesOf(e); r.hidden(name) {
		return rep // only a coordinator gets this, to reconcile definitions
	}
	u := e.usage
	rep.Stats = e.index.Stats()
	rep.Queries, rep.Dialects, rep.IndexingTime = u.queries.Load(), u.dialects.Load(), time.Duration(u.indexing.Load())
	rep.Cursors[0], rep.Cursors[1] = r.cursors.len(u)
	if rep.Scanning = e.scan.running(); rep.Scanning {
		rep.Visited, rep.Keys, rep.Paused = e.scan.visited.Load(), e.scan.total.Load(), e.scan.outOfMemory.Load()
	}
	u.mu.Lock()
	rep.Failures = maps.Clone(u.failures)
	u.mu.Unlock()
	return rep
}

// add sums up the reports of two shards.
func (rep *report) add(other report) {
	s, o := &rep.Stats, other.Stats
	*s = index.Stats{Documents: s.Documents + o.Documents, Terms: max(s.Terms, o.Terms), Records: s.Records + o.Records,
		Tokens: s.Tokens + o.Tokens, Writes: s.Writes + o.Writes, Bytes: s.Bytes + o.Bytes, VectorBytes: s.VectorBytes + o.VectorBytes,
		PostingBytes: s.PostingBytes + o.PostingBytes, TokenBytes: s.TokenBytes + o.TokenBytes,
		DocumentBytes: s.DocumentBytes + o.DocumentBytes, TagBytes: s.TagBytes + o.TagBytes,
		DictionaryBytes: s.DictionaryBytes + o.DictionaryBytes}
	rep.Queries, rep.Dialects, rep.IndexingTime = max(rep.Queries, other.Queries), rep.Dialects|other.Dialects, rep.IndexingTime+other.IndexingTime
	rep.Scanning, rep.Paused = rep.Scanning || other.Scanning, rep.Paused || other.Paused
	rep.Visited, rep.Keys = rep.Visited+other.Visited, rep.Keys+other.Keys
	for field, f := range other.Failures {
		if rep.Failures == nil {
			rep.Failures = map[string]failure{}
		}
		f.Count += rep.Failures[field].Count
		rep.Failures[field] = f
	}
}

// FT.INFO index
func cmdINFO(r *request) error {
	if r.Internal {
		return r.answer(r.report(string(r.Args[1])))
	}
	e, err := r.find(r.Args[1], errUnknownIndex)
	if err != nil {
		return err
	}
	_ = r.awaitScan(e, e.scan.started.Add(graceTime)) // the reply says whether the scan is complete
	rep := r.report(e.def.Name)
	if r.coordinates() {
		others, err := r.otherReports(e)
		if err != nil {
			return err
		}
		for _, other := range others {
			rep.add(other)
		}
	}
	r.replyPairs(r.describe(e.def, &rep))
	return nil
}

// otherReports asks the other shards, after giving the definition to those that lack it.
func (r *request) otherReports(e *entry) ([]report, error) {
	words := command.Words("FT.INFO", e.def.Name)
	reports, err := askAll[report](r, words)
	if !slices.ContainsFunc(reports, func(other report) bool { return !slices.Equal(other.Words, e.words) }) {
		return reports, err
	}
	if err := r.reconcile(e.def.Name); err != nil {
		return nil, err
	}
	return askAll[report](r, words)
}

// pair is an entry of a map in a reply. Its value is a string, int64, float64, []string, []pair, [][]pair or a function
// that writes it.
type pair struct {
	name  string
	value any
}

func (r *request) replyPairs(pairs []pair) {
	r.Mapping(len(pairs))
	r.replyEntries(pairs)
}

func (r *request) replyEntries(pairs []pair) {
	for _, p := range pairs {
		r.Status(p.name)
		switch v := p.value.(type) {
		case string:
			r.BulkString(v)
		case int64:
			r.Integer(v)
		case float64:
			r.Double(v)
		case []string:
			r.BulkStrings(v)
		case []pair:
			r.replyPairs(v)
		case [][]pair:
			r.Array(len(v))
			for _, one := range v {
				r.replyPairs(one)
			}
		default:
			v.(func())()
		}
	}
}

func (r *request) describe(def *index.Definition, rep *report) []pair {
	mb := func(bytes int64) float64 { return float64(bytes) / (1 << 20) }
	per := func(a, b int64) float64 { return float64(a) / float64(max(b, 1)) }
	s, progress, status := rep.Stats, 1.0, "OK"
	if rep.Scanning {
		progress = math.Min(per(rep.Visited, rep.Keys), 0.999)
	}
	if rep.Paused {
		status = "paused: out of memory"
	}
	// Figures about structures that do not exist here, such as a garbage collector, are zero.
	pairs := []pair{
		{"index_name", def.Name}, {"index_options", def.Options}, {"index_definition", describeKeys(def)},
		{"attributes", func() { r.replyAttributes(def) }},
		{"num_docs", s.Documents}, {"max_doc_id", s.Writes}, {"num_terms", s.Terms}, {"num_records", s.Records},
		{"inverted_sz_mb", mb(s.PostingBytes)}, {"vector_index_sz_mb", mb(s.VectorBytes)}, {"total_inverted_index_blocks", s.Terms},
		{"offset_vectors_sz_mb", mb(s.TokenBytes)}, {"doc_table_size_mb", mb(s.DocumentBytes)}, {"sortable_values_size_mb", 0.0},
		{"key_table_size_mb", 0.0}, {"tag_overhead_sz_mb", mb(s.TagBytes)}, {"text_overhead_sz_mb", mb(s.DictionaryBytes)},
		{"total_index_memory_sz_mb", mb(s.Bytes)}, {"geoshapes_sz_mb", 0.0},
		{"records_per_doc_avg", per(s.Records, s.Documents)}, {"bytes_per_record_avg", per(s.PostingBytes, s.Records)},
		{"offsets_per_term_avg", per(s.Tokens, s.Records)}, {"offset_bits_per_record_avg", per(8*s.TokenBytes, s.Tokens)},
		{"hash_indexing_failures", rep.Failures[""].Count}, {"total_indexing_time", milliseconds(rep.IndexingTime)},
		{"indexing", int64(command.FlagOf(rep.Scanning))}, {"percent_indexed", progress}, {"number_of_uses", rep.Queries},
		{"cleaning", int64(0)},
		{"gc_stats", []pair{{"bytes_collected", 0.0}, {"total_ms_run", 0.0}, {"total_cycles", 0.0}, {"average_cycle_time_ms", 0.0},
			{"last_run_time_ms", 0.0}, {"gc_numeric_trees_missed", 0.0}, {"gc_blocks_denied", 0.0}}},
		{"cursor_stats", []pair{{"global_idle", int64(rep.Cursors[1])}, {"global_total", int64(rep.Cursors[1])},
			{"index_capacity", int64(maxCursors)}, {"index_total", int64(rep.Cursors[0])}}},
	}
	if def.StopWords != nil {
		pairs = append(pairs, pair{"stopwords_list", []string(def.StopWords)})
	}
	var dialects []pair
	for n := 1; n <= 4; n++ {
		dialects = append(dialects, pair{"dialect_" + strconv.Itoa(n), int64(rep.Dialects >> n & 1)})
	}
	var fields [][]pair
	for _, f := range def.Fields {
		fields = append(fields, []pair{{"identifier", f.Identifier}, {"attribute", f.Name}, {"Index Errors", rep.Failures[f.Name].pairs()}})
	}
	return append(pairs, pair{"dialect_stats", dialects},
		pair{"Index Errors", append(rep.Failures[""].pairs(), pair{"background indexing status", status})}, pair{"field statistics", fields})
}

func (f failure) pairs() []pair {
	if f.Count == 0 {
		f.Key, f.Reason = "N/A", "N/A"
	}
	return []pair{{"indexing failures", f.Count}, {"last indexing error", f.Reason}, {"last indexing error key", f.Key}}
}

func describeKeys(def *index.Definition) []pair {
	pairs := []pair{{"key_type", keyType(def)}, {"prefixes", def.Prefixes}}
	optional := func(name, value string) {
		if value != "" {
			pairs = append(pairs, pair{name, value})
		}
	}
	optional("filter", def.Filter)
	if def.Language != text.English {
		optional("default_language", def.Language.Name)
	}
	optional("language_field", def.LanguageField)
	pairs = append(pairs, pair{"default_score", def.Score})
	optional("score_field", def.ScoreField)
	optional("payload_field", def.PayloadField)
	return pairs
}

func (r *request) replyAttributes(def *index.Definition) {
	r.Array(len(def.Fields))
	for i := range def.Fields {
		f := &def.Fields[i]
		pairs := []pair{{"identifier", f.Identifier}, {"attribute", f.Name}, {"type", f.Type.String()}}
		switch f.Type {
		case index.Text:
			pairs = append(pairs, pair{"WEIGHT", f.Weight})
		case index.Tag:
			pairs = append(pairs, pair{"SEPARATOR", f.Separator})
		case index.GeoShape:
			pairs = append(pairs, pair{"coord_system", coordinates(f)})
		case index.Vector:
			pairs = append(pairs, pair{"algorithm", algorithm(f)}, pair{"data_type", f.Element}, pair{"dim", int64(f.Vector.Dim)},
				pair{"distance_metric", metrics[f.Vector.Metric]})
		}
		if f.Vector.M > 0 {
			pairs = append(pairs, pair{"M", int64(f.Vector.M)}, pair{"ef_construction", int64(f.Vector.EFConstruction)})
		}
		flags := flagsOf(f.Flags)
		if r.V3 {
			r.replyPairs(append(pairs, pair{"flags", flags}))
			continue
		}
		r.Array(2*len(pairs) + len(flags))
		r.replyEntries(pairs)
		for _, flag := range flags {
			r.Status(flag)
		}
	}
}
