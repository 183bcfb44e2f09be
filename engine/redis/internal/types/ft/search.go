// FT.SEARCH and FT.EXPLAIN.

package ft

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
)

// search is a parsed FT.SEARCH.
type search struct {
	queryArguments

	noContent, payloads, sortKeys bool
	offset, count                 int
	sortBy                        string
	descending                    bool
	returns                       []output // nil: the whole key
	marks                         marking

	sortField, sortDistance int   // what sortBy names; otherwise -1
	page                    *page // holds this shard's results
}

// output is one property of a reply.
type output struct {
	source, name string
	locator      locator
	distance     int // position in the plan's Distances, or -1
}

// maxProperties bounds the properties that a query loads, computes or returns.
const maxProperties = 4096

var errManyProperties = fmt.Errorf("a query is limited to %d properties and steps", maxProperties)

// parseOutputs reads a list of properties, each optionally with AS and a name. The result is not nil.
func parseOutputs(a *arguments) []output {
	list := []output{}
	a.nested(func(a *arguments) {
		for a.more() {
			o := output{source: a.text()}
			if o.name = o.source; a.take("AS") {
				o.name = a.text()
			}
			if list = append(list, o); len(list) > maxProperties {
				a.fail(errManyProperties)
			}
		}
	})
	return list
}

// distinctOutputs keeps the first output of each name, because a result is a map.
func distinctOutputs(list []output) []output {
	kept, seen := list[:0], map[string]bool{}
	for _, o := range list {
		if !seen[o.name] {
			kept, seen[o.name] = append(kept, o), true
		}
	}
	return kept
}

func (r *request) parseSearch(e *entry, words [][]byte) (*search, error) {
	a := newArguments(words)
	s := &search{queryArguments: r.beginQuery(a, words), count: 10, page: pages.Get().(*page)}
	for a.more() {
		s.parseOption(a, a.option())
	}
	if a.err != nil {
		return nil, a.err
	}
	if most := capped(r.maxResults); most >= 0 && max(s.offset, s.count) > most {
		return nil, fmt.Errorf("LIMIT exceeds maximum of %d", most)
	}
	if s.explained && !s.scored {
		return nil, errors.New("EXPLAINSCORE must be accompanied with WITHSCORES")
	}
	if s.marks.active() && (slices.Contains(e.def.Options, "NOOFFSETS") || slices.Contains(e.def.Options, "NOHL")) {
		return nil, errors.New("an index with NOOFFSETS or NOHL does not highlight or summarize")
	}
	if err := s.compile(e.def); err != nil {
		return nil, err
	}
	return s, s.resolve(e)
}

func (s *search) parseOption(a *arguments, option string) {
	switch option {
	case "NOCONTENT":
		s.noContent = true
	case "WITHSCORES":
		s.scored = true
	case "EXPLAINSCORE":
		s.explained = true
	case "WITHPAYLOADS":
		s.payloads = true
	case unscoredTagsOption:
		s.unscoredTags = true
	case "WITHSORTKEYS":
		s.sortKeys = true
	case "LIMIT":
		s.offset, s.count = a.integer(0), a.integer(0)
	case "RETURN":
		s.returns = distinctOutputs(parseOutputs(a))
		s.noContent = s.noContent || len(s.returns) == 0
	case "SORTBY":
		s.sortBy = property(a.text())
		s.descending = !a.take("ASC") && a.take("DESC")
	case "HIGHLIGHT":
		s.marks.parseHighlight(a)
	case "SUMMARIZE":
		s.marks.parseSummarize(a)
	case "FILTER":
		n := &query.Node{Kind: query.Range, Field: a.text()}
		n.Min, n.Max = query.Between(parseBound(a), parseBound(a))
		s.addFilter(a, n)
	case "GEOFILTER":
		n := &query.Node{Kind: query.Radius, Field: a.text()}
		n.Circle = query.Circle{Lon: a.float(-180, 180), Lat: a.float(-90, 90), Meters: a.float(0, math.MaxFloat32)}
		n.Circle.Meters *= query.MetersPer(strings.ToLower(a.text()))
		s.addFilter(a, n)
	default:
		s.queryArguments.parseOption(a, option)
	}
}

