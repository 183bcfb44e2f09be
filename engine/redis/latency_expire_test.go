package redis

import (
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

// TestExpiryOfALargeValueIsAnExpireCycle: the key is gone at once, and the time goes into freeing its value.
func TestExpiryOfALargeValueIsAnExpireCycle(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.do("EVAL", "for i = 1, 20000 do redis.call('sadd', KEYS[1], 'm'..i) end", "1", "big")
	c.want(":1\r\n", "PEXPIRE", "big", "50")
	reported := make(chan core.Work, 1)
	r.store.OnWork(func(w core.Work, took time.Duration) {
		r.e.latency.Heard(w, took+time.Hour)
		reported <- w
	})
	r.set.Note("latency-monitor-threshold", "300000")
	r.now.Add(100)
	c.want(":0\r\n", "EXISTS", "big")
	receive(t, "the report", reported)
	if got := c.do("LATENCY", "LATEST"); !strings.Contains(got, "expire-cycle") {
		t.Errorf("%q", got)
	}
}
