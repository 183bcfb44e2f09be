// Tests of comparing vector sets.

package datacopy

import (
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

type storedVector struct {
	name, attributes, vector string
	integers                 []uint64 // ID, level, links and length
}

func vectorSetPayload(elements ...storedVector) []byte {
	var w rdb.Writer
	w.BeginModule(vectorSetType)
	for _, n := range []uint64{1, uint64(len(elements)), 16 << 8, 2} {
		w.ModuleUint(n)
	}
	for _, e := range elements {
		for _, text := range []string{e.name, e.attributes, e.vector} {
			w.ModuleText([]byte(text))
		}
		w.ModuleUint(uint64(len(e.integers)))
		for _, n := range e.integers {
			w.ModuleUint(n)
		}
	}
	w.EndModule()
	return rdb.Payload(rdb.KindModule2, w.Out[1:])
}

func TestVectorSetsAreComparedByElements(t *testing.T) {
	source := vectorSetPayload(storedVector{"a", "{}", "\x01", []uint64{1, 0, 1, 32, 2, 7}}, storedVector{"b", "", "\x02", []uint64{2, 0, 1, 32, 1, 8}})
	b, node := storedVector{"b", "", "\x02", []uint64{5, 1 << 24, 1, 32, 9, 0, 8}}, []uint64{9, 1 << 24, 1, 32, 5, 0, 3<<32 | 7}
	if !sameValue(source, vectorSetPayload(b, storedVector{"a", "{}", "\x01", node})) {
		t.Error("the same elements in another order and with other IDs differ")
	}
	for _, a := range []storedVector{{"c", "{}", "\x01", node}, {"a", "", "\x01", node}, {"a", "{}", "\x03", node}, {"a", "{}", "\x01", []uint64{9, 0, 1, 32, 5, 6}}} {
		if sameValue(source, vectorSetPayload(b, a)) {
			t.Errorf("%v is taken for the original", a)
		}
	}
}
