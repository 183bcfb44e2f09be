// Postings: the documents of a term, in compressed blocks.

package index

import (
	"encoding/binary"
	"math"
	"slices"
)

// A block is a sequence of postings, each of which has the occurrences of the term in one document:
//
//	posting    = varint(ID - previous ID in the block << 2 | min(size, 3)), varint(size) if size >= 3, occurrence...
//	occurrence = varint(position - previous position << 1 | other field), the text field if it is another
//
// size is that of the occurrences, of which a tag has none. The previous ID, position and field start at 0.
type block struct {
	data   array[byte] // not empty
	last   DocID
	limits limits
}

const (
	blockBytes       = 256 // a seek decodes half a block on average; only a single posting can be longer
	blockHeaderBytes = 40  // in term.blocks, with the spare capacity
	longPosting      = 3
	maxHeader        = 2 * binary.MaxVarintLen64
)

// fullBlock is the length of a full block, for postings with some size of occurrences. Those of tags are denser.
func fullBlock(size int) int {
	if size == 0 {
		return blockBytes / 4
	}
	return blockBytes
}

// limits bound the scores of some postings. They are not lowered when one is removed.
type limits struct {
	impact    float32 // the highest frequency × document score / frequency of the document's most frequent term
	frequency uint16  // the highest; MaxUint16: any
	length    uint16  // of the shortest document
}

var noLimits = limits{length: math.MaxUint16}

func limitsOf(frequency float32, doc *document) limits {
	l := limits{frequency: uint16(min(frequency, math.MaxUint16)), length: uint16(min(doc.length, math.MaxUint16))}
	if doc.maxFrequency > 0 {
		impact := float64(frequency) * float64(doc.score) / float64(doc.maxFrequency)
		if l.impact = float32(impact); float64(l.impact) < impact {
			l.impact = math.Nextafter32(l.impact, math.MaxFloat32)
		}
	}
	return l
}

func (l *limits) include(other limits) {
	*l = limits{max(l.impact, other.impact), max(l.frequency, other.frequency), min(l.length, other.length)}
}

func appendHeader(b []byte, delta DocID, size int) []byte {
	if b = binary.AppendUvarint(b, uint64(delta)<<2|uint64(min(size, longPosting))); size >= longPosting {
		b = binary.AppendUvarint(b, uint64(size))
	}
	return b
}

// readHeader decodes the posting at an offset. Its occurrences are data[start:end].
func readHeader(data []byte, offset int) (delta DocID, start, end int) {
	header, start := readVarint(data, offset)
	size := header & 3
	if size == longPosting {
		size, start = readVarint(data, start)
	}
	return DocID(header >> 2), start, start + int(size)
}

// readVarint trusts its input, and is small enough to be inlined.
func readVarint(data []byte, offset int) (n uint64, end int) {
	for shift := 0; ; shift += 7 {
		c := data[offset]
		offset++
		if n |= uint64(c&0x7f) << (shift & 63); c < 0x80 {
			return n, offset
		}
	}
}

// occurrence is where a term is in a document.
type occurrence struct {
	position int32
	textID   uint8
}

func (o occurrence) appendAfter(b []byte, previous occurrence) []byte {
	delta := uint64(o.position-previous.position) << 1
	if o.textID == previous.textID {
		return binary.AppendUvarint(b, delta)
	}
	return append(binary.AppendUvarint(b, delta|1), o.textID)
}

// occurrences are those of one posting.
type occurrences []byte

func (data occurrences) all(yield func(occurrence) bool) {
	var o occurrence
	for offset := 0; offset < len(data); {
		var n uint64
		if n, offset = readVarint(data, offset); n&1 != 0 {
			o.textID = data[offset]
			offset++
		}
		if o.position += int32(n >> 1); !yield(o) {
			return
		}
	}
}

// add appends the posting of the newest document, unless the term has it. It reports false if the arena is full.
func (t *term) add(a *account, id DocID, data occurrences, l limits) bool {
	var scratch [maxHeader]byte
	if n := len(t.blocks); n > 0 {
		b := &t.blocks[n-1]
		if b.last == id {
			return true
		}
		if header := appendHeader(scratch[:0], id-b.last, len(data)); int(b.data.len)+len(header)+len(data) <= fullBlock(len(data)) {
			if !b.extend(a, header, data, id, l) {
				return false
			}
			t.documents++
			return true
		}
	}
	b := block{limits: noLimits}
	if !b.extend(a, appendHeader(scratch[:0], id, len(data)), data, id, l) {
		return false
	}
	t.blocks = append(t.blocks, b)
	t.documents++
	a.onHeap += blockHeaderBytes
	return true
}

// extend appends a header, and the bytes that follow it up to the end of the posting of last.
func (b *block) extend(a *account, header, rest []byte, last DocID, l limits) bool {
	if !b.data.grow(a, len(header)+len(rest), fullBlock(len(rest))) {
		return false
	}
	b.data.len += uint32(len(header) + len(rest))
	tail := b.data.items(a)[int(b.data.len)-len(header)-len(rest):]
	copy(tail[copy(tail, header):], rest)
	b.last = last
	b.limits.include(l)
	return true
}

// findBlock returns the first block from start on that ends at id or later, or len(blocks).
func (t *term) findBlock(start int, id DocID) int {
	low, high := start, len(t.blocks)
	if low < high && t.blocks[low].last >= id {
		return low
	}
	for low < high {
		if middle := (low + high) / 2; t.blocks[middle].last < id {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// remove deletes the posting of a document if the term has it, and returns the size of its occurrences.
func (t *term) remove(a *account, id DocID) (size int, found bool) {
	i := t.findBlock(0, id)
	if i == len(t.blocks) {
		return 0, false
	}
	b := &t.blocks[i]
	data, previous, offset := b.data.items(a), DocID(0), 0
	delta, start, end := readHeader(data, 0)
	for previous+delta < id {
		previous, offset = previous+delta, end
		delta, start, end = readHeader(data, offset)
	}
	if previous+delta != id {
		return 0, false
	}
	t.documents--
	switch {
	case end < len(data): // the next posting gets a header that is no longer than the two were
		var scratch [maxHeader]byte
		next, nextStart, nextEnd := readHeader(data, end)
		b.data.replace(a, offset, nextStart, appendHeader(scratch[:0], delta+next, nextEnd-nextStart)...)
	case offset > 0:
		b.data.len, b.last = uint32(offset), previous
	default:
		t.dropBlock(a, i)
		return end - start, true
	}
	if i == 0 || !t.merge(a, i, fullBlock(end-start)/2) {
		b.data.trim(a)
	}
	return end - start, true
}

// merge appends a block to the one before it if both fit in a limit, and reports whether it did.
func (t *term) merge(a *account, i, limit int) bool {
	before, b := &t.blocks[i-1], &t.blocks[i]
	if int(before.data.len+b.data.len) > limit {
		return false
	}
	var scratch [maxHeader]byte
	data := b.data.items(a)
	first, start, end := readHeader(data, 0)
	if !before.extend(a, appendHeader(scratch[:0], first-before.last, end-start), data[start:], b.last, b.limits) {
		return false
	}
	t.dropBlock(a, i)
	return true
}

func (t *term) dropBlock(a *account, i int) {
	t.blocks[i].data.free(a)
	if i == 0 { // where a cache removes most
		t.blocks = t.blocks[1:]
	} else {
		t.blocks = slices.Delete(t.blocks, i, i+1)
	}
	a.onHeap -= blockHeaderBytes
}
