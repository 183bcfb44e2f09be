// Sketches in snapshots and DUMP payloads.

package cms

import (
	"cmp"
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

var moduleType = rdb.ModuleType{Name: "CMSk-TYPE", Version: 0}

func save(_ *command.Context, w *rdb.Writer, it core.Item) {
	m := matrix(it.Value())
	w.BeginModule(moduleType)
	w.ModuleUint(uint64(m.width()))
	w.ModuleUint(uint64(m.depth()))
	w.ModuleUint(m.total())
	w.ModuleText(m[headerSize:])
	w.EndModule()
}

type payload struct {
	width, depth, total uint64
	counters            rdb.Text
}

func decode(f *rdb.Reader) (p payload, size int, err error) {
	if f.Module != moduleType {
		return p, 0, sketch.ErrVersion
	}
	p = payload{f.Uint(), f.Uint(), f.Uint(), f.Text()}
	size, err = sizeOf(p.width, p.depth)
	if err == nil && (size == headerSize || p.counters.Len() != size-headerSize) {
		err = errors.New("the counters do not match the width and depth")
	}
	return p, size, cmp.Or(f.Err(), err)
}

func check(f *rdb.Reader) (int64, error) {
	_, size, err := decode(f)
	return int64(size), err
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	p, size, err := decode(d.Fields())
	if err != nil {
		return err
	}
	m, err := sketch.Allocate(c, k, id, size)
	if err != nil {
		return err
	}
	matrix(m).format(p.width, p.depth)
	sketch.PutU64(m, atTotal, p.total)
	p.counters.Fill(m[headerSize:])
	return nil
}
