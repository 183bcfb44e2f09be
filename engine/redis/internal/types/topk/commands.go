// The handlers of the TOPK commands.

package topk

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const maxIncrement = 100_000

// TOPK.RESERVE key topk [width depth decay]
func cmdRESERVE(c *command.Context) error {
	if len(c.Args) != 3 && len(c.Args) != 6 {
		return command.ErrArity(c.Cmd)
	}
	if sketch.Absent(c, id, errExists) != nil {
		return errExists
	}
	k, ok := sketch.Between(c.Args[2], 1, math.MaxUint32)
	if !ok {
		return errK
	}
	width, depth, decay := uint64(8), uint64(7), 0.9
	if len(c.Args) == 6 {
		if width, ok = sketch.Between(c.Args[3], 1, math.MaxUint32); !ok {
			return errWidth
		}
		if depth, ok = sketch.Between(c.Args[4], 1, math.MaxUint32); !ok {
			return errDepth
		}
		if decay, ok = resp.ParseFloat(c.Args[5]); !ok || !validDecay(decay) {
			return errDecay
		}
	}
	size, err := sizeOf(k, width, depth)
	if err != nil {
		return errTooLarge
	}
	t, err := sketch.Create(c, id, size)
	if err != nil {
		return err
	}
	keeper(t).format(k, width, depth, decay)
	c.Event(command.ClassModule, "topk.reserve", c.Keys[0])
	c.OK()
	return nil
}

func validDecay(decay float64) bool { return decay > 0 && decay <= 1 }

// TOPK.ADD key item [item ...]
func cmdADD(c *command.Context) error { return increase(c, 1, "topk.add") }

// TOPK.INCRBY key item increment [item increment ...]
func cmdINCRBY(c *command.Context) error {
	if len(c.Args)%2 != 0 {
		return command.ErrArity(c.Cmd)
	}
	return increase(c, 2, "topk.incrby")
}

// increase counts items, each of which is followed by an increment if step is two. As in Redis, an invalid increment
// ends the command, and the items before it stay counted.
func increase(c *command.Context, step int, event string) error {
	t, err := sketch.Edit(c, id, errMissing)
	if err != nil {
		return err
	}
	names := 0
	for i := 2; i < len(c.Args); i += step {
		names += len(c.Args[i])
	}
	if t, err = fit(c, t, names); err != nil {
		return err
	}
	mark, replies := c.OpenArray(), 0
	for args := c.Args[2:]; len(args) > 0; args = args[step:] {
		replies++
		n, ok := uint64(1), true
		if step == 2 {
			n, ok = sketch.Between(args[1], 0, maxIncrement)
		}
		if !ok {
			c.ErrorReply(string(errIncrement))
			break
		}
		c.Changed(1)
		if expelled, ok := keeper(t).add(args[0], uint32(n)); ok {
			c.Bulk(expelled)
		} else {
			c.Null()
		}
	}
	c.CloseArray(mark, replies)
	if c.Dirty > 0 {
		c.Event(command.ClassModule, event, c.Keys[0])
		_, _ = fit(c, t, 0) // releases what a large request has reserved; failing to do so is harmless
	}
	return nil
}

// fit gives the keeper room for extra bytes of names, and no more than it is likely to need.
func fit(c *command.Context, t keeper, extra int) (keeper, error) {
	size, pack, err := t.sizeFor(extra)
	if err != nil {
		return t, errNames
	}
	if pack {
		t.pack()
	}
	if size == len(t) {
		return t, nil
	}
	return sketch.Resize(c, t, size)
}

// TOPK.QUERY key item [item ...]
func cmdQUERY(c *command.Context) error {
	t, err := sketch.Read(c, 0, id, errMissing)
	if err != nil {
		return err
	}
	c.Array(len(c.Args) - 2)
	for _, item := range c.Args[2:] {
		c.Bool(keeper(t).contains(item))
	}
	return nil
}

// TOPK.COUNT key item [item ...]
func cmdCOUNT(c *command.Context) error {
	t, err := sketch.Read(c, 0, id, errMissing)
	if err != nil {
		return err
	}
	c.Array(len(c.Args) - 2)
	for _, item := range c.Args[2:] {
		c.Integer(int64(keeper(t).estimate(item)))
	}
	return nil
}

// TOPK.LIST key [WITHCOUNT]
func cmdLIST(c *command.Context) error {
	const option = "withcount" // Redis accepts any prefix of it
	withCount := len(c.Args) == 3
	if len(c.Args) > 3 {
		return command.ErrArity(c.Cmd)
	} else if withCount && !command.EqualFold(c.Args[2], option[:min(len(option), len(c.Args[2]))]) {
		return errWithCount
	}
	t, err := sketch.Read(c, 0, id, errMissing)
	if err != nil {
		return err
	}
	entries := keeper(t).ranking()
	c.Array(len(entries) * (1 + command.FlagOf(withCount)))
	for _, e := range entries {
		if c.Bulk(keeper(t).name(e)); withCount {
			c.Integer(int64(e.count()))
		}
	}
	return nil
}

// TOPK.INFO key
func cmdINFO(c *command.Context) error {
	b, err := sketch.Read(c, 0, id, errMissing)
	if err != nil {
		return err
	}
	t := keeper(b)
	c.Mapping(4)
	sketch.Field(c, "k", uint64(t.k()))
	sketch.Field(c, "width", uint64(t.width()))
	sketch.Field(c, "depth", uint64(t.depth()))
	c.Status("decay")
	c.Double(t.decay())
	return nil
}
