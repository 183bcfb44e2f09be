// Sorted sets: members with scores, one by one.

package zsets

import (
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func zsetCommands() []*command.Row {
	many := []command.Change{{Version: "2.4.0", What: "Several members."}}
	rankPast := []command.Change{{Version: "7.2.0", What: "`WITHSCORE`."}}
	return []*command.Row{
		{Name: "zadd", Arity: -4, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RW | command.Updates), Run: cmdZADD,
			Past:  []command.Change{{Version: "2.4.0", What: "Several members."}, {Version: "3.0.2", What: "`XX`, `NX`, `CH` and `INCR`."}, {Version: "6.2.0", What: "`GT` and `LT`."}},
			Group: "sorted-set", Since: "1.2.0", Cost: "O(log N) for each member, N being the number of members",
			Syntax: `key:key0 [condition:<NX | XX>]^3.0.2 [comparison:<GT | LT>]^6.2.0 [change=CH]^3.0.2 [increment=INCR]^3.0.2 score_member:{score:double member}...`,
			Sum:    "Adds members, or changes their scores."},
		{Name: "zcard", Arity: 2, Flags: command.ReadOnly | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO), Run: cmdZCARD,
			Group: "sorted-set", Since: "1.2.0", Syntax: "key:key0", Cost: "O(1)", Sum: "Counts the members."},
		{Name: "zincrby", Arity: 4, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RW | command.Reads | command.Updates), Run: cmdZINCRBY,
			Group: "sorted-set", Since: "1.2.0", Syntax: "key:key0 increment:int member", Cost: "O(log N), N being the number of members",
			Sum: "Increments a member's score."},
		{Name: "zmscore", Arity: -3, Flags: command.ReadOnly | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZMSCORE,
			Group: "sorted-set", Since: "6.2.0", Syntax: "key:key0 member...", Cost: "O(N), N being the number of members asked for", Sum: "Reads the scores of several members."},
		{Name: "zrank", Arity: -3, Flags: command.ReadOnly | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZRANK, Past: rankPast,
			Group: "sorted-set", Since: "2.0.0", Syntax: "key:key0 member [WITHSCORE]", Cost: "O(log N), N being the number of members", Sum: "Returns a member's rank, in ascending score order."},
		{Name: "zrem", Arity: -3, Flags: command.Write | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdZREM, Past: many,
			Group: "sorted-set", Since: "1.2.0", Syntax: "key:key0 member...", Cost: "O(M log N) for M of N members", Sum: "Removes members."},
		{Name: "zrevrank", Arity: -3, Flags: command.ReadOnly | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZREVRANK, Past: rankPast,
			Group: "sorted-set", Since: "2.0.0", Syntax: "key:key0 member [WITHSCORE]", Cost: "O(log N), N being the number of members", Sum: "Returns a member's rank, in descending score order."},
		{Name: "zscore", Arity: 3, Flags: command.ReadOnly | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZSCORE,
			Group: "sorted-set", Since: "1.2.0", Syntax: "key:key0 member", Cost: "O(1)", Sum: "Reads a member's score."},
	}
}

// ReadSorted opens the n-th key's sorted set for a command that reads; FindSorted for one that will write, which counts as no hit or miss.
func ReadSorted(c *command.Context, n int) (value.SortedSet, error) {
	return openSorted(c, n, c.Read(n))
}
func FindSorted(c *command.Context, n int) (value.SortedSet, error) {
	return openSorted(c, n, c.Tx.Read(c.DB, c.Keys[n]))
}

func openSorted(c *command.Context, n int, it core.Item) (value.SortedSet, error) {
	if it.Ok() && it.Type() != core.SortedSet {
		return value.SortedSet{}, command.ErrWrongType
	}
	return value.OpenSortedSet(value.At(c.Tx, c.Server.Limits, c.DB, c.Keys[n], it)), nil
}

// ZADD key [NX|XX] [GT|LT] [CH] [INCR] score member [score member …]
func cmdZADD(c *command.Context) error { return zadd(c, 0) }

// ZINCRBY key increment member
func cmdZINCRBY(c *command.Context) error { return zadd(c, value.Increment) }

func zadd(c *command.Context, how value.Change) error {
	countChanged := false
	s := command.Scanner{Args: c.Args[2:]}
	for options := true; options; {
		switch {
		case s.Word("nx"):
			how |= value.IfNew
		case s.Word("xx"):
			how |= value.IfThere
		case s.Word("ch"):
			countChanged = true
		case s.Word("incr"):
			how |= value.Increment
		case s.Word("gt"):
			how |= value.IfGreater
		case s.Word("lt"):
			how |= value.IfLess
		default:
			options = false
		}
	}
	if err := zaddClash(how, len(s.Args)); err != nil {
		return err
	}
	first, err := command.Float(&s.Args[0], command.ErrNotFloat)
	for i := 2; i < len(s.Args) && err == nil; i += 2 {
		_, err = command.Float(&s.Args[i], command.ErrNotFloat)
	}
	if err != nil {
		return err
	}
	z, err := FindSorted(c, 0)
	if err != nil {
		return err
	}
	if !z.Ok() && how&value.IfThere != 0 {
		if how&value.Increment != 0 {
			c.Null()
		} else {
			c.Integer(0)
		}
		return nil
	}
	if how&value.Increment != 0 {
		return zincr(c, &z, how, first, s.Args[1])
	}
	added, updated, err := PutScores(c, &z, how, first, s.Args, 2, givenScore)
	return ScoresPut(c, added, updated, countChanged, err)
}

