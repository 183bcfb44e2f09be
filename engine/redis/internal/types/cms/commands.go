// The handlers of the CMS commands.

package cms

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// CMS.INITBYDIM key width depth
func cmdINITBYDIM(c *command.Context) error {
	if sketch.Absent(c, id, errExists) != nil {
		return errExists
	}
	width, ok := sketch.Between(c.Args[2], 1, math.MaxInt64)
	if !ok {
		return errWidth
	}
	depth, ok := sketch.Between(c.Args[3], 1, math.MaxInt64)
	if !ok {
		return errDepth
	}
	return create(c, width, depth)
}

// CMS.INITBYPROB key error probability
func cmdINITBYPROB(c *command.Context) error {
	if sketch.Absent(c, id, errExists) != nil {
		return errExists
	}
	overestimate, ok := resp.ParseFloat(c.Args[2])
	if !ok || overestimate <= 0 || overestimate >= 1 {
		return errOverestimate
	}
	probability, ok := resp.ParseFloat(c.Args[3])
	if !ok || probability <= 0 || probability >= 1 {
		return errProbability
	}
	width, depth := dimensions(overestimate, probability)
	if depth < 1 || width*depth >= math.MaxInt64 {
		return errDimensions
	}
	return create(c, uint64(width), uint64(depth))
}

func create(c *command.Context, width, depth uint64) error {
	if width > math.MaxInt64/depth {
		return errDimensions
	}
	size, err := sizeOf(width, depth)
	if err != nil {
		return errTooLarge
	}
	m, err := sketch.Create(c, id, size)
	if err != nil {
		return err
	}
	matrix(m).format(width, depth)
	c.Event(command.ClassModule, "cms.init", c.Keys[0])
	if c.Tx.Journalling() { // another server's logarithm might round differently
		c.Record([]byte("CMS.INITBYDIM"), c.Args[1], sketch.Word(width), sketch.Word(depth))
	}
	c.OK()
	return nil
}

// CMS.INCRBY key item increment [item increment ...]
func cmdINCRBY(c *command.Context) error {
	if len(c.Args)%2 != 0 {
		return command.ErrArity(c.Cmd)
	}
	m, err := sketch.Edit(c, id, errMissing)
	if err != nil {
		return err
	}
	for i := 3; i < len(c.Args); i += 2 {
		if n, ok := resp.ParseInt(c.Args[i]); !ok {
			return errIncrement
		} else if n < 0 {
			return errNegative
		}
	}
	c.Array(len(c.Args)/2 - 1)
	for i := 3; i < len(c.Args); i += 2 {
		n, _ := resp.ParseInt(c.Args[i])
		if estimate := matrix(m).add(c.Args[i-1], uint64(n)); estimate == saturated {
			c.ErrorReply(string(errSaturated))
		} else {
			c.Integer(int64(estimate))
		}
	}
	sketch.Changed(c, "cms.incrby")
	return nil
}

// CMS.QUERY key item [item ...]
func cmdQUERY(c *command.Context) error {
	m, err := sketch.Read(c, 0, id, errMissing)
	if err != nil {
		return err
	}
	c.Array(len(c.Args) - 2)
	for _, item := range c.Args[2:] {
		c.Integer(int64(matrix(m).estimate(item)))
	}
	return nil
}

// CMS.MERGE destination numkeys source [source ...] [WEIGHTS weight [weight ...]]
func cmdMERGE(c *command.Context) error {
	m, err := sketch.Edit(c, id, errMissing)
	if err != nil {
		return err
	}
	terms, err := mergeTerms(c, m)
	if err != nil {
		return err
	}
	if !mergeable(terms) {
		return errMergeOverflow
	}
	matrix(m).merge(terms)
	sketch.Changed(c, "cms.merge")
	c.OK()
	return nil
}

func mergeTerms(c *command.Context, destination matrix) ([]term, error) {
	n, ok := resp.ParseInt(c.Args[2])
	rest := c.Args[3:]
	weightsAt := sketch.Index(rest, "weights")
	switch {
	case !ok:
		return nil, errNumKeys
	case n <= 0:
		return nil, errNoSources
	case weightsAt < 0 && n != int64(len(rest)):
		return nil, errSourceCount
	case weightsAt >= 0 && (n != int64(weightsAt) || len(rest) != 2*weightsAt+1):
		return nil, errWeightCount
	}
	terms := make([]term, n)
	for i := range terms {
		weight := int64(1)
		if weightsAt >= 0 {
			if weight, ok = resp.ParseInt(rest[weightsAt+1+i]); !ok {
				return nil, errWeight
			}
		}
		b, err := sketch.Read(c, 1+i, id, errMissing)
		if err != nil {
			return nil, err
		}
		if terms[i] = (term{b, weight}); terms[i].width() != destination.width() || terms[i].depth() != destination.depth() {
			return nil, errMismatch
		}
	}
	return terms, nil
}

// CMS.INFO key
func cmdINFO(c *command.Context) error {
	b, err := sketch.Read(c, 0, id, errMissing)
	if err != nil {
		return err
	}
	m := matrix(b)
	c.Mapping(3)
	sketch.Field(c, "width", uint64(m.width()))
	sketch.Field(c, "depth", uint64(m.depth()))
	sketch.Field(c, "count", m.total())
	return nil
}
