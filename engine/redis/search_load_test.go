// Search indexes after a load.

package redis

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// The keys of a small index are listed at the end of the load, and those of a large one are found by the scan.
func TestIndexesAreCompleteAfterLoad(t *testing.T) {
	r := newRig(t, core.Options{})
	c, sizes := r.client(), map[string]int{"none": 0, "small": 20, "large": 1500}
	for name, size := range sizes {
		c.must("FT.CREATE", name, "PREFIX", "1", name, "SCHEMA", "t", "TAG")
		c.must("SET", name+"string", "x")
		for i := range size {
			c.must("HSET", name+strconv.Itoa(i), "t", "x")
		}
	}
	loaded, file := newRig(t, core.Options{}), r.snapshot()
	if err := loaded.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
		t.Fatal(err)
	}
	for name, size := range sizes {
		loaded.client().want("*1\r\n:"+strconv.Itoa(size)+"\r\n", "FT.SEARCH", name, "@t:{x}", "LIMIT", "0", "0", "TIMEOUT", "0")
	}
}
