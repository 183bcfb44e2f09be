// Matches: a run of a plan, which returns its documents in portions.

package index

import (
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

var (
	// ErrClosed is returned for a query on an index that has been closed.
	ErrClosed = errors.New("the index was dropped")
	// ErrTimeout is returned, with the results so far, once the deadline has passed. Next can go on with a later one.
	ErrTimeout = errors.New("the query has timed out")
)

// Request holds what a run needs beside its plan. Its first four fields may be changed between the calls of a run.
type Request struct {
	Now      int64                   // Unix ms; documents and fields that have expired by then are left out
	Deadline time.Time               // zero: none
	Visible  func(key string) bool   // nil: all keys. It is called with the index locked, and must not keep the key
	Reserve  func(bytes int64) error // announces working memory, without the index's lock; nil: no limit

	Columns     []int // the fields, all of which KeepsValue, whose values the hits carry
	WithoutKeys bool  // Hit.Key is not needed
	Scored      bool  // the hits carry their scores
	Explain     bool  // and how those were computed
	Profile     bool  // Steps reports costs
	Scorer      Scorer
	Payload     []byte // for Hamming
}

// Hit is a document that matches. It does not refer to the index.
type Hit struct {
	Key         string
	ID          DocID
	Score       float64
	Payload     *string
	Values      []expr.Value // the plan's Distances, and then the request's Columns
	Explanation *Explanation
}

const (
	hitBytes   = 72
	valueBytes = 56
)

// Matches is for one goroutine at a time. It holds no lock between its calls, and its memory does not grow with the
// documents that it has returned.
//
// It considers each key that the index has at the start once: keys that are added later are left out, and one that is
// written before its turn is tested in its new state at the end.
type Matches struct {
	Request
	Truncated bool // a pattern matched more terms than it may

	x    *Index
	plan *Plan
	err  error // ends the current call

	clause   *clause
	root     iterator // nil until the run is open
	only     *idList  // if not nil, no other documents are tested
	docs     docCursor
	current  DocID // the last hit
	verified bool  // root accepts only IDs that a document has

	// Writers read these, and change rewritten, while the run does not hold the lock.
	next, horizon DocID // the documents from next to horizon are still to be tested
	rewritten     *roaring.Bitmap

	started, paused bool
	changes         uint64 // of the index when the iterators were last used
	work, stepWork  int    // since the last pause, and to test one document
	expansions      int
	unreserved      int64

	scoring
	neighbors   []Hit    // of KNN, that have not been returned
	searched    bool     // for them
	nearest     *Ranking // of the search for them
	nearestCost cost
	copies      strings.Builder
	batch       []Hit
	values      []expr.Value
}

// Match starts a run. The caller must Close it.
func (x *Index) Match(p *Plan, request Request) *Matches {
	return &Matches{Request: request, x: x, plan: p, docs: docCursor{ids: &x.ids}}
}

// Close ends a run. Only StillMatches and Steps may be called afterwards.
func (m *Matches) Close() { m.setPaused(false) }

func (m *Matches) setPaused(paused bool) {
	if m.paused == paused {
		return
	}
	m.x.pausedMu.Lock()
	defer m.x.pausedMu.Unlock()
	if m.paused = paused; paused {
		m.x.paused[m] = struct{}{}
	} else {
		delete(m.x.paused, m)
	}
}

// noteChange tells the paused runs that the document of a slot is about to be replaced or removed.
func (x *Index) noteChange(slot uint32, replaced bool) {
	x.pausedMu.Lock()
	defer x.pausedMu.Unlock()
	for m := range x.paused {
		switch {
		case !replaced && m.rewritten != nil:
			m.rewritten.Remove(slot)
		case replaced && m.awaits(x.docs.at(slot).id):
			if m.rewritten == nil {
				m.rewritten = roaring.New()
			}
			m.rewritten.Add(slot)
		}
	}
}

// awaits reports whether a document is still to be tested.
func (m *Matches) awaits(id DocID) bool {
	ok := id >= m.next && id <= m.horizon
	if ok && m.only != nil {
		_, ok = slices.BinarySearch(m.only.ids, id)
	}
	return ok
}

// lock takes the read lock, and reports whether the run may go on.
func (m *Matches) lock() bool {
	m.x.mu.RLock()
	if m.x.closed {
		m.err = ErrClosed
	} else if m.changes != m.x.changes {
		m.changes = m.x.changes
		m.rewind()
	}
	return m.err == nil
}

func (m *Matches) unlock() {
	m.setPaused(m.started && m.unfinished())
	m.x.mu.RUnlock()
}

func (m *Matches) rewind() {
	if m.docs.rewind(); m.root != nil {
		m.root.rewind()
	}
	if m.only != nil {
		m.only.rewind()
	}
}

// begin starts a call, which ends with unlock. It reports whether the run is open.
func (m *Matches) begin() bool {
	if m.err != nil { // an iterator may have been interrupted
		m.err = nil
		m.rewind()
	}
	if m.Scorer == BM25StdNorm && m.Scored && m.topScore == 0 {
		m.findTopScore()
	}
	if !m.lock() {
		return false
	}
	if !m.started {
		m.started, m.next, m.horizon = true, 1, m.x.lastID
		m.documents, m.averageLength = m.x.ids.len, m.x.totalLength/float64(max(m.x.ids.len, 1))
		if keys := m.plan.options.Keys; keys != nil {
			m.only = &idList{ids: m.x.idsOf(keys)}
		}
	}
	return m.root != nil || m.openRoot()
}

func (x *Index) idsOf(keys []string) (ids []DocID) {
	for _, key := range keys {
		if slot, ok := x.find(key); ok {
			ids = append(ids, x.docs.at(slot).id)
		}
	}
	return sortIDs(ids)
}

func (m *Matches) openRoot() bool {
	candidates := m.x.ids.len
	if m.only != nil {
		candidates = len(m.only.ids)
	}
	m.root, m.stepWork, m.expansions = nil, 0, 0
	c := m.resolve(m.plan.root)
	if root := m.open(c, candidates); m.err == nil {
		if m.root, m.verified = root, c.needsTerm(); m.clause == nil {
			m.clause = c
		}
	}
	return m.err == nil
}

// workSlice is the work, in units of about 20 ns, after which a run looks at the clock and lets writers in.
const workSlice = 8192

// proceed counts work, and releases the lock for a moment after each slice. It reports whether the run may go on. The
// caller holds no slot and no slice of the arena, other than through the iterators.
func (m *Matches) proceed(work int) bool {
	if m.work += work; m.work >= workSlice {
		m.pause()
	}
	return m.err == nil
}

func (m *Matches) pause() {
	m.unlock()
	if m.work = 0; m.lock() && m.isLate() {
		m.err = ErrTimeout
	}
}

func (m *Matches) isLate() bool { return !m.Deadline.IsZero() && time.Now().After(m.Deadline) }

// overdue is proceed for the work on one document, during which the lock cannot be released.
func (m *Matches) overdue(work int) bool {
	if m.work += work; m.work >= 2*workSlice {
		if m.work = workSlice; m.isLate() {
			m.err = ErrTimeout
		}
	}
	return m.err != nil
}

// reserve announces memory that the run is about to allocate. It may release the lock, as proceed does.
func (m *Matches) reserve(bytes int64) bool {
	if m.unreserved += bytes; m.unreserved >= 32<<10 && m.Reserve != nil && m.err == nil {
		m.unlock()
		defer m.lock()
		m.err, m.unreserved = m.Reserve(m.unreserved), 0
	}
	return m.err == nil
}

// advance moves to the next hit, which is then the current document.
func (m *Matches) advance() bool {
	for m.proceed(m.stepWork) {
		id := m.next
		if id > m.horizon {
			if !m.openRewritten() {
				return false
			}
			continue
		}
		next := m.test(id)
		if m.err != nil {
			return false
		}
		if m.next = max(next, id+1); next == id {
			return true
		}
	}
	return false
}

// test is seek for the whole query.
func (m *Matches) test(id DocID) DocID {
	if m.only != nil {
		if next := m.only.seek(id); next != id {
			return next
		}
	}
	if next := m.root.seek(id); next != id {
		return next
	}
	if m.current = id; m.verified && m.x.timedKeys == 0 && m.Visible == nil {
		return id
	}
	if next := m.docs.seek(id); next != id {
		return next
	}
	if m.x.timedKeys > 0 {
		if at := m.x.docs.at(m.docs.slot).expireAt; at != 0 && at <= m.Now {
			return id + 1
		}
	}
	if m.Visible != nil && !m.Visible(view(m.x.key(m.docs.slot))) {
		return id + 1
	}
	return id
}

// slot returns that of the current document. It is looked up only when it is needed, which costs a cache miss.
func (m *Matches) slot() uint32 {
	m.docs.seek(m.current)
	return m.docs.slot
}

// openRewritten goes on with the keys that were written before their turn, and reports whether there are any.
func (m *Matches) openRewritten() bool {
	if m.rewritten == nil {
		return false
	}
	ids := make([]DocID, 0, m.rewritten.GetCardinality())
	for it := m.rewritten.Iterator(); it.HasNext(); {
		ids = append(ids, m.x.docs.at(it.Next()).id)
	}
	m.only, m.rewritten = &idList{ids: sortIDs(ids)}, nil
	m.next, m.horizon, m.boundUntil = m.horizon+1, m.x.lastID, 0
	return m.openRoot()
}

// width is the number of a hit's values.
func (m *Matches) width() int { return len(m.plan.yields) + len(m.Columns) }

// value returns one of the current document's Hit.Values.
func (m *Matches) value(i int) (v expr.Value) {
	if i >= len(m.plan.yields) {
		m.x.readValue(&v, m.slot(), m.Columns[i-len(m.plan.yields)], m.Now)
		return v
	}
	n := m.plan.yields[i]
	if d, ok := m.distance(n, m.slot()); ok && (n == m.plan.nearest || d <= float32(n.Max)) {
		return expr.Num(float64(d))
	}
	return expr.Value{}
}

// describe fills a hit with the current document.
func (m *Matches) describe(hit *Hit) {
	if hit.Values == nil {
		hit.Values = make([]expr.Value, m.width())
	}
	if m.Scored {
		hit.Score = m.score()
	}
	if hit.ID, hit.Payload = m.current, m.x.payload(m.slot()); !m.WithoutKeys {
		hit.Key = m.copyKey()
	}
	for i := range m.plan.yields {
		hit.Values[i] = m.value(i)
	}
	for i, field := range m.Columns {
		m.x.readValue(&hit.Values[len(m.plan.yields)+i], m.slot(), field, m.Now)
	}
	if m.Explain {
		hit.Explanation = m.explainScore()
	}
}

// copyKey returns the key of the current document. Successive keys share an allocation.
func (m *Matches) copyKey() string {
	key := m.x.key(m.slot())
	if len(key) > m.copies.Cap()-m.copies.Len() {
		m.copies.Reset()
		m.copies.Grow(max(len(key), 128))
	}
	start := m.copies.Len()
	m.copies.Write(key)
	return m.copies.String()[start:]
}

// Next returns up to n more hits in the order of their IDs, or for KNN nearest first. Without an error, fewer than n are
// the last. They are valid until the next call, and their memory is not reserved.
func (m *Matches) Next(n int) ([]Hit, error) {
	defer m.unlock()
	if !m.begin() {
		return nil, m.err
	}
	if m.plan.nearest != nil {
		m.findNeighbors(false)
		hits := m.neighbors[:min(n, len(m.neighbors))]
		m.neighbors = m.neighbors[len(hits):]
		return hits, m.err
	}
	width, expected := m.width(), min(n, 256, m.clause.size)
	hits, values := slices.Grow(m.batch[:0], expected), slices.Grow(m.values[:0], expected*width)
	for len(hits) < n && m.advance() {
		values = slices.Grow(values, width)[:len(values)+width]
		hits = append(hits, Hit{Values: values[len(values)-width : len(values) : len(values)]})
		m.describe(&hits[len(hits)-1])
	}
	m.batch, m.values = hits, values
	return hits, m.err
}

// Release frees the memory of the last portion, for a run that will be idle.
func (m *Matches) Release() { m.batch, m.values, m.positions = nil, nil, nil }

// Count returns the number of the hits that Next has not returned, and skips them.
func (m *Matches) Count() (n int, err error) {
	defer m.unlock()
	if !m.begin() {
		return 0, m.err
	}
	if m.plan.nearest != nil {
		m.findNeighbors(false)
		n, m.neighbors = len(m.neighbors), nil
		return n, m.err
	}
	if m.knowsCount() {
		m.finish()
		return m.clause.size, nil
	}
	for m.advance() {
		n++
	}
	return n, m.err
}

// knowsCount reports that no hit has been returned yet, and that there are exactly clause.size.
func (m *Matches) knowsCount() bool {
	return m.clause.exact && m.next == 1 && m.only == nil && m.Visible == nil && m.x.timedKeys == 0 && m.x.timedFields == 0 &&
		m.x.lastID == m.horizon && m.x.ids.len == m.documents && !m.Profile
}

func (m *Matches) unfinished() bool { return m.next <= m.horizon || m.rewritten != nil }

func (m *Matches) finish() { m.next, m.rewritten = m.horizon+1, nil }

// StillMatches reports whether a hit's key matches now. The caller prevents changes of that key, and then reads it.
func (m *Matches) StillMatches(hit *Hit) (bool, error) {
	x := m.x
	x.mu.RLock()
	unchanged := !x.closed && (&docCursor{ids: &x.ids}).seek(hit.ID) == hit.ID
	x.mu.RUnlock()
	if unchanged || !x.Has([]byte(hit.Key)) {
		return unchanged, nil
	}
	p := *m.plan
	p.options.Keys = []string{hit.Key}
	again := x.Match(&p, Request{Now: m.Now, Reserve: m.Reserve, Deadline: m.Deadline})
	defer again.Close()
	n, err := again.Count()
	return n > 0, err
}

// findTopScore runs the query once before the run itself, whose scores are relative to the highest.
func (m *Matches) findTopScore() {
	first := m.x.Match(m.plan, Request{Now: m.Now, Deadline: m.Deadline, Visible: m.Visible, Reserve: m.Reserve, Scorer: BM25Std})
	defer first.Close()
	best, _, err := first.Top(1, Order{Value: ByScore})
	if m.err = err; err == nil {
		m.topScore = math.SmallestNonzeroFloat64
		for _, hit := range best {
			m.topScore = max(m.topScore, hit.Score)
		}
	}
}
