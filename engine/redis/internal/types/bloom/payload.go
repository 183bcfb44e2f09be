// Filters in snapshots and DUMP payloads, in Redis's and Valkey's formats.

package bloom

import (
	"cmp"
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

var (
	redisType  = rdb.ModuleType{Name: "MBbloom--", Version: 4}
	valkeyType = rdb.ModuleType{Name: "bloomfltr", Version: 1}
)

func save(_ *command.Context, w *rdb.Writer, it core.Item) {
	if f := filter(it.Value()); f.has(valkeyScheme) {
		saveValkey(w, f)
	} else {
		saveRedis(w, f)
	}
	w.EndModule()
}

func saveRedis(w *rdb.Writer, f filter) {
	items, _, _ := f.totals()
	w.BeginModule(redisType)
	w.ModuleUint(items)
	w.ModuleUint(uint64(f.layerCount()))
	w.ModuleUint(uint64(f.flags()))
	w.ModuleUint(uint64(f.expansion()))
	for l := range f.layers() {
		s := l.shape()
		w.ModuleUint(s.capacity)
		w.ModuleDouble(s.errorRate)
		w.ModuleUint(s.hashes)
		w.ModuleDouble(s.bitsPerItem)
		w.ModuleUint(s.bits)
		w.ModuleUint(s.log2)
		w.ModuleText(l.bitmap())
		w.ModuleUint(s.items)
	}
}

func saveValkey(w *rdb.Writer, f filter) {
	w.BeginModule(valkeyType)
	w.ModuleUint(uint64(f.layerCount()))
	w.ModuleUint(uint64(f.expansion()))
	w.ModuleDouble(f.errorRate())
	w.ModuleDouble(f.tightening())
	w.ModuleUint(uint64(command.FlagOf(f.has(randomSeed))))
	left := f.layerCount()
	for l := range f.layers() {
		s := l.shape()
		w.ModuleUint(s.capacity)
		if left--; left == 0 { // the others are full
			w.ModuleUint(s.items)
		}
		b := append(make([]byte, 0, bitmapHeaderSize+s.bytes), bitmapVersion)
		b = binary.LittleEndian.AppendUint64(b, s.bytes)
		b = binary.LittleEndian.AppendUint32(b, uint32(s.hashes))
		w.ModuleText(append(append(b, f.seed()...), l.bitmap()...))
	}
}

func check(f *rdb.Reader) (int64, error) {
	p, err := decode(f)
	return int64(headerSize + p.size), err
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	p, err := decode(d.Fields())
	if err != nil {
		return err
	}
	b, err := sketch.Allocate(c, k, id, headerSize+p.size)
	if err == nil {
		p.build(b)
	}
	return err
}

func decode(f *rdb.Reader) (p plan, err error) {
	switch {
	case f.Module == valkeyType:
		err = p.decodeValkey(f)
	case f.Module.Name == redisType.Name && f.Module.Version <= redisType.Version:
		err = p.decodeRedis(f)
	default:
		err = sketch.ErrVersion
	}
	return p, cmp.Or(f.Err(), err)
}

func (p *plan) decodeRedis(f *rdb.Reader) error {
	version := f.Module.Version
	items, layers, flags, expansion := f.Uint(), f.Uint(), uint64(0), uint64(2)
	if version >= 2 {
		flags = f.Uint()
	}
	if version >= 4 {
		expansion = f.Uint()
	}
	if err := p.setRedis(flags, expansion); err != nil {
		return err
	}
	for range layers {
		s := shape{capacity: f.Uint(), errorRate: f.Double(), hashes: f.Uint(), bitsPerItem: f.Double()}
		if version >= 1 {
			s.bits, s.log2 = f.Uint(), f.Uint()
		} else if bits := float64(s.capacity) * s.bitsPerItem; bits > 0 && bits < 8*sketch.MaxSize {
			s.bits = uint64(bits)
		}
		bitmap := f.Text()
		s.bytes, s.items = uint64(bitmap.Len()), f.Uint()
		if err := p.addLayer(s, func(to []byte) { bitmap.Fill(to) }); err != nil {
			return err
		}
	}
	return p.checkItems(items)
}

func (p *plan) decodeValkey(f *rdb.Reader) error {
	layers := f.Uint()
	if err := p.setValkey(layers, f.Uint(), f.Double(), f.Double(), f.Uint()); err != nil {
		return err
	}
	bitmapFirst := f.Peek() == rdb.TagText // both orders exist under the same version
	for i := range layers {
		var bitmap rdb.Text
		if bitmapFirst {
			bitmap = f.Text()
		}
		capacity := f.Uint()
		items := capacity
		if i == layers-1 {
			items = f.Uint()
		}
		if !bitmapFirst {
			bitmap = f.Text()
		}
		if p.size+bitmap.Len() > sketch.MaxSize {
			return sketch.ErrTooLarge
		}
		b, plain := bitmap.Plain()
		if !plain {
			b = make([]byte, bitmap.Len())
			bitmap.Fill(b)
		}
		if err := p.addValkeyLayer(b, capacity, items); err != nil {
			return err
		}
	}
	return nil
}
