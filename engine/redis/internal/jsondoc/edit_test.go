// Tests of edits, and of freeing, copying and compacting, against a model.

package jsondoc

import (
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core/arena"
)

// testHeap has a hash of few bits, so that names collide.
type testHeap struct{ a *arena.Arena }

func (h testHeap) Arena() *arena.Arena { return h.a }

func (testHeap) Hash(name []byte) uint64 {
	h := fnv.New32a()
	_, _ = h.Write(name) // never fails
	return uint64(h.Sum32() << 22)
}

func newHeap(t testing.TB) testHeap {
	a, err := arena.New(64 << 20)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return testHeap{a}
}

// node is the model of a value.
type node struct {
	kind    Kind
	text    string // of a scalar; a string's is unquoted
	name    string // within its parent
	entries []*node
}

func (n *node) appendText(b []byte) []byte {
	switch n.kind {
	case String:
		return strconv.AppendQuote(b, n.text)
	case Array, Object:
		opening, closing := brackets(n.kind == Object)
		b = append(b, opening)
		for i, e := range n.entries {
			if i > 0 {
				b = append(b, ',')
			}
			if n.kind == Object {
				b = append(b, `"`+e.name+`":`...)
			}
			b = e.appendText(b)
		}
		return append(b, closing)
	}
	return append(b, n.text...)
}

// editor applies the same random edits to a document and to its model.
type editor struct {
	*testing.T
	rng   *rand.Rand
	heap  testHeap
	doc   Doc
	model *node
	names int

	mayFail bool
}

func newEditor(t *testing.T, seed uint64) *editor {
	e := &editor{T: t, rng: rand.New(rand.NewPCG(seed, 0)), heap: newHeap(t)}
	e.model = &node{kind: Object, entries: e.nodes(3, 2)}
	if err := e.doc.Create(e.heap, e.value(e.model)); err != nil {
		t.Fatal(err)
	}
	return e
}

func (e *editor) value(n *node) Value { return mustParse(e, string(n.appendText(nil))) }

func (e *editor) nodes(count, depth int) (list []*node) {
	for range count {
		e.names++
		n := &node{kind: Integer, text: strconv.Itoa(e.rng.IntN(1 << e.rng.IntN(30))), name: "m" + strconv.Itoa(e.names)}
		switch dice := e.rng.IntN(100); {
		case depth > 0 && dice < 10:
			n.kind, n.entries = Array+Kind(dice%2), e.nodes(e.rng.IntN(300), 0)
		case depth > 0 && dice < 60:
			n.kind, n.entries = Array+Kind(dice%2), e.nodes(e.rng.IntN(5), depth-1)
		case dice == 99:
			n.kind, n.text = String, strings.Repeat("x", 900+e.rng.IntN(250))
		case dice == 98 && e.rng.IntN(10) == 0:
			n.name += strings.Repeat("n", 2100)
		case dice > 80:
			n.kind, n.text = String, strings.Repeat("s", e.rng.IntN(20))
		}
		list = append(list, n)
	}
	return list
}

// pick descends to a random value by name and by index.
func (e *editor) pick() (n *node, loc Location) {
	n, v := e.model, e.doc.Top()
	for len(n.entries) > 0 && e.rng.IntN(3) > 0 {
		pos := e.rng.IntN(len(n.entries))
		if child := n.entries[pos]; n.kind == Object {
			n = child
			v, pos = v.Member([]byte(child.name))
		} else {
			n, v = child, v.Index(pos)
		}
		if !v.Ok() || v.Kind() != n.kind {
			e.Fatalf("entry %d below %v is missing or wrong", pos, loc)
		}
		loc = append(loc, uint32(pos))
	}
	return n, loc
}

// step makes one edit, and applies it to the model if it succeeds.
func (e *editor) step() error {
	n, loc := e.pick()
	after, dice := *n, e.rng.IntN(10)
	var err error
	switch {
	case n.kind == String && dice < 5:
		suffix := strings.Repeat("+", e.rng.IntN(200)) + "\n"[:dice%2]
		after.text += suffix
		err = e.doc.AppendString(loc, []byte(suffix))
	case n.kind < Array || dice == 0 && len(loc) > 0:
		after = *e.nodes(1, 2)[0]
		after.name = n.name
		err = e.doc.Replace(loc, e.value(&after))
	case dice < 4 && len(n.entries) > 0:
		after.entries, err = e.remove(n, loc)
	case n.kind == Object:
		added := e.nodes(1, 1)[0]
		after.entries = append(slices.Clone(n.entries), added)
		err = e.doc.Add(loc, []byte(added.name), e.value(added))
	default:
		at, added := e.rng.IntN(len(n.entries)+1), &node{kind: Array, entries: e.nodes(1+e.rng.IntN(1<<dice/4+1), 0)}
		after.entries = slices.Insert(slices.Clone(n.entries), at, added.entries...)
		err = e.doc.Insert(loc, at, e.value(added))
	}
	if err == nil {
		*n = after
	}
	return err
}

