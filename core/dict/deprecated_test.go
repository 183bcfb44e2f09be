// The names of earlier releases still work.

package dict

import (
	"testing"

	"github.com/cachesrv/cachesrv/core/arena"
)

func TestDeprecatedBuckets(t *testing.T) {
	a, err := arena.New(16 << 20)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	var kind Kind
	d, ok := New(a, kind)
	empty := d.Buckets()
	for i := range uint64(200) {
		ok = ok && d.Insert((i+1)*0x9e3779b97f4a7c15, []byte{byte(i)}, nil, 0)
	}
	if !ok || empty < 1 || d.Buckets() <= empty {
		t.Errorf("inserted: %v; %d buckets before, %d after", ok, empty, d.Buckets())
	}
}
