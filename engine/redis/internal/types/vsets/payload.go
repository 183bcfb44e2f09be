// Vector sets in snapshots and DUMP payloads, in the format of Redis. The links are included, so loading computes no
// distances.

package vsets

import (
	"cmp"
	"errors"
	"hash/maphash"
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

var moduleType = rdb.ModuleType{Name: "vectorset", Version: 0}

// A value has these fields:
//
//	dimensions, number of elements, type + M<<8, flags
//	with hasProjection: the input's dimensions, the matrix
//	for each element: name, with hasAttributes the attributes, vector, the number of integers that follow
//	  ID, level + node version<<24
//	  for each layer: number of links, room for links, the IDs, in node version 1 the longest link
//	  the bits of the norm + those of Q8's scale<<32
//
// This server writes node version 0, for which Redis computes the longest links when it loads.
const (
	hasProjection = 1
	hasAttributes = 2

	nodeVersionShift = 24
)

func save(c *command.Context, w *rdb.Writer, it core.Item) {
	s := open(c.Tx.Arena(), it.Value())
	o, p := s.graph.Options(), s.projection
	w.BeginModule(moduleType)
	w.ModuleUint(uint64(o.Dim))
	w.ModuleUint(uint64(s.graph.Len()))
	w.ModuleUint(uint64(o.Type) | uint64(o.M)<<8)
	w.ModuleUint(uint64(hasProjection*command.FlagOf(p.matrix != 0) | hasAttributes*command.FlagOf(s.withAttributes > 0)))
	if p.matrix != 0 {
		matrix := make([]byte, 0, 4*p.in*p.out)
		for i := range p.out {
			matrix = append(matrix, p.row(s.a, i)...)
		}
		w.ModuleUint(uint64(p.in))
		w.ModuleText(matrix)
	}
	for slot := range uint32(s.graph.Len()) {
		if w.ModuleText(s.name(s.at(slot))); s.withAttributes > 0 {
			w.ModuleText(s.attributes(s.at(slot)))
		}
		saveNode(w, &s.graph, slot)
	}
	w.EndModule()
}

func saveNode(w *rdb.Writer, g *vector.Graph, slot uint32) {
	o, v, level := g.Options(), g.Vector(slot), g.Level(slot)
	w.ModuleText(v.Data[:o.DataBytes()])
	integers := 3
	for layer := range level + 1 {
		integers += 2 + len(g.Links(slot, layer))
	}
	w.ModuleUint(uint64(integers))
	w.ModuleUint(uint64(slot) + 1)
	w.ModuleUint(uint64(level))
	for layer := range level + 1 {
		links, room := g.Links(slot, layer), o.M
		if layer == 0 {
			room = 2 * o.M
		}
		w.ModuleUint(uint64(len(links)))
		w.ModuleUint(uint64(max(room, len(links))))
		for _, to := range links {
			w.ModuleUint(uint64(to) + 1)
		}
	}
	if o.Type != vector.Q8 {
		v.Scale = 0
	}
	w.ModuleUint(uint64(math.Float32bits(v.Norm)) | uint64(math.Float32bits(v.Scale))<<32)
}

// decoder reads a value. Links may refer to later elements, so it passes over them once to learn their IDs.
type decoder struct {
	f          *rdb.Reader
	options    vector.Options
	n          int
	flags      uint64
	projection projection // without a block
	matrix     rdb.Text
	slots      map[uint64]uint32 // by ID; nil if every ID is its slot plus 1, as this server writes them

	// The current element. The slices are overwritten by the next one.
	name, attributes []byte
	vector           vector.Vector
	id               uint64
	layers           [][]uint64 // the IDs of each layer's links
	integers         []uint64
	links            []uint32
}

var (
	errParameter = errors.New("a parameter is out of range")
	errNode      = errors.New("the links of an element are malformed")
)

func newDecoder(f *rdb.Reader) (*decoder, error) {
	if f.Module != moduleType {
		return nil, errors.New("unsupported version")
	}
	dim, n, config, flags := f.Uint(), f.Uint(), f.Uint(), f.Uint()
	if dim > vector.MaxDim || n == 0 || n > uint64(min(f.Left(), vector.MaxLen)) || config>>8 > vector.MaxM ||
		vector.Type(config) > vector.Binary || flags > hasProjection|hasAttributes {
		return nil, cmp.Or(f.Err(), errParameter)
	}
	o := vector.Options{Dim: int(dim), Type: vector.Type(config), Metric: vector.Cosine, M: cmp.Or(int(config>>8), defaultM)}
	if err := o.Validate(); err != nil {
		return nil, err
	}
	d := &decoder{f: f, options: o, n: int(n), flags: flags}
	if flags&hasProjection != 0 {
		in := f.Uint()
		if d.matrix = f.Text(); in == 0 || in > vector.MaxDim || in*dim > maxProjection || uint64(d.matrix.Len()) != 4*in*dim {
			return nil, cmp.Or(f.Err(), errors.New("the projection has an invalid size"))
		}
		d.projection = projection{in: int(in), out: o.Dim}
	}
	first := *f
	err := d.readIDs()
	*f = first
	return d, err
}

func (d *decoder) readIDs() error {
	for slot := range uint32(d.n) {
		if err := d.next(); err != nil {
			return err
		}
		if d.slots == nil && d.id != uint64(slot)+1 {
			d.slots = map[uint64]uint32{}
			for earlier := range slot {
				d.slots[uint64(earlier)+1] = earlier
			}
		}
		if d.slots != nil {
			if d.slots[d.id] = slot; len(d.slots) != int(slot)+1 {
				return errors.New("two elements have the same ID")
			}
		}
	}
	return nil
}

// next reads an element.
func (d *decoder) next() error {
	f := d.f
	if d.name = append(d.name[:0], f.Bytes()...); d.flags&hasAttributes != 0 {
		d.attributes = append(d.attributes[:0], f.Bytes()...)
	}
	d.vector.Data = f.Bytes()
	count := f.Uint()
	if count < 5 || count > uint64(f.Left()) {
		return cmp.Or(f.Err(), errNode)
	}
	d.integers = d.integers[:0]
	for ; count > 0 && f.Err() == nil; count-- {
		d.integers = append(d.integers, f.Uint())
	}
	if err := cmp.Or(f.Err(), d.options.CheckData(d.vector.Data)); err != nil {
		return err
	}
	return d.parseNode(d.integers)
}

func (d *decoder) parseNode(integers []uint64) error {
	level, version, rest := integers[1]%(1<<nodeVersionShift), integers[1]>>nodeVersionShift, integers[2:]
	if level > vector.MaxLevel || version > 1 {
		return errNode
	}
	d.id, d.layers = integers[0], d.layers[:0]
	for range level + 1 {
		if len(rest) < 2 || rest[0] > uint64(len(rest)) || 2+rest[0]+version > uint64(len(rest)) {
			return errNode
		}
		d.layers, rest = append(d.layers, rest[2:2+rest[0]]), rest[2+rest[0]+version:]
	}
	if len(rest) != 1 {
		return errNode
	}
	d.vector.Norm, d.vector.Scale = math.Float32frombits(uint32(rest[0])), 1
	if d.options.Type == vector.Q8 {
		d.vector.Scale = math.Float32frombits(uint32(rest[0] >> 32))
	}
	return nil
}

// linksOf returns the slots of the current element's links in a layer. An unknown ID gives a slot that does not exist.
func (d *decoder) linksOf(layer int) []uint32 {
	d.links = d.links[:0]
	for _, id := range d.layers[layer] {
		slot, known := uint32(id-1), id-1 < uint64(d.n)
		if d.slots != nil {
			slot, known = d.slots[id]
		}
		if !known {
			slot = math.MaxUint32
		}
		d.links = append(d.links, slot)
	}
	return d.links
}

// treeBytes is an upper bound of the tree's memory for n names.
func treeBytes(n int) int64 { return 4096 + 32*int64(n) }

func check(f *rdb.Reader) (size int64, err error) {
	d, err := newDecoder(f)
	if err != nil {
		return 0, err
	}
	// Names are compared by a keyed hash of 128 bits, so that they need not be kept.
	names, seeds := make(map[[2]uint64]struct{}, d.n), [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}
	checker, levels, blocks := vector.NewChecker(d.n), 0, int64(d.projection.bytes())
	for slot := range uint32(d.n) {
		if err := d.next(); err != nil {
			return 0, err
		}
		names[[2]uint64{maphash.Bytes(seeds[0], d.name), maphash.Bytes(seeds[1], d.name)}] = struct{}{}
		if len(names) != int(slot)+1 {
			return 0, errors.New("two elements have the same name")
		}
		for layer := range d.layers {
			if err := checker.List(slot, layer, d.linksOf(layer)); err != nil {
				return 0, err
			}
		}
		levels += len(d.layers) - 1
		blocks += int64(elementSize(len(d.name), len(d.attributes))) + 8
	}
	return rootBytes + d.options.MaxBytes(d.n, levels) + treeBytes(d.n) + blocks + blocks/8, checker.Finish()
}

func load(c *command.Context, payload *rdb.Decoder, k core.Key) error {
	d, err := newDecoder(payload.Fields())
	if err != nil {
		return err
	}
	s := newSet(c.Tx.Arena(), d.options)
	loader := vector.NewLoader(s.a, d.options)
	if err := d.fill(&s, loader); err != nil {
		loader.Abandon()
		s.free()
		return err
	}
	s.graph, s.additions = loader.Finish(), uint64(d.n)
	return s.store(c, k)
}

func (d *decoder) fill(s *set, loader *vector.Loader) error {
	if d.flags&hasProjection != 0 {
		var ok bool
		if s.projection, ok = d.projection.allocate(s.a); !ok {
			return core.ErrNoMemory
		}
		matrix := make([]byte, d.matrix.Len())
		d.matrix.Fill(matrix)
		for i := range d.projection.out {
			copy(s.projection.row(s.a, i), matrix[4*d.projection.in*i:])
		}
	}
	for slot := range uint32(d.n) {
		if err := d.next(); err != nil {
			return err
		}
		e := s.insert(d.name, d.attributes, slot)
		if e == 0 || !loader.Add(uint64(e), d.vector, len(d.layers)-1) {
			return core.ErrNoMemory
		}
		for layer := range d.layers {
			loader.Links(layer, d.linksOf(layer))
		}
	}
	return nil
}
