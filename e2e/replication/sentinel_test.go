// Debian's Sentinels watch over our servers, and over a mix of ours and the original.

package replication

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// watch is three Sentinels and what they look after.
type watch struct {
	sentinels []*harness.Server
	nodes     []*node
}

// newWatch starts nodes of the given kinds, of which the first is the primary, and three Sentinels that are told of that one alone.
func newWatch(t *testing.T, kinds ...string) *watch {
	t.Helper()
	w := &watch{}
	for i, kind := range kinds {
		var primary *node
		if i > 0 {
			primary = w.nodes[0]
		}
		w.nodes = append(w.nodes, newNode(t, kind, primary))
	}
	for range 3 {
		port, file := harness.FreePort(t), filepath.Join(t.TempDir(), "sentinel.conf")
		conf := fmt.Sprintf("port %d\nbind 127.0.0.1\nsentinel monitor cache 127.0.0.1 %d 2\nsentinel failover-timeout cache 6000\n", port, w.nodes[0].port)
		writeFile(t, file, conf)
		s := harness.Redis7.Run(t, port, file, "--sentinel")
		// What takes many seconds with the usual periods, and half a minute where the machine is so busy that a Sentinel distrusts its clock.
		c := s.Dial(t)
		if r := c.Do("SENTINEL", "DEBUG", "INFO-PERIOD", "1000", "PUBLISH-PERIOD", "500", "ASK-PERIOD", "500", "TILT-PERIOD", "1000"); r.IsError() {
			t.Fatal(r.Str)
		}
		c.Close()
		w.sentinels = append(w.sentinels, s)
	}
	w.downAfter(t, patient)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("a Sentinel:\n%s", w.sentinels[0].Output())
		}
	})
	return w
}

// fields are what a Sentinel says of one server.
func fields(r harness.Reply) map[string]string {
	m := map[string]string{}
	for i := 0; i+1 < len(r.Elems); i += 2 {
		m[r.Elems[i].Str] = r.Elems[i+1].Str
	}
	return m
}

// primary is who leads in the eyes of one Sentinel, with everybody else behind it; nil: not yet.
func (w *watch) primary(t *testing.T, s *harness.Server) (p *node, why string) {
	t.Helper()
	c := s.Dial(t)
	defer c.Close()
	m := fields(c.Do("SENTINEL", "MASTER", "cache"))
	if m["flags"] != "master" || m["num-other-sentinels"] != "2" || m["num-slaves"] != strconv.Itoa(len(w.nodes)-1) {
		return nil, fmt.Sprint(m)
	}
	for _, r := range c.Do("SENTINEL", "REPLICAS", "cache").Elems {
		if f := fields(r); f["flags"] != "slave" || f["master-link-status"] != "ok" || f["master-port"] != m["port"] {
			return nil, fmt.Sprint(f)
		}
	}
	return w.at(m["port"]), "port " + m["port"]
}

func (w *watch) at(port string) *node {
	for _, n := range w.nodes {
		if strconv.Itoa(n.port) == port {
			return n
		}
	}
	return nil
}

// agreed is the primary of all Sentinels; nil: they have none that everybody follows.
func (w *watch) agreed(t *testing.T) (primary *node, why string) {
	t.Helper()
	for i, s := range w.sentinels {
		p, said := w.primary(t, s)
		if p == nil || i > 0 && p != primary {
			return nil, said
		}
		primary = p
	}
	return primary, ""
}

// settled waits until the Sentinels agree on a primary.
func (w *watch) settled(t *testing.T) (primary *node) {
	t.Helper()
	harness.Eventually(t, harness.Patience, "the Sentinels agree", func() (bool, string) {
		p, why := w.agreed(t)
		primary = p
		return p != nil, why
	})
	return primary
}

// whole waits until that is so, what is written there has come to all nodes, and they have the same data. On a busy machine a Sentinel may replace a primary that was only slow; so it
// looks at everything again until it holds together. Nobody else may write.
func (w *watch) whole(t *testing.T, former *node, what string) (primary *node) {
	t.Helper()
	harness.Eventually(t, harness.Patience, what+": the group is whole", func() (bool, string) {
		p, why := w.agreed(t)
		if p == nil || p == former {
			return false, why
		}
		primary = p
		c := p.Dial(t)
		defer c.Close()
		if r := c.Do("SET", what, p.Addr); r.Str != "OK" {
			return false, r.Str
		}
		want, got := c.Do("DEBUG", "DIGEST").Str, ""
		for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			got = ""
			for _, n := range w.nodes {
				if d := n.digest(); d != want {
					got += fmt.Sprintf("%s has %q ", n.Addr, d)
				}
			}
			if got == "" {
				return true, ""
			}
		}
		return false, got + "instead of " + want
	})
	return primary
}

// How many milliseconds a server may be silent before a Sentinel takes it for dead: long while none is, since a busy machine makes servers silent too.
const (
	patient   = 30_000
	impatient = 500
)

func (w *watch) downAfter(t *testing.T, ms int) {
	t.Helper()
	for _, s := range w.sentinels {
		c := s.Dial(t)
		if r := c.Do("SENTINEL", "SET", "cache", "down-after-milliseconds", strconv.Itoa(ms)); r.Str != "OK" {
			t.Fatal(r.Str)
		}
		c.Close()
	}
}

// replaced waits until no Sentinel has a primary any more that has just been ended.
func (w *watch) replaced(t *testing.T, former *node) {
	t.Helper()
	w.downAfter(t, impatient)
	defer w.downAfter(t, patient)
	for _, s := range w.sentinels {
		c := s.Dial(t)
		harness.Eventually(t, harness.Patience, "another server leads", func() (bool, string) {
			port := fields(c.Do("SENTINEL", "MASTER", "cache"))["port"]
			return w.at(port) != former, port
		})
		c.Close()
	}
}

// handOver has a Sentinel choose another primary than p. On a busy machine it may not have heard of the replicas for a while, or give up after it has begun: then it is told again.
func (w *watch) handOver(t *testing.T, p *node) {
	t.Helper()
	c := w.sentinels[1].Dial(t)
	defer c.Close()
	harness.Eventually(t, harness.Patience, "another server leads", func() (bool, string) {
		m, said := fields(c.Do("SENTINEL", "MASTER", "cache")), ""
		if w.at(m["port"]) != p {
			return true, ""
		}
		if !strings.Contains(m["flags"], "failover_in_progress") {
			said = c.Do("SENTINEL", "FAILOVER", "cache").Str
		}
		return false, m["flags"] + " " + said
	})
}

// TestSentinel has one group go through all that a Sentinel does: it finds the others, hands over on command, and replaces a primary that was killed, and one that stands still. Those
// that come back follow the new one.
func TestSentinel(t *testing.T) {
	for _, kinds := range [][]string{{ours, ours, ours}, {theirs, ours, ours}, {ours, theirs, ours}} {
		t.Run(strings.Join(kinds, ", "), func(t *testing.T) {
			t.Parallel()
			w := newWatch(t, kinds...)
			p := w.whole(t, nil, "found")
			w.handOver(t, p)
			p = w.whole(t, p, "handed over")
			p.kill(t)
			w.replaced(t, p)
			p.start(t)
			p = w.whole(t, nil, "killed")
			p.Signal(t, syscall.SIGSTOP)
			w.replaced(t, p)
			p.Signal(t, syscall.SIGCONT)
			w.whole(t, nil, "stood still")
		})
	}
}
