// Commands that return elements and properties of an array.

package arrays

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// maxRange limits ARGETRANGE, whose reply includes the gaps.
const maxRange = 1_000_000

// readTree returns an empty tree if the key does not exist.
func readTree(c *command.Context) (tree, error) {
	it, err := c.ReadType(0, id)
	if err != nil {
		return tree{}, err
	}
	return treeOf(c, it), nil
}

// ARGET key index
func cmdARGET(c *command.Context) error {
	t, err := readTree(c)
	if err != nil {
		return err
	}
	index, err := parseIndex(c.Args[2])
	if err != nil {
		return err
	}
	if value, ok := t.get(index); ok {
		return c.OnlyBulk(value)
	}
	c.Null()
	return nil
}

// ARMGET key index [index ...]
func cmdARMGET(c *command.Context) error {
	t, err := readTree(c)
	if err != nil {
		return err
	}
	args := c.Args[2:]
	if err := checkIndexes(args, 1); err != nil {
		return err
	}
	const framing = 16 // of one element; only repeated indexes can exceed the limit
	limit := int64(len(c.W.Out)) + int64(c.Server.MaxReply) + t.bytes + framing*int64(len(args))
	c.Array(len(args))
	for _, arg := range args {
		if value, ok := t.get(checkedIndex(arg)); ok {
			c.Bulk(value)
		} else {
			c.Null()
		}
		if int64(len(c.W.Out)) > limit {
			return command.ErrReplyTooLong
		}
		if err := c.ReserveReply(0); err != nil {
			return err
		}
	}
	return nil
}

func distance(a, b uint64) uint64 { return max(a, b) - min(a, b) }

// replyRange replies with the value or a null for each index of a range, without an array header.
func replyRange(c *command.Context, t *tree, from, to uint64) error {
	var done uint64
	for index, value := range t.scan(from, to) {
		for ; done < distance(from, index); done++ {
			c.Null()
		}
		if err := c.ReserveReply(int64(len(value))); err != nil {
			return err
		}
		c.Bulk(value)
		done++
	}
	for ; done <= distance(from, to); done++ {
		c.Null()
	}
	return c.ReserveReply(0)
}

// ARGETRANGE key start end
func cmdARGETRANGE(c *command.Context) error {
	from, to, err := parseRange(c)
	if err != nil {
		return err
	}
	t, err := readTree(c)
	if err != nil {
		return err
	}
	if distance(from, to) >= maxRange {
		return errLongRange
	}
	c.Array(int(distance(from, to)) + 1)
	return replyRange(c, &t, from, to)
}

// ARLASTITEMS key count [REV]
func cmdARLASTITEMS(c *command.Context) error {
	count, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		return errCount
	case count <= 0:
		c.Array(0)
		return nil
	case len(c.Args) > 4:
		return command.ErrArity(c.Cmd)
	case len(c.Args) == 4 && !command.EqualFold(c.Args[3], "rev"):
		return command.ErrSyntax
	}
	t, err := readTree(c)
	if err != nil {
		return err
	}
	n, end := min(uint64(count), t.count), t.cursor
	if end == 0 {
		end = t.length
	}
	// As in a ring, the highest index precedes index 0.
	runs := [2]struct{ end, n uint64 }{{t.length, n - min(n, end)}, {end, min(n, end)}}
	c.Array(int(n))
	for i := range runs {
		if len(c.Args) == 4 {
			if run := runs[1-i]; run.n > 0 {
				err = replyRange(c, &t, run.end-1, run.end-run.n)
			}
		} else if run := runs[i]; run.n > 0 {
			err = replyRange(c, &t, run.end-run.n, run.end-1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// ARSCAN key start end [LIMIT limit]
func cmdARSCAN(c *command.Context) error {
	from, to, err := parseRange(c)
	if err != nil {
		return err
	}
	s := search{limit: math.MaxInt64, withValues: true, all: true}
	switch {
	case len(c.Args) == 4:
	case len(c.Args) != 6:
		return command.ErrArity(c.Cmd)
	case !command.EqualFold(c.Args[4], "limit"):
		return command.ErrSyntax
	default:
		if s.limit, err = parseLimit(c.Args[5]); err != nil {
			return err
		}
	}
	t, err := readTree(c)
	if err != nil {
		return err
	}
	return s.reply(c, &t, from, to)
}

// ARCOUNT key
func cmdARCOUNT(c *command.Context) error {
	t, err := readTree(c)
	replyUnsigned(c, t.count)
	return err
}

// ARLEN key
func cmdARLEN(c *command.Context) error {
	t, err := readTree(c)
	replyUnsigned(c, t.length)
	return err
}

// ARNEXT key
func cmdARNEXT(c *command.Context) error {
	t, err := readTree(c)
	if t.cursor > maxIndex {
		c.Null()
	} else {
		replyUnsigned(c, t.cursor)
	}
	return err
}

// ARINFO key [FULL]
//
// The storage fields have Redis's names, but describe the tree: a slice is a leaf, which is dense if it has no gaps.
func cmdARINFO(c *command.Context) error {
	full := len(c.Args) > 2
	if len(c.Args) > 3 || full && !command.EqualFold(c.Args[2], "full") {
		return command.ErrSyntax
	}
	t, err := readTree(c)
	if err != nil {
		return err
	} else if t.count == 0 {
		return command.ErrNoKey
	}
	field := func(name string, n uint64) {
		c.BulkString(name)
		replyUnsigned(c, n)
	}
	c.Mapping(7 + 5*command.FlagOf(full))
	field("count", t.count)
	field("len", t.length)
	field("next-insert-index", t.cursor%(maxIndex+1))
	field("slices", uint64(t.leaves))
	field("directory-size", uint64(t.nodes)*fanout)
	field("super-dir-entries", uint64(t.nodes))
	field("slice-size", maxLeafElements)
	if !full {
		return nil
	}
	average := func(name string, sum, n uint64) {
		c.BulkString(name)
		c.Double(float64(sum) / float64(max(n, 1)))
	}
	dense, inDense := t.denseLeaves()
	sparse := uint64(t.leaves) - dense
	field("dense-slices", dense)
	field("sparse-slices", sparse)
	average("avg-dense-size", inDense, dense)
	average("avg-dense-fill", dense, dense)
	average("avg-sparse-size", t.count-inDense, sparse)
	return nil
}

// denseLeaves counts the leaves that have several elements and no gaps, and their elements.
func (t *tree) denseLeaves() (leaves, elements uint64) {
	var p path
	for from := uint64(0); p.high < maxIndex; from = p.high + 1 {
		t.descend(&p, from)
		r := t.read(p.leaf)
		r.next()
		first, n := r.index, uint64(1)
		for r.next() {
			n++
		}
		if n > 1 && r.base-first == n {
			leaves, elements = leaves+1, elements+n
		}
	}
	return leaves, elements
}
