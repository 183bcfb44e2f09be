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

	sortField, sortDistance int // what sortBy names; otherwise -1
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

func (r *request) parseSearch(e *entry, words [][]byte) (*search, error) {
	a := newArguments(words)
	s := &search{queryArguments: r.beginQuery(a, words), count: 10}
	for a.more() {
		s.parseOption(a, a.option())
	}
	if a.err != nil {
		return nil, a.err
	}
	if most := capped(r.maxResults); most >= 0 && max(s.offset, s.count) > most {
		return nil, fmt.Errorf("LIMIT exceeds maximum of %d", most)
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
	case "WITHPAYLOADS":
		s.payloads = true
	case "WITHSORTKEYS":
		s.sortKeys = true
	case "LIMIT":
		s.offset, s.count = a.integer(0), a.integer(0)
	case "RETURN":
		s.returns = parseOutputs(a)
		s.noContent = s.noContent || len(s.returns) == 0
	case "SORTBY":
		s.sortBy = property(a.text())
		s.descending = !a.take("ASC") && a.take("DESC")
	case "HIGHLIGHT":
		s.marks.parseHighlight(a)
	case "SUMMARIZE":
		s.marks.parseSummarize(a)
	case "FILTER":
		s.addFilter(a, &query.Node{Kind: query.Range, Field: a.text(), Min: parseBound(a, 1), Max: parseBound(a, -1)})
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

// parseBound reads one end of a FILTER. After ( it is exclusive, and is moved in the direction of inside.
func parseBound(a *arguments, inside int) float64 {
	word, exclusive := strings.CutPrefix(a.text(), "(")
	f, ok := parseNumber([]byte(word))
	if !ok {
		a.invalid("a number")
	}
	if exclusive {
		return math.Nextafter(f, math.Inf(inside))
	}
	return f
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

	doc *index.Document
}

// matches is the answer of one shard, or of all.
type matches struct {
	Outcome outcome
	List    []match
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
	if order == 0 {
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
		found, err := r.search(e, s)
		if err != nil {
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
const spareMatches = 16

// searchShard returns this shard's results from one rank up to another.
func (r *request) searchShard(e *entry, s *search, from, to int) (found matches, err error) {
	l := &loader{request: r, entry: e, query: &s.queryArguments}
	if l.result, found.Outcome, err = r.evaluate(e, &s.queryArguments); err != nil || from == to {
		return found, err
	}
	ranked, err := s.rank(l, to+spareMatches, &found.Outcome)
	if err != nil {
		return found, err
	}
	if found.Outcome.TimedOut && s.marks.active() { // the results so far get as much time again
		s.deadline = time.Now().Add(s.timeout)
	}
	size := 0
	for _, m := range ranked[min(from, len(ranked)):] {
		if len(found.List) == to-from {
			break
		}
		exists := true
		if !s.noContent {
			if exists, err = l.read(m.doc, true, func(src *source) error { return s.load(l, src, &m, &size) }); err != nil {
				return found, err
			}
		}
		if !exists {
			found.Outcome.Total--
			continue
		}
		if s.marks.active() {
			if r.outside(func() { err = s.mark(l, &m, &size) }); errors.Is(err, errTimeout) {
				found.Outcome.TimedOut = true
				break
			} else if err != nil {
				return found, err
			}
		}
		found.List = append(found.List, m)
	}
	return found, nil
}

// rank returns the best n hits in order, without their content.
func (s *search) rank(l *loader, n int, o *outcome) (ranked []match, err error) {
	def, top := l.entry.def, index.NewTop(n, s.compare)
	readsKeys := s.sortField >= 0 && !def.Fields[s.sortField].KeepsValue()
	work := func() {
		for i, hit := range l.result.Hits {
			if i%1024 == 1023 && readsKeys && s.overdue() {
				o.TimedOut = true
				break
			}
			m := match{Key: hit.Key, Score: hit.Score, Seq: hit.Seq(), Payload: hit.Payload(), doc: hit.Document}
			if s.plan.Neighbors() >= 0 {
				m.Distance, _ = l.result.Distance(0, hit.Document)
			}
			switch {
			case s.sortDistance >= 0:
				m.SortKey = distanceValue(l.result, s.sortDistance, hit.Document)
			case readsKeys:
				if m.SortKey, err = l.readValue(hit.Document, l.entry.fields[s.sortField]); err != nil {
					return
				}
			case s.sortField >= 0:
				m.SortKey = hit.Value(def, s.sortField, l.result.Now)
			}
			top.Add(m)
		}
		ranked = top.Sorted()
	}
	if readsKeys || len(l.result.Hits) < 1024 {
		work()
	} else {
		l.outside(work)
	}
	return ranked, err
}

func (l *loader) readValue(doc *index.Document, at locator) (v expr.Value, err error) {
	_, err = l.read(doc, false, func(src *source) error {
		v = src.value(at)
		return nil
	})
	return v, err
}

func distanceValue(result *index.Result, i int, doc *index.Document) expr.Value {
	if d, ok := result.Distance(i, doc); ok {
		return expr.Num(float64(d))
	}
	return expr.Value{}
}

// load copies the content of a result, and adds its length to size.
func (s *search) load(l *loader, src *source, m *match, size *int) error {
	add := func(name string, v expr.Value) {
		if v.Kind != expr.Absent {
			m.Names, m.Values = append(m.Names, name), append(m.Values, v)
			*size += len(name) + v.Bytes()
		}
	}
	allMatches := s.options.Dialect >= 3
	for _, o := range s.returns {
		if *size > l.Server.MaxReply {
			return command.ErrReplyTooLong
		}
		if o.distance >= 0 {
			add(o.name, distanceValue(l.result, o.distance, m.doc))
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
		add(name, distanceValue(l.result, i, m.doc))
	}
	if s.sortField >= 0 {
		v, err := src.content(l.entry.fields[s.sortField], allMatches, l.Server.MaxReply)
		if err != nil {
			return err
		}
		add(s.sortBy, v)
	}
	leading, def := m.Names, l.entry.def
	for pair := range slices.Chunk(src.everything(allMatches), 2) {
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
