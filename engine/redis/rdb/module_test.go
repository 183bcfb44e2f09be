// Tests of module values and arrays.

package rdb

import (
	"fmt"
	"strings"
	"testing"
)

// moduleBytes is a value of the type "ReJSON-RL", version 3, with one field of each type. It is spelled out from the
// format's description, so that the writer and the reader cannot agree on a mistake.
const moduleBytes = "\x07\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03" + "\x02\x41\x2c" + "\x02\x81\xff\xff\xff\xff\xff\xff\xff\xfe" +
	"\x03\x00\x00\xc0\x3f" + "\x04\x00\x00\x00\x00\x00\x00\x04\x40" + "\x05\x02hi" + "\x05\xc0\x07" + "\x00"

// arrayBytes has an index of the last insertion, and an element of each type.
const arrayBytes = "\x1c\x04\x01\x09" + "\x00\x00\x01a" + "\x01\x01\xfe\xff\xff\xff\xff\xff\xff\xff" + "\x02\x02\x00\x00\x00\x00\x00\x00\x04\x40" + "\x09\x03\x01b"

func readAllFields(f *Reader) string {
	return fmt.Sprint(f.Module, f.Uint(), f.Int(), f.Float(), f.Double(), " ", string(f.Bytes()), " ", string(f.Bytes()))
}

func TestModuleValue(t *testing.T) {
	var w Writer
	w.BeginModule(ModuleType{"ReJSON-RL", 3})
	w.ModuleUint(300)
	w.ModuleInt(-2)
	w.ModuleFloat(1.5)
	w.ModuleDouble(2.5)
	w.ModuleText([]byte("hi"))
	w.ModuleText([]byte("7"))
	w.EndModule()
	if string(w.Out) != moduleBytes {
		t.Errorf("wrote %q", w.Out)
	}
	d := Decoder{Extensions: func(f *Reader) (int64, error) { return int64(len(readAllFields(f))), f.Err() }}
	if n, err := d.Open(KindModule2, []byte(moduleBytes[1:]+"next")); err != nil || n != len(moduleBytes)-1 {
		t.Fatal(n, err)
	}
	const want = "{ReJSON-RL 3} 300 -2 1.5 2.5 hi 7"
	if got := readAllFields(d.Fields()); got != want || d.Size() != int64(len(want)) {
		t.Errorf("read %q, size %d", got, d.Size())
	}
}

func TestModuleValueIsRefused(t *testing.T) {
	for want, read := range map[string]func(*Reader){
		"unexpected fields":               func(f *Reader) { f.Uint() },
		"a field has type 2 instead of 5": func(f *Reader) { f.Text() },
		"too few fields":                  func(f *Reader) { readAllFields(f); f.Uint() },
		"module type ReJSON-RL: too deep": func(f *Reader) { f.Fail("too deep") },
	} {
		d := Decoder{Extensions: func(f *Reader) (int64, error) { read(f); return 0, nil }}
		if _, err := d.Open(KindModule2, []byte(moduleBytes[1:])); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestArrayValue(t *testing.T) {
	d := Decoder{Extensions: WellFormed}
	if n, err := d.Open(KindArray, []byte(arrayBytes[1:]+"next")); err != nil || n != len(arrayBytes)-1 {
		t.Fatal(n, err)
	}
	f := d.Fields()
	got := fmt.Sprintln(f.RawLength(), f.RawLength(), f.RawLength(), f.RawLength(), f.RawLength(), string(f.RawBytes()),
		f.RawLength(), f.RawLength(), f.RawInt(), f.RawLength(), f.RawLength(), f.RawDouble(), f.RawLength(), f.RawLength(), string(f.RawBytes()), f.Finish())
	if got != "4 1 9 0 0 a 1 1 -2 2 2 2.5 9 3 b <nil>\n" {
		t.Error(got)
	}
}

// FuzzExtensions checks that a value ends at the same place whatever follows it, and that no prefix of it is accepted.
func FuzzExtensions(f *testing.F) {
	f.Add([]byte(moduleBytes))
	f.Add([]byte(arrayBytes))
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) == 0 || Kind(b[0]).Type() != Module {
			return
		}
		kind, value, d := Kind(b[0]), b[1:], Decoder{Extensions: WellFormed}
		n, err := d.Open(kind, value)
		if err != nil {
			return
		}
		readAllFields(d.Fields())
		if again, err := d.Open(kind, value[:n]); err != nil || again != n {
			t.Fatalf("%d bytes, then %d: %v", n, again, err)
		}
		if _, err := d.Open(kind, value[:n-1]); err == nil {
			t.Fatal("a truncated value is accepted")
		}
	})
}
