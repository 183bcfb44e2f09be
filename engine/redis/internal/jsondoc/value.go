// Value: the binary encoding of JSON values, and read access to it.

package jsondoc

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/cachesrv/cachesrv/core/arena"
)

// The first byte of a value is its tag. All numbers are little endian. An object's entry is a string followed by a
// value. This layout is part of the memory file's format.
const (
	maxShort   = 0x7f // tags up to here: a string of that length that needs no escaping
	tagSmall   = 0x80 // plus an integer from 0 to maxSmall
	maxSmall   = 0x3f
	tagInt     = 0xc0 // plus n, from 1 to 8: a signed integer of n bytes
	tagDecimal = 0xd0 // plus n, from 1 to 7: a signed integer m<<4|s of n bytes, for the double nearest to m/10^s

	tagNull   = 0xe0
	tagFalse  = 0xe1
	tagTrue   = 0xe2
	tagUint   = 0xe3 // 8 bytes, above math.MaxInt64
	tagDouble = 0xe4 // 8 bytes

	// These are followed by a 32-bit length and that many bytes.
	tagString  = 0xe5 // needs no escaping
	tagEscaped = 0xe6 // needs escaping when printed; stored unescaped
	tagArray   = 0xe7
	tagObject  = 0xe8

	// These are followed by an arena reference.
	tagBlob        = 0xe9 // to a block that holds one packed string
	tagPagedArray  = 0xea // to a directory
	tagPagedObject = 0xeb

	headerBytes = 5
	refBytes    = 9
)

// MaxDepth is how deeply containers may be nested.
const MaxDepth = 128

// Kind is the JSON type of a value. A number is an Integer if it has neither fraction nor exponent and fits 64 bits.
type Kind uint8

// The kinds.
const (
	Null Kind = iota
	Bool
	Integer
	Float
	String
	Array
	Object
)

// fixedSizes has the encoded size for each tag, or 0 if a length follows the tag.
var fixedSizes, kinds = describeTags()

func describeTags() (size [256]uint8, kind [256]Kind) {
	set := func(tag, n int, k Kind) { size[tag], kind[tag] = uint8(n), k }
	for n := range maxShort + 1 {
		set(n, 1+n, String)
	}
	for n := range maxSmall + 1 {
		set(tagSmall+n, 1, Integer)
	}
	for n := 1; n <= 8; n++ {
		set(tagInt+n, 1+n, Integer)
		set(tagDecimal+n, 1+n, Float)
	}
	set(tagNull, 1, Null)
	set(tagFalse, 1, Bool)
	set(tagTrue, 1, Bool)
	set(tagUint, 9, Integer)
	set(tagDouble, 9, Float)
	set(tagString, 0, String)
	set(tagEscaped, 0, String)
	set(tagArray, 0, Array)
	set(tagObject, 0, Object)
	set(tagBlob, refBytes, String)
	set(tagPagedArray, refBytes, Array)
	set(tagPagedObject, refBytes, Object)
	return size, kind
}

var le = binary.LittleEndian

// sizeOf returns the encoded size of the value that b starts with.
func sizeOf(b []byte) int {
	if n := fixedSizes[b[0]]; n != 0 {
		return int(n)
	}
	return headerBytes + int(le.Uint32(b[1:]))
}

// splitEntry splits the first entry off a container's bytes. The name is encoded, and empty for elements.
func splitEntry(b []byte, object bool) (name, value, rest []byte) {
	if object {
		n := sizeOf(b)
		name, b = b[:n], b[n:]
	}
	n := sizeOf(b)
	return name, b[:n], b[n:]
}

// skipEntries returns what follows the first n entries.
func skipEntries(b []byte, n int, object bool) []byte {
	if object {
		n *= 2
	}
	for ; n > 0; n-- {
		b = b[sizeOf(b):]
	}
	return b
}

// content returns the bytes of an encoded string.
func content(b []byte) []byte {
	if b[0] <= maxShort {
		return b[1:len(b):len(b)]
	}
	return b[headerBytes:len(b):len(b)]
}

func isRef(b []byte) bool          { return b[0] >= tagBlob }
func refOf(b []byte) arena.Ref     { return arena.Ref(le.Uint64(b[1:])) }
func setRef(b []byte, r arena.Ref) { le.PutUint64(b[1:], uint64(r)) }

func blobAt(a *arena.Arena, r arena.Ref) []byte { return a.Bytes(r, sizeOf(a.Bytes(r, headerBytes))) }

// beginContainer appends a header whose length endContainer fills in.
func beginContainer(dst []byte, tag byte) []byte { return append(dst, tag, 0, 0, 0, 0) }

// endContainer completes the container that fills b.
func endContainer(b []byte) { le.PutUint32(b[1:], uint32(len(b)-headerBytes)) }

// appendString encodes the concatenation of two strings.
func appendString(dst, s, suffix []byte) []byte {
	n := len(s) + len(suffix)
	switch {
	case needsEscaping(s) || needsEscaping(suffix):
		dst = le.AppendUint32(append(dst, tagEscaped), uint32(n))
	case n > maxShort:
		dst = le.AppendUint32(append(dst, tagString), uint32(n))
	default:
		dst = append(dst, byte(n))
	}
	return append(append(dst, s...), suffix...)
}

// Value is a JSON value, either packed or part of a Doc. The zero Value means "not found".
type Value struct {
	b    []byte // exactly the encoded value
	heap Heap   // resolves references; nil if the value comes from a Parser or a constructor
}

// NewString encodes a string into buf, which may be nil.
func NewString(buf, s []byte) Value { return Value{b: appendString(buf[:0], s, nil)} }

