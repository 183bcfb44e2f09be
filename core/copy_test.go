// copyValue against the built-in copy.

package core

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestCopyValue(t *testing.T) {
	original := make([]byte, 3*streamFrom)
	_, _ = rand.NewChaCha8([32]byte{}).Read(original)
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 { // any alignment, with and without overlap
		n := streamFrom + random.IntN(200)
		to, from := random.IntN(len(original)-n), random.IntN(len(original)-n)
		got, want := bytes.Clone(original), bytes.Clone(original)
		copyValue(got[to:], got[from:from+n])
		if copy(want[to:], want[from:from+n]); !bytes.Equal(got, want) {
			t.Fatalf("%d bytes from %d to %d were copied wrongly", n, from, to)
		}
	}
}

// BenchmarkCopyValue copies to memory that is not in the CPU cache.
func BenchmarkCopyValue(b *testing.B) {
	const size = 100 << 10
	value, memory := make([]byte, size), bytes.Repeat([]byte{1}, 2560*size)
	for name, f := range map[string]func(dst, src []byte){"stream": copyValue, "copy": func(dst, src []byte) { copy(dst, src) }} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				f(memory[rand.IntN(2560)*size:], value)
			}
		})
	}
}
