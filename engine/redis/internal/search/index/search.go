// Running a plan.

package index

import (
	"errors"
	"slices"
	"time"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
)

// ErrClosed is returned for a query on an index that has been closed.
var ErrClosed = errors.New("the index was dropped")

// Request holds what a run needs beside its plan.
type Request struct {
	Now      int64                 // Unix ms; documents and fields that have expired by then are left out
	Deadline time.Time             // zero: none
	Visible  func(key string) bool // nil: all keys. It may be called with the index locked
	Scorer   Scorer
	Payload  []byte // for Hamming
}

// Hit is a document that matches.
type Hit struct {
	*Document
	Score float64
}

// Result is the outcome of a run.
type Result struct {
	Hits      []Hit // nearest first for KNN, and otherwise in no particular order
	TimedOut  bool  // hits are missing because of the deadline
	Truncated bool  // a pattern matched more terms than it may

	x    *Index
	plan *Plan
	Request
	keys map[string]bool // of Options.Keys

	startSeq      uint64 // documents written after it may not match the candidates
	documents     int
	averageLength float64
	closed        bool
	expansions    int     // terms of all patterns
	work          int     // since the last look at the clock
	positions     []int32 // scratch of match, used as a stack
}

// Search runs a plan. The hits are the documents of one moment, except for those that are written meanwhile.
func (x *Index) Search(p *Plan, request Request) (*Result, error) {
	r := &Result{x: x, plan: p, Request: request}
	if p.options.Keys != nil {
		r.keys = map[string]bool{}
		for _, key := range p.options.Keys {
			r.keys[key] = true
		}
	}
	exact := r.selectHits()
	if r.closed {
		return nil, ErrClosed
	}
	// The documents that were found before a timeout are verified for as long as that is quick.
	if r.TimedOut {
		defer func() { r.TimedOut, r.Deadline = true, request.Deadline }()
		r.TimedOut, r.Deadline = false, time.Now().Add(graphTime)
	}
	kept := r.Hits[:0]
	for _, hit := range r.Hits {
		if r.overdue(1) {
			break
		}
		if p.nearest != nil || r.accepts(hit.Document, exact) {
			kept = append(kept, Hit{hit.Document, r.score(hit.Document)})
		}
	}
	r.Hits = kept
	return r, nil
}

// selectHits is the phase that holds the read lock. exact reports that all unchanged candidates match.
func (r *Result) selectHits() (exact bool) {
	x := r.x
	x.mu.RLock()
	defer x.mu.RUnlock()
	if r.closed = x.closed; r.closed {
		return false
	}
	r.startSeq, r.documents = x.seq, len(x.byKey)
	r.averageLength = x.totalLength / float64(max(r.documents, 1))
	var set *roaring.Bitmap
	if r.plan.nearest != nil && r.plan.root.Kind == query.All && r.keys == nil {
		exact = true
	} else if set, exact = r.candidates(r.plan.root); r.stopped() {
		return false
	}
	if r.keys != nil {
		set.And(r.candidatesOfKeys())
	}
	if r.plan.nearest != nil {
		r.selectNearest(set, exact)
	} else {
		r.Hits = make([]Hit, 0, set.GetCardinality())
		r.eachDocument(set, 1, func(doc *Document) {
			if doc.seq > r.startSeq {
				r.remeasure(r.plan.root, doc)
			}
			r.Hits = append(r.Hits, Hit{Document: doc})
		})
	}
	r.dropDeadTerms()
	return exact
}

func (r *Result) candidatesOfKeys() *roaring.Bitmap {
	set := roaring.New()
	for key := range r.keys {
		if doc := r.x.byKey[key]; doc != nil {
			set.Add(doc.id)
		}
	}
	return set
}

// eachDocument calls f for the documents of a set that is not shared with the index, and pauses regularly.
func (r *Result) eachDocument(set *roaring.Bitmap, cost int, f func(*Document)) {
	set.Iterate(func(id uint32) bool {
		if doc := r.x.document(id); doc != nil {
			f(doc)
		}
		return r.pause(cost)
	})
}

func (x *Index) document(id uint32) *Document {
	if int(id) >= len(x.docs) {
		return nil
	}
	return x.docs[id]
}

// dropDeadTerms forgets the terms that have been removed since they were looked up, because their IDs may have been
// reused. The read lock is held.
func (r *Result) dropDeadTerms() {
	if r.x.seq == r.startSeq {
		return
	}
	for _, n := range r.plan.leaves {
		n.terms = slices.DeleteFunc(n.terms, func(t termMatch) bool { return t.empty() })
	}
}

// workSlice is the work, in units of about 20 ns, after which a run looks at the clock and lets writers in.
const workSlice = 8192

func (r *Result) stopped() bool { return r.TimedOut || r.closed }

// overdue counts work, and reports whether the run has to end.
func (r *Result) overdue(work int) bool {
	if r.work += work; r.work >= workSlice {
		r.work = 0
		r.TimedOut = r.TimedOut || !r.Deadline.IsZero() && time.Now().After(r.Deadline)
	}
	return r.stopped()
}

// pause counts work that was done under the read lock, and releases the lock for a moment after each slice. It reports
// whether the run may go on. The caller must hold no iterator of the index's structures.
func (r *Result) pause(work int) bool {
	if r.work+work >= workSlice {
		r.x.mu.RUnlock()
		r.x.mu.RLock()
		r.closed = r.x.closed
	}
	return !r.overdue(work)
}

// accepts reports whether a candidate is a hit.
func (r *Result) accepts(doc *Document, exact bool) bool {
	if doc.expired(r.Now) || r.keys != nil && !r.keys[doc.Key] || r.Visible != nil && !r.Visible(doc.Key) {
		return false
	}
	return exact && doc.seq <= r.startSeq && !doc.hasExpiredField(r.Now) || r.match(r.plan.root, doc)
}

// StillMatches reports whether a hit's key matches now. The caller prevents changes of that key, and then reads it.
func (r *Result) StillMatches(doc *Document) bool {
	if !doc.replaced.Load() {
		return true
	}
	r.x.mu.RLock()
	defer r.x.mu.RUnlock()
	current := r.x.byKey[doc.Key]
	if current == nil || r.x.closed {
		return false
	}
	r.dropDeadTerms()
	if n := r.plan.nearest; n != nil {
		if _, ok := r.distance(n, current); !ok {
			return false
		}
	}
	r.remeasure(r.plan.root, current)
	return r.accepts(current, false)
}

// Distance returns one of the plan's Distances, if the document matches that clause.
func (r *Result) Distance(i int, doc *Document) (float32, bool) {
	d, ok := r.plan.yields[i].distances[doc.id]
	return d, ok
}

// Tags returns the sorted values of a tag field in the documents that are visible.
func (x *Index) Tags(field int, request Request) []string {
	seen := map[string]bool{}
	var tags []string
	for _, doc := range x.Documents() {
		if doc.expired(request.Now) || request.Visible != nil && !request.Visible(doc.Key) {
			continue
		}
		for _, v := range doc.valuesOf(field, request.Now) {
			if v.indexed && !seen[v.text] {
				seen[v.text], tags = true, append(tags, v.text)
			}
		}
	}
	slices.Sort(tags)
	return tags
}
