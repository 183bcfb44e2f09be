// Parser: JSON text (RFC 8259) to packed values.

package jsondoc

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"math/bits"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Errors of the parser and of edits.
var (
	ErrTooDeep  = fmt.Errorf("recursion limit exceeded: a document can be nested at most %d levels deep", MaxDepth)
	ErrTooLarge = errors.New("document is too large")
	ErrNoMemory = errors.New("out of memory")
)

// SyntaxError describes invalid JSON text. Lines and columns count from 1, columns in bytes.
type SyntaxError struct {
	Reason       string
	Line, Column int
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("%s at line %d column %d", e.Reason, e.Line, e.Column)
}

// Parser parses JSON text. It reuses its buffers, so a Value that it returns is valid until its next use.
type Parser struct {
	// Lenient accepts invalid UTF-8 and unpaired surrogates, which Valkey stores and replicates.
	Lenient bool

	// Round, if set, maps the numbers that an array starts with to Floats. It returns false if one is out of range.
	Round func(float64) (float64, bool)

	in      []byte
	out     []byte
	members []uint32 // offsets in out of the members of all open objects
	table   []uint32 // hash set for finding duplicate names
	err     error
}

// failed is the offset that the parsing methods return after setting Parser.err. Otherwise they return the offset of
// the first byte that they did not consume.
const failed = -1

// Parse parses one value.
func (p *Parser) Parse(text []byte) (Value, error) {
	p.out = p.out[:0]
	if err := p.document(text); err != nil {
		return Value{}, err
	}
	return Value{b: p.out}, nil
}

// ParseAll parses each text and returns the values as one array.
func (p *Parser) ParseAll(texts [][]byte) (Value, error) {
	p.out = beginContainer(p.out[:0], tagArray)
	for _, text := range texts {
		if err := p.document(text); err != nil {
			return Value{}, err
		}
	}
	endContainer(p.out)
	return Value{b: p.out}, nil
}

// Release resets the options and drops buffers that are too large to keep.
func (p *Parser) Release() {
	p.Lenient, p.Round = false, nil
	if cap(p.out) > keptBytes {
		*p = Parser{}
	}
}

func (p *Parser) document(text []byte) error {
	p.in, p.members, p.err = text, p.members[:0], nil
	p.out = slices.Grow(p.out, len(text)+refBytes)
	if i := p.value(0, 0); i != failed {
		if i = p.skipSpace(i); i < len(text) {
			p.fail(i, "trailing characters")
		} else if len(p.out) >= maxEncoded {
			p.err = ErrTooLarge
		}
	}
	p.in = nil
	return p.err
}

func (p *Parser) fail(i int, reason string) int {
	if i >= len(p.in) {
		i, reason = len(p.in), "unexpected end of input"
	}
	before := p.in[:i]
	p.err = &SyntaxError{reason, 1 + bytes.Count(before, []byte{'\n'}), i - bytes.LastIndexByte(before, '\n')}
	return failed
}

// at returns the byte at an offset, or 0 at the end of the input.
func (p *Parser) at(i int) byte {
	if uint(i) < uint(len(p.in)) {
		return p.in[i]
	}
	return 0
}

func (p *Parser) skipSpace(i int) int {
	const space = 1<<' ' | 1<<'\t' | 1<<'\n' | 1<<'\r'
	for uint(i) < uint(len(p.in)) && p.in[i] <= ' ' && uint64(space)>>p.in[i]&1 != 0 {
		i++
	}
	return i
}

func (p *Parser) value(i, depth int) int {
	i = p.skipSpace(i)
	switch c := p.at(i); {
	case c == '"':
		return p.str(i + 1)
	case isDigit(c) || c == '-':
		return p.number(i)
	case (c == '{' || c == '[') && depth == MaxDepth:
		p.err = ErrTooDeep
		return failed
	case c == '{':
		return p.object(i+1, depth+1)
	case c == '[':
		return p.array(i+1, depth+1)
	case c == 't':
		return p.word(i, "true", tagTrue)
	case c == 'f':
		return p.word(i, "false", tagFalse)
	}
	return p.word(i, "null", tagNull)
}

func (p *Parser) word(i int, word string, tag byte) int {
	end := i + len(word)
	if end > len(p.in) || string(p.in[i:end]) != word {
		return p.fail(i, "expected value")
	}
	p.out = append(p.out, tag)
	return end
}

func (p *Parser) array(i, depth int) int {
	start, round := len(p.out), p.Round != nil
	p.out = beginContainer(p.out, tagArray)
	if i = p.skipSpace(i); p.at(i) == ']' {
		return i + 1
	}
	for {
		element := len(p.out)
		if i = p.value(i, depth); i == failed {
			return failed
		}
		if round = round && (Value{b: p.out[element:]}).IsNumber(); round && !p.roundLast(element) {
			return p.fail(i-1, "value out of range")
		}
		switch i = p.skipSpace(i); p.at(i) {
		case ',':
			i++
		case ']':
			endContainer(p.out[start:])
			return i + 1
		default:
			return p.fail(i, "expected `,` or `]`")
		}
	}
}

