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

func TestQuotaIsNotChargedWithAnEarlierBody(t *testing.T) {
	c := newRig(t, "CACHESRV_QUOTA=shop PREFIX shop: MAXMEMORY 10kb").client()
	value := strings.Repeat("x", 6000)
	c.send("set shop:k 0 0 6000\r\n" + value + "\r\nset shop:n 0 0 1\r\n1\r\n")
	for request, want := range map[string]string{"touch shop:k 100": "TOUCHED", "incr shop:n 1": "2"} {
		if got := c.send("set blog:x 0 0 6000\r\n" + value + "\r\n" + request + "\r\n"); got != "STORED\r\n"+want+"\r\n" {
			t.Errorf("%s: %q", request, got)
		}
	}
	if got := c.stats("top")["quotas:1"]; !strings.Contains(got, " keys=2 ") || !strings.Contains(got, "evictions=0 rejections=0") {
		t.Error(got)
	}
}
