// Sorted sets: taking members from the ends, members by chance, scanning.

package zsets

import (
	"math/rand/v2"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func zpopCommands() []*command.Row {
	const cost = "O(M log N) for M of N members"
	return []*command.Row{
		{Name: "zmpop", Arity: -4, Flags: command.Write, Cats: command.CatSortedSet, Keys: command.CountedAt(1, command.RW|command.Reads|command.Deletes), Run: cmdZMPOP,
			Group: "sorted-set", Since: "7.0.0", Syntax: `numkeys:int key:key0... where:<MIN | MAX> ["COUNT" count:int]`,
			Cost: "O(K + M log N) for M of N members and K keys", Sum: "Pops the highest- or lowest-scoring members of the first non-empty sorted set."},
		{Name: "zpopmax", Arity: -2, Flags: command.Write | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RW | command.Reads | command.Deletes), Run: cmdZPOPMAX,
			Group: "sorted-set", Since: "5.0.0", Syntax: "key:key0 [count:int]", Cost: cost, Sum: "Removes the members with the highest scores."},
		{Name: "zpopmin", Arity: -2, Flags: command.Write | command.Fast, Cats: command.CatSortedSet, Keys: command.OneKey(command.RW | command.Reads | command.Deletes), Run: cmdZPOPMIN,
			Group: "sorted-set", Since: "5.0.0", Syntax: "key:key0 [count:int]", Cost: cost, Sum: "Removes the members with the lowest scores."},
		{Name: "zrandmember", Arity: -2, Flags: command.ReadOnly, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZRANDMEMBER, Tips: []string{"nondeterministic_output"},
			Group: "sorted-set", Since: "6.2.0", Syntax: "key:key0 [options:{count:int [WITHSCORES]}]", Cost: "O(N), N being the number of members returned",
			Sum: "Returns random members."},
		{Name: "zscan", Arity: -3, Flags: command.ReadOnly, Cats: command.CatSortedSet, Keys: command.OneKey(command.RO | command.Reads), Run: cmdZSCAN, Tips: []string{"nondeterministic_output"},
			Group: "sorted-set", Since: "2.8.0", Syntax: `key:key0 cursor:int ["MATCH" pattern:pattern] ["COUNT" count:int] [NOSCORES]^8.0.0`,
			Cost: "O(1) per call, O(N) for a full iteration over N members", Sum: "Incrementally iterates over the members."},
	}
}

// ZPOPMIN key [count]
func cmdZPOPMIN(c *command.Context) error { return zpop(c, false) }

// ZPOPMAX key [count]
func cmdZPOPMAX(c *command.Context) error { return zpop(c, true) }

func zpop(c *command.Context, highest bool) error {
	count, given := int64(1), len(c.Args) > 2
	if len(c.Args) > 3 {
		return command.ErrSyntax
	}
	if given {
		n, ok := resp.ParseInt(c.Args[2])
		if !ok || n < 0 {
			return command.ErrPositive
		}
		count = n
	}
	z, err := FindSorted(c, 0)
	if err != nil {
		return err
	}
	return popEnd(c, 0, &z, highest, count, given && c.V3)
}

// popEnd replies the first or last members of the k-th key's set and removes them.
func popEnd(c *command.Context, k int, z *value.SortedSet, highest bool, count int64, nested bool) error {
	size := z.Len()
	n := int(min(count, int64(size)))
	if err := c.ReserveReply(z.Share(n, size)); err != nil {
		return err
	}
	s := value.Span{From: 0, To: n}
	w := z.From(0, false)
	if highest {
		s = value.Span{From: size - n, To: size}
		w = z.From(size-1, true)
	}
	scored(c, &w, n, true, nested)
	return popSpan(c, k, z, highest, s)
}

// popSpan removes members of the k-th key's set that have been replied, those at one end.
func popSpan(c *command.Context, k int, z *value.SortedSet, highest bool, s value.Span) error {
	if _, err := z.RemoveSpan(s); err != nil {
		return command.StoreError(err)
	}
	z.Finish()
	if n := s.To - s.From; n > 0 {
		c.Changed(n)
		event := "zpopmin"
		if highest {
			event = "zpopmax"
		}
		c.Shrunk(command.ClassSorted, event, c.Keys[k])
	}
	return nil
}

// ZMPOP numkeys key [key …] MIN|MAX [COUNT count]
func cmdZMPOP(c *command.Context) error {
	found, err := zmpop(c, 1)
	if err == nil && !found {
		c.NullArray()
	}
	return err
}

// zmpop reads the arguments from the number of keys on, which is argument at, and replies what there is.
func zmpop(c *command.Context, at int) (found bool, err error) {
	n, ok := resp.ParseInt(c.Args[at])
	switch {
	case !ok || n < 1:
		return false, command.ErrNumKeys
	case n > int64(len(c.Args)-at-2):
		return false, command.ErrSyntax
	}
	count, counted, highest := int64(1), false, false
	s := command.Scanner{Args: c.Args[at+1+int(n):]}
	switch {
	case s.Word("min"):
	case s.Word("max"):
		highest = true
	default:
		return false, command.ErrSyntax
	}
	for s.More() {
		v, ok := s.Option("count")
		if !ok || counted {
			return false, command.ErrSyntax
		}
		if count, ok = resp.ParseInt(v); !ok || count < 1 {
			return false, command.ErrCountPositive
		}
		counted = true
	}
	for i := range c.Keys {
		z, err := FindSorted(c, i)
		if err != nil {
			return false, err
		}
		if !z.Ok() {
			continue
		}
		c.Array(2)
		c.Bulk(c.Keys[i].Name)
		return true, mpopped(c, i, &z, highest, count)
	}
	return false, nil
}

