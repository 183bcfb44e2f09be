// Blocks of large changes are reused, but not while a reader has yet to write them.

package changelog

import (
	"bytes"
	"runtime"
	"testing"
)

// round appends large changes, as a round of an event loop does, and then has the reader write them all. It returns
// the bytes that the reader got, if keep is set.
func round(t testing.TB, l *Log, r *Reader, values [][]byte, keep bool) (got []byte) {
	for _, v := range values {
		l.Command(0, [][]byte{v})
	}
	for {
		b, err := r.Next(l.End())
		if err != nil {
			t.Fatal(err)
		}
		if b == nil {
			r.SetWritten(l.End())
			return got
		}
		if keep {
			got = append(got, b...)
		}
	}
}

func largeValues(first byte) (values [][]byte) {
	for i, size := range []int{40 << 10, 40 << 10, 40 << 10, 100 << 10, 100 << 10, 100 << 10, 1200 << 10} {
		values = append(values, bytes.Repeat([]byte{first + byte(i)}, size))
	}
	return values
}

func TestLargeBlocksAreReused(t *testing.T) {
	l := New()
	r := l.FollowNew(File, nil)
	round(t, l, r, largeValues(0), false)
	for _, first := range []byte{'a', 'A'} {
		var want []byte
		for _, v := range largeValues(first) {
			want = AppendCommand(want, [][]byte{v})
		}
		if !bytes.Equal(round(t, l, r, largeValues(first), true), want) {
			t.Fatal("the reader got other bytes than were appended")
		}
	}
	values, start := largeValues(0), l.End()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range 10 {
		round(t, l, r, values, false)
	}
	runtime.ReadMemStats(&after)
	if used, logged := after.TotalAlloc-before.TotalAlloc, l.End()-start; used > logged/2 {
		t.Errorf("%d bytes of changes allocated %d bytes", logged, used)
	}
}

func BenchmarkLargeChanges(b *testing.B) {
	l, values := New(), largeValues(0)
	r := l.FollowNew(File, nil)
	b.ReportAllocs()
	for b.Loop() {
		round(b, l, r, values, false)
	}
}