// roundLast applies Round to the last number in the output. It goes through text to find the shortest encoding.
func (p *Parser) roundLast(offset int) bool {
	f, ok := p.Round(Value{b: p.out[offset:]}.Float())
	if ok {
		in := p.in
		p.in, p.out = AppendFloat(nil, f), p.out[:offset]
		p.number(0)
		p.in = in
	}
	return ok
}

func (p *Parser) object(i, depth int) int {
	start, first := len(p.out), len(p.members)
	p.out = beginContainer(p.out, tagObject)
	if i = p.skipSpace(i); p.at(i) == '}' {
		return i + 1
	}
	for {
		if p.at(i) != '"' {
			return p.fail(i, "key must be a string")
		}
		p.members = append(p.members, uint32(len(p.out)))
		if i = p.str(i + 1); i == failed {
			return failed
		}
		if i = p.skipSpace(i); p.at(i) != ':' {
			return p.fail(i, "expected `:`")
		}
		if i = p.value(i+1, depth); i == failed {
			return failed
		}
		switch i = p.skipSpace(i); p.at(i) {
		case ',':
			i = p.skipSpace(i + 1)
		case '}':
			if len(p.out) >= maxEncoded {
				p.err = ErrTooLarge
				return failed
			}
			if members := p.members[first:]; len(members) > 1 && p.hasDuplicates(members) {
				p.dropDuplicates(members)
			}
			p.members = p.members[:first]
			endContainer(p.out[start:])
			return i + 1
		default:
			return p.fail(i, "expected `,` or `}`")
		}
	}
}

// nameAt returns the encoded name of the member at an offset. Equal names have equal encodings.
func (p *Parser) nameAt(offset uint32) []byte {
	b := p.out[offset:]
	return b[:sizeOf(b)]
}

var duplicateSeed = maphash.MakeSeed()

func (p *Parser) hasDuplicates(members []uint32) bool {
	if len(members) <= 24 {
		var seen [4]uint64 // a Bloom filter that avoids most comparisons
		for i, m := range members {
			name := p.nameAt(m)
			h := name[0]*37 + name[len(name)/2]*11 + name[len(name)-1]
			if seen[h>>6]>>(h&63)&1 != 0 {
				for _, earlier := range members[:i] {
					if bytes.Equal(p.nameAt(earlier), name) {
						return true
					}
				}
			}
			seen[h>>6] |= 1 << (h & 63)
		}
		return false
	}
	n := 2 << bits.Len(uint(len(members)))
	p.table = slices.Grow(p.table[:0], n)[:n]
	clear(p.table) // no member is at offset 0
	for _, m := range members {
		name := p.nameAt(m)
		i := int(maphash.Bytes(duplicateSeed, name) & uint64(n-1))
		for ; p.table[i] != 0; i = (i + 1) & (n - 1) {
			if bytes.Equal(p.nameAt(p.table[i]), name) {
				return true
			}
		}
		p.table[i] = m
	}
	return false
}

// dropDuplicates rewrites the object at the end of the output. A name keeps its first position and its last value.
func (p *Parser) dropDuplicates(members []uint32) {
	last := make(map[string]uint32, len(members))
	for _, m := range members {
		last[string(p.nameAt(m))] = m
	}
	var entries []byte
	for _, m := range members {
		if winner, ok := last[string(p.nameAt(m))]; ok {
			name, value, _ := splitEntry(p.out[winner:], true)
			entries = append(append(entries, name...), value...)
			delete(last, string(name))
		}
	}
	p.out = append(p.out[:members[0]], entries...)
}

// plainPrefix returns how many leading bytes of s are ASCII characters that need no escaping.
func plainPrefix(s []byte) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	i := 0
	for ; i+8 <= len(s); i += 8 {
		w := le.Uint64(s[i:])
		// A subtraction sets the high bit of the first byte that is too small; borrows only affect later bytes.
		if stop := (w | (w - ones*' ') | (w ^ ones*'"' - ones) | (w ^ ones*'\\' - ones)) & highs; stop != 0 {
			return i + bits.TrailingZeros64(stop)/8
		}
	}
	for i < len(s) && s[i] < utf8.RuneSelf && !mustEscape(s[i]) {
		i++
	}
	return i
}

