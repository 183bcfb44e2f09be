// Tests of pipelines against a model, with interruptions, and divided between shards.

package aggregate

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

var errInterrupted = errors.New("interrupted")

// table is a Source and a Host.
type table struct {
	rows     []Row
	deferred []int
	gone     string     // the key that Load does not find
	faults   *rand.Rand // if not nil, it makes calls fail

	row          Row
	pulls, loads int
	reserved     int64
}

func (t *table) Pause() error {
	if t.faults != nil && t.faults.IntN(3) == 0 {
		return errInterrupted
	}
	return nil
}

func (t *table) Reserve(n int64) error {
	t.reserved += n
	return t.Pause()
}

func (t *table) Outside(work func()) { work() }
func (t *table) Deferred() []int     { return t.deferred }

func (t *table) Next() (*Row, error) {
	if err := t.Pause(); err != nil || t.pulls == len(t.rows) {
		return nil, err
	}
	t.row.set(&t.rows[t.pulls])
	for _, column := range t.deferred {
		t.row.Values[column] = expr.Value{}
	}
	t.pulls++
	return &t.row, nil
}

func (t *table) Load(row *Row, columns []int) (bool, error) {
	if err := t.Pause(); err != nil {
		return false, err
	}
	t.loads++
	stored := &t.rows[slices.IndexFunc(t.rows, func(other Row) bool { return other.ID == row.ID })]
	for _, column := range columns {
		row.Values[column] = stored.Values[column]
	}
	return row.Key != t.gone, nil
}

// randomRows have two numbers, a string or nothing, and a list.
func randomRows(random *rand.Rand, n int) []Row {
	rows := make([]Row, n)
	for i := range rows {
		word := func() expr.Value { return expr.Str(strconv.Itoa(random.IntN(4))) }
		values := []expr.Value{expr.Num(float64(random.IntN(9))), expr.Num(float64(i)), word(), expr.ListOf([]expr.Value{word(), word()})}
		if random.IntN(5) == 0 {
			values[2] = expr.Value{}
		}
		rows[i] = Row{Values: values, ID: uint64(i + 1), Key: fmt.Sprint("k", i)}
	}
	return rows
}