func (s *search) addFilter(a *arguments, n *query.Node) {
	if s.filters = append(s.filters, n); len(s.filters) > maxProperties {
		a.fail(errManyProperties)
	}
}

// parseBound reads one end of a FILTER. After ( it is exclusive.
func parseBound(a *arguments) query.Bound {
	word, exclusive := strings.CutPrefix(a.text(), "(")
	f, ok := parseNumber([]byte(word))
	if !ok {
		a.invalid("a number")
	}
	return query.Bound{Value: f, Exclusive: exclusive}
}

// resolve finds the properties that the search sorts by and returns.
func (s *search) resolve(e *entry) error {
	s.sortField, s.sortDistance = -1, -1
	if s.sortBy != "" {
		s.sortField, s.sortDistance = e.def.Find(s.sortBy), slices.Index(s.plan.Distances, s.sortBy)
		if s.sortField < 0 && s.sortDistance < 0 {
			return fmt.Errorf("Property `%.64s` not loaded nor in schema", s.sortBy) //nolint:staticcheck // wire text
		}
	}
	for i := range s.returns {
		o := &s.returns[i]
		o.locator, o.distance = e.locate(o.source), slices.Index(s.plan.Distances, o.source)
	}
	return nil
}

// match is one result.
type match struct {
	Key      string
	Score    float64
	Seq      uint64
	Distance float32 // of KNN
	SortKey  expr.Value
	Payload  *string
	Names    []string
	Values   []expr.Value

	Explanation *index.Explanation
}

// matches is the answer of one shard, or of all.
type matches struct {
	Outcome outcome
	List    []match

	bytes int // of the content in List
}

// compare orders the results: by SORTBY, or else by distance for KNN, or else by score.
func (s *search) compare(a, b match) int {
	var order int
	switch {
	case s.sortBy != "":
		order = expr.Order(a.SortKey, b.SortKey, s.descending)
	case s.plan.Neighbors() >= 0:
		order = cmp.Compare(a.Distance, b.Distance)
	default:
		order = cmp.Compare(b.Score, a.Score)
	}
	if order == 0 && s.descending {
		order = cmp.Compare(b.Seq, a.Seq)
	} else if order == 0 {
		order = cmp.Compare(a.Seq, b.Seq)
	}
	if order == 0 {
		order = strings.Compare(a.Key, b.Key)
	}
	return order
}

// FT.SEARCH index query [option …]
func cmdSEARCH(r *request) error {
	return r.runQuery(func(e *entry) error {
		s, err := r.parseSearch(e, r.Args[2:])
		if err != nil {
			return err
		}
		defer s.page.release()
		found, err := r.search(e, s)
		if err != nil {
			return err
		}
		if err := r.ReserveReply(int64(found.bytes)); err != nil {
			return err
		}
		if r.Internal {
			return r.answer(found)
		}
		r.replyMatches(s, found, 0)
		return nil
	})
}

// search returns the requested page, or for a coordinator what it needs of this shard.
func (r *request) search(e *entry, s *search) (all matches, err error) {
	from, to := s.offset, s.offset+s.count
	k, merged := s.plan.Neighbors(), r.Internal || r.coordinates()
	if merged {
		from = 0
	}
	if merged && k >= 0 { // only the coordinator knows which neighbors are among the K nearest
		to = k
	}
	parts, err := gather(r, e, "FT.SEARCH", r.forwarded(&s.queryArguments), s.deadline,
		func() (matches, error) { return r.searchShard(e, s, from, to) })
	if err != nil {
		return all, err
	}
	if all = parts[0]; r.Internal {
		return all, nil
	}
	if merged {
		all = s.merge(parts)
	}
	return all, r.checkTimeout(all.Outcome)
}

func (s *search) merge(parts []matches) (all matches) {
	seen := map[string]bool{} // a key that is migrating can be on two shards
	for _, part := range parts {
		all.Outcome.add(part.Outcome)
		all.bytes += part.bytes
		for _, m := range part.List {
			if seen[m.Key] {
				all.Outcome.Total--
			} else {
				seen[m.Key], all.List = true, append(all.List, m)
			}
		}
	}
	if k := s.plan.Neighbors(); k >= 0 {
		slices.SortFunc(all.List, func(a, b match) int {
			return cmp.Or(cmp.Compare(a.Distance, b.Distance), strings.Compare(a.Key, b.Key))
		})
		all.List = all.List[:min(k, len(all.List))]
		all.Outcome.Total = len(all.List)
	}
	slices.SortFunc(all.List, s.compare)
	all.List = all.List[min(s.offset, len(all.List)):min(s.offset+s.count, len(all.List))]
	return all
}

