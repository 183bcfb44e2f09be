// Unions, intersections and differences of sorted sets and sets.

package zsets

import (
	"cmp"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/sorted"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func zalgebraCommands() []*command.Row {
	const (
		options = ` ["WEIGHTS" weight:int...] ["AGGREGATE" aggregate:<SUM | MIN | MAX | COUNT^8.8.0>]`
		union   = "O(N + M log M), N being the sum of the inputs' sizes and M the size of the result"
		inter   = "O(N K + M log M), N being the size of the smallest of K inputs and M the size of the result"
		diff    = "O(N K + M log M), N being the size of the first of K inputs and M the size of the result"
	)
	row := func(name string, arity int, since, syntax, cost, sum string, run func(*command.Context) error) *command.Row {
		cmd := &command.Row{Name: name, Arity: arity, Flags: command.ReadOnly, Cats: command.CatSortedSet, Keys: command.CountedAt(1, command.RO|command.Reads), Run: run,
			Group: "sorted-set", Since: since, Syntax: "numkeys:int key:key0..." + syntax, Cost: cost, Sum: sum}
		return cmd
	}
	store := func(name, since, syntax, cost, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: -4, Flags: command.Write | command.DenyOOM, Cats: command.CatSortedSet, Keys: command.ToCounted(command.OW|command.Updates, command.RO|command.Reads), Run: run,
			Group: "sorted-set", Since: since, Syntax: "destination:key0 numkeys:int key:key1..." + syntax, Cost: cost, Sum: sum}
	}
	return []*command.Row{
		row("zdiff", -3, "6.2.0", " [WITHSCORES]", diff, "Returns the difference between the first sorted set and the others.", cmdZDIFF),
		row("zinter", -3, "6.2.0", options+" [WITHSCORES]", inter, "Returns the intersection of sorted sets.", cmdZINTER),
		row("zintercard", -3, "7.0.0", ` ["LIMIT" limit:int]`, "O(N K), N being the size of the smallest of K inputs", "Counts the members of the intersection of sorted sets.", cmdZINTERCARD),
		row("zunion", -3, "6.2.0", options+" [WITHSCORES]", union, "Returns the union of sorted sets.", cmdZUNION),
		store("zdiffstore", "6.2.0", "", diff, "Stores the difference between the first sorted set and the others.", cmdZDIFFSTORE),
		store("zinterstore", "2.0.0", options, inter, "Stores the intersection of sorted sets.", cmdZINTERSTORE),
		store("zunionstore", "2.0.0", options, union, "Stores the union of sorted sets.", cmdZUNIONSTORE),
	}
}

// aggregation is how the scores of one member become one.
type aggregation uint8

const (
	sumScores aggregation = iota
	minScore
	maxScore
	sumWeights // COUNT: how many inputs have the member, each counting as its weight
)

// join adds the score of another input. A sum of opposite infinities is 0.
func (a aggregation) join(score, more float64) float64 {
	switch {
	case a == sumScores, a == sumWeights:
		return command.OrZero(score + more)
	case a == minScore && more < score, a == maxScore && more > score:
		return more
	}
	return score
}

// score is what a member's score in an input counts.
func (a aggregation) score(in *input, score float64) float64 {
	if a == sumWeights {
		return in.weight
	}
	return command.OrZero(score * in.weight)
}

// input is one key of an operation.
type input struct {
	value.Source
	weight float64
	bound  int64 // see sortedBound
}

// algebra is an operation's arguments.
type algebra struct {
	op         command.Operation
	storing    bool
	inputs     []input
	how        aggregation
	withScores bool
	limit      int64 // of command.CountCommon; 0 none
}

// parse reads everything from the number of keys on. The inputs' keys are the last of the command's.
func (x *algebra) parse(c *command.Context, args [][]byte) error {
	n, err := command.Integer(args[0])
	switch {
	case err != nil:
		return err
	case n < 1:
		return command.Errorf("ERR at least 1 input key is needed for '%s' command", c.Cmd.Full)
	case n > int64(len(args)-1):
		return command.ErrSyntax
	}
	x.inputs = make([]input, n)
	from := len(c.Keys) - int(n)
	for i := range x.inputs {
		it := c.Read(from + i)
		src, ok := value.OpenSource(value.At(c.Tx, c.Server.Limits, c.DB, c.Keys[from+i], it))
		if !ok {
			return command.ErrWrongType
		}
		if x.inputs[i] = (input{Source: src, weight: 1}); it.Ok() {
			x.inputs[i].bound = sortedBound(it, x.inputs[i].Len())
		}
	}
	s := command.Scanner{Args: args[1+n:]}
	for s.More() {
		x.option(&s)
	}
	return s.Err
}