// ScoresPut tells what PutScores has done, also of an error that came midway.
func ScoresPut(c *command.Context, added, updated int, countChanged bool, err error) error {
	if n := added + updated; n > 0 {
		c.Changed(n)
		c.Event(command.ClassSorted, "zadd", c.Keys[0])
	}
	if err != nil {
		return err
	}
	if countChanged {
		added += updated
	}
	c.Integer(int64(added))
	return nil
}

// zaddClash finds what contradicts itself in a ZADD with so many words behind its options.
func zaddClash(how value.Change, words int) error {
	const nx, xx, gt, lt = value.IfNew, value.IfThere, value.IfGreater, value.IfLess
	switch {
	case words == 0 || words%2 != 0:
		return command.ErrSyntax
	case how&nx != 0 && how&xx != 0:
		return errZaddNXXX
	case how&gt != 0 && how&(nx|lt) != 0, how&lt != 0 && how&nx != 0:
		return errZaddGTLT
	case how&value.Increment != 0 && words > 2:
		return errZaddIncr
	}
	return nil
}

// zincr adds to one member's score and replies with it.
func zincr(c *command.Context, z *value.SortedSet, how value.Change, by float64, member []byte) error {
	if err := z.Expect(1, len(member)); err != nil {
		return command.StoreError(err)
	}
	score, outcome, err := z.Put(member, by, how)
	z.Finish()
	switch {
	case errors.Is(err, value.ErrNaN):
		return errScoreNaN
	case err != nil:
		return command.StoreError(err)
	case outcome == value.Refused:
		c.Null()
		return nil
	case outcome != value.Same:
		c.Changed(1)
		c.Event(command.ClassSorted, "zincr", c.Keys[0])
	}
	c.Double(score)
	return nil
}

// PutScores gives scores to members. Each stands behind what its score follows from, width words in all; first is the first score. When memory ends in
// between, the journal gets what was done.
func PutScores(c *command.Context, z *value.SortedSet, how value.Change, first float64, words [][]byte, width int, scoreOf func(words [][]byte) float64) (added, updated int, err error) {
	if err = z.Expect(len(words)/width, len(words[width-1])); err != nil {
		return 0, 0, command.StoreError(err)
	}
	score := first
	for i := 0; i < len(words); i += width {
		if i > 0 {
			score = scoreOf(words[i:])
		}
		var outcome value.Outcome
		if _, outcome, err = z.Put(words[i+width-1], score, how); err != nil {
			if c.Tx.Journalling() {
				c.Record(c.Args[:len(c.Args)-len(words)+i]...)
			}
			break
		}
		switch outcome {
		case value.Added:
			added++
		case value.Updated:
			updated++
		}
	}
	z.Finish()
	return added, updated, command.StoreError(err)
}

// givenScore is a score that was checked before.
func givenScore(words [][]byte) float64 {
	score, _ := resp.ParseFloat(words[0])
	return score
}

// ZCARD key
func cmdZCARD(c *command.Context) error {
	z, err := ReadSorted(c, 0)
	if err != nil {
		return err
	}
	c.Integer(int64(z.Len()))
	return nil
}

// ZSCORE key member
func cmdZSCORE(c *command.Context) error {
	z, err := ReadSorted(c, 0)
	if err != nil {
		return err
	}
	scoreOf(c, &z, c.Args[2])
	return nil
}

// ZMSCORE key member [member …]
func cmdZMSCORE(c *command.Context) error {
	z, err := ReadSorted(c, 0)
	if err != nil {
		return err
	}
	c.Array(len(c.Args) - 2)
	z.Prefetch(c.Args[2:])
	for _, member := range c.Args[2:] {
		scoreOf(c, &z, member)
	}
	return nil
}

func scoreOf(c *command.Context, z *value.SortedSet, member []byte) {
	if score, ok := z.Score(member); ok {
		c.Double(score)
	} else {
		c.Null()
	}
}

// ZREM key member [member …]
func cmdZREM(c *command.Context) error {
	z, err := FindSorted(c, 0)
	if err != nil {
		return err
	}
	n := 0
	for _, member := range c.Args[2:] {
		var ok bool
		if ok, err = z.Remove(member); err != nil || !z.Ok() && !ok {
			break
		}
		if ok {
			n++
		}
	}
	z.Finish()
	if n > 0 {
		c.Changed(n)
		c.Shrunk(command.ClassSorted, "zrem", c.Keys[0])
	}
	c.Integer(int64(n))
	return command.StoreError(err)
}

// ZRANK key member [WITHSCORE]
func cmdZRANK(c *command.Context) error { return zrank(c, false) }

// ZREVRANK key member [WITHSCORE]
func cmdZREVRANK(c *command.Context) error { return zrank(c, true) }

func zrank(c *command.Context, reverse bool) error {
	withScore := len(c.Args) == 4
	switch {
	case len(c.Args) > 4:
		return command.ErrArity(c.Cmd)
	case withScore && !command.EqualFold(c.Args[3], "withscore"):
		return command.ErrSyntax
	}
	z, err := ReadSorted(c, 0)
	if err != nil {
		return err
	}
	rank, score, ok := z.Rank(c.Args[2])
	if reverse {
		rank = z.Len() - 1 - rank
	}
	switch {
	case !ok && withScore:
		c.NullArray()
	case !ok:
		c.Null()
	case withScore:
		c.Array(2)
		c.Integer(int64(rank))
		c.Double(score)
	default:
		c.Integer(int64(rank))
	}
	return nil
}