func expression(t *testing.T, kind Kind, text string, column int) Step {
	s := Step{Kind: kind, Column: column}
	var err error
	s.Expr, err = expr.Parse(text, nil, func(name string) (int, error) {
		s.Reads = append(s.Reads, int(name[0]-'a'))
		return int(name[0] - 'a'), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func run(t *testing.T, in *table, steps []Step) (all []Row) {
	p := New(in, in, steps, 1<<30)
	for more := true; more; p.Resume() {
		rows, err := p.Read(7)
		if err != nil && !errors.Is(err, errInterrupted) {
			t.Fatal(err)
		}
		all = append(all, rows...)
		more = p.Discard(len(rows))
	}
	return all
}

func show(rows []Row) (list []string) {
	for _, row := range rows {
		var texts []string
		for _, v := range row.Values {
			elements := slices.SortedFunc(slices.Values(v.List), expr.Compare)
			texts = append(texts, v.Text()+fmt.Sprint(elements))
		}
		list = append(list, fmt.Sprint(texts))
	}
	return list
}

// model runs steps other than Group on all rows at once.
func model(in []Row, steps []Step) (rows []Row) {
	for _, row := range in {
		rows = append(rows, Row{Values: slices.Clone(row.Values), ID: row.ID})
	}
	for _, s := range steps {
		switch s.Kind {
		case Apply:
			for _, row := range rows {
				row.Values[s.Column], _ = s.Expr.Eval(row.Values)
			}
		case Filter:
			rows = slices.DeleteFunc(rows, func(row Row) bool {
				v, _ := s.Expr.Eval(row.Values)
				return !v.True()
			})
		case Limit:
			rows = rows[min(s.Offset, len(rows)):min(s.Offset+s.Count, len(rows))]
		default:
			key := s.Keys[0]
			slices.SortFunc(rows, func(a, b Row) int { return int(a.ID) - int(b.ID) })
			if key.Descending {
				slices.Reverse(rows)
			}
			slices.SortStableFunc(rows, func(a, b Row) int { return expr.Order(a.At(key.Column), b.At(key.Column), key.Descending) })
		}
	}
	return rows
}

func TestInterruptedRunsMatchTheModel(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		var steps []Step
		for range random.IntN(5) {
			switch column, offset, count := random.IntN(3), random.IntN(20), random.IntN(150); random.IntN(4) {
			case 0:
				steps = append(steps, expression(t, Apply, "(@a+@b)%7", column))
			case 1:
				steps = append(steps, expression(t, Filter, "@"+string(rune('a'+column))+"!=1", 0))
			case 2:
				steps = append(steps, Step{Kind: Sort, Reads: []int{column}, Keys: []SortKey{{column, count%2 == 0}}, Count: offset + count})
				fallthrough
			default:
				steps = append(steps, Step{Kind: Limit, Offset: offset, Count: count})
			}
		}
		in := &table{rows: randomRows(random, 200), deferred: random.Perm(4)[:random.IntN(5)], faults: random}
		if got, want := show(run(t, in, steps)), show(model(in.rows, steps)); !slices.Equal(got, want) {
			t.Fatalf("seed %d:\n got %v\nwant %v", seed, got, want)
		}
	}
}

func TestShardsGiveTheSameResult(t *testing.T) {
	reducers := []Reducer{{Function: Count}, {Function: CountDistinct}, {Function: Sum}, {Function: Min, Column: 1}, {Function: Max, Column: 1},
		{Function: Avg}, {Function: StdDev}, {Function: Quantile, Column: 1, Argument: 0.3}, {Function: ToList, Column: 3},
		{Function: FirstValue, By: &SortKey{1, true}}, {Function: RandomSample, Column: 1, Argument: 1000}}
	all := []int{0, 1, 2, 3}
	for name, steps := range map[string][]Step{
		"group": {{Kind: Group, Reads: all, By: []int{3, 2, 3}, Reducers: reducers},
			{Kind: Sort, Keys: []SortKey{{Column: 0}, {Column: 1}, {Column: 2}}, Count: math.MaxInt32}},
		"sort": {expression(t, Filter, "@a>2", 0), {Kind: Sort, Reads: all[2:3], Keys: []SortKey{{2, true}}, Count: 25},
			{Kind: Limit, Offset: 5, Count: 20}},
		"limit": {{Kind: Limit, Offset: 90, Count: 20}},
	} {
		random := rand.New(rand.NewPCG(1, 0))
		rows := randomRows(random, 300)
		shard, merge := Split(steps)
		var sent []Row
		for part := range slices.Chunk(rows, 140) {
			sent = append(sent, run(t, &table{rows: part, deferred: all[1:], faults: random}, shard)...)
		}
		got, want := show(run(t, &table{rows: sent, faults: random}, merge)), show(run(t, &table{rows: rows}, steps))
		if !slices.Equal(got, want) || len(sent) >= len(rows) {
			t.Errorf("%s: after %d rows were sent:\n got %v\nwant %v", name, len(sent), got, want)
		}
	}
}

func TestOnlyThePageIsLoaded(t *testing.T) {
	page := Step{Kind: Limit, Offset: 500, Count: 10}
	rows := randomRows(rand.New(rand.NewPCG(1, 0)), 1000)
	in := &table{rows: rows, deferred: []int{2}, gone: "k503"}
	if got := run(t, in, []Step{page}); len(got) != 10 || in.pulls != 511 || in.loads != 11 || in.reserved > 0 {
		t.Errorf("%d rows after %d pulls, %d loads and %d reserved bytes", len(got), in.pulls, in.loads, in.reserved)
	}
	in = &table{rows: rows, deferred: []int{2}, gone: "k496"}
	got := run(t, in, []Step{{Kind: Sort, Reads: []int{1}, Keys: []SortKey{{1, true}}, Count: 510}, page})
	if len(got) != 10 || in.loads != 11 || in.reserved < 510*int64(rows[0].Bytes())*9/10 {
		t.Errorf("%d sorted rows after %d loads and %d reserved bytes", len(got), in.loads, in.reserved)
	}
}