// NewBool encodes a boolean into buf, which may be nil.
func NewBool(buf []byte, v bool) Value {
	if v {
		return Value{b: append(buf[:0], tagTrue)}
	}
	return Value{b: append(buf[:0], tagFalse)}
}

// NewEmpty encodes an empty Array or Object into buf, which may be nil.
func NewEmpty(buf []byte, k Kind) Value {
	if k == Array {
		return Value{b: beginContainer(buf[:0], tagArray)}
	}
	return Value{b: beginContainer(buf[:0], tagObject)}
}

// Ok reports whether there is a value. The other methods require one.
func (v Value) Ok() bool { return v.b != nil }

// Kind returns the value's type.
func (v Value) Kind() Kind { return kinds[v.b[0]] }

// IsNumber reports whether the value is an Integer or a Float.
func (v Value) IsNumber() bool { return v.Kind() == Integer || v.Kind() == Float }

// IsContainer reports whether the value is an Array or an Object.
func (v Value) IsContainer() bool { return v.Kind() >= Array }

// Bool reports whether the value is true.
func (v Value) Bool() bool { return v.b[0] == tagTrue }

// Str returns the unescaped bytes of a String. They must not be modified.
func (v Value) Str() []byte {
	if v.b[0] == tagBlob {
		return content(blobAt(v.heap.Arena(), refOf(v.b)))
	}
	return content(v.b)
}

func (v Value) directory() directory { return directoryAt(v.heap.Arena(), refOf(v.b)) }

// Len returns the number of entries of a container.
func (v Value) Len() (n int) {
	if isRef(v.b) {
		return v.directory().count()
	}
	for b := v.b[headerBytes:]; len(b) > 0; b = b[sizeOf(b):] {
		n++
	}
	if v.b[0] == tagObject {
		return n / 2
	}
	return n
}

// Index returns an element of an Array, or the zero Value if i is out of range.
func (v Value) Index(i int) Value {
	if i < 0 {
		return Value{}
	}
	if isRef(v.b) {
		dir := v.directory()
		if i >= dir.count() {
			return Value{}
		}
		_, element := dir.entry(v.heap.Arena(), i, false)
		return Value{element, v.heap}
	}
	for b := v.b[headerBytes:]; len(b) > 0; i-- {
		n := sizeOf(b)
		if i == 0 {
			return Value{b[:n], v.heap}
		}
		b = b[n:]
	}
	return Value{}
}

// Member returns a member of an Object and its position, or the zero Value.
func (v Value) Member(name []byte) (member Value, pos int) {
	if !isRef(v.b) {
		for b := v.b[headerBytes:]; len(b) > 0; pos++ {
			n := sizeOf(b)
			end := n + sizeOf(b[n:])
			if bytes.Equal(content(b[:n]), name) {
				return Value{b[n:end], v.heap}, pos
			}
			b = b[end:]
		}
		return Value{}, 0
	}
	if dir := v.directory(); dir.indexRef() != 0 {
		return dir.lookup(v.heap, name)
	}
	for it := v.Iter(); it.Next(); {
		if bytes.Equal(it.Name(), name) {
			return it.Value(), it.Pos()
		}
	}
	return Value{}, 0
}

// Entry returns the entry of a container at a position, which must be in range. Elements have no name.
func (v Value) Entry(pos int) (name []byte, entry Value) {
	object := v.Kind() == Object
	entry.heap = v.heap
	if isRef(v.b) {
		name, entry.b = v.directory().entry(v.heap.Arena(), pos, object)
	} else {
		name, entry.b, _ = splitEntry(skipEntries(v.b[headerBytes:], pos, object), object)
	}
	if object {
		name = content(name)
	}
	return name, entry
}

// Depth returns how many levels of containers the value has; a scalar has none.
func (v Value) Depth() (depth int) {
	if !v.IsContainer() {
		return 0
	}
	for it := v.Iter(); it.Next(); {
		depth = max(depth, it.Value().Depth())
	}
	return depth + 1
}

// Count returns the number of values in v, including v itself.
func (v Value) Count() int {
	n := 1
	if v.IsContainer() {
		for it := v.Iter(); it.Next(); {
			n += it.Value().Count()
		}
	}
	return n
}

// Bytes returns the memory that the value takes, including the blocks that it owns.
func (v Value) Bytes() int64 {
	if !isRef(v.b) {
		return int64(len(v.b))
	}
	return refBytes + ownedBytes(v.heap.Arena(), v.b)
}

// Equal reports whether two values are deeply equal. The order of members does not matter. If strict is set, an
// Integer differs from every Float.
func Equal(a, b Value, strict bool) bool {
	if a.Kind() != b.Kind() {
		return !strict && a.IsNumber() && b.IsNumber() && CompareNumbers(a, b) == 0
	}
	switch a.Kind() {
	case Null, Bool:
		return a.b[0] == b.b[0]
	case Integer, Float:
		return CompareNumbers(a, b) == 0
	case String:
		return bytes.Equal(a.Str(), b.Str())
	}
	if a.Len() != b.Len() {
		return false
	}
	for i, j := a.Iter(), b.Iter(); i.Next() && j.Next(); {
		other := j.Value()
		if i.object && !bytes.Equal(i.Name(), j.Name()) {
			other, _ = b.Member(i.Name())
		}
		if !other.Ok() || !Equal(i.Value(), other, strict) {
			return false
		}
	}
	return true
}

// maxEncoded keeps every length within its 32 bits, and within an int.
const maxEncoded = math.MaxInt32
