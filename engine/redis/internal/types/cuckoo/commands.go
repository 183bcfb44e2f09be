// Commands that look up and delete items, and that describe a filter.

package cuckoo

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// lookup returns the filter of the first key, or nil. As in Redis, a key of another type contains nothing.
func lookup(c *command.Context) filter {
	if it := c.Read(0); it.Ok() && it.Type() == id {
		return it.Value()
	}
	return nil
}

// CF.EXISTS key item
func cmdEXISTS(c *command.Context) error {
	f := lookup(c)
	for _, item := range c.Args[2:] {
		c.Bool(f != nil && f.contains(probeOf(item)))
	}
	return nil
}

// CF.MEXISTS key item [item ...]
func cmdMEXISTS(c *command.Context) error {
	c.Array(len(c.Args) - 2)
	return cmdEXISTS(c)
}

// CF.COUNT key item
func cmdCOUNT(c *command.Context) error {
	n := 0
	if f := lookup(c); f != nil {
		n = f.count(probeOf(c.Args[2]))
	}
	c.Integer(int64(n))
	return nil
}

// CF.DEL key item
func cmdDEL(c *command.Context) error {
	f, err := sketch.Edit(c, id, errDeleteMissing)
	if err != nil {
		return errDeleteMissing
	}
	removed := filter(f).remove(probeOf(c.Args[2]))
	if removed {
		shrink(c, f)
		sketch.Changed(c, "cf.del")
	}
	c.Bool(removed)
	return nil
}

// CF.COMPACT key
func cmdCOMPACT(c *command.Context) error {
	f, err := sketch.Edit(c, id, errCompactMissing)
	if err != nil {
		return errCompactMissing
	}
	filter(f).compact(true)
	shrink(c, f)
	sketch.Changed(c, "cf.compact")
	c.OK()
	return nil
}

// shrink releases the tables that a compaction has dropped. If no smaller block is available, the filter keeps its own.
func shrink(c *command.Context, f filter) {
	if f.used() < len(f) {
		_, _ = sketch.Resize(c, f, f.used())
	}
}

// CF.INFO key
func cmdINFO(c *command.Context) error {
	f, err := sketch.Read(c, 0, id, sketch.ErrNotFound)
	if err != nil {
		return err
	}
	p := filter(f).params()
	c.Mapping(8)
	// The size has the overhead that Redis has. MEMORY USAGE reports ours.
	sketch.Field(c, "Size", 40+16*p.tables+uint64(filter(f).used()-headerSize))
	sketch.Field(c, "Number of buckets", p.buckets)
	sketch.Field(c, "Number of filters", p.tables)
	sketch.Field(c, "Number of items inserted", p.items)
	sketch.Field(c, "Number of items deleted", p.deletes)
	sketch.Field(c, "Bucket size", p.bucketSize)
	sketch.Field(c, "Expansion rate", p.expansion)
	sketch.Field(c, "Max iterations", p.maxKicks)
	return nil
}

// CF.DEBUG key
func cmdDEBUG(c *command.Context) error {
	f, err := sketch.Read(c, 0, id, sketch.ErrNotFound)
	if err != nil {
		return err
	}
	p := filter(f).params()
	c.BulkString(fmt.Sprintf("bktsize:%d buckets:%d items:%d deletes:%d filters:%d max_iterations:%d expansion:%d",
		p.bucketSize, p.buckets, p.items, p.deletes, p.tables, p.maxKicks, p.expansion))
	return nil
}
