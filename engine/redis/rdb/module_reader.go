// Reader: reads the fields of a module value, an auxiliary record or an array.

package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// Tag is the type of a module value's field.
type Tag uint8

// The tags. Redis writes signed integers with TagUint too.
const (
	TagEnd    Tag = modEnd
	TagSigned Tag = modSigned
	TagUint   Tag = modNumber
	TagFloat  Tag = modFloat
	TagDouble Tag = modDouble
	TagText   Tag = modText
)

// Reader reads untrusted fields in order. The first error latches and every later read returns zero, so a loop over a
// count from the input must also stop when Err is not nil.
type Reader struct {
	Kind      Kind       // KindModule2 for module values and auxiliary records
	Module    ModuleType // zero for other kinds
	AfterKeys bool       // an auxiliary record that stands after the keys

	r       reader
	scratch *[]byte
}

// Fail latches an error, unless there is one already.
func (f *Reader) Fail(what string) { f.r.fail(what) }

// Err returns the first error.
func (f *Reader) Err() error {
	if f.r.ok() {
		return nil
	}
	return errors.New(f.r.what)
}

// Finish is Err for a caller that has read everything it expects: it is an error if fields remain.
func (f *Reader) Finish() error {
	if f.Left() > 0 && (f.Kind != KindModule2 || f.Peek() != TagEnd) {
		f.Fail("unexpected fields at the end of the value")
	}
	return f.Err()
}

// Left is the number of unread bytes. Every field takes at least one, which bounds counts.
func (f *Reader) Left() int { return f.r.left() }

// Peek returns the tag of the next field without consuming it, and TagEnd after an error.
func (f *Reader) Peek() Tag {
	r := f.r
	return Tag(r.length())
}

// take consumes a tag that must be want.
func (f *Reader) take(want Tag) {
	switch got := Tag(f.r.length()); {
	case got == want, got == TagSigned && want == TagUint:
	case got == TagEnd:
		f.Fail("too few fields")
	default:
		f.Fail(fmt.Sprintf("a field has type %d instead of %d", got, want))
	}
}

// Uint reads an unsigned integer field.
func (f *Reader) Uint() uint64 {
	f.take(TagUint)
	return f.r.length()
}

// Int reads a signed integer field.
func (f *Reader) Int() int64 { return int64(f.Uint()) }

// Float reads a 32-bit floating-point field.
func (f *Reader) Float() float32 {
	f.take(TagFloat)
	if b := f.r.raw(4); b != nil {
		return math.Float32frombits(binary.LittleEndian.Uint32(b))
	}
	return 0
}

// Double reads a 64-bit floating-point field.
func (f *Reader) Double() float64 {
	f.take(TagDouble)
	return f.r.double()
}

// Text reads a string field without decompressing it. It aliases the payload.
func (f *Reader) Text() Text {
	f.take(TagText)
	return f.r.text()
}

// Bytes reads a string field. It aliases the payload, or scratch space that the next Bytes or RawBytes overwrites.
func (f *Reader) Bytes() []byte { return f.Text().view(f.scratch) }

// RawLength reads an untagged length, as Writer.Length writes it.
func (f *Reader) RawLength() uint64 { return f.r.length() }

// RawInt reads an untagged integer of eight bytes, as Writer.Millis writes it.
func (f *Reader) RawInt() int64 { return f.r.millis() }

// RawDouble reads an untagged double, as Writer.Score writes it.
func (f *Reader) RawDouble() float64 { return f.r.double() }

// RawBytes reads an untagged string, as Writer.Text writes it. It aliases what Bytes does.
func (f *Reader) RawBytes() []byte { return f.r.text().view(f.scratch) }