// spareMatches are ranked beyond the page, to replace keys that go away before they are read.
const spareMatches = 4

// matchBytes is the memory of a match without its content.
const matchBytes = 160

// searchShard returns this shard's results from one rank up to another.
func (r *request) searchShard(e *entry, s *search, from, to int) (found matches, err error) {
	var columns []int
	if s.sortField >= 0 && e.def.Fields[s.sortField].KeepsValue() {
		columns = []int{s.sortField}
	}
	l := &loader{request: r, entry: e, query: &s.queryArguments}
	if l.run, found.Outcome, err = r.evaluate(e, &s.queryArguments, columns); err != nil {
		return found, err
	}
	defer l.run.Close()
	wanted := 0
	if from < to {
		wanted = to + spareMatches
	}
	hits, total, err := s.rank(l, wanted)
	if err := found.Outcome.note(l.run, err); err != nil {
		return found, err
	}
	if found.Outcome.Total = total; found.Outcome.TimedOut { // the results so far get as much time again
		s.deadline = time.Now().Add(s.timeout)
		l.run.Deadline = s.deadline
	}
	hits = hits[min(from, len(hits)):]
	if found.List = s.page.newList(min(to-from, len(hits))); !s.noContent {
		r.prefetch(hits[:cap(found.List)])
	}
	for i := 0; i < len(hits) && len(found.List) < to-from; i++ {
		if err := s.addMatch(l, &hits[i], &found); errors.Is(err, errTimeout) {
			found.Outcome.TimedOut = true
			break
		} else if err != nil {
			return found, err
		}
	}
	return found, nil
}

// prefetch has the keys of the first hits loaded into the CPU cache together, rather than one after the other.
func (r *request) prefetch(hits []index.Hit) {
	keys := make([]core.Key, 0, 16)
	for i := range min(len(hits), cap(keys)) {
		keys = append(keys, r.Server.Store.Key(unsafe.Slice(unsafe.StringData(hits[i].Key), len(hits[i].Key))))
	}
	r.Tx.PrefetchKeys(0, keys)
}

// addMatch reads the content of a hit and appends it to the results, unless its key has gone meanwhile.
func (s *search) addMatch(l *loader, hit *index.Hit, found *matches) (err error) {
	m := match{Key: hit.Key, Score: hit.Score, Seq: uint64(hit.ID), Payload: hit.Payload, Explanation: hit.Explanation}
	if s.plan.Neighbors() >= 0 {
		m.Distance = float32(hit.Values[0].Num)
	}
	if s.sortBy != "" {
		m.SortKey = hit.Values[s.order().Value]
	}
	before := found.bytes
	if found.bytes += len(m.Key) + m.Explanation.Bytes(); !s.noContent {
		exists, err := l.read(hit, true, func(src *source) error { return s.load(l, src, hit, &m, &found.bytes) })
		if !exists && err == nil {
			found.Outcome.Total--
		}
		if !exists || err != nil {
			return err
		}
	}
	if s.marks.active() {
		if l.outside(func() { err = s.mark(l, &m, &found.bytes) }); err != nil {
			return err
		}
	}
	found.List = append(found.List, m)
	return l.Reserve(int64(matchBytes + max(found.bytes-before, 0)))
}

// order ranks by SORTBY, or else by distance for KNN, or else by score. A field's value follows the distances.
func (s *search) order() index.Order {
	switch {
	case s.sortDistance >= 0:
		return index.Order{Value: s.sortDistance, Descending: s.descending}
	case s.sortField >= 0:
		return index.Order{Value: len(s.plan.Distances), Descending: s.descending}
	case s.plan.Neighbors() >= 0:
		return index.Order{Value: 0}
	}
	return index.Order{Value: index.ByScore}
}