func (x *algebra) option(s *command.Scanner) {
	scored := x.op == command.Unite || x.op == command.Intersect
	switch {
	case scored && len(s.Args) > len(x.inputs) && s.Word("weights"):
		for i := range x.inputs {
			w, err := command.Float(&s.Args[i], errWeight)
			if err != nil {
				s.Fail(err)
				return
			}
			x.inputs[i].weight = w
		}
		s.Args = s.Args[len(x.inputs):]
	case scored && len(s.Args) > 1 && s.Word("aggregate"):
		switch {
		case s.Word("sum"):
			x.how = sumScores
		case s.Word("min"):
			x.how = minScore
		case s.Word("max"):
			x.how = maxScore
		case s.Word("count"):
			x.how = sumWeights
		default:
			s.Fail(command.ErrSyntax)
		}
	case !x.storing && x.op != command.CountCommon && s.Word("withscores"):
		x.withScores = true
	case x.op == command.CountCommon && len(s.Args) > 1 && s.Word("limit"):
		n, ok := resp.ParseInt(s.Args[0])
		if !ok || n < 0 {
			s.Fail(command.ErrLimitNegative)
		}
		x.limit, s.Args = n, s.Args[1:]
	default:
		s.Fail(command.ErrSyntax)
	}
}

// run collects the result. false: no memory.
func (x *algebra) run(c *command.Context) (d sorted.Draft, ok bool) {
	if d, ok = sorted.NewDraft(c.Tx.Arena()); !ok {
		return d, false
	}
	if x.op != command.Subtract {
		slices.SortStableFunc(x.inputs, func(a, b input) int { return cmp.Compare(a.Len(), b.Len()) })
	}
	switch x.op {
	case command.Unite:
		ok = x.union(c, &d)
	case command.Intersect:
		x.common(c, func(hash uint64, name []byte, score float64) bool {
			ok = d.Insert(hash, name, score)
			return ok
		})
	case command.Subtract:
		ok = x.difference(c, &d)
	}
	return d, ok
}

func (x *algebra) union(c *command.Context, d *sorted.Draft) bool {
	for i := range x.inputs {
		in := &x.inputs[i]
		w := in.Members()
		for name, score, ok := w.Next(); ok; name, score, ok = w.Next() {
			hash := c.Tx.Hash(name)
			score = x.how.score(in, score)
			if i > 0 {
				if m := d.Find(hash, name); m != 0 {
					d.SetScore(m, x.how.join(d.Score(m), score))
					continue
				}
			}
			if !d.Insert(hash, name, score) {
				return false
			}
		}
	}
	return true
}

// common hands out what all inputs have, until found says false.
func (x *algebra) common(c *command.Context, found func(hash uint64, name []byte, score float64) bool) {
	first := &x.inputs[0]
	w := first.Members()
next:
	for name, score, ok := w.Next(); ok; name, score, ok = w.Next() {
		hash := c.Tx.Hash(name)
		score = x.how.score(first, score)
		for i := range x.inputs[1:] {
			in := &x.inputs[1+i]
			more, ok := in.Score(hash, name)
			if !ok {
				continue next
			}
			score = x.how.join(score, x.how.score(in, more))
		}
		if !found(hash, name, score) {
			return
		}
	}
}

func (x *algebra) difference(c *command.Context, d *sorted.Draft) bool {
	w := x.inputs[0].Members()
next:
	for name, score, ok := w.Next(); ok; name, score, ok = w.Next() {
		hash := c.Tx.Hash(name)
		for i := range x.inputs[1:] {
			if _, there := x.inputs[1+i].Score(hash, name); there {
				continue next
			}
		}
		if !d.Insert(hash, name, score) {
			return false
		}
	}
	return true
}

// ZUNION numkeys key [key …] [WEIGHTS weight …] [AGGREGATE SUM|MIN|MAX|COUNT] [WITHSCORES]
func cmdZUNION(c *command.Context) error { return zalgebra(c, command.Unite) }

// ZINTER numkeys key [key …] [WEIGHTS weight …] [AGGREGATE SUM|MIN|MAX|COUNT] [WITHSCORES]
func cmdZINTER(c *command.Context) error { return zalgebra(c, command.Intersect) }

// ZDIFF numkeys key [key …] [WITHSCORES]
func cmdZDIFF(c *command.Context) error { return zalgebra(c, command.Subtract) }

