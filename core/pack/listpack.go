// Listpack: reading. Positions are byte offsets; elements are walked from First to End or from Last backwards.

package pack

import "encoding/binary"

// Layout: 4 bytes of total length, 2 of count, the elements, endOfPack. An element is its encoding and, so that packs can
// be walked backwards, the length of that encoding.
const (
	headerSize   = 6
	emptySize    = headerSize + 1
	unknownCount = 0xFFFF // the count field when there are as many elements or more: Len counts
)

// EmptyListpack is the length of a listpack without elements, MaxListpack the longest that may be built, as in Redis.
const (
	EmptyListpack = emptySize
	MaxListpack   = 1 << 30
)

// NotFound is the position of what is not there.
const NotFound = -1

// Listpack is a whole listpack; the slice's length is the pack's.
type Listpack []byte

// NewListpack writes an empty listpack at the start of block, which holds EmptyListpack bytes at least, and returns it.
func NewListpack(block []byte) Listpack {
	lp := Listpack(block[:emptySize])
	lp.setTotal()
	lp.setCount(0)
	lp[headerSize] = endOfPack
	return lp
}

// OpenListpack is the listpack at the start of a longer block, whose capacity it keeps.
func OpenListpack(block []byte) Listpack {
	return Listpack(block[:binary.LittleEndian.Uint32(block)&^(compactBit<<24)])
}

// First is the position of the first element, End if there is none.
func (lp Listpack) First() int { return headerSize }

// End is the position behind the last element.
func (lp Listpack) End() int { return len(lp) - 1 }

// Last is the position of the last element, NotFound if there is none.
func (lp Listpack) Last() int { return lp.Prev(lp.End()) }

// Next is the position behind the element at p: the next one or End.
func (lp Listpack) Next(p int) int {
	if n := steps[lp[p]]; n != 0 {
		return p - lp.omitted() + int(n)
	}
	return p + lp.longStep(p)
}

// Prev is the position of the element before p, NotFound if there is none. p may be End.
func (lp Listpack) Prev(p int) int {
	if p <= headerSize {
		return NotFound
	}
	if lp.Compact() {
		return lp.prevCompact(p)
	}
	return p - backLenAt(lp, p-1)
}

// steps has the length of an element, back length included, by its first byte; 0 where that byte does not tell.
// A walk is a chain of loads, so this is about twice as fast as deciding by comparisons.
var steps = func() (t [256]uint8) {
	for c := range t {
		switch {
		case c < encStr6:
			t[c] = 2
		case c < encInt13:
			t[c] = uint8(c&0x3F + 2)
		case c < encStr12:
			t[c] = 3
		}
	}
	t[encInt16], t[encInt24], t[encInt32], t[encInt64] = 4, 5, 6, 10
	return t
}()

// longStep is the length of a text element with more than one byte of header.
func (lp Listpack) longStep(p int) int {
	var n int
	if c := lp[p]; c == encStr32 {
		n = 5 + int(binary.LittleEndian.Uint32(lp[p+1:]))
	} else {
		n = 2 + int(c&0x0F)<<8 + int(lp[p+1])
	}
	if lp.Compact() {
		return n
	}
	return n + backLen(n)
}

// Get is the element at p.
func (lp Listpack) Get(p int) Elem {
	c := lp[p]
	switch {
	case c < encStr6:
		return Elem{Num: int64(c)}
	case c < encInt13:
		n := int(c & 0x3F)
		return Elem{Text: lp[p+1 : p+1+n : p+1+n]}
	}
	return lp.getLong(p, c)
}

func (lp Listpack) getLong(p int, c byte) Elem {
	switch {
	case c < encStr12:
		return Elem{Num: int64(int16(uint16(c)<<11|uint16(lp[p+1])<<3) >> 3)}
	case c < encStr32:
		n := int(c&0x0F)<<8 + int(lp[p+1])
		return Elem{Text: lp[p+2 : p+2+n : p+2+n]}
	case c == encStr32:
		n := int(binary.LittleEndian.Uint32(lp[p+1:]))
		return Elem{Text: lp[p+5 : p+5+n : p+5+n]}
	case c == encInt16:
		return Elem{Num: int64(int16(binary.LittleEndian.Uint16(lp[p+1:])))}
	case c == encInt24:
		return Elem{Num: int64(int24(lp[p+1:]))}
	case c == encInt32:
		return Elem{Num: int64(int32(binary.LittleEndian.Uint32(lp[p+1:])))}
	case c == encInt64:
		return Elem{Num: int64(binary.LittleEndian.Uint64(lp[p+1:]))}
	}
	panic("pack: no element at this position of the listpack")
}

