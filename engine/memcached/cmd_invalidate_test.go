// Invalidation by tag and by prefix, on a primary, on its replica and after a warm restart.

//go:build linux

package memcached

import (
	"path/filepath"
	"testing"
	"time"
)

func exchange(t *testing.T, c *client, request, want string) {
	t.Helper()
	if got := c.send(request); got != want {
		t.Errorf("%q: got %q, want %q", request, got, want)
	}
}

func awaitState(t *testing.T, what string, is func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !is(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("timeout: " + what)
		}
	}
}

func TestInvalidation(t *testing.T) {
	primary, replica := newRig(t), newRig(t)
	primary.w.Serial, replica.w.Serial = 64, 64 // per-worker state must not be shared with the threads of the servers
	c := primary.client()
	for _, key := range []string{"a", "b", "c", "d", "p:1", "p:2"} {
		c.send("set " + key + " 0 0 1\r\n1\r\n")
	}
	exchange(t, c, "tag a t\r\ntag none t\r\ntag b t noreply\r\n", "OK\r\nNOT_FOUND\r\n")
	replica.serveLoopback()
	replica.e.follow("127.0.0.1", primary.serveLoopback(), false)
	link := replica.e.replica.Load()
	awaitState(t, "the full sync", link.up.Load)
	c.send("tag c t\r\ntag d u\r\nincr a 1\r\nappend c 0 0 1\r\nx\r\ntouch c 100\r\nset b 0 0 1\r\n2\r\n")
	exchange(t, c, "invalidate u v\r\ninvalidate_prefix p:\r\n", "1\r\nOK\r\n")
	awaitState(t, "the end of the scan", func() bool { return len(primary.e.invalidator.prefixes.Jobs()) == 0 })
	awaitState(t, "the replica", func() bool { return link.log.End() == primary.e.replicas.log.End() })
	if jobs := replica.e.invalidator.prefixes.Jobs(); len(jobs) != 0 {
		t.Errorf("the replica has %d jobs", len(jobs))
	}
	link.close()
	for _, r := range []*rig{replica, primary} {
		exchange(t, r.client(), "invalidate t\r\nget a b c d p:1 p:2\r\n", "2\r\nVALUE b 0 1\r\n2\r\nEND\r\n")
		if n := r.store.Memory().Derived; n != 0 {
			t.Errorf("%d bytes of tags are left", n)
		}
	}
}

func TestTagsAfterAWarmRestart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "memory")
	r := openWarm(t, file, 1_800_000_000_000)
	r.client().send("set a 0 0 1\r\nx\r\nset b 0 0 1\r\nx\r\ntag a t u\r\n")
	exchange(t, r.restart(file, 1).client(), "invalidate u\r\nmg a\r\nmg b\r\n", "1\r\nEN\r\nHD\r\n")
}
