// Running an aggregation, and feeding it the hits of this node.

package ft

import (
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/aggregate"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
)

// execution is one run of a pipeline, and its aggregate.Host. A cursor keeps it from one request to the next.
type execution struct {
	*request // nil while its cursor is idle
	g        *aggregation
	pipeline *aggregate.Pipeline
	feed     feed
	outcome  outcome // Total is the number of matches
	advanced bool    // in this request; only the feed can time out without progress
}

// feed supplies the rows of an execution: from this node's index, or from the shards.
type feed interface {
	aggregate.Source
	// countMatches sets the number of matches in the outcome.
	countMatches() error
	// stop ends the input after the rows that have been found.
	stop()
	// suspend lets go of the request, and returns the bytes that the feed keeps beside the pipeline's.
	suspend() int
	// resume goes on in the execution's new request, which needs about n rows.
	resume(n int) error
	close()
}

// Pause lets in a command that waits for exclusive access, and enforces the timeout.
func (x *execution) Pause() error {
	x.advanced = true
	if x.Tx.Outside(func() {}); x.g.overdue() {
		return errTimeout
	}
	return nil
}

// Outside implements aggregate.Host.
func (x *execution) Outside(work func()) { x.outside(work) }

func (q *queryArguments) renewDeadline() {
	if q.timeout > 0 {
		q.deadline = time.Now().Add(q.timeout)
	}
}

// all runs the pipeline to its end, or to the timeout.
func (x *execution) all() (t table, err error) {
	rows, err := x.pipeline.Read(math.MaxInt)
	if errors.Is(err, errTimeout) {
		if x.outcome.TimedOut = true; !x.Internal && x.checkTimeout(x.outcome) != nil {
			return t, err
		}
		x.feed.stop()
		x.g.renewDeadline() // the rows so far get as much time again
		rows, err = x.pipeline.Read(math.MaxInt)
	}
	if err == nil {
		err = x.count()
	}
	if errors.Is(err, errTimeout) {
		x.outcome.TimedOut, err = true, nil
	}
	return x.table(rows), err
}

// count counts the matches, if the reply has their number.
func (x *execution) count() error {
	if x.g.countsRows || x.g.blocks() {
		return nil
	}
	return x.feed.countMatches()
}

func (x *execution) table(rows []aggregate.Row) table {
	t := table{aggregation: x.g, outcome: x.outcome, rows: rows}
	switch {
	case x.pipeline.Total >= 0:
		t.outcome.Total = x.pipeline.Total
	case x.g.countsRows:
		t.outcome.Total = len(rows)
	}
	return t
}

const (
	firstHits = 16   // of a run without a cursor, which may need only a few
	batchHits = 256  // of the later batches
	topHits   = 4096 // the largest sort that is left to the index
	hitBytes  = 80   // without its values
)

// hitFeed feeds an execution from this node's index.
type hitFeed struct {
	loader
	x      *execution
	slots  *core.Slots // that the node served when a cursor was opened
	top    int         // if not 0, the first step needs only so many hits
	order  index.Order // in this order
	wanted int         // hits to fetch before the batches get their full size

	hits           []index.Hit
	fetched        int
	ended, stopped bool
	resumed        bool
	row            aggregate.Row
}

// executeHere starts steps on this node's keys.
func (r *request) executeHere(g *aggregation, steps []aggregate.Step, forCursor bool) (x *execution, err error) {
	x = &execution{request: r, g: g}
	f := &hitFeed{loader: loader{request: r, entry: g.entry, query: &g.queryArguments}, x: x, wanted: firstHits}
	if f.run, x.outcome, err = r.evaluate(g.entry, &g.queryArguments, g.fields); err != nil {
		return nil, err
	}
	f.run.Reserve, f.row.Values = f.hold, make([]expr.Value, g.width)
	f.run.WithoutKeys = !f.needsKeys(steps)
	if len(steps) > 0 && steps[0].Kind == aggregate.Limit {
		f.wanted = steps[0].Offset + steps[0].Count
	}
	if !forCursor {
		f.leaveSortToIndex(steps) // which cannot go on after a timeout
	} else if f.wanted = g.cursorCount; r.Server.Shards != nil {
		f.slots = r.Server.Shards.Served()
	}
	x.feed, x.pipeline = f, aggregate.New(x, f, steps, r.Server.MaxReply)
	return x, nil
}

// needsKeys reports whether steps use the names of the keys, or a coordinator does to drop duplicates.
func (f *hitFeed) needsKeys(steps []aggregate.Step) bool {
	g := f.x.g
	return len(g.stored) > 0 || g.loadAll || f.Server.Shards != nil && !endsInGroups(steps) ||
		slices.ContainsFunc(g.indexed, func(in indexedInput) bool { return in.value == hitKey })
}

func endsInGroups(steps []aggregate.Step) bool {
	return len(steps) > 0 && steps[len(steps)-1].Kind == aggregate.Group
}

// leaveSortToIndex has the index select the hits for a first step that sorts by one of its columns.
func (f *hitFeed) leaveSortToIndex(steps []aggregate.Step) {
	if len(steps) == 0 || len(steps[0].Keys) != 1 || steps[0].Count > topHits {
		return
	}
	for _, in := range f.x.g.indexed {
		if key := steps[0].Keys[0]; in.column == key.Column && in.value >= 0 {
			f.top, f.order = steps[0].Count+aggregate.SpareRows, index.Order{Value: in.value, Descending: key.Descending}
		}
	}
}

