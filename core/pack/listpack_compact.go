// Listpack: the compact form, whose elements have no back length.

package pack

// A compact listpack saves at least one byte per element, which is 7 to 9 % of a small hash, set or sorted set. It has the
// header and the element encodings of a standard one, and compactBit set in its total length.
//
// Reading and Splice, with the methods built on it, accept both forms and keep the form. Prev and Last iterate from the
// start of a compact listpack. Runs may only be exchanged between listpacks of the same form. Merge and the methods in
// listpack_front.go are for the standard form only.
//
// The compact form exists only in the store and its memory file: Valid rejects it, and AppendStandard converts it for
// anything that another program reads.
const (
	compactByte = 3    // the most significant byte of the total length
	compactBit  = 0x80 // free, since no listpack reaches 2 GB
)

// NewCompact is NewListpack for the compact form.
func NewCompact(block []byte) Listpack {
	lp := NewListpack(block)
	lp[compactByte] |= compactBit
	return lp
}

// Compact reports whether lp has the compact form.
func (lp Listpack) Compact() bool { return lp[compactByte]&compactBit != 0 }

// omitted is the number of bytes by which a short element is smaller than in the standard form: 1 or 0.
func (lp Listpack) omitted() int { return int(lp[compactByte] >> 7) }

// Size returns the number of bytes that the elements take in a listpack of lp's form.
func (lp Listpack) Size(elems ...Elem) int {
	if lp.Compact() {
		return CompactSize(elems...)
	}
	return Size(elems...)
}

// CompactSize returns the number of bytes that the elements take in a compact listpack.
func CompactSize(elems ...Elem) int {
	total := 0
	for _, e := range elems {
		total += e.size()
	}
	return total
}

// AppendCompact appends the compact form of a standard listpack to dst, which must not alias it.
func (lp Listpack) AppendCompact(dst []byte) []byte {
	start := len(dst)
	dst = grow(dst, len(lp))
	out := Listpack(dst[start:])
	at := copy(out, lp[:headerSize])
	for p, end := headerSize, lp.End(); p < end; {
		n := sizeWithin(lp[p:])
		at += copy(out[at:], lp[p:p+n])
		p += n + backLen(n)
	}
	out[at] = endOfPack
	out = out[:at+1]
	out.setTotal()
	out[compactByte] |= compactBit
	return dst[:start+len(out)]
}

// AppendStandard appends the standard form of a compact listpack to dst, which must not alias it.
func (lp Listpack) AppendStandard(dst []byte) []byte {
	start := len(dst)
	// One byte of back length per element; each further byte needs at least 128 bytes of element.
	dst = grow(dst, len(lp)+lp.Len()+len(lp)/128)
	out := Listpack(dst[start:])
	at := copy(out, lp[:headerSize])
	for p, end := headerSize, lp.End(); p < end; {
		n := sizeWithin(lp[p:])
		at += copy(out[at:], lp[p:p+n])
		at += putBackLen(out[at:], n)
		p += n
	}
	out[at] = endOfPack
	out = out[:at+1]
	out.setTotal()
	return dst[:start+len(out)]
}

// prevCompact is Prev for the compact form; there must be an element before p.
func (lp Listpack) prevCompact(p int) int {
	at := headerSize
	for next := lp.Next(at); next < p; next = lp.Next(at) {
		at = next
	}
	return at
}

// putCompact writes elements without back lengths from the start of b on.
func putCompact(b []byte, elems []Elem) {
	for _, e := range elems {
		n := e.size()
		if e.Text != nil {
			e.putText(b, n)
		} else {
			e.putNum(b, n)
		}
		b = b[n:]
	}
}
