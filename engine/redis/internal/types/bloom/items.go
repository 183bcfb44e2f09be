// Commands that add and look up items.

package bloom

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// add adds an item unless the filter seems to contain it. It returns the filter, which moves when it grows. After an
// error nothing has changed.
func add(c *command.Context, f filter, item []byte) (_ filter, added bool, err error) {
	p, last := f.probe(item), f.last()
	if f.olderContain(p) || last.full() && last.contains(p) {
		return f, false, nil
	}
	if last.full() {
		s, err := f.growth()
		switch {
		case c.Tx.Replays() && (errors.Is(err, errFull) || errors.Is(err, errRateZero)):
			return f, false, nil // Redis replicates the additions that it has refused, too
		case errors.Is(err, errFull):
			return f, false, errFilterFull
		case err != nil:
			return f, false, errCannotGrow
		}
		if f, err = sketch.Resize(c, f, len(f)+s.size()); err != nil {
			return f, false, err
		}
		last = f.attach(s)
	}
	if added = last.insert(p); added {
		c.Changed(1)
	}
	return f, added, nil
}

// addAll adds items and replies with an array. created has the options of a filter that this command has created.
func addAll(c *command.Context, f filter, items [][]byte, created *options) error {
	mark, before := c.OpenArray(), c.Dirty
	var failure error
	done := 0
	for ; done < len(items); done++ {
		var added bool
		if f, added, failure = add(c, f, items[done]); failure != nil {
			break
		}
		c.Bool(added)
	}
	replies := done
	switch {
	case failure == nil:
	case errors.Is(failure, errFilterFull):
		c.ErrorReply(failure.Error())
		replies++
	case c.Tx.Replays(): // the primary has added the item, so this must not pass unnoticed
		return failure
	case c.Dirty == 0 && !errors.Is(failure, errCannotGrow): // the dispatcher may make room
		return failure
	default:
		for _, item := range items[done:] {
			if replies++; f.contains(f.probe(item)) {
				c.Bool(false)
			} else {
				c.ErrorReply(failure.Error())
			}
		}
	}
	c.CloseArray(mark, replies)
	if c.Dirty > before {
		c.Event(command.ClassGeneric, "bloom.add", c.Keys[0])
	}
	// A replica has no memory limit, so it must not get the items that were refused here.
	if created != nil {
		created.record(c, items[:done])
	} else if hasOptions := len(c.Args) > 2+len(items); c.Tx.Journalling() && (failure != nil || hasOptions) {
		// The options of BF.INSERT have no effect here, but would suggest a format, and may be unknown to a replica.
		c.Record(append([][]byte{[]byte("BF.MADD"), c.Args[1]}, items[:done]...)...)
	}
	return nil
}

// open returns the filter of the first key. If it has to create one, it also returns the options of that.
func open(c *command.Context) (filter, *options, error) {
	f, err := sketch.Edit(c, id, nil)
	if f != nil || err != nil {
		return f, nil, err
	}
	o := defaults(c)
	f, err = o.create(c)
	return f, &o, err
}

// BF.ADD key item
func cmdADD(c *command.Context) error {
	f, created, err := open(c)
	if err != nil {
		return err
	}
	_, added, err := add(c, f, c.Args[2])
	if err != nil {
		return err
	}
	if added {
		c.Event(command.ClassGeneric, "bloom.add", c.Keys[0])
	}
	if created != nil {
		created.record(c, c.Args[2:])
	}
	c.Bool(added)
	return nil
}

// BF.MADD key item [item ...]
func cmdMADD(c *command.Context) error {
	f, created, err := open(c)
	if err != nil {
		return err
	}
	return addAll(c, f, c.Args[2:], created)
}

// BF.EXISTS key item
//
// As in Redis, a key of another type contains nothing.
func cmdEXISTS(c *command.Context) error {
	var f filter
	if it := c.Read(0); it.Ok() && it.Type() == id {
		f = it.Value()
	}
	for _, item := range c.Args[2:] {
		c.Bool(f != nil && f.contains(f.probe(item)))
	}
	return nil
}

// BF.MEXISTS key item [item ...]
func cmdMEXISTS(c *command.Context) error {
	c.Array(len(c.Args) - 2)
	return cmdEXISTS(c)
}
