// Format: printing values as JSON text.

package jsondoc

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core/arena"
)

// AppendText appends v as JSON text without whitespace.
func AppendText(dst []byte, v Value) []byte {
	if isRef(v.b) {
		return appendOwnedText(dst, v.heap.Arena(), v.b)
	}
	return appendPackedText(dst, v.b)
}

func appendPackedText(dst, b []byte) []byte {
	switch tag := b[0]; {
	case tag <= maxShort || tag == tagString:
		return append(append(append(dst, '"'), content(b)...), '"')
	case tag < tagInt:
		return strconv.AppendInt(dst, int64(tag-tagSmall), 10)
	case tag < tagDecimal:
		return strconv.AppendInt(dst, signed(b), 10)
	case tag < tagNull:
		return appendDecimalText(dst, b)
	}
	switch b[0] {
	case tagNull:
		return append(dst, "null"...)
	case tagFalse:
		return append(dst, "false"...)
	case tagTrue:
		return append(dst, "true"...)
	case tagUint:
		return strconv.AppendUint(dst, le.Uint64(b[1:]), 10)
	case tagDouble:
		return AppendFloat(dst, Value{b: b}.Float())
	case tagEscaped:
		return AppendQuoted(dst, content(b))
	case tagArray:
		return closeText(appendEntriesText(append(dst, '['), nil, b[headerBytes:], false), ']')
	}
	return closeText(appendEntriesText(append(dst, '{'), nil, b[headerBytes:], true), '}')
}

func appendOwnedText(dst []byte, a *arena.Arena, ref []byte) []byte {
	if ref[0] == tagBlob {
		return appendPackedText(dst, blobAt(a, refOf(ref)))
	}
	dir, object := directoryAt(a, refOf(ref)), ref[0] == tagPagedObject
	opening, closing := brackets(object)
	dst = append(dst, opening)
	for i := range dir.get(dirPages) {
		dst = appendEntriesText(dst, a, dir.page(a, i), object)
	}
	return closeText(dst, closing)
}

// appendEntriesText prints entries, each followed by a comma.
func appendEntriesText(dst []byte, a *arena.Arena, b []byte, object bool) []byte {
	for len(b) > 0 {
		n := sizeOf(b)
		if object {
			if b[0] <= maxShort {
				dst = append(append(append(dst, '"'), b[1:n]...), '"', ':')
			} else {
				dst = append(appendPackedText(dst, b[:n]), ':')
			}
			b = b[n:]
			n = sizeOf(b)
		}
		if isRef(b) {
			dst = appendOwnedText(dst, a, b)
		} else {
			dst = appendPackedText(dst, b[:n])
		}
		dst, b = append(dst, ','), b[n:]
	}
	return dst
}

// closeText ends a container, in place of the last entry's comma if there is one.
func closeText(dst []byte, closing byte) []byte {
	if last := len(dst) - 1; dst[last] == ',' {
		dst = dst[:last]
	}
	return append(dst, closing)
}

func brackets(object bool) (opening, closing byte) {
	if object {
		return '{', '}'
	}
	return '[', ']'
}

func mustEscape(c byte) bool { return c < ' ' || c == '"' || c == '\\' }

func needsEscaping(s []byte) bool {
	for i := plainPrefix(s); i < len(s); i += 1 + plainPrefix(s[i+1:]) {
		if mustEscape(s[i]) {
			return true
		}
	}
	return false
}

var shortEscapes = [...]byte{'\b': 'b', '\t': 't', '\n': 'n', '\f': 'f', '\r': 'r', '"': '"', '\\': '\\'}

// AppendQuoted appends s as a JSON string.
func AppendQuoted(dst, s []byte) []byte {
	const hex = "0123456789abcdef"
	dst = append(dst, '"')
	start := 0
	for i, c := range s {
		if !mustEscape(c) {
			continue
		}
		dst, start = append(dst, s[start:i]...), i+1
		if short := shortEscapes[c]; short != 0 {
			dst = append(dst, '\\', short)
		} else {
			dst = append(dst, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		}
	}
	return append(append(dst, s[start:]...), '"')
}

// Printer builds JSON text from values, and from containers that the caller opens around them.
type Printer struct {
	Out                    []byte
	Indent, Newline, Space []byte // per level of nesting, before each entry, and after each colon

	// Limit bounds the output, which repeated values and long indentation could inflate. Once Out is longer, the next
	// entry sets Truncated and printing stops. A single value without whitespace is always printed in full.
	Limit     int
	Truncated bool

	level int
	empty bool // the innermost open container has no entry yet
}

// Open starts an Array or Object.
func (p *Printer) Open(k Kind) {
	opening, _ := brackets(k == Object)
	p.Out, p.level, p.empty = append(p.Out, opening), p.level+1, true
}

// Close ends the innermost open container, which is of kind k.
func (p *Printer) Close(k Kind) {
	p.level--
	if !p.empty {
		p.breakLine()
	}
	_, closing := brackets(k == Object)
	p.Out, p.empty = append(p.Out, closing), false
}

// Element starts the next element of an array.
func (p *Printer) Element() {
	if !p.empty {
		p.Out = append(p.Out, ',')
	}
	p.empty = false
	p.breakLine()
}

// Member starts the next member of an object.
func (p *Printer) Member(name []byte) {
	p.Element()
	if !p.Truncated {
		p.Out = append(append(AppendQuoted(p.Out, name), ':'), p.Space...)
	}
}

func (p *Printer) breakLine() {
	if p.Truncated = p.Truncated || len(p.Out)+p.level*len(p.Indent) > p.Limit; p.Truncated {
		return
	}
	p.Out = append(p.Out, p.Newline...)
	if len(p.Indent) > 0 {
		for range p.level {
			p.Out = append(p.Out, p.Indent...)
		}
	}
}

// Value prints a value.
func (p *Printer) Value(v Value) {
	if p.Truncated {
		return
	}
	if !v.IsContainer() || len(p.Indent)+len(p.Newline)+len(p.Space) == 0 {
		p.Out = AppendText(p.Out, v)
		return
	}
	p.Open(v.Kind())
	for it := v.Iter(); it.Next() && !p.Truncated; {
		if it.object {
			p.Member(it.Name())
		} else {
			p.Element()
		}
		p.Value(it.Value())
	}
	p.Close(v.Kind())
}
