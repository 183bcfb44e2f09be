// Aggregations in a cluster.
//
// Each shard runs the steps up to the first LIMIT, SORTBY or GROUPBY, and the coordinator merges their outputs and runs
// the rest (aggregate.Split). For a cursor that neither sorts nor groups, each shard keeps a cursor of its own.
//
// The shards send their rows before any step instead if one of them is too old to know splitOption, for KNN, and for
// groups while a key may be on two shards.

package ft

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/aggregate"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

// Arguments of FT.AGGREGATE between shards.
const (
	splitOption  = "_SPLIT"  // and the ID for the shard's cursor, or 0
	resumeOption = "_RESUME" // instead of the query, with that ID and a number of rows; -1 deletes the cursor
)

var errCannotSplit = replyError(errArgument(splitOption))

// shardRows are the rows that one shard sends.
type shardRows struct {
	Outcome outcome
	Keys    []string
	Rows    []aggregate.Row
	Slots   *core.Slots // with groups: those that the shard serves
	Paged   bool        // the rows are from a cursor
	More    bool        // which is still open
}

func rowsOf(t table) shardRows {
	part := shardRows{Outcome: t.outcome, Rows: t.rows, Keys: make([]string, len(t.rows))}
	for i := range t.rows {
		part.Keys[i] = t.rows[i].Key
	}
	return part
}

// shardPart runs steps on this shard's keys.
func (r *request) shardPart(g *aggregation, steps []aggregate.Step) (part shardRows, err error) {
	x, err := r.executeHere(g, steps, false)
	if err != nil {
		return part, err
	}
	defer x.feed.close()
	t, err := x.all()
	if part = rowsOf(t); endsInGroups(steps) {
		part.Slots = r.Server.Shards.Served()
	}
	return part, err
}

// answerAggregation replies to a coordinator.
func (r *request) answerAggregation(g *aggregation) error {
	var steps []aggregate.Step
	if g.split {
		steps, _ = aggregate.Split(g.steps)
	}
	if g.shardCursor != 0 {
		x, err := r.executeHere(g, steps, true)
		if err != nil {
			return err
		}
		c := r.newCursor(x)
		c.id, c.user, c.idle = g.shardCursor, coordinator, 2*c.idle
		return r.readCursor(c, r.answerPage)
	}
	part, err := r.shardPart(g, steps)
	if err == nil {
		err = r.reserveTable(table{aggregation: g, rows: part.Rows})
	}
	if err != nil {
		return err
	}
	return r.answer(part)
}

func (r *request) answerPage(t table, id int64) error {
	part := rowsOf(t)
	part.Paged, part.More = true, id != 0
	return r.answer(part)
}

// resumeShardCursor sends a coordinator more rows.
func (r *request) resumeShardCursor() error {
	a := newArguments(r.Args[3:])
	id, count := a.cursorID(), a.integer(-1)
	if a.err != nil {
		return a.err
	}
	c := r.cursors.take(id, coordinator)
	if c != nil && count >= 0 {
		c.count = count
		return r.readCursor(c, r.answerPage)
	}
	if c != nil {
		r.cursors.close(c)
	}
	return r.answer(shardRows{}) // it may have ended with an earlier page
}

// shardFeed feeds an execution with the rows of all shards.
type shardFeed struct {
	x    *execution
	rows []aggregate.Row
	row  aggregate.Row

	cursor int64 // the ID of the shards' cursors
	open   int   // their number
	asked  time.Time
	wanted int
}

func (r *request) executeOnShards(g *aggregation) (*execution, error) {
	x := &execution{request: r, g: g}
	f := &shardFeed{x: x, wanted: g.cursorCount}
	parts, steps, err := f.gatherSplit()
	split := !errors.Is(err, errCannotSplit)
	if !split {
		steps = g.steps
		parts, err = gather(r, g.entry, "FT.AGGREGATE", r.forwarded(&g.queryArguments), g.deadline,
			func() (shardRows, error) { return r.shardPart(g, nil) })
	}
	if err != nil {
		return nil, err
	}
	x.feed, x.pipeline = f, aggregate.New(x, f, steps, r.Server.MaxReply)
	for _, part := range parts {
		x.outcome.add(part.Outcome)
	}
	sent := f.add(parts)
	if k := g.plan.Neighbors(); k >= 0 { // the distance is the first column
		slices.SortStableFunc(f.rows, func(a, b aggregate.Row) int { return expr.Compare(a.At(0), b.At(0)) })
		f.rows = f.rows[:min(k, len(f.rows))]
		x.outcome.Total = len(f.rows)
	}
	if split && len(steps) > 0 && steps[0].Kind == aggregate.Sort {
		x.pipeline.Omitted = x.outcome.Total - sent
	}
	x.outcome.TimedOut = x.outcome.TimedOut && f.cursor == 0 // a shard's cursor loses no rows
	g.renewDeadline()                                        // the shards may have used up the time
	return x, nil
}

