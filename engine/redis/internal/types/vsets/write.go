// VADD, VREM and VSETATTR.

package vsets

import (
	"math"
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

const (
	defaultM = 16
	minM     = 4
	maxEF    = 1_000_000
)

// addition is a parsed VADD. Its slices alias the request.
type addition struct {
	*input
	name, attributes []byte
	setsAttributes   bool
	options          vector.Options
	reduces          bool // options.Dim is that of REDUCE
	ef               int  // 0: the default
}

var inputs = sync.Pool{New: func() any { return new(input) }}

// bounded reads an integer option, and fails with err if it is out of range.
func bounded(s *command.Scanner, arg []byte, least, most int64, err error) int {
	n := s.Integer(arg, err)
	if n < least || n > most {
		s.Fail(err)
	}
	return int(min(n, math.MaxInt32))
}

func (add *addition) parse(c *command.Context) error {
	s := command.Scanner{Args: c.Args[2:]}
	o := &add.options
	*o = vector.Options{Type: vector.Q8, Metric: vector.Cosine, M: defaultM}
	if arg, ok := s.Option("reduce"); ok {
		add.reduces, o.Dim = true, bounded(&s, arg, 1, vector.MaxDim, errVector)
	}
	rest, err := add.input.parse(s.Args)
	switch {
	case s.Err != nil || err != nil || o.Dim > len(add.floats):
		return errVector
	case len(rest) == 0:
		return command.ErrArity(c.Cmd)
	case !add.reduces:
		o.Dim = len(add.floats)
	}
	for add.name, s.Args = rest[0], rest[1:]; s.More(); {
		if arg, ok := s.Option("ef"); ok {
			add.ef = bounded(&s, arg, 1, maxEF, errEF)
		} else if arg, ok := s.Option("m"); ok {
			o.M = bounded(&s, arg, minM, vector.MaxM, errM)
		} else if s.Take("setattr", &add.attributes) {
			add.setsAttributes = true
		} else if s.Word("noquant") {
			o.Type = vector.Float32
		} else if s.Word("q8") {
			o.Type = vector.Q8
		} else if s.Word("bin") {
			o.Type = vector.Binary
		} else if !s.Word("cas") { // in Redis, CAS only moves work to another thread
			s.Fail(errAddOption)
		}
	}
	return s.Err
}

// fits reports how the request's options contradict those of an existing set.
func (add *addition) fits(s *set) error {
	o, projects := s.graph.Options(), s.projection.matrix != 0
	switch {
	case add.options.Type != o.Type:
		return errOtherType
	case add.options.M != o.M:
		return errOtherM
	case add.reduces && !projects:
		return errNoProjection
	case add.options.Dim != o.Dim || projects && !add.reduces:
		return errDimension(len(add.floats), o.Dim)
	case projects && len(add.floats) != s.projection.in:
		return errInputDimension(len(add.floats), s.projection.in)
	}
	return nil
}

// vector converts the request's vector. Redis accepts vectors that are not finite, so a replica must keep such an
// element too. It gets a vector without direction, which reads back as NaN.
func (add *addition) vector(c *command.Context, s *set) (vector.Vector, error) {
	v, err := add.encode(s)
	if err != nil && c.Tx.Replays() {
		clear(add.floats)
		v, err = s.graph.Options().Encode(add.data, add.floats)
		v.Norm = float32(math.NaN())
	}
	return v, err
}

// VADD key [REDUCE dim] <FP32 blob | VALUES count value...> element [CAS] [NOQUANT | Q8 | BIN] [EF n] [SETATTR json] [M n]
func cmdVADD(c *command.Context) error {
	add := addition{input: inputs.Get().(*input)}
	defer inputs.Put(add.input)
	if err := add.parse(c); err != nil {
		return err
	}
	it, err := c.FindType(0, id)
	if err != nil {
		return err
	}
	added := true
	if it.Ok() {
		added, err = add.update(c, it)
	} else {
		err = add.create(c)
	}
	if err != nil {
		return err
	}
	c.Changed(1)
	c.Event(command.ClassModule, "vadd", c.Keys[0])
	c.Bool(added)
	return nil
}

func (add *addition) create(c *command.Context) error {
	size := add.options.MaxBytes(1, 0) + treeBytes(1) + int64(elementSize(len(add.name), len(add.attributes)))
	p := projection{in: len(add.floats), out: add.options.Dim}
	if add.reduces {
		if int64(p.in)*int64(p.out) > maxProjection {
			return errProjection
		}
		size += int64(p.bytes())
	}
	if err := c.Room(size); err != nil {
		return err
	}
	s := newSet(c.Tx.Arena(), add.options)
	if add.reduces {
		var ok bool
		if s.projection, ok = p.allocate(s.a); !ok {
			return command.ErrNoMemory
		}
		s.projection.fillHadamard(s.a)
	}
	v, err := add.vector(c, &s)
	if err == nil && !s.add(add.name, add.attributes, v, add.ef) {
		err = command.ErrNoMemory
	}
	if err != nil {
		s.free()
		return err
	}
	if err := s.store(c, c.Keys[0]); err != nil {
		return command.StoreError(err)
	}
	return nil
}

func (add *addition) update(c *command.Context, it core.Item) (added bool, err error) {
	s := open(c.Tx.Arena(), it.Value())
	if err := add.fits(&s); err != nil {
		return false, err
	}
	v, err := add.vector(c, &s)
	if err != nil {
		return false, err
	}
	e := s.find(add.name)
	if e == 0 {
		if err := c.Room(s.graph.Growth() + int64(elementSize(len(add.name), len(add.attributes)))); err != nil {
			return false, err
		}
	}
	return e == 0, s.edit(c, it, func() bool {
		if e == 0 {
			return s.add(add.name, add.attributes, v, add.ef)
		}
		slot := s.slot(e)
		if add.setsAttributes && !s.setAttributes(e, add.attributes) {
			return false
		}
		s.setVector(slot, v, add.ef)
		return true
	})
}

// edit runs a change of the set that was opened from it. The change reports false if the arena is full.
func (s *set) edit(c *command.Context, it core.Item, change func() bool) error {
	e := c.Tx.Edit(c.DB, c.Keys[0], it)
	ok := change()
	s.Encode(e.Root)
	e.Done()
	if !ok {
		return command.ErrNoMemory
	}
	return nil
}

// findToChange looks up the request's element for a write. It is 0 if the element or the key does not exist.
func findToChange(c *command.Context) (it core.Item, s set, e arena.Ref, err error) {
	if it, err = c.FindType(0, id); err != nil || !it.Ok() {
		return it, set{}, 0, err
	}
	s = open(c.Tx.Arena(), it.Value())
	return it, s, s.find(c.Args[2]), nil
}

// VREM key element
func cmdVREM(c *command.Context) error {
	it, s, e, err := findToChange(c)
	if err != nil {
		return err
	}
	if e != 0 {
		if s.graph.Len() == 1 {
			c.Tx.Delete(c.DB, c.Keys[0])
		} else if err := s.edit(c, it, func() bool { s.remove(e); return true }); err != nil {
			return err
		}
		c.Changed(1)
		c.Shrunk(command.ClassModule, "vrem", c.Keys[0])
	}
	c.Bool(e != 0)
	return nil
}

// VSETATTR key element attributes
func cmdVSETATTR(c *command.Context) error {
	it, s, e, err := findToChange(c)
	if err != nil {
		return err
	}
	if e != 0 {
		if growth := len(c.Args[3]) - len(s.attributes(e)); growth > 0 { // shrinking is allowed at the memory limit
			if err := c.Room(int64(growth)); err != nil {
				return err
			}
		}
		if err := s.edit(c, it, func() bool { return s.setAttributes(e, c.Args[3]) }); err != nil {
			return err
		}
		c.Changed(1)
		c.Event(command.ClassModule, "vsetattr", c.Keys[0])
	}
	c.Bool(e != 0)
	return nil
}
