// Commands that create a filter and add items.

package cuckoo

import (
	"errors"
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const minCapacity, maxCapacity = 4, 1 << 30

// options are what a command asks of a new filter.
type options struct{ capacity, bucketSize, kicks, expansion uint64 }

func defaults(c *command.Context) options {
	get := func(name string) uint64 { return uint64(c.Server.Settings.Int(name)) }
	return options{get("cf-initial-size"), get("cf-bucket-size"), get("cf-max-iterations"), get("cf-expansion-factor")}
}

// create makes an empty filter under the first key, which is absent. It replicates that with every option spelled
// out, since a replica may have other defaults.
func (o options) create(c *command.Context) (filter, error) {
	if o.capacity < 2*o.bucketSize {
		return nil, errCannotCreate
	}
	p := newParams(o.capacity, o.bucketSize, o.kicks, o.expansion)
	size, err := p.size()
	if err != nil {
		return nil, sketch.ErrFilterMemory
	}
	f, err := sketch.Create(c, id, size)
	if err != nil {
		return nil, err
	}
	p.write(f)
	c.Event(command.ClassModule, "cf.reserve", c.Keys[0])
	if c.Tx.Journalling() {
		c.Record([]byte("CF.RESERVE"), c.Args[1], sketch.Word(o.capacity), []byte("BUCKETSIZE"), sketch.Word(o.bucketSize),
			[]byte("MAXITERATIONS"), sketch.Word(o.kicks), []byte("EXPANSION"), sketch.Word(o.expansion))
	}
	return f, nil
}

// CF.RESERVE key capacity [BUCKETSIZE n] [MAXITERATIONS n] [EXPANSION n]
//
// Unknown options are ignored, as in Redis.
func cmdRESERVE(c *command.Context) error {
	if len(c.Args)%2 == 0 {
		return command.ErrArity(c.Cmd)
	}
	o, args := defaults(c), c.Args[3:]
	var ok bool
	if o.capacity, ok = sketch.Between(c.Args[2], math.MinInt64, math.MaxInt64); !ok {
		return errBadCapacity
	}
	for _, option := range []struct {
		word, name string
		to         *uint64
		low, high  int64
	}{
		{"maxiterations", "MAXITERATIONS", &o.kicks, 1, maxKicks},
		{"bucketsize", "BUCKETSIZE", &o.bucketSize, 1, maxBucketSize},
		{"expansion", "EXPANSION", &o.expansion, 0, maxExpansion},
	} {
		at := sketch.Index(args, option.word)
		if at < 0 {
			continue
		}
		n, ok := int64(0), false
		if at+1 < len(args) {
			n, ok = resp.ParseInt(args[at+1])
		}
		if !ok {
			return command.Errorf("Couldn't parse %s", option.name)
		} else if n < option.low || n > option.high {
			return command.Errorf("%s: value must be in the range [%d, %d]", option.name, option.low, option.high)
		}
		*option.to = uint64(n)
	}
	if o.capacity < 2*o.bucketSize || o.capacity > maxCapacity {
		return errCapacityRange
	}
	if err := sketch.Absent(c, id, sketch.ErrExists); err != nil {
		return err
	}
	if _, err := o.create(c); err != nil {
		return err
	}
	c.OK()
	return nil
}

// insertion is a command that adds items.
type insertion struct {
	items            [][]byte // the last arguments
	capacity         uint64   // of a new filter; zero for the default
	unique, noCreate bool
	array            bool // the reply
}

// CF.ADD key item
func cmdADD(c *command.Context) error { return insertion{items: c.Args[2:]}.run(c) }

// CF.ADDNX key item
func cmdADDNX(c *command.Context) error { return insertion{items: c.Args[2:], unique: true}.run(c) }

// CF.INSERT key [CAPACITY n] [NOCREATE] ITEMS item [item ...]
func cmdINSERT(c *command.Context) error { return insertion{array: true}.parseAndRun(c) }

// CF.INSERTNX key [CAPACITY n] [NOCREATE] ITEMS item [item ...]
func cmdINSERTNX(c *command.Context) error {
	return insertion{array: true, unique: true}.parseAndRun(c)
}

func (in insertion) parseAndRun(c *command.Context) error {
	for args := c.Args[2:]; len(args) > 0; args = args[1:] {
		switch initial := sketch.Letter(args[0], 0); {
		case initial == 'n':
			in.noCreate = true
		case initial != 'c' && initial != 'i':
			return sketch.ErrUnknownWord
		case len(args) == 1:
		case initial == 'i':
			in.items = args[1:]
			return in.run(c)
		default:
			args = args[1:]
			n, ok := resp.ParseInt(args[0])
			if !ok {
				return errBadCapacity
			} else if n < minCapacity || n > maxCapacity {
				return errInsertCapacity
			}
			in.capacity = uint64(n)
		}
	}
	return command.ErrArity(c.Cmd)
}

// open returns the filter to add to, which it creates if necessary.
func (in insertion) open(c *command.Context) (filter, error) {
	f, err := sketch.Edit(c, id, nil)
	switch {
	case err != nil:
		return nil, err
	case f == nil && in.noCreate:
		return nil, sketch.ErrNotFound
	case f == nil:
		o := defaults(c)
		if in.capacity != 0 {
			o.capacity = in.capacity
		}
		return o.create(c)
	}
	if n := filter(f).tables(); n > 1 && !c.Tx.Replays() && int64(n) >= c.Server.Settings.Int("cf-max-expansions") {
		return nil, errMaxExpansions
	}
	return f, nil
}

func (in insertion) run(c *command.Context) error {
	f, err := in.open(c)
	if err != nil {
		return err
	}
	if in.array {
		c.Array(len(in.items))
	}
	before, tried := c.Dirty, 0
	for _, item := range in.items {
		var added bool
		// After a failure to grow, the remaining items are refused too. A replica, which has no memory limit, then
		// gets the ones before.
		if err == nil || errors.Is(err, errFull) {
			if f, added, err = add(c, f, probeOf(item), in.unique); err == nil || errors.Is(err, errFull) {
				tried++
			}
		}
		if err != nil && in.failsWith(c, err) {
			return err
		}
		switch {
		case !in.array || c.V3 && !in.unique:
			c.Bool(added)
		case err != nil:
			c.Integer(-1)
		default:
			c.Flag(added)
		}
	}
	if c.Dirty == before {
		return nil
	}
	c.Event(command.ClassModule, "cf.add", c.Keys[0])
	if words := c.Args[:len(c.Args)-len(in.items)+tried]; c.Replaced != nil {
		c.Host.TellAtOnce([][][]byte{c.Replaced, words})
	} else {
		c.Record(words...)
	}
	return nil
}

// failsWith reports whether the error of one item is the reply to the whole command.
func (in insertion) failsWith(c *command.Context, err error) bool {
	switch {
	case !in.array:
		return true
	case errors.Is(err, errFull):
		return false
	case c.Tx.Replays(): // the primary has added the item, so this must not pass unnoticed
		return true
	}
	return c.Dirty == 0 && !errors.Is(err, errCannotGrow) // the dispatcher may make room
}

// add adds an item and returns the filter, which moves when it grows. After an error nothing has changed.
func add(c *command.Context, f filter, p probe, unique bool) (_ filter, added bool, err error) {
	if unique && f.contains(p) {
		return f, false, nil
	}
	if !f.insert(p) {
		grown := f.params()
		if grown.expansion == 0 {
			return f, false, errFull
		}
		grown.tables++
		size, err := grown.size()
		if err != nil {
			return f, false, errCannotGrow
		}
		used := f.used()
		if f, err = sketch.Resize(c, f, size); err != nil {
			return f, false, err
		}
		clear(f[used:])
		grown.write(f)
		f.insert(p) // into the empty table
	}
	c.Changed(1)
	return f, true, nil
}