func (e *editor) remove(n *node, loc Location) (kept []*node, err error) {
	first := e.rng.IntN(len(n.entries))
	if n.kind == Array && first%2 == 0 {
		end := first + e.rng.IntN(len(n.entries)-first+1)
		return slices.Delete(slices.Clone(n.entries), first, end), e.doc.RemoveRange(loc, first, end)
	}
	var positions []uint32
	var names []string
	share := e.rng.Float64() * e.rng.Float64()
	if n.kind == Object && e.mayFail { // only the removal of a single member is atomic
		share = 0
	}
	for i, it := 0, e.doc.Top().At(loc).Iter(); it.Next(); i++ {
		if i == first || e.rng.Float64() < share {
			positions, names = append(positions, uint32(it.Pos())), append(names, n.entries[i].name)
		} else {
			kept = append(kept, n.entries[i])
		}
	}
	if n.kind == Object {
		kept = slices.Clone(n.entries)
		slices.Sort(names)
		for _, name := range names {
			kept[slices.IndexFunc(kept, func(m *node) bool { return m.name == name })] = kept[len(kept)-1]
			kept = kept[:len(kept)-1]
		}
	}
	return kept, e.doc.Remove(loc, positions...)
}

// verify compares the document with the model, and its accounting with the arena's.
func (e *editor) verify() {
	e.Helper()
	stored, owns := e.doc.Stored()
	stored = slices.Clone(stored)
	top := Read(e.heap, stored, owns)
	if want := e.value(e.model); textOf(top) != textOf(want) || !Equal(want, top, true) {
		e.Fatalf("the document differs from the model:\n%.300s\n%.300s", textOf(top), textOf(want))
	}
	if used := e.heap.a.Used(); e.doc.Bytes() != used || owns && top.Bytes() != refBytes+used {
		e.Fatalf("the document counts %d bytes and has %d, the arena has %d", e.doc.Bytes(), top.Bytes(), used)
	}
	e.doc.Open(e.heap, stored, owns)
}

func TestRandomEdits(t *testing.T) {
	for seed := range uint64(4) {
		e := newEditor(t, seed)
		for i := range 600 {
			if err := e.step(); err != nil {
				t.Fatal(err)
			}
			if i%60 == 0 {
				e.verify()
			}
		}
		e.verify()
		if e.doc.Free(); e.heap.a.Used() != 0 {
			t.Fatalf("%d bytes leaked", e.heap.a.Used())
		}
	}
}

// largeText is an object of arrays, with all kinds of blocks.
func largeText(members int) string {
	var b strings.Builder
	for i := range members {
		fmt.Fprintf(&b, `,"member%d":`, i)
		switch i % 50 {
		case 0:
			b.WriteString("[" + strings.Repeat("123456,", 400) + `"` + strings.Repeat("b", 1100) + `"]`)
		default:
			b.WriteString(strconv.Itoa(i))
		}
	}
	return "{" + b.String()[1:] + "}"
}

