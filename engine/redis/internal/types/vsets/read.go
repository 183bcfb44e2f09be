// The commands that read elements by name, and the properties of a set.

package vsets

import (
	"math/rand/v2"
	"slices"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

var typeNames = [...]string{vector.Float32: "f32", vector.Q8: "int8", vector.Binary: "bin"}

// readElement looks up the request's element. It is 0 if the element or the key does not exist.
func readElement(c *command.Context) (s set, e arena.Ref, err error) {
	s, ok, err := read(c)
	if ok {
		e = s.find(c.Args[2])
	}
	return s, e, err
}

func replyAttributes(c *command.Context, attributes []byte) {
	if len(attributes) == 0 {
		c.Null()
	} else {
		c.Bulk(attributes)
	}
}

// VISMEMBER key element
func cmdVISMEMBER(c *command.Context) error {
	_, e, err := readElement(c)
	c.Bool(e != 0)
	return err
}

// VGETATTR key element
func cmdVGETATTR(c *command.Context) error {
	s, e, err := readElement(c)
	if e == 0 {
		c.Null()
		return err
	}
	replyAttributes(c, s.attributes(e))
	return nil
}

// VEMB key element [RAW]
func cmdVEMB(c *command.Context) error {
	if slices.ContainsFunc(c.Args[3:], func(arg []byte) bool { return !command.EqualFold(arg, "raw") }) {
		return errOption
	}
	s, e, err := readElement(c)
	if e == 0 {
		c.Null()
		return err
	}
	o, v := s.graph.Options(), s.graph.Vector(s.slot(e))
	if len(c.Args) == 3 {
		c.Array(o.Dim)
		for i := range o.Dim {
			c.Double(float64(o.Element(v, i)))
		}
		return nil
	}
	c.Array(3 + command.FlagOf(o.Type == vector.Q8))
	c.Status(typeNames[o.Type])
	c.Bulk(v.Data[:o.DataBytes()])
	c.Double(float64(v.Norm))
	if o.Type == vector.Q8 {
		c.Double(float64(v.Scale))
	}
	return nil
}

// VLINKS key element [WITHSCORES]
func cmdVLINKS(c *command.Context) error {
	withScores := len(c.Args) == 4 && command.EqualFold(c.Args[3], "withscores")
	if len(c.Args) > 3 && !withScores {
		return command.ErrArity(c.Cmd)
	}
	s, e, err := readElement(c)
	if e == 0 {
		c.Null()
		return err
	}
	slot := s.slot(e)
	c.Array(s.graph.Level(slot) + 1)
	for layer := s.graph.Level(slot); layer >= 0; layer-- {
		links := s.graph.Links(slot, layer)
		if withScores {
			c.Mapping(len(links))
		} else {
			c.Array(len(links))
		}
		for _, to := range links {
			if c.Bulk(s.name(s.at(to))); withScores {
				c.Double(score(s.graph.Distance(s.graph.Vector(slot), to)))
			}
		}
	}
	return nil
}

// VCARD key
func cmdVCARD(c *command.Context) error {
	s, _, err := read(c)
	c.Integer(int64(s.graph.Len()))
	return err
}

// VDIM key
func cmdVDIM(c *command.Context) error {
	s, ok, err := read(c)
	if err == nil && !ok {
		return errNoKey
	}
	c.Integer(int64(s.graph.Options().Dim))
	return err
}

// VINFO key
func cmdVINFO(c *command.Context) error {
	s, ok, err := read(c)
	if !ok {
		c.NullArray()
		return err
	}
	o := s.graph.Options()
	numbers := [...]struct {
		name string
		n    int64
	}{
		{"hnsw-m", int64(o.M)}, {"vector-dim", int64(o.Dim)}, {"projection-input-dim", int64(s.projection.in)},
		{"size", int64(s.graph.Len())}, {"max-level", int64(s.graph.TopLevel())}, {"attributes-count", int64(s.withAttributes)},
		{"vset-uid", int64(s.uid)}, {"hnsw-max-node-uid", int64(s.additions)},
	}
	c.Mapping(1 + len(numbers))
	c.Status("quant-type")
	c.Status(typeNames[o.Type])
	for _, field := range numbers {
		c.Status(field.name)
		c.Integer(field.n)
	}
	return nil
}

// VRANDMEMBER key [count]
func cmdVRANDMEMBER(c *command.Context) error {
	if len(c.Args) > 3 {
		return command.ErrArity(c.Cmd)
	}
	counted, count := len(c.Args) == 3, int64(0)
	if counted {
		var ok bool
		if count, ok = resp.ParseInt(c.Args[2]); !ok {
			return errRandomCount
		}
		if count == 0 {
			c.Array(0)
			return nil
		}
	}
	s, ok, err := read(c)
	switch n := s.graph.Len(); {
	case err != nil:
		return err
	case !ok && counted:
		c.Array(0)
	case !ok:
		c.Null()
	case !counted:
		c.Bulk(s.name(s.at(rand.Uint32N(uint32(n)))))
	case count < 0:
		return replyRepeated(c, &s, count)
	default:
		return replyDistinct(c, &s, int(min(count, int64(n))))
	}
	return nil
}

// replyRepeated replies -count random elements, each drawn from the whole set.
func replyRepeated(c *command.Context, s *set, count int64) error {
	if count < -int64(c.Server.MaxReply/command.LeastReply) {
		return command.ErrOutOfRange
	}
	c.Array(int(-count))
	for range -count {
		c.Bulk(s.name(s.at(rand.Uint32N(uint32(s.graph.Len())))))
		if err := c.RepeatedElement(); err != nil {
			return err
		}
	}
	return nil
}

// replyDistinct replies count different elements. It is Floyd's sampling algorithm, unless all are wanted.
func replyDistinct(c *command.Context, s *set, count int) error {
	c.Array(count)
	n, taken := s.graph.Len(), map[uint32]bool{}
	for last := uint32(n - count); last < uint32(n); last++ {
		slot := last
		if count < n {
			if drawn := rand.Uint32N(last + 1); !taken[drawn] {
				slot = drawn
			}
			taken[slot] = true
		}
		c.Bulk(s.name(s.at(slot)))
		if err := c.ReserveReply(0); err != nil {
			return err
		}
	}
	return nil
}

// validBound accepts -, +, and a name after [ or (.
func validBound(b []byte) bool {
	return string(b) == "-" || string(b) == "+" || len(b) > 1 && (b[0] == '[' || b[0] == '(')
}

// VRANGE key start end [count]
func cmdVRANGE(c *command.Context) error {
	start, end, count, counted := c.Args[2], c.Args[3], int64(-1), true
	if len(c.Args) == 5 {
		count, counted = resp.ParseInt(c.Args[4])
	}
	switch {
	case len(c.Args) > 5:
		return command.ErrArity(c.Cmd)
	case !counted:
		return errRangeCount
	case !validBound(start):
		return errRangeStart
	case !validBound(end):
		return errRangeEnd
	case start[0] == '+' || end[0] == '-':
		return errRangeOrder
	}
	s, ok, err := read(c)
	if !ok {
		c.Array(0)
		return err
	}
	from, to := 0, s.names.Len()
	if start[0] != '-' {
		from = s.names.BelowName(start[1:], start[0] == '(')
	}
	if end[0] != '+' {
		to = s.names.BelowName(end[1:], end[0] == '[')
	}
	n := max(to-from, 0)
	if count >= 0 {
		n = int(min(count, int64(n)))
	}
	c.Array(n)
	cursor := s.names.Seek(from)
	for range n {
		e, _, _ := s.names.Ascend(&cursor)
		c.Bulk(s.name(e))
		if err := c.ReserveReply(0); err != nil {
			return err
		}
	}
	return nil
}
