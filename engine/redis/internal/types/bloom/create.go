// BF.RESERVE and BF.INSERT: the options of a new filter, its creation, and how that is replicated.

package bloom

import (
	"errors"
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Redis's limits for new filters.
const (
	maxInitialCapacity = 1 << 30
	maxExpansion       = 32768
	maxErrorRate       = 0.25 // a higher one is lowered to this
)

// options are what a command asks of a new filter.
type options struct {
	capacity, expansion   uint64
	errorRate, tightening float64
	seed                  [seedSize]byte
	fixed, valkey         bool
}

func defaults(c *command.Context) options {
	s := c.Server.Settings
	rate, _ := resp.ParseFloat([]byte(s.Get("bf-error-rate"))) // the setting has been validated
	return options{
		capacity: uint64(s.Int("bf-initial-size")), expansion: uint64(s.Int("bf-expansion-factor")),
		errorRate: rate, tightening: 0.5, seed: defaultSeed,
		valkey: s.Get("bf-format") == "valkey" && !c.Tx.Replays(), // a replicated Valkey filter always comes with a seed
	}
}

func (o *options) params() params {
	p := params{expansion: uint32(o.expansion)}
	if o.fixed || o.expansion == 0 {
		p.flags = nonScaling
	}
	if !o.valkey {
		p.flags |= exactSize | hash64
		p.errorRate = min(o.errorRate, maxErrorRate)
		return p
	}
	p.flags |= valkeyScheme
	p.errorRate, p.tightening, p.seed = o.errorRate, o.tightening, o.seed
	if o.fixed {
		p.expansion = 0
	}
	if o.seed != defaultSeed {
		p.flags |= randomSeed
	}
	return p
}

// create makes an empty filter under the first key, which is absent.
func (o *options) create(c *command.Context) (filter, error) {
	p := o.params()
	s, err := p.firstShape(o.capacity)
	if errors.Is(err, sketch.ErrTooLarge) {
		return nil, sketch.ErrFilterMemory
	} else if err != nil {
		return nil, errCannotCreate
	}
	b, err := sketch.Create(c, id, headerSize+s.size())
	if err != nil {
		return nil, err
	}
	p.write(b)
	filter(b).attach(s)
	c.Event(command.ClassGeneric, "bloom.reserve", c.Keys[0])
	return b, nil
}

// record replicates the creation of a filter with every option spelled out, since a replica may have other defaults.
func (o *options) record(c *command.Context, items [][]byte) {
	if !c.Tx.Journalling() {
		return
	}
	p, capacity := o.params(), sketch.Word(o.capacity)
	rate := strconv.AppendFloat(nil, p.errorRate, 'g', -1, 64)
	expansion := [][]byte{[]byte("EXPANSION"), sketch.Word(uint64(p.expansion))}
	fixed := []byte("NONSCALING")
	words := [][]byte{[]byte("BF.INSERT"), c.Args[1], []byte("CAPACITY"), capacity, []byte("ERROR"), rate}
	switch {
	case o.valkey:
		words = append(words, []byte("TIGHTENING"), strconv.AppendFloat(nil, p.tightening, 'g', -1, 64), []byte("SEED"), p.seed[:])
		if p.expansion == 0 {
			expansion = [][]byte{fixed}
		}
	case len(items) == 0:
		words = [][]byte{[]byte("BF.RESERVE"), c.Args[1], rate, capacity}
		if o.fixed && p.expansion != 0 {
			expansion = [][]byte{fixed}
		}
	case o.fixed:
		words = append(words, fixed)
	}
	words = append(words, expansion...)
	if len(items) > 0 {
		words = append(append(words, []byte("ITEMS")), items...)
	}
	c.Record(words...)
}

// BF.RESERVE key error-rate capacity [EXPANSION expansion] [NONSCALING]
func cmdRESERVE(c *command.Context) error {
	if len(c.Args) > 7 {
		return command.ErrArity(c.Cmd)
	}
	o := defaults(c)
	if err := o.parseReserve(c.Args[2:]); err != nil {
		return err
	}
	if err := sketch.Absent(c, id, sketch.ErrExists); err != nil {
		return err
	}
	if _, err := o.create(c); err != nil {
		return err
	}
	o.record(c, nil)
	c.OK()
	return nil
}

// parseReserve ignores unknown options, as Redis does.
func (o *options) parseReserve(args [][]byte) error {
	var ok bool
	if o.errorRate, ok = resp.ParseFloat(args[0]); !ok {
		return errBadRate
	} else if !isFraction(o.errorRate) {
		return errRateRange
	}
	if o.capacity, ok = sketch.Between(args[1], math.MinInt64, math.MaxInt64); !ok {
		return errBadCapacity
	} else if o.capacity < 1 || o.capacity > maxInitialCapacity {
		return errCapacityRange
	}
	if o.fixed = sketch.Index(args, "nonscaling") >= 0; o.fixed {
		o.expansion = 2 // unused but serialized, so it must not depend on this server's settings
	}
	at := sketch.Index(args, "expansion")
	switch {
	case at < 0:
		return nil
	case at == len(args)-1:
		return errNoExpansion
	}
	switch o.expansion, ok = sketch.Between(args[at+1], math.MinInt64, math.MaxInt64); {
	case !ok:
		return errBadExpansion
	case o.fixed && o.expansion != 0:
		return errCannotExpand
	case o.expansion > maxExpansion:
		return errExpansionRange
	}
	return nil
}

func isFraction(x float64) bool { return x > 0 && x < 1 }

// insertion is a parsed BF.INSERT.
type insertion struct {
	options
	noCreate bool
	scaleTo  uint64
	items    [][]byte
}

// BF.INSERT key [CAPACITY n] [ERROR rate] [EXPANSION n] [NOCREATE] [NONSCALING] [TIGHTENING ratio] [SEED seed]
// [VALIDATESCALETO n] ITEMS item [item ...]
func cmdINSERT(c *command.Context) error {
	in := insertion{options: defaults(c)}
	if err := in.parse(c); err != nil {
		return err
	}
	if len(in.items) == 0 && !in.valkey && in.scaleTo == 0 { // only Valkey allows that
		return command.ErrArity(c.Cmd)
	}
	if in.scaleTo > 0 && !c.Tx.Replays() {
		if err := in.validateScale(); err != nil {
			return err
		}
	}
	f, err := sketch.Edit(c, id, nil)
	switch {
	case err != nil:
		return err
	case f != nil:
		return addAll(c, f, in.items, nil)
	case in.noCreate:
		return sketch.ErrNotFound
	}
	if f, err = in.create(c); err != nil {
		return err
	}
	return addAll(c, f, in.items, &in.options)
}

func (in *insertion) parse(c *command.Context) error {
	for args := c.Args[2:]; len(args) > 0; args = args[1:] {
		name := args[0]
		switch initial := sketch.Letter(name, 0); {
		case initial == 'i':
			if in.items = args[1:]; len(in.items) == 0 {
				return command.ErrArity(c.Cmd)
			}
			return nil
		case initial == 'n' && sketch.Letter(name, 2) == 'c':
			in.noCreate = true
		case initial == 'n':
			in.fixed = true
		case initial != 'c' && initial != 'e' && !command.EqualFold(name, "seed") &&
			!command.EqualFold(name, "tightening") && !command.EqualFold(name, "validatescaleto"):
			return sketch.ErrUnknownWord
		case len(args) == 1:
			return command.ErrArity(c.Cmd)
		default:
			args = args[1:]
			if err := in.set(name, args[0], c.Tx.Replays()); err != nil {
				return err
			}
		}
	}
	return nil
}

// set takes an option that has a value. What a primary has accepted may have Valkey's wider ranges.
func (in *insertion) set(name, value []byte, replayed bool) error {
	capacityLimit, expansionLimit := int64(maxInitialCapacity), int64(maxExpansion)
	if replayed {
		capacityLimit, expansionLimit = math.MaxInt64, math.MaxUint32
	}
	var ok bool
	switch initial := sketch.Letter(name, 0); {
	case initial == 'c':
		if in.capacity, ok = sketch.Between(value, 1, capacityLimit); !ok {
			return errInsertCapacity
		}
	case initial == 'e' && sketch.Letter(name, 1) == 'r':
		if in.errorRate, ok = resp.ParseFloat(value); !ok || !isFraction(in.errorRate) {
			return errInsertRate
		}
	case initial == 'e':
		if in.expansion, ok = sketch.Between(value, 0, expansionLimit); !ok {
			return errInsertExpansion
		}
	case initial == 't':
		if in.tightening, ok = resp.ParseFloat(value); !ok || !isFraction(in.tightening) {
			return errTightening
		}
		in.valkey = true
	case initial == 's':
		if len(value) != seedSize {
			return errSeed
		}
		in.seed, in.valkey = [seedSize]byte(value), true
	default:
		if in.scaleTo, ok = sketch.Between(value, 1, math.MaxInt64); !ok {
			return errBadCapacity
		}
	}
	return nil
}

// validateScale checks that a filter with these options could grow to the requested capacity.
func (in *insertion) validateScale() error {
	p := in.params()
	if p.flags&nonScaling != 0 {
		return errScaleFixed
	}
	first, err := p.firstShape(in.capacity)
	if err == nil {
		_, err = p.scaleTo(first, in.scaleTo)
	}
	switch {
	case errors.Is(err, errRateZero):
		return errScaleRate
	case err != nil:
		return errScaleSize
	}
	return nil
}