// gatherSplit has the shards run their half of the steps. It returns the other half, or errCannotSplit.
func (f *shardFeed) gatherSplit() (parts []shardRows, merge []aggregate.Step, err error) {
	r, g := f.x.request, f.x.g
	if g.plan.Neighbors() >= 0 {
		return nil, nil, errCannotSplit
	}
	shard, merge := aggregate.Split(g.steps)
	words := func(id int64) [][]byte {
		return append(r.forwarded(&g.queryArguments), command.Words(splitOption, strconv.FormatInt(id, 10))...)
	}
	if g.cursorCount > 0 && !g.blocks() {
		id := newCursorID()
		if parts, err = f.ask(words(id)); err == nil {
			f.cursor = id
		} else if errors.Is(err, errCannotSplit) { // the other shards have opened theirs
			_, _ = f.ask(resumeWords(id, -1))
		}
		return parts, merge, err
	}
	parts, err = gather(r, g.entry, "FT.AGGREGATE", words(0), g.deadline, func() (shardRows, error) { return r.shardPart(g, shard) })
	var served core.Slots
	for _, part := range parts {
		if part.Slots == nil {
			continue
		}
		if served.Meets(part.Slots) {
			return nil, nil, errCannotSplit
		}
		served.Join(part.Slots)
	}
	return parts, merge, err
}

func resumeWords(id int64, count int) [][]byte {
	return command.Words(resumeOption, strconv.FormatInt(id, 10), strconv.Itoa(count))
}

// ask sends a request about their cursors to all shards, including this node's.
func (f *shardFeed) ask(words [][]byte) ([]shardRows, error) {
	call := queryCall("FT.AGGREGATE", f.x.g.entry.target(), words, f.x.g.deadline)
	call.Self, f.asked = true, time.Now()
	replies, err := f.x.call(call)()
	if err != nil {
		return nil, err
	}
	return decodeAll[shardRows](replies)
}

// add queues the rows of some replies, and returns how many those had.
func (f *shardFeed) add(parts []shardRows) (n int) {
	seen := map[string]bool{} // a key that is migrating can be on two shards
	f.open = 0
	for _, part := range parts {
		f.open += command.FlagOf(part.More)
		for i, key := range part.Keys[:min(len(part.Keys), len(part.Rows))] {
			if n++; part.Slots != nil || !seen[key] {
				seen[key], f.rows = true, append(f.rows, part.Rows[i])
				f.x.pipeline.Hold(part.Rows[i].Bytes())
			}
		}
	}
	f.x.advanced = f.x.advanced || n > 0
	return n
}

// fetch reads up to count rows from each shard's cursor. After an error, rows may be lost.
func (f *shardFeed) fetch(count int) error {
	parts, err := f.ask(resumeWords(f.cursor, count))
	if err != nil {
		return command.Errorf("%v (%v)", errCursorLost, err)
	}
	if parts = slices.DeleteFunc(parts, func(part shardRows) bool { return !part.Paged }); len(parts) != f.open {
		return errCursorLost
	}
	f.add(parts)
	return nil
}

// Next implements aggregate.Source.
func (f *shardFeed) Next() (*aggregate.Row, error) {
	if len(f.rows) == 0 && f.open > 0 {
		if f.x.Tx.Alone() {
			return nil, errInTransaction
		}
		if err := f.fetch(f.wanted/f.open + 1); err != nil {
			return nil, err
		}
	}
	if len(f.rows) == 0 && f.open > 0 {
		return nil, errTimeout
	}
	if len(f.rows) == 0 {
		return nil, nil
	}
	f.row, f.rows[0], f.rows = f.rows[0], aggregate.Row{}, f.rows[1:]
	f.x.pipeline.Hold(-f.row.Bytes())
	return &f.row, nil
}

// resume keeps the shards' cursors from expiring while the client reads rows that are here already.
func (f *shardFeed) resume(n int) error {
	if f.wanted = n; f.open > 0 && time.Since(f.asked) > f.x.g.cursorIdle/2 && !f.x.Tx.Alone() {
		return f.fetch(0)
	}
	return nil
}

// close deletes the shards' cursors if it is called in a request. They expire otherwise.
func (f *shardFeed) close() {
	if f.open > 0 && f.x.request != nil {
		_, _ = f.ask(resumeWords(f.cursor, -1))
	}
}

// The shards have loaded and counted, and their rows are in the pipeline's memory.
func (f *shardFeed) Deferred() []int                          { return nil }
func (f *shardFeed) Load(*aggregate.Row, []int) (bool, error) { return true, nil }
func (f *shardFeed) countMatches() error                      { return nil }
func (f *shardFeed) stop()                                    {}
func (f *shardFeed) suspend() int                             { return 0 }
