// Commands that describe a filter.

package bloom

import (
	"fmt"
	"math"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// BF.CARD key
func cmdCARD(c *command.Context) error {
	f, err := sketch.Read(c, 0, id, nil)
	if err != nil {
		return err
	}
	items, _, _ := filter(f).totals()
	c.Integer(int64(items))
	return nil
}

type infoField struct{ option, label string }

// infoFields are the fields of BF.INFO. The first redisFields make up the full reply. The others are Valkey's, and can
// be requested singly for its filters.
var infoFields = []infoField{
	{"capacity", "Capacity"}, {"size", "Size"}, {"filters", "Number of filters"},
	{"items", "Number of items inserted"}, {"expansion", "Expansion rate"},
	{"error", "Error rate"}, {"tightening", "Tightening ratio"}, {"maxscaledcapacity", "Max scaled capacity"},
}

const redisFields = 5

// BF.INFO key [field]
func cmdINFO(c *command.Context) error {
	if len(c.Args) > 3 {
		return command.ErrArity(c.Cmd)
	}
	f, err := sketch.Read(c, 0, id, sketch.ErrNotFound)
	if err != nil {
		return err
	}
	if len(c.Args) == 2 {
		c.Mapping(redisFields)
		for _, field := range infoFields[:redisFields] {
			c.Status(field.label)
			replyField(c, f, field.option)
		}
		return nil
	}
	i := slices.IndexFunc(infoFields, func(field infoField) bool { return command.EqualFold(c.Args[2], field.option) })
	switch {
	case i < 0 || i >= redisFields && !filter(f).has(valkeyScheme):
		return errInfoField
	case c.V3:
		c.Mapping(1)
		c.Status(infoFields[i].label)
	default:
		c.Array(1)
	}
	replyField(c, f, infoFields[i].option)
	return nil
}

func replyField(c *command.Context, f filter, option string) {
	items, capacity, bitmapBytes := f.totals()
	switch option {
	case "capacity":
		c.Integer(int64(capacity))
	case "size": // with the overhead that Redis has; MEMORY USAGE reports ours
		c.Integer(int64(32+64*f.layerCount()) + int64(bitmapBytes))
	case "filters":
		c.Integer(int64(f.layerCount()))
	case "items":
		c.Integer(int64(items))
	case "expansion":
		if f.has(nonScaling) {
			c.Null()
		} else {
			c.Integer(int64(f.expansion()))
		}
	case "error":
		c.Double(f.errorRate())
	case "tightening":
		c.Double(f.tightening())
	default:
		p := f.params()
		reachable, _ := p.scaleTo(f.first().shape(), math.MaxUint64) // the error only says which limit applies
		c.Integer(int64(reachable))
	}
}

// BF.DEBUG key
func cmdDEBUG(c *command.Context) error {
	b, err := sketch.Read(c, 0, id, sketch.ErrNotFound)
	if err != nil {
		return err
	}
	f, width, n := filter(b), 32, uint32(0)
	if f.has(hash64 | valkeyScheme) {
		width = 64
	}
	items, _, _ := f.totals()
	c.Array(1 + f.layerCount())
	c.BulkString(fmt.Sprintf("size:%d", items))
	for l := range f.layers() {
		s := l.shape()
		if f.has(valkeyScheme) {
			s.errorRate = f.errorRate() * sketch.Pow(f.tightening(), n)
		}
		c.BulkString(fmt.Sprintf("bytes:%d bits:%d hashes:%d hashwidth:%d capacity:%d size:%d ratio:%.6g",
			s.bytes, s.bits, s.hashes, width, s.capacity, s.items, s.errorRate))
		n++
	}
	return nil
}
