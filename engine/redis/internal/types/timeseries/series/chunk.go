// Chunk: a run of samples, in the two encodings that RDB files have.

package series

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"sort"
)

// Sample is a value at a time, which is not negative.
type Sample struct {
	Time  int64
	Value float64
}

// Chunk holds samples in ascending order of time.
//
// A raw chunk has 16 bytes for each. A compressed chunk has the first sample in First, and the others in a bit stream
// that fills each byte from its lowest bit, after the Gorilla paper (Pelkonen et al., VLDB 2015):
//
//	time:  n one bits, and a zero unless n is 6; then the change of the time step, signed, in stepWidths[n] bits
//	value: 0                                            the same as before
//	       1 0, bits                                    XOR with the previous value, within the current window
//	       1 1, leading zeros (5), length - 1 (6), bits the same within a new window
type Chunk struct {
	Raw         bool
	Size        int // capacity in bytes; only the used part takes memory
	Count       int
	Bits        int // length of the bit stream
	First, Last Sample
	Delta       int64 // the last time step
	Leading     uint8 // zero bits above the current window
	Trailing    uint8 // and below it
	Data        []byte
}

var stepWidths = [...]int{0, 5, 8, 11, 15, 32, 64}

// MaxChunkBytes limits the capacity of an imported chunk.
const MaxChunkBytes = 4 << 20

const (
	chunkHead = 56 // bytes before Data in a block
	rawBytes  = 16
	slack     = 32 // bytes after the used ones that add may write to: the longest sample, and a word
)

var le = binary.LittleEndian

func getInt(b []byte) int64        { return int64(le.Uint64(b)) }
func putInt(b []byte, n int64)     { le.PutUint64(b, uint64(n)) }
func getFloat(b []byte) float64    { return math.Float64frombits(le.Uint64(b)) }
func putFloat(b []byte, f float64) { le.PutUint64(b, math.Float64bits(f)) }

func getSample(b []byte) Sample { return Sample{getInt(b), getFloat(b[8:])} }

func putSample(b []byte, x Sample) {
	putInt(b, x.Time)
	putFloat(b[8:], x.Value)
}

// EmptyChunk returns a chunk without samples or Data. Its window has no bits.
func EmptyChunk(raw bool, size int) Chunk {
	return Chunk{Raw: raw, Size: size, Leading: 32, Trailing: 32}
}

// lastAt is the offset of Last in a block.
const lastAt = 32

// open decodes a block, which Data then aliases.
func (c *Chunk) open(b []byte) {
	h := b[:chunkHead]
	c.Size, c.Count, c.Bits = int(le.Uint32(h)), int(le.Uint32(h[4:])), int(le.Uint32(h[8:]))
	c.Raw, c.Leading, c.Trailing = h[12] != 0, h[13], h[14]
	c.First, c.Last, c.Delta, c.Data = getSample(h[16:]), getSample(h[lastAt:]), getInt(h[48:]), b[chunkHead:]
}

func (c *Chunk) putHead(b []byte) {
	h := b[:chunkHead]
	le.PutUint32(h, uint32(c.Size))
	le.PutUint32(h[4:], uint32(c.Count))
	le.PutUint32(h[8:], uint32(c.Bits))
	h[12], h[13], h[14], h[15] = flag(c.Raw), c.Leading, c.Trailing, 0
	putSample(h[16:], c.First)
	putSample(h[lastAt:], c.Last)
	putInt(h[48:], c.Delta)
}

// Used is the number of bytes of Data that hold samples.
func (c *Chunk) Used() int {
	if c.Raw {
		return c.Count * rawBytes
	}
	return (c.Bits + 7) / 8
}

// write appends the lowest n bits of v, and clears the rest of the last byte.
func (c *Chunk) write(v uint64, n int) {
	if n > 56 {
		c.writeShort(v, 32)
		v, n = v>>32, n-32
	}
	c.writeShort(v, n)
}

func (c *Chunk) writeShort(v uint64, n int) {
	b, taken := c.Data[c.Bits/8:], c.Bits%8
	le.PutUint64(b, uint64(b[0])&(1<<taken-1)|v&(1<<n-1)<<taken)
	c.Bits += n
}