func create(t testing.TB, h Heap, text string) *Doc {
	t.Helper()
	d := new(Doc)
	if err := d.Create(h, mustParse(t, text)); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestCloneCompactAndFreeInSteps(t *testing.T) {
	h, text := newHeap(t), largeText(500)
	bodies := []Body{create(t, h, text).Body}
	for range 60 {
		twin, ok := bodies[0].Clone()
		if !ok || twin.Bytes() != bodies[0].Bytes() {
			t.Fatalf("the copy has %d bytes, the original %d", twin.Bytes(), bodies[0].Bytes())
		}
		bodies = append(bodies, twin)
	}
	var kept []Body
	for i, b := range bodies {
		if i%10 == 5 {
			kept = append(kept, b)
			continue
		}
		steps := 1
		for ; !b.FreeStep(500); steps++ {
		}
		if steps < 5 || b.Bytes() != 0 {
			t.Fatalf("%d bytes are left after %d steps", b.Bytes(), steps)
		}
	}
	h.a.Evacuate(1)
	moved := 0
	for i := range kept {
		calls := 0
		for from := uint64(0); calls == 0 || from != 0; calls++ {
			var n int
			from, n = kept[i].Compact(from, 100)
			moved += n
		}
		if _, again := kept[i].Compact(0, 1<<30); calls < 40 || again != 0 {
			t.Fatalf("%d calls have missed %d blocks", calls, again)
		}
	}
	h.a.Settle()
	for _, b := range kept {
		root := make([]byte, RootBytes)
		if b.Encode(root); !Equal(mustParse(t, text), Read(h, root, true), true) {
			t.Fatal("compaction changed the document")
		}
	}
	if moved == 0 || h.a.Used() != int64(len(kept))*kept[0].Bytes() {
		t.Fatalf("%d blocks moved, %d bytes in use", moved, h.a.Used())
	}
}

func TestMaxStoredBytes(t *testing.T) {
	for _, text := range []string{largeText(18), largeText(2000), "[" + strings.Repeat("0,", 5000) + "0]", `"` + strings.Repeat("a", 40000) + `"`} {
		used, bound := create(t, newHeap(t), text).Bytes(), MaxStoredBytes(mustParse(t, text))
		if used > bound || bound > 2*used {
			t.Errorf("%.20s takes %d bytes, the bound is %d", text, used, bound)
		}
	}
}

// Members that come and go, as in a cache or a queue, must leave no tiny pages behind.
func TestChurnKeepsMemoryBounded(t *testing.T) {
	h, one := newHeap(t), mustParse(t, "[1000]")
	object, array := create(t, h, "{}"), create(t, h, "[]")
	for i := range 3000 {
		err := errors.Join(object.Add(nil, []byte(strconv.Itoa(i)), one), array.Insert(nil, 0, one))
		if old, pos := object.Top().Member([]byte(strconv.Itoa(i - 200))); old.Ok() {
			err = errors.Join(err, object.Remove(nil, uint32(pos)))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if object.Top().Len() != 200 || object.Bytes() > 200*40 || array.Bytes() > 3000*5 {
		t.Errorf("the object takes %d bytes for %d members, the array %d", object.Bytes(), object.Top().Len(), array.Bytes())
	}
}

func TestRemovingMembersShrinksAnObject(t *testing.T) {
	d := create(t, newHeap(t), largeText(600))
	for d.Top().Len() > 1 {
		if err := d.Remove(nil, uint32(d.Top().Len()/2)); err != nil {
			t.Fatal(err)
		}
	}
	if first, _ := d.Top().Member([]byte("member0")); !first.Ok() || d.Bytes()-first.Bytes() > 1000 {
		t.Errorf("%d bytes are left", d.Bytes())
	}
}

func TestEditsKeepTheDepthLimit(t *testing.T) {
	d, deep := create(t, newHeap(t), `[{},[]]`), mustParse(t, nested(MaxDepth))
	for _, err := range []error{d.Replace(Location{0}, deep), d.Insert(Location{1}, 0, deep), d.Merge(Location{0}, deep),
		d.Add(Location{0}, nil, deep.Index(0))} {
		if !errors.Is(err, ErrTooDeep) {
			t.Errorf("got %v", err)
		}
	}
	if err := d.Replace(Location{0}, deep.Index(0)); err != nil || d.Top().Depth() != MaxDepth {
		t.Errorf("depth %d, %v", d.Top().Depth(), err)
	}
}

func TestMerge(t *testing.T) {
	for _, c := range [][3]string{
		{`{"x":1,"y":2}`, `{"y":null,"z":3,"none":null}`, `{"x":1,"z":3}`},
		{`{"x":{"p":1,"q":2}}`, `{"x":{"p":null,"r":{"s":null,"t":[null]}}}`, `{"x":{"q":2,"r":{"t":[null]}}}`},
		{`{"x":[1,2]}`, `{"x":{"p":null}}`, `{"x":{}}`},
		{`{"x":{"p":1}}`, `{"x":[3]}`, `{"x":[3]}`},
		{`{"x":1}`, `7`, `7`},
	} {
		d := create(t, newHeap(t), c[0])
		if err := d.Merge(nil, mustParse(t, c[1])); err != nil || textOf(d.Top()) != c[2] {
			t.Errorf("%s merged with %s is %s, %v", c[0], c[1], textOf(d.Top()), err)
		}
	}
}

func TestLongStringsGrowInPlace(t *testing.T) {
	h, text := newHeap(t), strings.Repeat("s", 100_000)
	d := create(t, h, `"`+text+`"`)
	at := &d.Top().Str()[0]
	for i := range 100 {
		suffix := strings.Repeat("+", 5*i) + "\n"[:i/99]
		if text += suffix; d.AppendString(nil, []byte(suffix)) != nil || &d.Top().Str()[0] != at {
			t.Fatalf("append %d has failed or moved the string", i)
		}
	}
	obstacle, more := create(t, h, `"`+strings.Repeat("o", 50_000)+`"`), strings.Repeat("m", 5000)
	if text += more; d.AppendString(nil, []byte(more)) != nil || &d.Top().Str()[0] == at {
		t.Fatal("the string has not moved out of the way")
	}
	if obstacle.Free(); textOf(d.Top()) != strconv.Quote(text) || d.Bytes() != h.a.Used() {
		t.Errorf("the string is wrong, or counts %d bytes of %d", d.Bytes(), h.a.Used())
	}
}
