// Filters in snapshots and DUMP payloads, and in the chunks of CF.SCANDUMP and CF.LOADCHUNK.

package cuckoo

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

var moduleType = rdb.ModuleType{Name: "MBbloomCF", Version: 4}

func save(_ *command.Context, w *rdb.Writer, it core.Item) {
	f := filter(it.Value())
	p := f.params()
	w.BeginModule(moduleType)
	for _, n := range []uint64{p.tables, p.buckets, p.items, p.deletes, p.bucketSize, p.maxKicks, p.expansion} {
		w.ModuleUint(n)
	}
	for i := range f.tables() {
		t := f.table(i)
		w.ModuleUint(t.mask + 1)
		w.ModuleText(t.slots)
	}
	w.EndModule()
}

func decode(f *rdb.Reader) (p params, size int, tables []rdb.Text, err error) {
	if f.Module.Version > moduleType.Version {
		return p, 0, nil, sketch.ErrVersion
	}
	full := f.Module.Version == moduleType.Version // older versions had no options
	p = params{tables: f.Uint(), buckets: f.Uint(), items: f.Uint(), bucketSize: 2, maxKicks: 20, expansion: 1}
	if full {
		p.deletes, p.bucketSize, p.maxKicks, p.expansion = f.Uint(), f.Uint(), f.Uint(), f.Uint()
	}
	size, err = p.size()
	for i, buckets := uint64(0), p.buckets; i < p.tables && err == nil; i, buckets = i+1, buckets*p.expansion {
		stated := buckets
		if full {
			stated = f.Uint()
		}
		slots := f.Text()
		if tables = append(tables, slots); stated != buckets || uint64(slots.Len()) != buckets*p.bucketSize {
			err = fmt.Errorf("sub-filter %d has the wrong size", i)
		}
	}
	return p, size, tables, cmp.Or(f.Err(), err)
}

func check(f *rdb.Reader) (int64, error) {
	_, size, _, err := decode(f)
	return int64(size), err
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	p, size, tables, err := decode(d.Fields())
	if err != nil {
		return err
	}
	f, err := sketch.Allocate(c, k, id, size)
	if err != nil {
		return err
	}
	p.write(f)
	for i, slots := range tables {
		slots.Fill(filter(f).table(i).slots)
	}
	return nil
}

// The first chunk has items, buckets, deletions and tables (8 bytes each), then the bucket size, the iteration limit
// and the expansion (2 bytes each). The other chunks are parts of the tables. The iterator of a chunk is one more than
// the offset of its end in the concatenated tables.
const firstChunkSize = 38

func (p params) firstChunk() (b []byte) {
	for _, n := range []uint64{p.items, p.buckets, p.deletes, p.tables} {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	for _, n := range []uint64{p.bucketSize, p.maxKicks, p.expansion} {
		b = binary.LittleEndian.AppendUint16(b, uint16(n))
	}
	return b
}

func decodeFirstChunk(b []byte) params {
	u16 := func(at int) uint64 { return uint64(binary.LittleEndian.Uint16(b[at:])) }
	return params{
		items: sketch.U64(b, 0), buckets: sketch.U64(b, 8), deletes: sketch.U64(b, 16), tables: sketch.U64(b, 24),
		bucketSize: u16(32), maxKicks: u16(34), expansion: u16(36),
	}
}

// slotsFrom returns the rest of the table that an offset in the concatenated tables lies in, or nil.
func (f filter) slotsFrom(offset uint64) []byte {
	for i := range f.tables() {
		slots := f.table(i).slots
		if offset < uint64(len(slots)) {
			return slots[offset:]
		}
		offset -= uint64(len(slots))
	}
	return nil
}

// CF.SCANDUMP key iterator
func cmdSCANDUMP(c *command.Context) error {
	iterator, ok := sketch.Between(c.Args[2], 0, math.MaxInt64)
	if !ok {
		return errPosition
	}
	b, err := sketch.Read(c, 0, id, sketch.ErrNotFound)
	if err != nil {
		return err
	}
	f := filter(b)
	c.Array(2)
	switch chunk := f.slotsFrom(iterator - 1); {
	case f.items() == 0 || iterator > 0 && chunk == nil:
		c.Integer(0)
		c.Null()
	case iterator == 0:
		c.Integer(1)
		c.Bulk(f.params().firstChunk())
	default:
		chunk = chunk[:min(len(chunk), sketch.MaxChunk)]
		c.Integer(int64(iterator) + int64(len(chunk)))
		return c.Value(chunk)
	}
	return nil
}

// CF.LOADCHUNK key iterator data
func cmdLOADCHUNK(c *command.Context) error {
	iterator, ok := resp.ParseInt(c.Args[2])
	data := c.Args[3]
	switch {
	case !ok || iterator == 0:
		return errPosition
	case iterator == 1:
		return loadFirstChunk(c, data)
	}
	f, err := sketch.Edit(c, id, sketch.ErrNotFound)
	if err != nil {
		return err
	}
	to := filter(f).slotsFrom(uint64(iterator) - uint64(len(data)) - 1)
	if len(data) == 0 || len(to) < len(data) {
		return errBadChunk
	}
	copy(to, data)
	sketch.Changed(c, "cf.add")
	c.OK()
	return nil
}

func loadFirstChunk(c *command.Context, data []byte) error {
	if err := sketch.Absent(c, id, sketch.ErrExists); err != nil {
		return err
	}
	if len(data) != firstChunkSize {
		return errHeaderLength
	}
	p := decodeFirstChunk(data)
	size, err := p.size()
	if err != nil {
		return errBadHeader
	}
	f, err := sketch.Create(c, id, size)
	if err != nil {
		return err
	}
	p.write(f)
	c.Event(command.ClassModule, "cf.reserve", c.Keys[0])
	c.OK()
	return nil
}