func int24(b []byte) int32 {
	return int32(uint32(b[0])<<8|uint32(b[1])<<16|uint32(b[2])<<24) >> 8
}

// Len is the number of elements. It is in the header unless there were 65,535 or more; then this counts.
func (lp Listpack) Len() int {
	if n := lp.count(); n != unknownCount {
		return n
	}
	return lp.between(headerSize, lp.End())
}

// between counts the elements in [p, end).
func (lp Listpack) between(p, end int) int {
	n := 0
	for ; p < end; p = lp.Next(p) {
		n++
	}
	return n
}

// Skip is the position n elements behind p, End if there are fewer.
func (lp Listpack) Skip(p, n int) int {
	for end := lp.End(); n > 0 && p < end; n-- {
		p = lp.Next(p)
	}
	return p
}

// Seek is the position of the element with this index, negative ones counted from the end (-1 is the last). It walks from
// the nearer end, or in a compact listpack from the start.
func (lp Listpack) Seek(index int) int {
	if lp.Compact() {
		if index < 0 {
			index += lp.Len()
		}
		if index < 0 {
			return NotFound
		}
	} else if n := lp.count(); n != unknownCount {
		switch {
		case index >= n || index < -n:
			return NotFound
		case index >= 0 && index > n/2:
			index -= n
		case index < 0 && -index > n/2:
			index += n
		}
	}
	if index < 0 {
		return lp.seekBack(index)
	}
	if p := lp.Skip(headerSize, index); p < lp.End() {
		return p
	}
	return NotFound
}

func (lp Listpack) seekBack(index int) int {
	p := lp.End()
	for ; index < 0 && p != NotFound; index++ {
		p = lp.Prev(p)
	}
	return p
}

// Find is the position of the first element that is text, looking at p and then at every element that follows skip others.
// A hash is searched by field with skip 1, from First. It goes over short texts by itself, and compares their last byte before it calls:
// with both, BenchmarkFind needs 415 ns for one of 128 fields, 690 without (best of 20 runs, side by side).
func (lp Listpack) Find(p int, text []byte, skip int) int {
	num, isNum := ParseInt(text)
	short := byte(encStr6 | len(text))
	if len(text) > 0x3F {
		short = encInt7 // no text starts with it
	}
	// Of names that are equally long most differ in their last byte: looking there first saves the call that compares.
	last := short
	if len(text) > 0 {
		last = text[len(text)-1]
	}
	omitted := lp.omitted()
	for end := lp.End(); p < end; {
		switch c := lp[p]; {
		case c < encInt13 && c >= encStr6:
			if c == short && lp[p+len(text)] == last && string(lp[p+1:p+1+len(text)]) == string(text) {
				return p
			}
			p += int(c) - (encStr6 - 2) - omitted // as steps has it, without the load
		case c >= encStr12 && c <= encStr32:
			if string(lp.Get(p).Text) == string(text) {
				return p
			}
			p = lp.Next(p)
		default:
			if isNum && lp.Get(p).Num == num {
				return p
			}
			p = lp.Next(p)
		}
		for n := skip; n > 0 && p < end; n-- {
			if c := lp[p]; c < encInt13 && c >= encStr6 {
				p += int(c) - (encStr6 - 2) - omitted
			} else {
				p = lp.Next(p)
			}
		}
	}
	return NotFound
}

func (lp Listpack) count() int { return int(binary.LittleEndian.Uint16(lp[4:])) }

func (lp Listpack) setTotal() { binary.LittleEndian.PutUint32(lp, uint32(len(lp))) }

// setCount writes the count, or that it is unknown when the field cannot hold it.
func (lp Listpack) setCount(n int) {
	binary.LittleEndian.PutUint16(lp[4:], uint16(min(n, unknownCount)))
}
