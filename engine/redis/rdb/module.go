// Module values and auxiliary records: their type IDs, and how they are validated and written.

package rdb

import (
	"encoding/binary"
	"errors"
	"math"
	"strconv"
	"strings"
)

// ModuleType identifies the format of a module value or auxiliary record.
type ModuleType struct {
	Name    string // nine characters of A-Z, a-z, 0-9, - and _
	Version int    // 0 to 1023
}

const (
	moduleNameLen     = 9
	moduleVersionBits = 10
)

// moduleLetters is what the names of modules are spelled with, six bits a letter.
const moduleLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

// moduleName spells the name that is in the number of a module's type.
func moduleName(id uint64) string {
	var name [9]byte
	for i := range name {
		name[i] = moduleLetters[id>>(10+6*(len(name)-1-i))&63]
	}
	return string(name[:])
}

func moduleTypeOf(id uint64) ModuleType {
	return ModuleType{moduleName(id), int(id % (1 << moduleVersionBits))}
}

// ModuleOf returns the type of the module value in a DUMP payload, of which head has at least the first ten bytes. It
// returns false for other values.
func ModuleOf(head []byte) (ModuleType, bool) {
	r := reader{b: head}
	if Kind(r.byte()) != KindModule2 {
		return ModuleType{}, false
	}
	return moduleTypeOf(r.length()), r.ok()
}

// Valid reports whether the name and the version fit into a module ID.
func (m ModuleType) Valid() bool {
	return len(m.Name) == moduleNameLen && strings.Trim(m.Name, moduleLetters) == "" && m.Version >= 0 && m.Version < 1<<moduleVersionBits
}

func (m ModuleType) id() (id uint64) {
	if !m.Valid() {
		panic("rdb: invalid module type " + m.Name)
	}
	for i := range len(m.Name) {
		id = id<<6 | uint64(strings.IndexByte(moduleLetters, m.Name[i]))
	}
	return id<<moduleVersionBits | uint64(m.Version)
}

// Extensions validates a value whose meaning this package does not know: a module value or an array. The value's
// framing has been checked. It must read all fields, and return an upper bound of the bytes needed to store the value,
// or ErrUnsupported if it does not know the type.
type Extensions func(f *Reader) (size int64, err error)

// ErrUnsupported is returned by Extensions for a type that it does not know.
var ErrUnsupported = errors.New("rdb: unsupported type")

// WellFormed is the Extensions of a program that copies values without loading them. It accepts every type.
func WellFormed(f *Reader) (size int64, err error) {
	size, f.r.at = int64(f.Left()), len(f.r.b)
	return size, nil
}

// checkExtension finds the end of a module value or an array, and has Extensions validate it.
func (d *Decoder) checkExtension(r *reader) {
	if d.Extensions == nil && d.kind != KindModule {
		r.fail(unsupported(d.kind, r))
		return
	}
	if r.skip(d.kind); !r.ok() {
		return
	}
	d.b = r.b[:r.at]
	f := d.Fields()
	size, err := d.Extensions(f)
	if err == nil {
		err = f.Finish()
	}
	switch {
	case err == nil:
		d.size = size
	case errors.Is(err, ErrUnsupported):
		r.at = 0
		r.fail(unsupported(d.kind, r))
	case d.kind == KindModule2:
		r.at = f.r.at
		r.fail("invalid value of the module type " + f.Module.Name + ": " + err.Error())
	default:
		r.at = f.r.at
		r.fail(err.Error())
	}
}

// unsupported names the type of the value that r begins with.
func unsupported(kind Kind, r *reader) string {
	if kind != KindModule2 {
		return "unknown value type " + strconv.Itoa(int(kind))
	}
	return "a value of the module type " + moduleName(r.length()) + ", which is not supported; set rdb-skip-unknown-modules to load a snapshot without such keys"
}

// Fields returns a reader at the first field of the open module value or array. It is valid until the next call.
func (d *Decoder) Fields() *Reader {
	f := &d.fields
	*f = Reader{Kind: d.kind, r: reader{b: d.b}, scratch: &d.first}
	if d.kind == KindModule2 {
		f.Module = moduleTypeOf(f.r.length())
	}
	return f
}

// Size is what Extensions has reported for the open value, and 0 for other types.
func (d *Decoder) Size() int64 { return d.size }

// BeginModule begins a module value. Its fields follow, and then EndModule.
func (w *Writer) BeginModule(m ModuleType) {
	w.Kind(KindModule2)
	w.Length(m.id())
}

// When Redis loads an auxiliary record.
const (
	auxBeforeKeys = 1
	auxAfterKeys  = 2
)

// BeginModuleAux begins an auxiliary record of a file, which stands before or after all keys. Its fields follow, and
// then EndModule.
func (w *FileWriter) BeginModuleAux(m ModuleType, afterKeys bool) {
	w.Out = append(w.Out, opModule)
	w.Length(m.id())
	if afterKeys {
		w.ModuleUint(auxAfterKeys)
	} else {
		w.ModuleUint(auxBeforeKeys)
	}
}

// EndModule ends a module value or an auxiliary record.
func (w *Writer) EndModule() { w.tag(TagEnd) }

// ModuleUint writes an unsigned integer field.
func (w *Writer) ModuleUint(n uint64) {
	w.tag(TagUint)
	w.Length(n)
}

// ModuleInt writes a signed integer field. Like Redis, it uses the unsigned tag and two's complement.
func (w *Writer) ModuleInt(n int64) { w.ModuleUint(uint64(n)) }

// ModuleFloat writes a 32-bit floating-point field.
func (w *Writer) ModuleFloat(f float32) {
	w.tag(TagFloat)
	w.Out = binary.LittleEndian.AppendUint32(w.Out, math.Float32bits(f))
}

// ModuleDouble writes a 64-bit floating-point field.
func (w *Writer) ModuleDouble(f float64) {
	w.tag(TagDouble)
	w.Score(f)
}

// ModuleText writes a string field.
func (w *Writer) ModuleText(s []byte) {
	w.tag(TagText)
	w.Text(s)
}

// tag begins a field. It also flushes, since a value may consist of nothing but numbers.
func (w *Writer) tag(t Tag) {
	if w.Full != nil && len(w.Out) >= w.FullAt {
		w.Out = w.Full(w.Out)
	}
	w.Out = append(w.Out, byte(t))
}
