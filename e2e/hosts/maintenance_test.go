//go:build linux

// Planned maintenance: hosts are drained and shut down while an application writes.

package hosts

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine"
)

// setWriter adds numbers to a set, through all errors, and remembers those that were acknowledged.
type setWriter struct {
	stop func()

	mu    sync.Mutex // guards acked
	acked []string
}

func startSetWriter(t *testing.T, c redis.Cmdable) *setWriter {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	w := &setWriter{stop: func() { cancel(); <-done }}
	t.Cleanup(w.stop)
	engine.Go("writer", nil, func() {
		defer close(done)
		for i := 0; ctx.Err() == nil; i++ {
			if c.SAdd(ctx, "numbers", i).Err() == nil {
				w.mu.Lock()
				w.acked = append(w.acked, strconv.Itoa(i))
				w.mu.Unlock()
			}
			time.Sleep(5 * time.Millisecond) // limits the load
		}
	})
	return w
}

func (w *setWriter) acknowledged() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acked)
}

// advance waits for more acknowledged writes.
func (w *setWriter) advance(t *testing.T) {
	t.Helper()
	goal := len(w.acknowledged()) + 20
	harness.Eventually(t, harness.Patience, "writes are acknowledged", func() (bool, string) { return len(w.acknowledged()) >= goal, "" })
}

// verify waits for a writable primary, which must have all acknowledged writes.
func (w *setWriter) verify(t *testing.T, name string, c redis.Cmdable) {
	t.Helper()
	var stored map[string]struct{}
	harness.Eventually(t, harness.Patience, name+" has a primary", func() (bool, string) {
		err := c.SAdd(t.Context(), "numbers", "probe").Err()
		if err == nil {
			stored, err = c.SMembersMap(t.Context(), "numbers").Result()
		}
		return err == nil, fmt.Sprint(err)
	})
	acked := w.acknowledged()
	if lost := slices.DeleteFunc(slices.Clone(acked), func(n string) bool { _, has := stored[n]; return has }); len(lost) > 0 {
		t.Errorf("%s has lost %d of %d acknowledged writes", name, len(lost), len(acked))
	}
}

// runService runs a subcommand of cachesrv service on the host.
func (h *host) runService(words ...string) (string, error) {
	out, err := h.Command(append([]string{harness.Bin(h), "service"}, words...)...).CombinedOutput()
	return string(out), err
}

func (h *host) mustRunService(words ...string) string {
	h.Helper()
	out, err := h.runService(words...)
	if err != nil {
		h.Fatalf("service %q: %v: %s", words, err, out)
	}
	return out
}

// TestDrainAndShutdown drains two hosts, which leaves all primaries on the leader's. That one is then shut down.
func TestDrainAndShutdown(t *testing.T) {
	hosts := newHosts(t, "a b c")
	home, away := hosts[0], hosts[1]
	common := []string{"ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "AutomaticFailoverEnabled=true"}
	home.Must("CreateReplicationGroup", append(common, "ReplicationGroupId=plain", "NumCacheClusters=3",
		"PreferredCacheClusterAZs.AvailabilityZone.1=us-east-1b", "PreferredCacheClusterAZs.AvailabilityZone.2=us-east-1c", "PreferredCacheClusterAZs.AvailabilityZone.3=us-east-1a")...)
	home.Must("CreateReplicationGroup", append(common, "ReplicationGroupId=wide", "ClusterMode=enabled", "NumNodeGroups=1", "ReplicasPerNodeGroup=2")...)
	home.Must("CreateCacheCluster", "CacheClusterId=alone", "Engine=redis", "CacheNodeType=cache.t4g.micro", "PreferredAvailabilityZone=us-east-1c")
	plain, wide := home.Available("plain"), home.Available("wide")
	clientsOn := func(h *host) map[string]redis.Cmdable {
		var nodes []string
		for _, n := range wide.Shards[0].Members {
			nodes = append(nodes, n.Endpoint.String())
		}
		cluster := redis.NewClusterClient(&redis.ClusterOptions{Addrs: nodes, Protocol: 2, Dialer: h.Dial, ReadTimeout: time.Second, MaxRedirects: 1, ClusterStateReloadInterval: time.Second})
		t.Cleanup(func() { _ = cluster.Close() })
		return map[string]redis.Cmdable{"plain": h.client(plain.Shards[0].Primary), "wide": cluster}
	}
	writers := map[string]*setWriter{}
	for name, c := range clientsOn(home) {
		writers[name] = startSetWriter(t, c)
		writers[name].advance(t)
	}

	home.mustRunService("drain", away.Address)
	if out, err := away.runService("drain", hosts[2].Address); err == nil || !strings.Contains(out, "alone (primary): it has no replica") || strings.Count(out, "(primary)") != 1 {
		t.Fatalf("%v: %s", err, out)
	}
	if out := away.mustRunService("hosts"); !strings.Contains(out, ",drained") || !strings.Contains(out, ",draining") || strings.Count(out, "*") != 3 {
		t.Errorf("service hosts:\n%s", out)
	}
	for _, w := range writers {
		w.advance(t)
	}

	if err := home.service.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := home.service.Wait(); err != nil {
		t.Fatal(err)
	}
	home.service = nil
	harness.Eventually(t, harness.Patience, "the lease of the host has expired", func() (bool, string) {
		out, err := away.runService("hosts")
		return err == nil && strings.Contains(out, "silent"), out
	})
	if !home.has("plain-003") {
		t.Error("a node has not outlived the service")
	}
	home.mustRunService("stop", "--dir="+home.dir)
	for name, c := range clientsOn(away) {
		writers[name].stop()
		writers[name].verify(t, name, c)
	}

	away.mustRunService("undrain", hosts[2].Address)
	if out := away.mustRunService("hosts"); strings.Count(out, ",drain") != 1 {
		t.Errorf("service hosts under another leader:\n%s", out)
	}
}
