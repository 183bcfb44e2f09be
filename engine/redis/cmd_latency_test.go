// Tests of LATENCY.

package redis

import (
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/latency"
)

func TestLatencyEvents(t *testing.T) {
	r := newRig(t, core.Options{})
	allowDebug(r.set)
	c := r.client()
	c.want("*0\r\n", "latency", "latest")
	c.do("debug", "sleep", "0.003")
	c.want("*0\r\n", "latency", "latest") // off
	const longer = "300000"               // than anything takes, on any machine
	c.want("+OK\r\n", "config", "set", "latency-monitor-threshold", longer)
	r.e.latency.Note("command", 5*time.Minute-1)
	c.want("*0\r\n", "latency", "latest") // too short
	c.want("+OK\r\n", "config", "set", "latency-monitor-threshold", "20")
	c.do("debug", "sleep", "0.03")
	c.want("+OK\r\n", "config", "set", "latency-monitor-threshold", longer)
	if got := c.do("latency", "latest"); !strings.Contains(got, "\r\n*4\r\n$7\r\ncommand\r\n:") {
		t.Errorf("%q", got)
	}
	if got := c.do("latency", "history", "command"); !strings.Contains(got, "\r\n*2\r\n:") {
		t.Errorf("%q", got)
	}
	if got := c.do("latency", "graph", "command"); !strings.Contains(got, "command - high ") || !strings.Contains(got, strings.Repeat("-", 80)+"\n") {
		t.Errorf("%q", got)
	}
	c.want("-ERR No samples available for event 'nosuch'\r\n", "latency", "graph", "nosuch")
	c.want("*0\r\n", "latency", "history", "nosuch")
	c.want(":0\r\n", "latency", "reset", "nosuch")
	c.want(":1\r\n", "latency", "reset", "command", "nosuch", "command")
	if got := c.do("latency", "latest"); strings.Contains(got, "command") {
		t.Errorf("%q", got)
	}
	c.want("+OK\r\n", "config", "set", "latency-monitor-threshold", "0")
	c.want("-ERR unknown subcommand 'foo'. Try LATENCY HELP.\r\n", "latency", "foo")
}

func TestLatencyStoreEvents(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.want("+OK\r\n", "config", "set", "latency-monitor-threshold", "300000") // nothing else takes five minutes, on any machine
	for _, e := range []struct {
		work core.Work
		name string
	}{{core.Sweeping, "expire-cycle"}, {core.Evicting, "eviction-cycle"}} {
		r.e.latency.Heard(e.work, 5*time.Minute)
		if got := c.do("latency", "history", e.name); !strings.HasSuffix(got, ":300000\r\n") {
			t.Errorf("%q", got)
		}
	}
	if got := c.do("latency", "doctor"); !strings.Contains(got, "expire-cycle: 1 spikes recorded, average 300000 ms") || !strings.Contains(got, "maxmemory") {
		t.Errorf("%s", got)
	}
	c.want(":2\r\n", "latency", "reset")
	if got := c.do("latency", "doctor"); !strings.Contains(got, "No event exceeded") {
		t.Errorf("%s", got)
	}
}

func TestLatencyJudged(t *testing.T) {
	mean, spread, period := judge([]latency.Sample{{At: 10, Ms: 100}, {At: 20, Ms: 300}, {At: 30, Ms: 200}})
	if mean != 200 || spread != 66 || period != 10 {
		t.Errorf("%d %d %v", mean, spread, period)
	}
}

func TestLatencyHistogram(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.want("*0\r\n", "latency", "histogram", "get", "nosuch")
	h := r.e.counters(c.worker.Serial).row(r.e.table.Find([]byte("get")).ID).histogram()
	for took, n := range map[time.Duration]int{300: 5, 1500: 1, 1600: 2, 200_000: 3, 5 * time.Second: 1} {
		h.add(took, n)
	}
	c.want("*2\r\n$3\r\nget\r\n*4\r\n$5\r\ncalls\r\n:12\r\n$14\r\nhistogram_usec\r\n*8\r\n:1\r\n:5\r\n:2\r\n:8\r\n:264\r\n:11\r\n:1082130\r\n:12\r\n", "latency", "histogram", "get", "nosuch")
	c.do("config", "get", "nosuch")
	c.do("client", "id")
	if got := c.do("latency", "histogram", "config"); !strings.HasPrefix(got, "*2\r\n$10\r\nconfig|get\r\n*4\r\n$5\r\ncalls\r\n:1\r\n") {
		t.Errorf("%q", got)
	}
	if got := c.do("latency", "histogram"); strings.Count(got, "histogram_usec") != 4 {
		t.Errorf("%q", got)
	}
	c.do("hello", "3")
	if got := c.do("latency", "histogram", "get"); !strings.HasPrefix(got, "%1\r\n$3\r\nget\r\n%2\r\n$5\r\ncalls\r\n:12\r\n$14\r\nhistogram_usec\r\n%4\r\n") {
		t.Errorf("%q", got)
	}
}

func TestLatencystatsPercentiles(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.do("get", "k")
	for setting, want := range map[string]string{"99.9 0 100": "latency_percentiles_usec_get:p99.9=", "50": "latency_percentiles_usec_get:p50="} {
		c.want("+OK\r\n", "config", "set", "latency-tracking-info-percentiles", setting)
		if got := c.do("info", "latencystats"); !strings.Contains(got, want) || strings.Count(got, "usec_get") != 1 {
			t.Errorf("%s: %s", setting, got)
		}
	}
	c.want("+OK\r\n", "config", "set", "latency-tracking-info-percentiles", "")
	if got := c.do("info", "latencystats"); got != bulk("# Latencystats\r\n") {
		t.Errorf("%q", got)
	}
}