// add appends a sample that is later than Last, and reports false if the chunk is full. Data must have slack.
func (c *Chunk) add(x Sample) bool {
	switch {
	case c.Raw && c.Used()+rawBytes > c.Size:
		return false
	case c.Raw:
		putSample(c.Data[c.Used():], x)
	case c.Count > 0 && !c.compress(x):
		return false
	}
	if c.Count == 0 {
		c.First = x
	}
	c.Last = x
	c.Count++
	return true
}

func (c *Chunk) compress(x Sample) bool {
	step := x.Time - c.Last.Time
	change, class := step-c.Delta, 0
	if change != 0 {
		for need := bits.Len64(uint64(change^change>>63)) + 1; stepWidths[class] < need; {
			class++
		}
	}
	prefix := min(class+1, len(stepWidths)-1)

	// The value is a header and the bits of a window, which is the current one unless a new one is shorter in all.
	xor := math.Float64bits(x.Value) ^ math.Float64bits(c.Last.Value)
	leading, trailing := int(c.Leading), int(c.Trailing)
	header, headerBits, width := 0, 1, 0
	if xor != 0 {
		above, below := min(bits.LeadingZeros64(xor), 31), bits.TrailingZeros64(xor)
		header, headerBits, width = 0b01, 2, 64-leading-trailing
		if tight := 64 - above - below; above < leading || below < trailing || tight+11 < width {
			leading, trailing = above, below
			header, headerBits, width = 0b11|above<<2|(tight-1)<<7, 13, tight
		}
	}
	if c.Bits+prefix+stepWidths[class]+headerBits+width > 8*c.Size {
		return false
	}
	c.writeShort(1<<class-1, prefix)
	c.write(uint64(change), stepWidths[class])
	c.writeShort(uint64(header), headerBits)
	c.write(xor>>trailing, width)
	c.Delta, c.Leading, c.Trailing = step, uint8(leading), uint8(trailing)
	return true
}

// decoder reads a chunk's samples in order. Past the end of the data it reads zeros.
type decoder struct {
	data            []byte
	raw             bool
	at              int // in bits; -1 before the first sample of a compressed chunk
	time, step      int64
	value           uint64
	width, trailing int // trailing is negative after an impossible window
}

func (c *Chunk) decoder() decoder {
	if c.Raw {
		return decoder{data: c.Data, raw: true}
	}
	return decoder{data: c.Data, at: -1, time: c.First.Time, value: math.Float64bits(c.First.Value), trailing: 32}
}

// peek returns at least 57 bits from the current position.
func (d *decoder) peek() uint64 {
	if i := d.at >> 3; i+8 <= len(d.data) {
		return le.Uint64(d.data[i:]) >> (d.at & 7)
	}
	return d.peekTail()
}

func (d *decoder) peekTail() uint64 {
	var b [8]byte
	copy(b[:], d.data[min(d.at>>3, len(d.data)):])
	return le.Uint64(b[:]) >> (d.at & 7)
}

func (d *decoder) read(n int) uint64 {
	v := d.peek()
	if n > 56 {
		d.at += 32
		v = v&(1<<32-1) | d.peek()<<32
		d.at -= 32
	}
	d.at += n
	return v & (1<<uint(n) - 1)
}

func (d *decoder) next() Sample {
	if d.raw {
		d.at += 8 * rawBytes
		return getSample(d.data[d.at/8-rawBytes:])
	}
	if d.at < 0 {
		d.at = 0
		return Sample{d.time, math.Float64frombits(d.value)}
	}
	w := d.peek()
	if w&1 == 0 {
		d.at, w = d.at+1, w>>1
	} else {
		class := min(bits.TrailingZeros64(^w), len(stepWidths)-1)
		d.at += min(class+1, len(stepWidths)-1)
		unused := uint(64-stepWidths[class]) & 63
		d.step += int64(d.read(stepWidths[class])<<unused) >> unused
		w = d.peek()
	}
	d.time += d.step
	switch w & 0b11 {
	case 0b11:
		d.width = int(w>>7&63) + 1
		d.at, d.trailing = d.at+11, 64-d.width-int(w>>2&31)
		fallthrough
	case 0b01:
		d.at += 2
		d.value ^= d.read(d.width) << (uint(d.trailing) & 63)
	default:
		d.at++
	}
	return Sample{d.time, math.Float64frombits(d.value)}
}

