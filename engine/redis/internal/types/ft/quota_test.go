// Tests of indexes in memory quotas.

package ft_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// quotaBytes returns the usage of the only quota.
func (c client) quotaBytes() int {
	_, rest, _ := strings.Cut(c.do("CACHESRV QUOTA LIST"), " bytes ")
	n, err := strconv.Atoi(strings.Fields(rest)[0])
	if err != nil {
		c.t.Fatal(err)
	}
	return n
}

// writeDocument stores 50 words that no other document has.
func (c client) writeDocument(i int) string {
	var words []string
	for w := range 50 {
		words = append(words, fmt.Sprintf("w%dx%d", i, w))
	}
	return c.do(fmt.Sprintf("HSET a:%d t `%s`", i, strings.Join(words, " ")))
}

func TestIndexIsChargedToTheQuotaOfItsKeys(t *testing.T) {
	c := newClient(t, "CACHESRV QUOTA SET a PREFIX a: MAXMEMORY 1mb POLICY reject", "FT.CREATE i PREFIX 1 a: SCHEMA t TEXT")
	written, before := 0, c.Store.Memory().Used
	for ; c.writeDocument(written) == "1"; written++ {
	}
	if grown := c.Store.Memory().Used - before; grown < 512<<10 || grown > 1536<<10 {
		t.Errorf("%d documents fill 1 MB with %d bytes", written, grown)
	}
	full := c.quotaBytes()
	if c.must("DEL a:0"); c.quotaBytes() > full-full/written/2 {
		t.Errorf("%d of %d bytes remain after a deletion", c.quotaBytes(), full)
	}
	full = c.quotaBytes()
	c.script("CACHESRV QUOTA DEL a\nCACHESRV QUOTA SET a PREFIX a: MAXMEMORY 1mb POLICY reject")
	if got := c.quotaBytes(); got != full {
		t.Errorf("a new quota counts %d bytes, want %d", got, full)
	}
	c.must("FT.DROPINDEX i")
	c.await("CACHESRV TOP", "…# quotas: 1 in force bytes=…")
	if got := c.quotaBytes(); got > 600*written {
		t.Errorf("%d bytes for %d keys without an index", got, written)
	}
}

func TestNewIndexStaysWithinItsQuota(t *testing.T) {
	for _, policy := range []string{"reject", "evict"} {
		c := newClient(t, "CACHESRV QUOTA SET a PREFIX a: MAXMEMORY 1mb POLICY "+policy)
		for i := range 1000 {
			c.writeDocument(i)
		}
		c.must("FT.CREATE i PREFIX 1 a: SCHEMA t TEXT")
		if policy == "evict" {
			c.await("FT.INFO i", "… indexing 0 …")
		} else {
			c.await("FT.INFO i", "…paused: out of memory…")
		}
		if got := c.quotaBytes(); got < 900<<10 || got > 1200<<10 {
			t.Errorf("%s: %d bytes", policy, got)
		}
		c.must("CACHESRV QUOTA SET a PREFIX a: MAXMEMORY 100mb")
		c.await("FT.INFO i", "… indexing 0 …")
	}
}
