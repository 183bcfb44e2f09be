// Large entries, against the model.

package dict

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

func TestExpiryOfLargeEntriesChangesInPlace(t *testing.T) {
	k, r := newKeeper(t, Map, 64<<20), rand.New(rand.NewPCG(1, 2))
	for step := range 1500 {
		name, at := strconv.Itoa(r.IntN(4)), int64(r.IntN(3)*1000)
		was, known := k.model[name]
		switch dice := r.IntN(10); {
		case !known || dice < 4: // around the threshold, and around the end of a page
			k.set(name, strings.Repeat(strconv.Itoa(step%10), largeEntry+r.IntN(2)*4096-30+r.IntN(45)), at)
		case dice == 4:
			k.remove(name)
		default:
			k.open()
			e := k.d.Find(k.hash([]byte(name)), []byte(name))
			before := &e.Value()[0]
			if !k.d.Update(&e, e.Value(), at) || len(was.value) >= largeEntry && &e.Value()[0] != before {
				t.Fatalf("step %d: %d bytes have moved for the expiry %d", step, len(was.value), at)
			}
			k.close()
			k.model[name] = fact{was.value, at}
		}
		if k.verify(); k.d.Bytes() != k.a.Used() {
			t.Fatalf("step %d: the dict counts %d bytes, the arena %d", step, k.d.Bytes(), k.a.Used())
		}
	}
	k.free(100)
}
