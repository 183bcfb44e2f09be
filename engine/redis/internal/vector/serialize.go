// The serialized form of an Index.

package vector

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/cachesrv/cachesrv/core/arena"
)

// The format is little endian: a version byte, the options, and the number of nodes (32 bits). Each node has its label
// (64 bits), scale and norm (32 each), level (8) and elements, and for each layer a count (16) and the slots (32 each).
const (
	formatVersion = 1
	preambleBytes = 1 + optionsBytes + 4
	nodeBytes     = 8 + 4 + 4 + 1
)

var errTruncated = errors.New("vector index is truncated")

// Append appends the serialized index to b.
func (x *Index) Append(b []byte) []byte {
	g, le, size := &x.g, binary.LittleEndian, x.g.options.DataBytes()
	b = slices.Grow(b, preambleBytes+g.n*g.stride)
	b = le.AppendUint32(appendOptions(append(b, formatVersion), g.options), uint32(g.n))
	for slot := range uint32(g.n) {
		v := g.Vector(slot)
		b = le.AppendUint64(b, g.Label(slot))
		b = le.AppendUint32(le.AppendUint32(b, math.Float32bits(v.Scale)), math.Float32bits(v.Norm))
		b = append(append(b, byte(g.Level(slot))), v.Data[:size]...)
		for layer := range g.Level(slot) + 1 {
			links := g.Links(slot, layer)
			b = le.AppendUint16(b, uint16(len(links)))
			for _, to := range links {
				b = le.AppendUint32(b, to)
			}
		}
	}
	return b
}

// CheckIndex validates an untrusted serialized index.
func CheckIndex(b []byte) error {
	_, err := decodeIndex(nil, b)
	return err
}

// LoadIndex validates and loads a serialized index. It keeps nothing of b, and after an error nothing in a.
func LoadIndex(a *arena.Arena, b []byte) (*Index, error) { return decodeIndex(a, b) }

// decodeIndex only validates if a is nil.
func decodeIndex(a *arena.Arena, b []byte) (*Index, error) {
	if len(b) < preambleBytes {
		return nil, errTruncated
	}
	if b[0] != formatVersion {
		return nil, errors.New("vector index has an unknown format version")
	}
	o, n := decodeOptions(b[1:]), binary.LittleEndian.Uint32(b[1+optionsBytes:])
	x, err := NewIndex(a, o)
	if err != nil {
		return nil, err
	}
	if n > MaxLen || int(n) > len(b)/(nodeBytes+o.DataBytes()) {
		return nil, errTruncated
	}
	loader := NewLoader(a, o)
	if err := x.decodeNodes(b[preambleBytes:], n, loader); err != nil {
		loader.Abandon()
		return nil, err
	}
	x.g = loader.Finish()
	return x, nil
}

func (x *Index) decodeNodes(b []byte, n uint32, loader *Loader) error {
	o, le, checker, storing := x.g.options, binary.LittleEndian, NewChecker(int(n)), x.g.a != nil
	var links []uint32
	for slot := range n {
		end := nodeBytes + o.DataBytes()
		if len(b) < end {
			return errTruncated
		}
		label, level := le.Uint64(b), int(b[16])
		v := Vector{b[nodeBytes:end], math.Float32frombits(le.Uint32(b[8:])), math.Float32frombits(le.Uint32(b[12:]))}
		if err := o.CheckData(v.Data); err != nil {
			return err
		}
		if level > MaxLevel || level > 0 && o.M == 0 || x.Has(label) {
			return errors.New("vector index has an invalid level or a repeated label")
		}
		if storing && !loader.Add(label, v, level) {
			return ErrNoMemory
		}
		x.slots.set(label, slot)
		b = b[end:]
		for layer := range level + 1 {
			if len(b) < 2 || len(b) < 2+4*int(le.Uint16(b)) {
				return errTruncated
			}
			links = links[:0]
			for i := range int(le.Uint16(b)) {
				links = append(links, le.Uint32(b[2+4*i:]))
			}
			if b = b[2+4*len(links):]; len(links) > 2*o.M {
				return errors.New("vector index has a node with too many links")
			}
			if err := checker.List(slot, layer, links); err != nil {
				return err
			}
			if storing {
				loader.Links(layer, links)
			}
		}
	}
	if len(b) > 0 {
		return errors.New("vector index is followed by extra bytes")
	}
	return checker.Finish()
}
