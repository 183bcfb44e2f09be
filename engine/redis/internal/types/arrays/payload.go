// Arrays in snapshots, DUMP payloads and slot migration.

package arrays

import (
	"bytes"
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// The serialized form is the number of elements; 0, or 1 and the index before the insert cursor; and for each element
// in ascending order its index, one of these tags and its value.
const (
	tagText   = 0
	tagInt    = 1
	tagDouble = 2
	tagShort  = 3 // a text of up to maxShort bytes

	maxShort = 7
	intLimit = 1 << 61 // integers of a larger magnitude are texts
)

// asDouble reports whether Redis holds a value as a double: it is a plain decimal fraction that prints as it was
// written, and the two lowest bits of its mantissa are zero.
func asDouble(value []byte) (float64, bool) {
	var buf [32]byte
	if len(value) > len(buf) || bytes.IndexByte(value, '.') < 0 || len(bytes.Trim(value, "-.0123456789")) > 0 {
		return 0, false
	}
	f, err := strconv.ParseFloat(string(value), 64)
	return f, err == nil && math.Float64bits(f)&3 == 0 && bytes.Equal(appendDouble(buf[:0], f), value)
}

func appendDouble(dst []byte, f float64) []byte {
	start := len(dst)
	if dst = resp.AppendFloat(dst, f); !bytes.ContainsAny(dst[start:], ".en") { // n as in inf and nan
		dst = append(dst, ".0"...)
	}
	return dst
}

func save(c *command.Context, w *rdb.Writer, it core.Item) {
	t := treeOf(c, it)
	w.Kind(rdb.KindArray)
	w.Length(t.count)
	if w.Length(min(t.cursor, 1)); t.cursor > 0 {
		w.Length(t.cursor - 1)
	}
	var buf [8]byte
	for index, value := range t.scan(0, maxIndex) {
		w.Length(index)
		// Numbers go through Raw, which flushes the writer.
		if n, ok := resp.ParseInt(value); ok && n >= -intLimit && n < intLimit {
			w.Length(tagInt)
			w.Raw(le.AppendUint64(buf[:0], uint64(n)))
		} else if f, ok := asDouble(value); ok {
			w.Length(tagDouble)
			w.Raw(le.AppendUint64(buf[:0], math.Float64bits(f)))
		} else if len(value) <= maxShort {
			w.Length(tagShort)
			w.Text(value)
		} else {
			w.Length(tagText)
			w.Text(value)
		}
	}
}

// decode passes each element of an untrusted array to add, and returns the insert cursor. Errors latch in f.
func decode(f *rdb.Reader, add func(index uint64, value []byte)) (cursor uint64) {
	count := f.RawLength()
	if count == 0 {
		f.Fail("an array has no elements")
	}
	if flag := f.RawLength(); flag != 0 {
		if cursor = f.RawLength() + 1; flag != 1 || cursor == 0 {
			f.Fail("the insert cursor of an array is invalid")
		}
	}
	var buf [32]byte
	for length := uint64(0); count > 0 && f.Err() == nil; count-- {
		index := f.RawLength()
		var value []byte
		switch f.RawLength() {
		case tagInt:
			value = strconv.AppendInt(buf[:0], f.RawInt(), 10)
		case tagDouble:
			value = appendDouble(buf[:0], f.RawDouble())
		case tagText, tagShort:
			value = f.RawBytes()
		default:
			f.Fail("unknown element type in an array")
		}
		switch {
		case index < length || index > maxIndex:
			f.Fail("an index of an array is out of order or out of range")
		case len(value) > core.MaxValue:
			f.Fail("an element of an array is too long")
		default:
			add(index, value)
			length = index + 1
		}
	}
	return cursor
}

func check(f *rdb.Reader) (int64, error) {
	size := int64(rootBytes + 2*nodeBytes)
	decode(f, func(_ uint64, value []byte) { size += maxBytes(value) })
	return size, f.Err()
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	b := builder{tree: tree{arena: c.Tx.Arena()}}
	cursor := decode(d.Fields(), b.add)
	t, ok := b.finish()
	if !ok {
		return core.ErrNoMemory
	}
	t.cursor = cursor
	return put(c, k, &t)
}

func pieces(c *command.Context, p *command.Pieces, it core.Item) {
	t := treeOf(c, it)
	p.Name = "ARMSET"
	var buf [20]byte
	for index, value := range t.scan(0, maxIndex) {
		p.Add(pack.Elem{Text: strconv.AppendUint(buf[:0], index, 10)})
		p.Add(pack.Elem{Text: value})
		p.FlushIfFull()
	}
	if t.cursor > 0 {
		p.Command([]byte("ARSEEK"), p.Key, strconv.AppendUint(buf[:0], t.cursor, 10))
	}
}