func zalgebra(c *command.Context, op command.Operation) error {
	x := algebra{op: op}
	if err := x.parse(c, c.Args[1:]); err != nil {
		return err
	}
	size := x.bound()
	done, err := c.ReserveDraft(size)
	if err != nil {
		return err
	}
	defer done()
	if err := c.ReserveReply(size / 2); err != nil {
		return err
	}
	d, ok := x.run(c)
	z, err := Result(c, &d, ok)
	if err != nil {
		return err
	}
	n, at := z.Len(), z.Seek(0)
	if x.withScores && !c.V3 {
		c.Array(2 * n)
	} else {
		c.Array(n)
	}
	for range n {
		m, score, _ := z.Ascend(&at)
		if x.withScores && c.V3 {
			c.Array(2)
		}
		c.Bulk(z.Name(m))
		if x.withScores {
			c.Double(score)
		}
	}
	for !z.FreeStep(1 << 20) {
	}
	return nil
}

// Result finishes a draft; ok tells that it is complete.
func Result(c *command.Context, d *sorted.Draft, ok bool) (z sorted.Set, err error) {
	if ok {
		z, ok = d.Finish()
	} else {
		d.Drop()
	}
	if !ok {
		return z, command.ErrNoMemory
	}
	return z, nil
}

// ZUNIONSTORE destination numkeys key [key …] [WEIGHTS weight …] [AGGREGATE SUM|MIN|MAX|COUNT]
func cmdZUNIONSTORE(c *command.Context) error { return zalgebraStore(c, command.Unite) }

// ZINTERSTORE destination numkeys key [key …] [WEIGHTS weight …] [AGGREGATE SUM|MIN|MAX|COUNT]
func cmdZINTERSTORE(c *command.Context) error { return zalgebraStore(c, command.Intersect) }

// ZDIFFSTORE destination numkeys key [key …]
func cmdZDIFFSTORE(c *command.Context) error { return zalgebraStore(c, command.Subtract) }

func zalgebraStore(c *command.Context, op command.Operation) error {
	x := algebra{op: op, storing: true}
	if err := x.parse(c, c.Args[2:]); err != nil {
		return err
	}
	if err := c.Room(x.bound()); err != nil {
		return err
	}
	d, ok := x.run(c)
	if err := storeDraft(c, &d, ok); err != nil {
		return err
	}
	if x.how == sumWeights && c.Tx.Journalling() { // not everybody who reads the journal knows COUNT
		c.RecordValue(c.Keys[0])
	}
	return nil
}

// bound is at most what the result takes.
func (x *algebra) bound() (need int64) {
	for i, in := range x.inputs {
		switch {
		case x.op == command.Unite:
			need += in.bound
		case i == 0 || x.op == command.Intersect && in.bound < need:
			need = in.bound
		}
	}
	return need
}

// storeDraft makes a draft the value of the first key and replies with its size; ok tells that it is complete. An empty one deletes the key.
func storeDraft(c *command.Context, d *sorted.Draft, ok bool) error {
	z, err := Result(c, d, ok)
	if err != nil {
		return err
	}
	n := z.Len()
	c.Overwriting(c.DB, c.Keys[0])
	p := value.At(c.Tx, c.Server.Limits, c.DB, c.Keys[0], c.Tx.Find(c.DB, c.Keys[0]))
	changed, err := p.ReplaceSorted(z)
	if err != nil {
		return command.StoreError(err)
	}
	if changed {
		c.Changed(1)
		Stored(c, n, c.Cmd.Name, c.Keys[0])
	}
	c.Integer(int64(n))
	return nil
}

// Stored tells that a result of n elements has become a key's value; an empty one has deleted it.
func Stored(c *command.Context, n int, event string, k core.Key) {
	if n > 0 {
		c.Event(command.ClassSorted, event, k)
	} else {
		c.Event(command.ClassGeneric, "del", k)
	}
}

// ZINTERCARD numkeys key [key …] [LIMIT limit]
func cmdZINTERCARD(c *command.Context) error {
	x := algebra{op: command.CountCommon}
	if err := x.parse(c, c.Args[1:]); err != nil {
		return err
	}
	slices.SortStableFunc(x.inputs, func(a, b input) int { return cmp.Compare(a.Len(), b.Len()) })
	n := int64(0)
	x.common(c, func(uint64, []byte, float64) bool {
		n++
		return n != x.limit
	})
	c.Integer(n)
	return nil
}

// What one more member can take beside its name: its block's head and rounding, its place in a table, and in a tree as well. Sorting needs 16 bytes a member for a while.
const (
	SortedEach = 80
	SortEach   = 16
)

// sortedBound is at most what a sorted set of so many members that take so many bytes where they come from takes.
func sortedBound(it core.Item, n int) int64 {
	if it.Ok() && it.Owns() && it.Type() == core.SortedSet {
		return it.Bytes() + SortEach*int64(n)
	}
	return it.Bytes() + (SortedEach+SortEach)*int64(n)
}
