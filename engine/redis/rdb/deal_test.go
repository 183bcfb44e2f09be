package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

// deal gives each key to the file that its name's length chooses.
func deal(t *testing.T, n int, files ...[]byte) (out [][]byte, err error) {
	t.Helper()
	buffers := make([]bytes.Buffer, n)
	to := make([]io.Writer, n)
	for i := range buffers {
		to[i] = &buffers[i]
	}
	d := NewDealer(to, func(rec *Record) (int, error) { return len(rec.Key) % n, nil })
	for _, b := range files {
		if err := d.Deal(bytes.NewReader(b)); err != nil {
			return nil, err
		}
	}
	err = d.Close()
	for i := range buffers {
		out = append(out, buffers[i].Bytes())
	}
	return out, err
}

func TestDealtFilesHaveAllKeysOnce(t *testing.T) {
	long := strings.Repeat("0123456789", dealtBytes/4)
	more := file(Newest, func(w *FileWriter) {
		w.Library("#!lua name=a\n")
		w.Library("#!lua name=b\n")
		w.put("long", value(KindString, func(w *Writer) { w.Text([]byte(long)) }))
	})
	valkey := valkeyFile(func(w *FileWriter) {
		w.Library("#!lua name=a\n")
		w.put("timed", append([]byte{byte(valkeyHashTimed)}, value(KindHashValkey, func(w *Writer) {
			w.Length(1)
			w.Text([]byte("field"))
			w.Text([]byte("value"))
			w.Millis(5_000_000_000_000)
		})[1:]...))
	})
	for _, files := range [][][]byte{{everything(), more}, {valkey}, {file(10, nil)}} {
		keys := func(b []byte) (list []string, libraries int) {
			lines, err := read(t, bytes.NewReader(b), new(FileReader))
			if err != nil {
				t.Fatal(err)
			}
			for _, line := range lines {
				if strings.HasPrefix(line, "library") {
					libraries++
				} else if line[0] >= '0' && line[0] <= '9' {
					list = append(list, line)
				}
			}
			return list, libraries
		}
		var want, got []string
		most := 0
		for _, b := range files {
			list, libraries := keys(b)
			want, most = append(want, list...), max(most, libraries)
		}
		out, err := deal(t, 3, files...)
		if err != nil {
			t.Fatal(err)
		}
		for i, b := range out {
			list, libraries := keys(b)
			if got = append(got, list...); libraries != most {
				t.Errorf("file %d has %d libraries, want %d", i, libraries, most)
			}
		}
		slices.Sort(want)
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%d keys became %d", len(want), len(got))
		}
	}
}

func TestDealingFilesOfSeveralVersions(t *testing.T) {
	var out bytes.Buffer
	d := NewDealer([]io.Writer{&out}, func(*Record) (int, error) { return 0, nil })
	for _, pass := range []func(io.Reader) error{d.Expect, d.Deal} {
		for _, version := range []int{10, 12, 11} {
			if err := pass(bytes.NewReader(file(version, nil))); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := d.Close(); err != nil || !bytes.HasPrefix(out.Bytes(), []byte("REDIS0012")) {
		t.Errorf("%q, %v", out.Bytes(), err)
	}
}

func TestDealingRefuses(t *testing.T) {
	if _, err := deal(t, 2, file(10, nil), file(11, nil)); !errors.Is(err, errVersions) {
		t.Error(err)
	}
	var damage *Damage
	if _, err := deal(t, 2, everything()[:300]); !errors.As(err, &damage) {
		t.Error(err)
	}
	full := fmt.Errorf("the disk is full")
	d := NewDealer([]io.Writer{failing{full}}, func(*Record) (int, error) { return 0, nil })
	if err := errors.Join(d.Deal(bytes.NewReader(everything())), d.Close()); !errors.Is(err, full) {
		t.Error(err)
	}
}

type failing struct{ error }

func (f failing) Write([]byte) (int, error) { return 0, f.error }
