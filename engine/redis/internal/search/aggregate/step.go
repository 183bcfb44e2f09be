// Steps, their division between the shards of a cluster, and the stages that keep no rows.

package aggregate

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

// Kind is the type of a Step.
type Kind uint8

const (
	Apply  Kind = iota // stores the value of Expr in Column
	Filter             // drops the rows for which Expr is false
	Limit              // skips Offset rows and passes Count
	Sort               // passes the first Count rows in the order of Keys, and possibly some more
	Group              // returns rows with the values of By, and then those of Reducers
)

// Step is one operation on rows.
type Step struct {
	Kind  Kind
	Reads []int // all columns that it uses

	Expr          *expr.Expr
	Column        int
	Offset, Count int
	Keys          []SortKey
	By            []int // a row in which one of these columns is a list counts toward the group of each element
	Reducers      []Reducer
	Labels        []string // the properties in Extra that a group takes from its first row
	Late          []int    // deferred columns whose loading only adds to those, and so is left out for the other rows

	phase phase
}

// phase is the part of a grouping that a step does.
type phase uint8

const (
	whole   phase = iota
	partial       // it returns the states of its reducers
	merging       // it reads those
)

// Blocks reports whether the step reads all of its input before it returns a row.
func (s Step) Blocks() bool { return s.Kind == Sort || s.Kind == Group }

// Split returns the steps that each shard runs on its own rows, and those that turn all their outputs into the result.
func Split(steps []Step) (shard, merge []Step) {
	i := slices.IndexFunc(steps, func(s Step) bool { return s.Kind != Apply && s.Kind != Filter })
	if i < 0 {
		return steps, nil
	}
	shard, merge = slices.Clone(steps[:i+1]), slices.Clone(steps[i:])
	switch s := steps[i]; s.Kind {
	case Limit:
		shard[i] = Step{Kind: Limit, Count: s.Offset + s.Count}
	case Sort:
		shard = append(shard, Step{Kind: Limit, Count: s.Count})
	default:
		shard[i].phase, merge[0].phase, merge[0].By = partial, merging, make([]int, len(s.By))
		for column := range s.By {
			merge[0].By[column] = column
		}
	}
	return shard, merge
}

// largeValue is the size from which a computed value is reserved, because many steps could each add one to a row.
const largeValue = 4096

func (p *Pipeline) apply(from stage, e *expr.Expr, column int) stage {
	return func() (*Row, error) {
		row, err := from()
		if row == nil {
			return nil, err
		}
		v, err := e.Eval(row.Values)
		if err != nil {
			return nil, err
		}
		if missing := column + 1 - len(row.Values); missing > 0 {
			row.Values = append(row.Values, make([]expr.Value, missing)...)
		}
		v.Kind = max(v.Kind, expr.Null)
		if row.Values[column] = v; v.Bytes() > largeValue {
			p.peak = max(p.peak, p.held+row.Bytes())
		}
		return row, nil
	}
}

func filter(from stage, e *expr.Expr) stage {
	return func() (*Row, error) {
		for {
			row, err := from()
			if row == nil {
				return nil, err
			}
			v, err := e.Eval(row.Values)
			if err != nil {
				return nil, err
			}
			if v.True() {
				return row, nil
			}
		}
	}
}

func skip(from stage, n int) stage {
	return func() (*Row, error) {
		for ; n > 0; n-- {
			if row, err := from(); row == nil {
				return nil, err
			}
		}
		return from()
	}
}

func take(from stage, n int) stage {
	if n == 0 {
		return func() (*Row, error) {
			_, err := from() // an earlier sort or grouping still has to report its Total
			return nil, err
		}
	}
	return func() (row *Row, err error) {
		if n > 0 {
			if row, err = from(); row != nil {
				n--
			}
		}
		return row, err
	}
}

func load(from stage, source Source, columns []int) stage {
	slices.Sort(columns)
	var row *Row // stays after an error of Load
	return func() (_ *Row, err error) {
		for {
			if row == nil {
				if row, err = from(); row == nil {
					return nil, err
				}
			}
			loaded, extra := row, len(row.Extra)
			found, err := source.Load(row, columns)
			if err != nil {
				row.Extra = row.Extra[:extra]
				return nil, err
			}
			if row = nil; found {
				return loaded, nil
			}
		}
	}
}
