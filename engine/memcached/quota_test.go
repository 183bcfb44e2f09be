// Tests of memory quotas.

package memcached

import (
	"fmt"
	"strings"
	"testing"
)

func TestQuotas(t *testing.T) {
	c := newRig(t, "CACHESRV_QUOTA=a PREFIX a: MAXMEMORY 1mb MAXKEYS 3 b PREFIX b: MAXMEMORY 1mb MAXKEYS 1 POLICY reject").client()
	for i := range 10 {
		if got := c.send(fmt.Sprintf("set a:%d 0 0 1\r\nx\r\n", i)); got != "STORED\r\n" {
			t.Fatal(got)
		}
	}
	if got := c.send("set b:1 0 0 1\r\nx\r\nset b:2 0 0 1\r\nx\r\n"); got != "STORED\r\n"+replyNoMemory+"\r\n" {
		t.Error(got)
	}
	c.send("get b:1 b:2\r\nmg b:1 v\r\n")
	top := c.stats("top")
	if !strings.Contains(top["quotas:1"], " keys=3 maxkeys=3 hits=0 misses=0 evictions=7 ") || !strings.Contains(top["quotas:2"], "hits=2 misses=1 evictions=0 rejections=1") {
		t.Error(top)
	}
}