// rank returns the best n hits in order, and the number of all.
func (s *search) rank(l *loader, n int) (hits []index.Hit, total int, err error) {
	if n > 0 && s.sortField >= 0 && len(l.run.Columns) == 0 {
		return s.rankByContent(l, n)
	}
	l.outside(func() { hits, total, err = l.run.Top(n, s.order()) })
	return hits, total, err
}

// rankByContent is rank for a field without a column, whose value has to be read from each key.
func (s *search) rankByContent(l *loader, n int) (hits []index.Hit, total int, err error) {
	const batch = 256
	best := index.NewRanking(n, s.descending)
	for more := true; more; more = len(hits) == batch && err == nil {
		l.outside(func() { hits, err = l.run.Next(batch) })
		for i := range hits {
			if err := s.offerContent(l, &hits[i], best); errors.Is(err, errTimeout) {
				return best.Sorted(), total + i, index.ErrTimeout
			} else if err != nil {
				return nil, 0, err
			}
		}
		if total += len(hits); err == nil && len(hits) == batch && s.overdue() {
			err = index.ErrTimeout
		}
	}
	return best.Sorted(), total, err
}

func (s *search) offerContent(l *loader, hit *index.Hit, best *index.Ranking) error {
	var key expr.Value
	if _, err := l.read(hit, false, func(src *source) error {
		key = src.value(l.entry.fields[s.sortField])
		return nil
	}); err != nil {
		return err
	}
	place := best.Offer(key, hit.ID)
	if place == nil {
		return nil
	}
	values, isNew := place.Values[:0], place.ID == 0
	*place = *hit
	if place.Values = append(append(values, hit.Values...), key); isNew {
		return l.Reserve(int64(matchBytes + key.Bytes()))
	}
	return nil
}

// load copies the content of a result, and adds its length to size.
func (s *search) load(l *loader, src *source, hit *index.Hit, m *match, size *int) error {
	add := func(name string, v expr.Value) {
		if v.Kind != expr.Absent {
			m.Names, m.Values = append(m.Names, name), append(m.Values, v)
			*size += len(name) + v.Bytes()
		}
	}
	allMatches := s.options.Dialect >= 3
	var pairs []string
	if s.returns != nil {
		s.page.makeRoom(m, len(s.returns))
	} else if *size <= l.Server.MaxReply {
		pairs = src.pairs(allMatches, s.page.keep)
		s.page.makeRoom(m, len(s.plan.Distances)+1+len(pairs)/2)
	}
	for _, o := range s.returns {
		if *size > l.Server.MaxReply {
			return command.ErrReplyTooLong
		}
		if o.distance >= 0 {
			add(o.name, hit.Values[o.distance])
			continue
		}
		v, err := src.content(o.locator, allMatches, l.Server.MaxReply)
		if err != nil {
			return err
		}
		add(o.name, v)
	}
	if s.returns != nil {
		return nil
	}
	if *size > l.Server.MaxReply {
		return command.ErrReplyTooLong
	}
	for i, name := range s.plan.Distances {
		add(name, hit.Values[i])
	}
	if s.sortField >= 0 {
		v, err := src.content(l.entry.fields[s.sortField], allMatches, l.Server.MaxReply)
		if err != nil {
			return err
		}
		add(s.sortBy, v)
	}
	leading, def := m.Names, l.entry.def
	for pair := range slices.Chunk(pairs, 2) {
		hidden := pair[0] != "" && (pair[0] == def.LanguageField || pair[0] == def.ScoreField || pair[0] == def.PayloadField)
		if !hidden && !slices.Contains(leading, pair[0]) {
			add(pair[0], expr.Str(pair[1]))
		}
	}
	return nil
}

// FT.EXPLAIN index query [option …]
func cmdEXPLAIN(r *request) error { return r.explain(r.BulkString) }

// FT.EXPLAINCLI index query [option …]
func cmdEXPLAINCLI(r *request) error {
	return r.explain(func(plan string) { r.BulkStrings(strings.Split(plan, "\n")) })
}

func (r *request) explain(reply func(string)) error {
	e, err := r.find(r.Args[1], errNoIndex(r.Args[1]))
	if err != nil {
		return err
	}
	s, err := r.parseSearch(e, r.Args[2:])
	if err == nil {
		reply(s.plan.Explain())
	}
	return err
}