// zpopWord is the command that takes from one end of a sorted set.
func zpopWord(highest bool) []byte {
	if highest {
		return []byte("ZPOPMAX")
	}
	return []byte("ZPOPMIN")
}

// mpopped pops from the i-th key. For the journal it is the command that names only this key.
func mpopped(c *command.Context, i int, z *value.SortedSet, highest bool, count int64) error {
	if c.Tx.Journalling() {
		c.Record(zpopWord(highest), c.Keys[i].Name, strconv.AppendInt(nil, min(count, int64(z.Len())), 10))
	}
	return popEnd(c, i, z, highest, count, true)
}

// ZRANDMEMBER key [count [WITHSCORES]]
func cmdZRANDMEMBER(c *command.Context) error {
	if len(c.Args) == 2 {
		z, err := ReadSorted(c, 0)
		switch {
		case err != nil:
			return err
		case !z.Ok():
			c.Null()
		default:
			w := z.From(rand.IntN(z.Len()), false)
			e, _ := w.Next()
			c.Elem(e)
		}
		return nil
	}
	count, err := command.Integer(c.Args[2])
	const least = -1 << 63
	switch {
	case err != nil:
		return err
	case count == least:
		return command.ErrRange64
	case len(c.Args) > 4 || len(c.Args) == 4 && !command.EqualFold(c.Args[3], "withscores"):
		return command.ErrSyntax
	}
	withScores := len(c.Args) == 4
	if withScores && (count < least/2 || count > -(least/2+1)) {
		return command.ErrOutOfRange
	}
	z, err := ReadSorted(c, 0)
	if err != nil {
		return err
	}
	if err := c.ReserveReply(z.Share(int(max(min(count, int64(z.Len())), 0)), z.Len())); err != nil {
		return err
	}
	switch size := int64(z.Len()); {
	case size == 0 || count == 0:
		c.Array(0)
	case count < 0:
		return randomAgain(c, &z, -count, withScores)
	case count >= size:
		w := z.From(0, false)
		scored(c, &w, int(size), withScores, withScores && c.V3)
	case count > size/3:
		randomMost(c, &z, int(count), withScores)
	default:
		randomFew(c, &z, int(count), withScores)
	}
	return nil
}

// scoredHead begins a reply of n members; scoredOne is one of them, at a rank.
func scoredHead(c *command.Context, n int, withScores bool) {
	if withScores && !c.V3 {
		n *= 2
	}
	c.Array(n)
}

func scoredOne(c *command.Context, z *value.SortedSet, rank int, withScores bool) {
	w := z.From(rank, false)
	e, _ := w.Next()
	if withScores && c.V3 {
		c.Array(2)
	}
	c.Elem(e)
	if withScores {
		c.Double(w.Score())
	}
}

// randomAgain replies members of which each may come again. How many is for the client to say, but not to what length of a reply.
func randomAgain(c *command.Context, z *value.SortedSet, count int64, withScores bool) error {
	if count > int64(c.Server.MaxReply/command.LeastReply) {
		return command.ErrOutOfRange
	}
	scoredHead(c, int(count), withScores)
	for range count {
		scoredOne(c, z, rand.IntN(z.Len()), withScores)
		if err := c.RepeatedElement(); err != nil {
			return err
		}
	}
	return nil
}

// randomFew replies different members, few of those that there are.
func randomFew(c *command.Context, z *value.SortedSet, count int, withScores bool) {
	scoredHead(c, count, withScores)
	seen := make(map[int]struct{}, count)
	for len(seen) < count {
		rank := rand.IntN(z.Len())
		if _, again := seen[rank]; !again {
			seen[rank] = struct{}{}
			scoredOne(c, z, rank, withScores)
		}
	}
}

// randomMost replies different members in order, each of those left with the same chance.
func randomMost(c *command.Context, z *value.SortedSet, count int, withScores bool) {
	scoredHead(c, count, withScores)
	for rank, left := 0, z.Len(); count > 0; rank, left = rank+1, left-1 {
		if rand.IntN(left) < count {
			scoredOne(c, z, rank, withScores)
			count--
		}
	}
}

// ZSCAN key cursor [MATCH pattern] [COUNT count] [NOSCORES]
func cmdZSCAN(c *command.Context) error {
	cursor, ok := command.ScanCursor(c.Args[2])
	if !ok {
		return command.ErrCursor
	}
	z, err := ReadSorted(c, 0)
	if err != nil {
		return err
	}
	if !z.Ok() {
		c.Array(2)
		c.BulkString("0")
		c.Array(0)
		return nil
	}
	o, scores := command.ScanOptions{Count: 10}, true
	s := command.Scanner{Args: c.Args[3:]}
	for s.More() {
		if s.Word("noscores") {
			scores = false
		} else if !o.Option(&s) {
			s.Fail(command.ErrSyntax)
		}
	}
	if s.Err != nil {
		return s.Err
	}
	if err := c.ReserveReply(z.Share(min(o.Count, z.Len()), z.Len())); err != nil {
		return err
	}
	n, mark := 0, len(c.W.Out)
	cursor = z.Scan(cursor, o.Count, func(member, score []byte) {
		if o.Matches(member) {
			n++
			c.Bulk(member)
			if scores {
				n++
				c.Bulk(score)
			}
		}
	})
	c.ScanAt(mark, n, strconv.FormatUint(cursor, 10))
	return nil
}
