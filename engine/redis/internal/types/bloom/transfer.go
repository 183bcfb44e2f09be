// Commands that transfer a whole filter: Redis's BF.SCANDUMP and BF.LOADCHUNK, and Valkey's BF.LOAD.

package bloom

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// The first chunk of BF.SCANDUMP has a header and a record for each layer. The other chunks are parts of the bitmaps.
// The iterator of a chunk is one more than the offset of its end in the concatenated bitmaps.
const (
	chunkHeaderSize = 20 // items (8), layers (4), flags (4), expansion (4)
	chunkLayerSize  = 53 // bytes, bits, items, error rate, bits per item (8 each), hashes (4), capacity (8), log2 (1)
)

var errLength = errors.New("the data is truncated or has trailing bytes")

func (f filter) firstChunk() []byte {
	b := make([]byte, chunkHeaderSize+f.layerCount()*chunkLayerSize)
	items, _, _ := f.totals()
	sketch.PutU64(b, 0, items)
	sketch.PutU32(b, 8, uint32(f.layerCount()))
	sketch.PutU32(b, 12, f.flags())
	sketch.PutU32(b, 16, f.expansion())
	r := b[chunkHeaderSize:]
	for l := range f.layers() {
		s := l.shape()
		sketch.PutU64(r, 0, s.bytes)
		sketch.PutU64(r, 8, s.bits)
		sketch.PutU64(r, 16, s.items)
		sketch.PutF64(r, 24, s.errorRate)
		sketch.PutF64(r, 32, s.bitsPerItem)
		sketch.PutU32(r, 40, uint32(s.hashes))
		sketch.PutU64(r, 44, s.capacity)
		r[52] = byte(s.log2)
		r = r[chunkLayerSize:]
	}
	return b
}

func (p *plan) decodeFirstChunk(b []byte) error {
	if len(b) < chunkHeaderSize || len(b) != chunkHeaderSize+int(sketch.U32(b, 8))*chunkLayerSize {
		return errLength
	}
	if err := p.setRedis(uint64(sketch.U32(b, 12)), uint64(sketch.U32(b, 16))); err != nil {
		return err
	}
	for r := b[chunkHeaderSize:]; len(r) > 0; r = r[chunkLayerSize:] {
		s := shape{
			bytes: sketch.U64(r, 0), bits: sketch.U64(r, 8), items: sketch.U64(r, 16), errorRate: sketch.F64(r, 24),
			bitsPerItem: sketch.F64(r, 32), hashes: uint64(sketch.U32(r, 40)), capacity: sketch.U64(r, 44), log2: uint64(r[52]),
		}
		if err := p.addLayer(s, nil); err != nil {
			return err
		}
	}
	return p.checkItems(sketch.U64(b, 0))
}

// bitmapFrom returns the rest of the bitmap that an offset in the concatenated bitmaps lies in, or nil.
func (f filter) bitmapFrom(offset uint64) []byte {
	for l := range f.layers() {
		if offset < uint64(len(l.bitmap())) {
			return l.bitmap()[offset:]
		}
		offset -= uint64(len(l.bitmap()))
	}
	return nil
}

// BF.SCANDUMP key iterator
func cmdSCANDUMP(c *command.Context) error {
	b, err := sketch.Read(c, 0, id, sketch.ErrNotFound)
	if err != nil {
		return err
	}
	f := filter(b)
	iterator, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		return errScanIterator
	case f.has(valkeyScheme):
		return errValkeyChunked
	}
	chunk, next := f.bitmapFrom(uint64(iterator)-1), int64(0)
	if iterator == 0 {
		chunk, next = f.firstChunk(), 1
	} else if chunk != nil {
		chunk = chunk[:min(len(chunk), sketch.MaxChunk)]
		next = iterator + int64(len(chunk))
	}
	if err := c.ReserveReply(int64(len(chunk))); err != nil {
		return err
	}
	c.Array(2)
	c.Integer(next)
	c.Bulk(chunk)
	return nil
}

// BF.LOADCHUNK key iterator data
func cmdLOADCHUNK(c *command.Context) error {
	iterator, ok := resp.ParseInt(c.Args[2])
	if !ok {
		return errLoadIterator
	}
	f, err := sketch.Edit(c, id, nil)
	data := c.Args[3]
	switch {
	case err != nil:
		return err
	case f == nil && iterator == 1:
		var p plan
		if p.decodeFirstChunk(data) != nil {
			return errBadData
		}
		return p.store(c)
	case f == nil:
		return sketch.ErrNotFound
	case filter(f).has(valkeyScheme):
		return errValkeyChunked
	case iterator <= 0 || iterator < int64(len(data)):
		return errBadData
	}
	switch to := filter(f).bitmapFrom(uint64(iterator) - uint64(len(data)) - 1); {
	case to == nil:
		return errChunkOffset
	case len(to) < len(data):
		return errChunkLength
	default:
		copy(to, data)
	}
	c.Changed(1)
	c.Event(command.ClassGeneric, "bloom.add", c.Keys[0])
	c.OK()
	return nil
}

// store creates the first key from the plan, and replies.
func (p *plan) store(c *command.Context) error {
	b, err := sketch.Create(c, id, headerSize+p.size)
	if err != nil {
		return err
	}
	p.build(b)
	c.Event(command.ClassGeneric, "bloom.reserve", c.Keys[0])
	c.OK()
	return nil
}

// BF.LOAD key data
func cmdLOAD(c *command.Context) error {
	if err := sketch.Absent(c, id, errBusyKey); err != nil {
		return err
	}
	var p plan
	if err := p.decodeLoad(c.Args[2]); err != nil {
		return command.Errorf("ERR bloom object decoding failed: %v", err)
	}
	return p.store(c)
}

// decodeLoad reads the argument of BF.LOAD: the version (1 byte), expansion (4), error rate and tightening ratio (8
// each), whether the seed is random (1) and the number of layers (8). Each layer has the length of its bitmap (8),
// that bitmap, its items (8) and its capacity (8).
func (p *plan) decodeLoad(b []byte) error {
	const header, perLayer = 30, 24
	if len(b) < header {
		return errLength
	}
	if b[0] != 1 {
		return sketch.ErrVersion
	}
	layers := sketch.U64(b, 22)
	if err := p.setValkey(layers, uint64(sketch.U32(b, 1)), sketch.F64(b, 5), sketch.F64(b, 13), uint64(b[21])); err != nil {
		return err
	}
	for b = b[header:]; layers > 0; layers-- {
		if len(b) < perLayer || sketch.U64(b, 0) > uint64(len(b)-perLayer) {
			return errLength
		}
		end := 8 + int(sketch.U64(b, 0))
		items, capacity := sketch.U64(b, end), sketch.U64(b, end+8)
		if layers > 1 && items != capacity {
			return errors.New("a sub-filter before the last is not full")
		}
		if err := p.addValkeyLayer(b[8:end], capacity, items); err != nil {
			return err
		}
		b = b[end+16:]
	}
	if len(b) > 0 {
		return errLength
	}
	return nil
}
