// Tests that all kernels agree with each other, and with plain arithmetic.

package simd

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/x448/float16"
)

var cases = []struct {
	name          string
	element, unit int
	l2            bool
	of            func(Kernels) Kernel
}{
	{"DotFloat32", 4, 8, false, func(k Kernels) Kernel { return k.DotFloat32 }},
	{"L2Float32", 4, 8, true, func(k Kernels) Kernel { return k.L2Float32 }},
	{"DotFloat16", 2, 8, false, func(k Kernels) Kernel { return k.DotFloat16 }},
	{"L2Float16", 2, 8, true, func(k Kernels) Kernel { return k.L2Float16 }},
	{"DotInt8", 1, 16, false, func(k Kernels) Kernel { return k.DotInt8 }},
}

// random returns a misaligned vector with nonzero bytes after it, and its values.
func random(r *rand.Rand, element, dim int) (b []byte, values []float64) {
	b = make([]byte, 1, 1+element*dim+256)
	for range dim {
		f := float32(r.NormFloat64())
		switch element {
		case 4:
			b = binary.LittleEndian.AppendUint32(b, math.Float32bits(f))
		case 2:
			h := float16.Fromfloat32(f / float32(int(1)<<r.IntN(16))) // includes subnormals
			b, f = binary.LittleEndian.AppendUint16(b, h.Bits()), h.Float32()
		case 1:
			n := int8(max(-127, min(127, f*100)))
			b, f = append(b, byte(n)), float32(n)
		}
		values = append(values, float64(f))
	}
	for i := range 256 {
		b[len(b):cap(b)][i] = 0x3c
	}
	return b[1:], values
}

func TestKernelsAgree(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, k := range available() {
		t.Log("testing", k.Name)
	}
	for _, c := range cases {
		for dim := c.unit; dim <= 800; dim += c.unit * (1 + dim/200*4) {
			query, a := random(r, c.element, dim)
			count := 1 + r.IntN(4)
			vectors, exact, magnitude := make([]*byte, count), make([]float64, count), make([]float64, count)
			for i := range vectors {
				v, b := random(r, c.element, dim)
				vectors[i] = &v[0]
				for j := range b {
					term := a[j] * b[j]
					if c.l2 {
						term = (a[j] - b[j]) * (a[j] - b[j])
					}
					exact[i], magnitude[i] = exact[i]+term, magnitude[i]+math.Abs(term)
				}
			}
			var want [5]float32
			c.of(portable)(&query[0], &vectors[0], count, len(query), &want[0])
			for i := range count {
				if math.Abs(float64(want[i])-exact[i]) > 1e-6*magnitude[i] {
					t.Fatalf("%s, %d dimensions: got %g, want %g", c.name, dim, want[i], exact[i])
				}
			}
			for _, k := range accelerated() {
				var got [5]float32
				if c.of(k)(&query[0], &vectors[0], count, len(query), &got[0]); got != want {
					t.Fatalf("%s %s, %d dimensions: got %v, want %v", k.Name, c.name, dim, got, want)
				}
			}
		}
	}
}

func TestDotInt8DoesNotSaturate(t *testing.T) {
	const dim = 1 << 16
	a, b := make([]byte, dim), make([]byte, dim)
	for i := range a {
		a[i], b[i] = 127, 0x81
	}
	for _, k := range available() {
		var got [2]float32
		k.DotInt8(&b[0], &[]*byte{&a[0], &b[0]}[0], 2, dim, &got[0])
		if want := [2]float32{-127 * 127 * dim, 127 * 127 * dim}; got != want {
			t.Errorf("%s: got %v, want %v", k.Name, got, want)
		}
	}
}

func TestHamming(t *testing.T) {
	a, b := [16]byte{0: 0xff, 15: 0x81}, [16]byte{0: 0x0f, 8: 1}
	var got [2]float32
	if Hamming(&a[0], &[]*byte{&b[0], &a[0]}[0], 2, len(a), &got[0]); got != [2]float32{7, 0} {
		t.Errorf("got %v, want [7 0]", got)
	}
}

func BenchmarkKernels768(b *testing.B) {
	for _, c := range cases {
		v, _ := random(rand.New(rand.NewPCG(1, 2)), c.element, 768)
		vectors, out := []*byte{&v[0]}, new(float32)
		for _, k := range available() {
			b.Run(c.name+"/"+k.Name, func(b *testing.B) {
				kernel := c.of(k)
				for b.Loop() {
					kernel(&v[0], &vectors[0], 1, len(v), out)
				}
			})
		}
	}
}

func TestSelfCheckRejectsWrongKernels(t *testing.T) {
	if got, want := Best().Name, available()[0].Name; got != want {
		t.Errorf("the self-check chose %s instead of %s", got, want)
	}
	for i := range cases {
		broken := portable
		broken.Name = "broken"
		kernel := []*Kernel{&broken.DotFloat32, &broken.L2Float32, &broken.DotFloat16, &broken.L2Float16, &broken.DotInt8}[i]
		correct, block := *kernel, 64*cases[i].element
		*kernel = func(query *byte, vectors **byte, count, size int, out *float32) {
			if size > block {
				size -= size % block // drops the tail after the main loop
			}
			correct(query, vectors, count, size, out)
		}
		if firstCorrect([]Kernels{broken, portable}).Name != portable.Name {
			t.Errorf("a wrong %s was chosen", cases[i].name)
		}
	}
}