// hold reserves the memory of the index's iterators, which a cursor keeps.
func (f *hitFeed) hold(bytes int64) error {
	err := f.x.pipeline.Fit(int(bytes))
	if err == nil {
		f.x.pipeline.Hold(int(bytes))
	}
	return err
}

// Next implements aggregate.Source.
func (f *hitFeed) Next() (*aggregate.Row, error) {
	if len(f.hits) == 0 && !f.ended && !f.stopped {
		if err := f.fetch(); err != nil {
			return nil, err
		}
	}
	if len(f.hits) == 0 {
		return nil, nil
	}
	hit, row := &f.hits[0], &f.row
	f.hits = f.hits[1:]
	row.Values, row.Extra, row.ID, row.Key = row.Values[:f.x.g.width], row.Extra[:0], uint64(hit.ID), hit.Key
	if len(f.x.g.indexed) != len(row.Values) {
		clear(row.Values)
	}
	for _, in := range f.x.g.indexed {
		switch in.value {
		case hitKey:
			row.Values[in.column] = expr.Str(hit.Key)
		case hitScore:
			row.Values[in.column] = expr.Num(hit.Score)
		default:
			row.Values[in.column] = hit.Values[in.value]
		}
	}
	return row, nil
}

// fetch gets the next batch of hits. They stay after an error.
func (f *hitFeed) fetch() (err error) {
	x, n := f.x, batchHits
	if k := x.g.plan.Neighbors(); k >= 0 { // they are all in memory anyway
		n = k + 1
	} else if f.wanted > 0 {
		n = min(n, f.wanted)
		f.wanted -= n
	}
	f.outside(func() {
		if f.top == 0 {
			f.hits, err = f.run.Next(n)
			f.ended = err == nil && len(f.hits) < n
			return
		}
		var total int
		f.hits, total, err = f.run.Top(f.top, f.order)
		f.ended, x.pipeline.Omitted = true, total-len(f.hits)
	})
	f.fetched += len(f.hits)
	x.advanced = x.advanced || len(f.hits) > 0
	if x.outcome.Truncated = f.run.Truncated; errors.Is(err, index.ErrTimeout) {
		return errTimeout
	}
	return err
}

// Deferred returns the columns that are read from the keys.
func (f *hitFeed) Deferred() []int {
	columns := slices.Collect(maps.Keys(f.x.g.stored))
	if f.x.g.loadAll && !f.x.g.grouped {
		columns = append(columns, aggregate.Everything)
	}
	return columns
}

// Load implements aggregate.Source.
func (f *hitFeed) Load(row *aggregate.Row, columns []int) (bool, error) {
	if f.resumed && f.run.Visible != nil && !f.run.Visible(row.Key) { // the user has lost the right since the key was found
		return false, nil
	}
	for {
		found, err := f.read(&index.Hit{Key: row.Key, ID: index.DocID(row.ID)}, false,
			func(src *source) error { return f.readColumns(src, row, columns) })
		if !errors.Is(err, index.ErrClosed) {
			return found, err
		}
		altered := f.catalog.Load().entries[f.entry.def.Name]
		if altered == nil || altered == f.entry || altered.index != f.entry.index {
			return false, err
		}
		f.entry = altered
	}
}

func (f *hitFeed) readColumns(src *source, row *aggregate.Row, columns []int) error {
	g, size := f.x.g, 0
	for _, column := range columns {
		field := g.labelOnly[column]
		if field != nil && field.Has(index.Sortable) && src.isScalar(g.stored[column]) {
			continue // as in Redis, it is shown as a plain value
		}
		if column == aggregate.Everything {
			row.Extra = append(row.Extra, src.everything(g.options.Dialect >= 3)...)
			size = row.Bytes()
		} else if field == nil {
			row.Values[column] = src.value(g.stored[column])
			size += row.Values[column].Bytes()
		}
		if name, ok := g.inArray[column]; ok && row.Values[column].Kind != expr.Absent {
			all, err := src.content(g.stored[column], true, f.Server.MaxReply)
			if err != nil {
				return err
			}
			row.Extra, size = append(row.Extra, name, all.Str), size+len(all.Str)
		}
		if err := f.x.pipeline.Fit(size); err != nil {
			return err
		}
	}
	return nil
}

// countMatches uses a run of its own, because the index knows the count of a simple query only before its first hit.
func (f *hitFeed) countMatches() (err error) {
	x := f.x
	if x.outcome.Total = f.fetched; f.ended || f.stopped {
		return nil
	}
	run := f.entry.index.Match(x.g.plan, index.Request{Now: f.run.Now, Deadline: x.g.deadline, Visible: f.run.Visible, Reserve: f.Reserve})
	defer run.Close()
	var n int
	f.outside(func() { n, err = run.Count() })
	if x.outcome.Total = max(n, f.fetched); errors.Is(err, index.ErrTimeout) {
		return errTimeout
	}
	return err
}

func (f *hitFeed) stop() { f.stopped = true }

func (f *hitFeed) suspend() int {
	f.run.Release()
	f.request, f.run.Visible = nil, nil
	if len(f.hits) == 0 {
		f.hits = nil
		return 0
	}
	return max(len(f.hits), batchHits) * (hitBytes + len(f.hits[0].Values)*expr.Value{}.Bytes())
}

func (f *hitFeed) resume(n int) error {
	f.request, f.wanted, f.resumed = f.x.request, n, true
	if f.slots != nil && *f.slots != *f.Server.Shards.Served() {
		return errCursorMoved
	}
	f.run.Now, f.run.Deadline, f.run.Visible = f.Tx.Now(), f.x.g.deadline, f.visibility()
	f.entry.touch()
	return nil
}

func (f *hitFeed) close() { f.run.Close() }
