// The tree against a map, with random operations.

package arrays

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

type model struct {
	tree
	t    *testing.T
	rng  *rand.Rand
	want map[uint64][]byte
}

func newModel(t *testing.T) *model {
	a, err := arena.New(64 << 20)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return &model{tree: tree{arena: a}, t: t, rng: rand.New(rand.NewPCG(1, 2)), want: map[uint64][]byte{}}
}

// index clusters at both ends of the range, or is anywhere in it.
func (m *model) index() uint64 {
	return [...]uint64{m.rng.Uint64N(3000), maxIndex - m.rng.Uint64N(300), m.rng.Uint64N(maxIndex)}[m.rng.IntN(3)]
}

func (m *model) setRandom() bool {
	size := [...]int{0, 3, 100, 120, maxInline, maxInline + 1, 700}[m.rng.IntN(7)]
	index, value := m.index(), bytes.Repeat([]byte{byte(m.rng.Uint32())}, size)
	ok := m.set(index, value)
	if ok {
		m.want[index] = value
	}
	return ok
}

func (m *model) removeRandom(span uint64) {
	low := m.index()
	high := low + min(m.rng.Uint64N(span), maxIndex-low)
	m.remove(low, high)
	maps.DeleteFunc(m.want, func(index uint64, _ []byte) bool { return index >= low && index <= high })
}

func (m *model) verify() {
	m.t.Helper()
	indexes, length := slices.Sorted(maps.Keys(m.want)), uint64(0)
	if len(indexes) > 0 {
		length = indexes[len(indexes)-1] + 1
	}
	if m.count != uint64(len(indexes)) || m.length != length || m.bytes != m.arena.Used() {
		m.t.Fatalf("count %d, length %d, %d bytes; want %d, %d, %d", m.count, m.length, m.bytes, len(indexes), length, m.arena.Used())
	}
	for _, bounds := range [][2]uint64{{0, maxIndex}, {maxIndex, 0}, {m.index(), m.index()}} {
		from, to := bounds[0], bounds[1]
		want := slices.DeleteFunc(slices.Clone(indexes), func(i uint64) bool { return i < min(from, to) || i > max(from, to) })
		if from > to {
			slices.Reverse(want)
		}
		var got []uint64
		for index, value := range m.scan(from, to) {
			if got = append(got, index); !bytes.Equal(value, m.want[index]) {
				m.t.Fatalf("index %d has %q, want %q", index, value, m.want[index])
			}
		}
		if !slices.Equal(got, want) {
			m.t.Fatalf("from %d to %d: %v, want %v", from, to, got, want)
		}
	}
	for range 100 {
		index := m.index()
		want, exists := m.want[index]
		if got, ok := m.get(index); ok != exists || !bytes.Equal(got, want) {
			m.t.Fatalf("get(%d) = %q, %v; want %q, %v", index, got, ok, want, exists)
		}
	}
}

func TestTreeAgainstMap(t *testing.T) {
	m := newModel(t)
	for i := range 10_000 {
		if m.setRandom(); i%100 == 0 {
			m.removeRandom(20)
		}
	}
	if m.verify(); m.height < 3 {
		t.Fatalf("the height is only %d", m.height)
	}
	twin, _ := m.Clone()
	for !m.FreeStep(100) {
	}
	m.tree = twin
	m.verify()
	for i := range 150 {
		if m.removeRandom(1 << (i % 64)); i%30 == 0 {
			m.verify()
		}
		m.setRandom()
	}
	m.arena.Evacuate(0)
	total := 0
	for next, moved := m.Compact(0, 10); ; next, moved = m.Compact(next, 10) {
		if total += moved; next == 0 {
			break
		}
	}
	m.arena.Settle()
	if m.verify(); total == 0 {
		t.Error("compaction moved nothing")
	}
	m.remove(0, maxIndex)
	clear(m.want)
	if m.verify(); m.bytes != 0 || m.nodes != 0 || m.leaves != 0 {
		t.Errorf("an empty tree has %d bytes, %d nodes and %d leaves", m.bytes, m.nodes, m.leaves)
	}
}

func TestMemoryDependsOnTheElementsOnly(t *testing.T) {
	const n = 3000
	for stride, perElement := range map[uint64]int64{1: 12, maxIndex / n: 20} {
		m := newModel(t)
		var bound int64
		for i := range uint64(n) {
			m.set(i*stride, []byte("8 bytes."))
			bound += maxBytes([]byte("8 bytes."))
		}
		if m.bytes > min(n*perElement, bound) {
			t.Errorf("stride %d: %d bytes; the estimate is %d", stride, m.bytes, bound)
		}
	}
}

// checkPayload returns the error for an array's serialized form.
func checkPayload(value []byte) error {
	d := rdb.Decoder{Extensions: check}
	_, err := d.Open(rdb.KindArray, value)
	return err
}

func TestInvalidPayloads(t *testing.T) {
	const highest = "\x81\xff\xff\xff\xff\xff\xff\xff\xff"
	if err := checkPayload([]byte("\x02\x01\x05\x00\x03\x01a\x07\x03\x01b")); err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{
		"no elements":     "\x00\x00",
		"cursor flag":     "\x01\x02\x05\x00\x03\x01a",
		"cursor":          "\x01\x01" + highest + "\x00\x03\x01a",
		"index":           "\x01\x00" + highest + "\x03\x01a",
		"repeated index":  "\x02\x00\x07\x03\x01a\x07\x03\x01b",
		"descending":      "\x02\x00\x07\x03\x01a\x06\x03\x01b",
		"tag":             "\x01\x00\x00\x04\x01a",
		"excessive count": highest + "\x00\x00\x03\x01a",
	} {
		if checkPayload([]byte(value)) == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func FuzzParsers(f *testing.F) {
	f.Add([]byte("\x02\x01\x05\x00\x03\x01a\x07\x02\x00\x00\x00\x00\x00\x00\xf8?"))
	f.Add([]byte(`(?i)^[^]a-z[:digit:]]{,3}\x{e9}\Q(\E|*\<`))
	f.Fuzz(func(t *testing.T, input []byte) {
		_ = checkPayload(input) // must not panic
		budget := maxInstructions
		if re, err := compileRegexp(input[:min(len(input), maxRegexpBytes)], false, &budget); err == nil {
			re.Match(asRunes(input, new([]byte)))
		}
		if budget < 0 {
			t.Errorf("the budget is overdrawn by %d", -budget)
		}
	})
}
