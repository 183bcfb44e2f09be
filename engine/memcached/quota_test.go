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

func TestTagsAreChargedToTheQuota(t *testing.T) {
	c := newRig(t, "CACHESRV_QUOTA=a PREFIX a: MAXMEMORY 2kb POLICY reject").client()
	tag := strings.Repeat("t", 1000)
	if got := c.send("set a:1 0 0 1\r\nx\r\ntag a:1 1" + tag + "\r\ntag a:1 2" + tag + "\r\n"); got != "STORED\r\nOK\r\n"+replyNoMemory+"\r\n" {
		t.Error(got)
	}
	if got := c.send("set a:1 0 0 1\r\nx\r\ntag a:1 2" + tag + "\r\n"); got != "STORED\r\nOK\r\n" {
		t.Error(got)
	}
}

func TestOverwriteCountsByItsGrowth(t *testing.T) {
	body := strings.Repeat("x", 200_000) + "\r\n"
	for _, limit := range []string{"reject", "evict", "noeviction", "allkeys-lru"} {
		isQuota := limit == "reject" || limit == "evict"
		var settings []string
		if isQuota {
			settings = []string{"CACHESRV_QUOTA=a PREFIX a: MAXMEMORY 400kb POLICY " + limit}
		}
		r := newRig(t, settings...)
		c := r.client()
		c.send("set a:other 0 0 100000\r\n" + body[100_000:] + "set a:k 0 0 200000\r\n" + body)
		if !isQuota {
			if err := r.store.SetPolicy(limit); err != nil {
				t.Fatal(err)
			}
			r.store.SetMaxMemory(r.store.Memory().Used + 100_000)
		}
		for request, want := range map[string]string{"set a:k 0 0 200000": "STORED", "replace a:k 0 0 200000": "STORED",
			"add a:k 0 0 200000": "NOT_STORED", "ms a:k 200000": "HD", "ms a:k 200000 MR": "HD"} {
			if got := c.send(request + "\r\n" + body + "mg a:other\r\n"); got != want+"\r\nHD\r\n" {
				t.Errorf("%s, %s: %q", limit, request, got)
			}
		}
		if limit != "reject" && limit != "noeviction" {
			continue
		}
		for _, request := range []string{"append a:k 0 0 200000", "ms a:k 200000 MP"} {
			if got := c.send(request + "\r\n" + body); got != replyNoMemory+"\r\n" {
				t.Errorf("%s, %s: %q", limit, request, got)
			}
		}
	}
}