// str parses a string from the byte after its opening quote.
func (p *Parser) str(i int) int {
	if n := plainPrefix(p.in[i:]); n <= maxShort && p.at(i+n) == '"' {
		p.out = append(append(p.out, byte(n)), p.in[i:i+n]...)
		return i + n + 1
	}
	start := len(p.out)
	p.out = beginContainer(p.out, tagString)
	for {
		end := i + plainPrefix(p.in[i:])
		for p.at(end) >= utf8.RuneSelf {
			r, n := utf8.DecodeRune(p.in[end:])
			if r == utf8.RuneError && n == 1 && !p.Lenient {
				return p.fail(end, "invalid UTF-8")
			}
			if end += n; p.at(end) < utf8.RuneSelf {
				end += plainPrefix(p.in[end:])
			}
		}
		p.out = append(p.out, p.in[i:end]...)
		switch p.at(end) {
		case '"':
			if s := p.out[start+headerBytes:]; len(s) <= maxShort && p.out[start] == tagString {
				p.out = append(append(p.out[:start], byte(len(s))), s...)
			} else {
				endContainer(p.out[start:])
			}
			return end + 1
		case '\\':
			if i = p.escape(end + 1); i == failed {
				return failed
			}
			if mustEscape(p.out[len(p.out)-1]) {
				p.out[start] = tagEscaped
			}
		default:
			return p.fail(end, "control character in a string")
		}
	}
}

var unescaped = [256]byte{'b': '\b', 't': '\t', 'n': '\n', 'f': '\f', 'r': '\r', '"': '"', '\\': '\\', '/': '/'}

// escape parses an escape sequence from the byte after its backslash.
func (p *Parser) escape(i int) int {
	if c := unescaped[p.at(i)]; c != 0 {
		p.out = append(p.out, c)
		return i + 1
	}
	r, ok := p.codeUnit(i)
	if !ok {
		return p.fail(i, "invalid escape")
	}
	if low, ok := p.codeUnit(i + 6); ok && p.at(i+5) == '\\' && utf16.DecodeRune(r, low) != utf8.RuneError {
		r, i = utf16.DecodeRune(r, low), i+6
	}
	switch {
	case !utf16.IsSurrogate(r):
		p.out = utf8.AppendRune(p.out, r)
	case p.Lenient:
		p.out = append(p.out, 0xe0|byte(r>>12), 0x80|byte(r>>6)&0x3f, 0x80|byte(r)&0x3f)
	default:
		return p.fail(i, "unpaired surrogate in hex escape")
	}
	return i + 5
}

// codeUnit parses the letter u and four hexadecimal digits.
func (p *Parser) codeUnit(i int) (r rune, ok bool) {
	if p.at(i) != 'u' {
		return 0, false
	}
	for j := i + 1; j <= i+4; j++ {
		switch c := p.at(j); {
		case isDigit(c):
			r = r<<4 | rune(c-'0')
		case c|0x20 >= 'a' && c|0x20 <= 'f':
			r = r<<4 | rune(c|0x20-'a'+10)
		default:
			return 0, false
		}
	}
	return r, true
}

func isDigit(c byte) bool { return c-'0' <= 9 }

// digits appends the digits at an offset to n, which wraps around if there are too many.
func (p *Parser) digits(i int, n uint64) (int, uint64) {
	for ; isDigit(p.at(i)); i++ {
		n = n*10 + uint64(p.in[i]-'0')
	}
	return i, n
}

func (p *Parser) number(start int) int {
	first, sign := start, int64(1)
	if p.in[start] == '-' {
		first, sign = start+1, -1
	}
	i, n := p.digits(first, 0)
	count, scale := i-first, 0
	if count == 0 || count > 1 && p.in[first] == '0' {
		return p.fail(first, "invalid number")
	}
	if p.at(i) == '.' {
		point := i + 1
		if i, n = p.digits(point, n); i == point {
			return p.fail(i, "invalid number")
		}
		scale = i - point
	}
	switch {
	case p.at(i)|0x20 == 'e':
		exponent := i + 1
		if c := p.at(exponent); c == '+' || c == '-' {
			exponent++
		}
		if i, _ = p.digits(exponent, 0); i == exponent {
			return p.fail(i, "invalid number")
		}
	case scale == 0 && count > 18:
		if p.largeInteger(p.in[first:i], sign) {
			return i
		}
	case n == 0 && sign < 0: // only a double can be negative zero
	case scale == 0:
		p.out = appendInt(p.out, sign*int64(n))
		return i
	case count+scale <= maxDecimalDigits && (n == 0 || n >= powersOf10[max(scale+minPlainExponent, 0)]):
		for scale > 1 && n%10 == 0 {
			n, scale = n/10, scale-1
		}
		p.out = appendSigned(p.out, tagDecimal, sign*int64(n)<<4|int64(scale))
		return i
	}
	f, err := strconv.ParseFloat(string(p.in[start:i]), 64)
	if err != nil {
		return p.fail(start, "number out of range")
	}
	p.out = appendDouble(p.out, f)
	return i
}

// largeInteger encodes an integer of 19 or more digits, and reports whether it fits 64 bits.
func (p *Parser) largeInteger(digits []byte, sign int64) bool {
	n, err := strconv.ParseUint(string(digits), 10, 64)
	switch {
	case err != nil || sign < 0 && n > -math.MinInt64:
		return false
	case sign < 0:
		p.out = appendInt(p.out, -int64(n))
	default:
		p.out = appendUint(p.out, n)
	}
	return true
}
