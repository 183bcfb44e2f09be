// Ranges of sorted sets: by rank, by score, by name; read, counted, stored, removed.

package zsets

import (
	"bytes"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func zrangeCommands() []*command.Row {
	const (
		group   = "sorted-set"
		cost    = "O(log N + M), N being the number of members and M of those returned"
		removal = "O(log N + M), N being the number of members and M of those removed"
		limit   = `["LIMIT" offset_count:{offset:int count:int}]`
	)
	return []*command.Row{
		{Name: "zcount", Arity: 4, Flags: command.ReadOnly | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZCOUNT,
			Group: group, Since: "2.0.0", Syntax: "key:key0 min:double max:double", Cost: "O(log N), N being the number of members", Sum: "Counts the members with scores in a range."},
		{Name: "zlexcount", Arity: 4, Flags: command.ReadOnly | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZLEXCOUNT,
			Group: group, Since: "2.8.9", Syntax: "key:key0 min max", Cost: "O(log N), N being the number of members", Sum: "Counts the members in a lexicographical range."},
		{Name: "zrange", Arity: -4, Flags: command.ReadOnly, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZRANGE,
			Group: group, Since: "1.2.0", Cost: cost, Past: []command.Change{{Version: "6.2.0", What: "`REV`, `BYSCORE`, `BYLEX` and `LIMIT`."}},
			Syntax: `key:key0 start stop [sortby:<BYSCORE | BYLEX>]^6.2.0 [REV]^6.2.0 ["LIMIT" offset_count:{offset:int count:int}]^6.2.0 [WITHSCORES]`,
			Sum:    "Reads the members of a range."},
		{Name: "zrangebylex", Arity: -4, Flags: command.ReadOnly, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZRANGEBYLEX,
			Group: group, Since: "2.8.9", Syntax: "key:key0 min max " + limit, Cost: cost, Gone: command.Deprecation{Since: "6.2.0", Instead: "`ZRANGE` with the `BYLEX` argument"},
			Sum: "Reads the members in a lexicographical range."},
		{Name: "zrangebyscore", Arity: -4, Flags: command.ReadOnly, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZRANGEBYSCORE,
			Group: group, Since: "1.0.5", Syntax: "key:key0 min:double max:double [WITHSCORES]^2.0.0 " + limit, Cost: cost,
			Past: []command.Change{{Version: "2.0.0", What: "`WITHSCORES`."}}, Gone: command.Deprecation{Since: "6.2.0", Instead: "`ZRANGE` with the `BYSCORE` argument"},
			Sum: "Reads the members with scores in a range."},
		{Name: "zrangestore", Arity: -5, Flags: command.Write | command.DenyOOM, Cats: command.CatSortedSet, Keys: command.FromTo(command.OW|command.Updates, command.RO|command.Reads), Run: cmdZRANGESTORE,
			Group: group, Since: "6.2.0", Syntax: "dst:key0 src:key1 min max [sortby:<BYSCORE | BYLEX>] [REV] " + limit,
			Cost: "O(log N + M), N being the number of members and M of those stored", Sum: "Stores the members of a range as another sorted set."},
		{Name: "zremrangebylex", Arity: 4, Flags: command.Write, Cats: command.CatSortedSet, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdZREMRANGEBYLEX,
			Group: group, Since: "2.8.9", Syntax: "key:key0 min max", Cost: removal, Sum: "Removes the members in a lexicographical range."},
		{Name: "zremrangebyrank", Arity: 4, Flags: command.Write, Cats: command.CatSortedSet, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdZREMRANGEBYRANK,
			Group: group, Since: "2.0.0", Syntax: "key:key0 start:int stop:int", Cost: removal, Sum: "Removes the members with ranks in a range."},
		{Name: "zremrangebyscore", Arity: 4, Flags: command.Write, Cats: command.CatSortedSet, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdZREMRANGEBYSCORE,
			Group: group, Since: "1.2.0", Syntax: "key:key0 min:double max:double", Cost: removal, Sum: "Removes the members with scores in a range."},
		{Name: "zrevrange", Arity: -4, Flags: command.ReadOnly, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZREVRANGE,
			Group: group, Since: "1.2.0", Syntax: "key:key0 start:int stop:int [WITHSCORES]", Cost: cost, Gone: command.Deprecation{Since: "6.2.0", Instead: "`ZRANGE` with the `REV` argument"},
			Sum: "Reads the members in a range of ranks, in reverse order."},
		{Name: "zrevrangebylex", Arity: -4, Flags: command.ReadOnly, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZREVRANGEBYLEX,
			Group: group, Since: "2.8.9", Syntax: "key:key0 max min " + limit, Cost: cost, Gone: command.Deprecation{Since: "6.2.0", Instead: "`ZRANGE` with the `REV` and `BYLEX` arguments"},
			Sum: "Reads the members in a lexicographical range, in reverse order."},
		{Name: "zrevrangebyscore", Arity: -4, Flags: command.ReadOnly, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZREVRANGEBYSCORE,
			Group: group, Since: "2.2.0", Syntax: "key:key0 max:double min:double [WITHSCORES] " + limit, Cost: cost,
			Past: []command.Change{{Version: "2.1.6", What: "Exclusive ranges."}}, Gone: command.Deprecation{Since: "6.2.0", Instead: "`ZRANGE` with the `REV` and `BYSCORE` arguments"},
			Sum: "Reads the members with scores in a range, in reverse order."},
	}
}

// rangeKind is what a range is of.
type rangeKind uint8

const (
	anyRange rangeKind = iota // the options will tell; ranks if they do not
	ofRanks
	ofScores
	ofNames
)

// rangeQuery is a range command's arguments.
type rangeQuery struct {
	kind       rangeKind
	reverse    bool
	fixed      bool // the command's name tells the direction
	storing    bool
	withScores bool

	offset, limit int64 // a limit below 0 is none
	start, stop   int64
	scores        value.ScoreRange
	names         value.NameRange
}

// parse reads min, max and the options behind them, in the order in which errors come.
func (q *rangeQuery) parse(args [][]byte) error {
	q.limit = -1
	s := command.Scanner{Args: args[2:]}
	for s.More() {
		switch {
		case !q.storing && s.Word("withscores"):
			q.withScores = true
		case len(s.Args) > 2 && s.Word("limit"):
			q.offset = s.Integer(s.Args[0], command.ErrNotInt)
			q.limit = s.Integer(s.Args[1], command.ErrNotInt)
			s.Args = s.Args[2:]
		case !q.fixed && !q.reverse && s.Word("rev"):
			q.reverse = true
		case q.kind == anyRange && s.Word("bylex"):
			q.kind = ofNames
		case q.kind == anyRange && s.Word("byscore"):
			q.kind = ofScores
		default:
			s.Fail(command.ErrSyntax)
		}
	}
	switch {
	case s.Err != nil:
		return s.Err
	case q.kind <= ofRanks && q.limit != -1:
		return errLimitRank
	case q.kind == ofNames && q.withScores:
		return errScoresLex
	}
	return q.parseEnds(&args[0], &args[1])
}

func (q *rangeQuery) parseEnds(low, high *[]byte) (err error) {
	if q.reverse && q.kind > ofRanks {
		low, high = high, low
	}
	switch q.kind {
	case ofScores:
		q.scores, err = scoreRange(low, high)
	case ofNames:
		q.names, err = nameRange(*low, *high)
	default:
		if q.start, err = command.Integer(*low); err == nil {
			q.stop, err = command.Integer(*high)
		}
	}
	return err
}

func scoreRange(low, high *[]byte) (r value.ScoreRange, err error) {
	var ok1, ok2 bool
	r.Min, r.MinEx, ok1 = scoreEnd(low)
	r.Max, r.MaxEx, ok2 = scoreEnd(high)
	if !ok1 || !ok2 {
		err = errNotScores
	}
	return r, err
}

// scoreEnd reads one end; like float, it turns what Valkey would refuse into decimal.
func scoreEnd(arg *[]byte) (f float64, ex, ok bool) {
	b := *arg
	if len(b) > 0 && b[0] == '(' {
		b, ex = b[1:], true
	}
	if f, ok = resp.ParseBound(b); ok && resp.ValkeyRefuses(b) {
		*arg = resp.AppendFloat(bytes.Clone((*arg)[:len(*arg)-len(b)]), f)
	}
	return f, ex, ok
}

func nameRange(low, high []byte) (r value.NameRange, err error) {
	if !nameEnd(&r.Min, low) || !nameEnd(&r.Max, high) {
		err = errNotNames
	}
	return r, err
}

func nameEnd(e *value.NameEnd, b []byte) bool {
	if len(b) == 0 {
		return false
	}
	switch b[0] {
	case '[', '(':
		e.Name, e.Ex = b[1:], b[0] == '('
		return true
	case '+', '-':
		e.Most, e.Least = b[0] == '+', b[0] == '-'
		return len(b) == 1 || b[1] == 0 // a text of C ends at its NUL
	}
	return false
}

// empty tells that a range of names has its ends the wrong way round.
func emptyNames(r *value.NameRange) bool {
	switch {
	case r.Min.Least || r.Max.Most:
		return r.Min.Least && r.Max.Least || r.Min.Most && r.Max.Most
	case r.Min.Most || r.Max.Least:
		return true
	}
	d := bytes.Compare(r.Min.Name, r.Max.Name)
	return d > 0 || d == 0 && (r.Min.Ex || r.Max.Ex)
}

// rankSpan is the span of start…stop, each counted from the end if negative.
func rankSpan(start, stop int64, n int) value.Span {
	if start < 0 {
		start = max(0, start+int64(n))
	}
	if stop < 0 {
		stop += int64(n)
	}
	if stop = min(stop, int64(n)-1); start > stop {
		return value.Span{}
	}
	return value.Span{From: int(start), To: int(stop) + 1}
}

// span is the part of a set that the query asks for.
func (q *rangeQuery) span(z *value.SortedSet) (s value.Span) {
	switch q.kind {
	case ofScores:
		s = z.ScoreSpan(&q.scores)
	case ofNames:
		if !emptyNames(&q.names) {
			s = z.NameSpan(&q.names, q.reverse)
		}
	default:
		n := z.Len()
		if s = rankSpan(q.start, q.stop, n); q.reverse && s.Len() > 0 {
			s = value.Span{From: n - s.To, To: n - s.From}
		}
		return s
	}
	n := int64(s.Len())
	if q.offset < 0 || q.offset >= n {
		return value.Span{}
	}
	left := n - q.offset
	if q.limit >= 0 {
		left = min(left, q.limit)
	}
	if q.reverse {
		s.To -= int(q.offset)
		s.From = s.To - int(left)
	} else {
		s.From += int(q.offset)
		s.To = s.From + int(left)
	}
	return s
}

// walk begins at the first member that the query asks for.
func (q *rangeQuery) walk(z *value.SortedSet, s value.Span) value.Scores {
	if q.reverse {
		return z.From(s.To-1, true)
	}
	return z.From(s.From, false)
}

// ZRANGE key start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]
func cmdZRANGE(c *command.Context) error { return zrange(c, rangeQuery{}) }

// ZREVRANGE key start stop [WITHSCORES]
func cmdZREVRANGE(c *command.Context) error {
	return zrange(c, rangeQuery{kind: ofRanks, reverse: true, fixed: true})
}

// ZRANGEBYSCORE key min max [WITHSCORES] [LIMIT offset count]
func cmdZRANGEBYSCORE(c *command.Context) error {
	return zrange(c, rangeQuery{kind: ofScores, fixed: true})
}

// ZREVRANGEBYSCORE key max min [WITHSCORES] [LIMIT offset count]
func cmdZREVRANGEBYSCORE(c *command.Context) error {
	return zrange(c, rangeQuery{kind: ofScores, reverse: true, fixed: true})
}

// ZRANGEBYLEX key min max [LIMIT offset count]
func cmdZRANGEBYLEX(c *command.Context) error {
	return zrange(c, rangeQuery{kind: ofNames, fixed: true})
}

// ZREVRANGEBYLEX key max min [LIMIT offset count]
func cmdZREVRANGEBYLEX(c *command.Context) error {
	return zrange(c, rangeQuery{kind: ofNames, reverse: true, fixed: true})
}

func zrange(c *command.Context, q rangeQuery) error {
	if err := q.parse(c.Args[2:]); err != nil {
		return err
	}
	z, err := ReadSorted(c, 0)
	if err != nil {
		return err
	}
	s := q.span(&z)
	if err := c.ReserveReply(z.Share(s.Len(), z.Len())); err != nil {
		return err
	}
	w := q.walk(&z, s)
	scored(c, &w, s.Len(), q.withScores, q.withScores && c.V3)
	return nil
}

// scored replies n members of a walk; with scores in one row, or nested in pairs.
func scored(c *command.Context, w *value.Scores, n int, withScores, nested bool) {
	if withScores && !nested {
		c.Array(2 * n)
	} else {
		c.Array(n)
	}
	for range n {
		e, _ := w.Next()
		if nested {
			c.Array(2)
		}
		c.Elem(e)
		if withScores {
			c.Double(w.Score())
		}
	}
}

// ZRANGESTORE dst src min max [BYSCORE|BYLEX] [REV] [LIMIT offset count]
func cmdZRANGESTORE(c *command.Context) error {
	q := rangeQuery{storing: true}
	if err := q.parse(c.Args[3:]); err != nil {
		return err
	}
	z, err := ReadSorted(c, 1)
	if err != nil {
		return err
	}
	s := q.span(&z)
	if c.Limited() {
		need := int64((SortedEach + SortEach) * s.Len())
		w := q.walk(&z, s)
		for range s.Len() {
			e, _ := w.Next()
			need += int64(e.Len())
		}
		if err := c.Room(need); err != nil {
			return err
		}
	}
	w := q.walk(&z, s)
	d, ok := z.Draft()
	for i := 0; ok && i < s.Len(); i++ {
		e, _ := w.Next()
		var digits [32]byte
		name := e.Text
		if e.IsNum() {
			name = e.Append(digits[:0])
		}
		ok = d.Insert(c.Tx.Hash(name), name, w.Score())
	}
	return storeDraft(c, &d, ok)
}

// ZCOUNT key min max
func cmdZCOUNT(c *command.Context) error {
	return zcount(c, rangeQuery{kind: ofScores})
}

// ZLEXCOUNT key min max
func cmdZLEXCOUNT(c *command.Context) error {
	return zcount(c, rangeQuery{kind: ofNames})
}

func zcount(c *command.Context, q rangeQuery) error {
	if err := q.parse(c.Args[2:4]); err != nil {
		return err
	}
	z, err := ReadSorted(c, 0)
	if err != nil {
		return err
	}
	c.Integer(int64(q.span(&z).Len()))
	return nil
}

// ZREMRANGEBYRANK key start stop
func cmdZREMRANGEBYRANK(c *command.Context) error { return zremrange(c, rangeQuery{kind: ofRanks}) }

// ZREMRANGEBYSCORE key min max
func cmdZREMRANGEBYSCORE(c *command.Context) error { return zremrange(c, rangeQuery{kind: ofScores}) }

// ZREMRANGEBYLEX key min max
func cmdZREMRANGEBYLEX(c *command.Context) error { return zremrange(c, rangeQuery{kind: ofNames}) }

func zremrange(c *command.Context, q rangeQuery) error {
	if err := q.parse(c.Args[2:4]); err != nil {
		return err
	}
	z, err := FindSorted(c, 0)
	if err != nil {
		return err
	}
	n, err := z.RemoveSpan(q.span(&z))
	if err != nil {
		return command.StoreError(err)
	}
	z.Finish()
	if n > 0 {
		c.Changed(n)
		c.Shrunk(command.ClassSorted, c.Cmd.Name, c.Keys[0])
	}
	c.Integer(int64(n))
	return nil
}