// run is next for as many samples as fit into out, with the state in registers, and returns how many it has decoded. It
// leaves the rare cases to next: the first sample, a 64-bit change of the step, and the last bytes of the data.
func (d *decoder) run(out []Sample) int {
	if d.raw || d.at < 0 {
		return 0
	}
	const window = 16 // bytes that cover a sample's 38 + 13 + 64 bits at any offset
	data, at, value, width, n := d.data, uint(d.at), d.value, uint(d.width), 0
	for ; n < len(out) && int(at>>3)+window <= len(data); n++ {
		b, used := (*[window]byte)(data[at>>3:]), at&7
		w := le.Uint64(b[:]) >> used
		if w&1 == 0 {
			used, w = used+1, w>>1
		} else {
			class := uint(bits.TrailingZeros64(^w))
			if class >= uint(len(stepWidths)-1) {
				break
			}
			size := uint(stepWidths[class])
			w >>= class + 1
			d.step += int64(w<<(-size&63)) >> (-size & 63)
			used, w = used+class+1+size, w>>(size&63)
		}
		if w&1 == 0 {
			used++
		} else {
			if used += 2; w&2 != 0 {
				width, used = uint(w>>7&63)+1, used+11
				d.trailing = 64 - int(width) - int(w>>2&31)
			}
			i := used >> 3 & 7
			xor := le.Uint64(b[i:])>>(used&7) | uint64(b[i+8])<<1<<(63-used&7)
			value ^= xor & (1<<width - 1) << (uint(d.trailing) & 63)
			used += width
		}
		at = at&^7 + used
		d.time += d.step
		out[n] = Sample{d.time, math.Float64frombits(value)}
	}
	d.at, d.value, d.width = int(at), value, int(width)
	return n
}

// samples appends the samples from one time to another, both included.
func (c *Chunk) samples(out []Sample, from, to int64) []Sample {
	const batch = 64 // bounds the samples that are decoded but not needed
	d := c.decoder()
	for left := c.Count; left > 0; {
		out = slices.Grow(out, batch)
		list := out[len(out):][:min(left, batch)]
		for n := d.run(list); n < len(list); n += 1 + d.run(list[n+1:]) {
			list[n] = d.next()
		}
		if left -= len(list); list[len(list)-1].Time > to {
			list, left = list[:firstFrom(list, to+1)], 0
		}
		if len(list) > 0 && list[0].Time < from {
			list = list[:copy(list, list[firstFrom(list, from):])]
		}
		out = out[:len(out)+len(list)]
	}
	return out
}

// firstFrom returns the position of the first sample that is not earlier than t.
func firstFrom(list []Sample, t int64) int {
	return sort.Search(len(list), func(i int) bool { return list[i].Time >= t })
}

// Encode returns a chunk in Go memory with the samples, which are in order. Its capacity is size, or more if they need it.
func Encode(raw bool, size int, samples []Sample) Chunk {
	c := EmptyChunk(raw, math.MaxInt32)
	for _, x := range samples {
		if need := c.Used() + slack; len(c.Data) < need {
			c.Data = slices.Grow(c.Data, need)
			c.Data = c.Data[:cap(c.Data)]
		}
		c.add(x)
	}
	c.Size = max(size, (c.Used()+7)&^7)
	return c
}

// Import validates an untrusted chunk of which Raw, Size, Count, Data and, if it is compressed, Bits and First are set.
// It derives the other fields.
func (c *Chunk) Import() bool {
	if c.Size > MaxChunkBytes || c.Count > 4*MaxChunkBytes || c.Used() > min(c.Size, len(c.Data)) || !c.Raw && c.Count > c.Bits/2+1 {
		return false
	}
	c.Size = (c.Size + 7) &^ 7 // Redis reads and writes whole words
	d, last := c.decoder(), Sample{Time: -1}
	for i := range c.Count {
		x := d.next()
		if x.Time <= last.Time || d.trailing < 0 {
			return false
		}
		if last = x; i == 0 {
			c.First = x
		}
	}
	c.Last, c.Delta, c.Leading, c.Trailing = last, d.step, uint8(64-d.width-d.trailing), uint8(d.trailing)
	return c.Raw || c.Count == 0 || d.at == c.Bits
}
