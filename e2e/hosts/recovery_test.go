//go:build linux && campaign

// Ordinary operations and losses that a service on several hosts must survive.

package hosts

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// silent waits until the service misses so many hosts.
func (h *host) silent(count int) {
	h.Helper()
	harness.Eventually(h, harness.Patience, fmt.Sprint(count, " hosts are silent"), func() (bool, string) {
		text, err := h.Ask("DescribeHosts")
		return err == nil && strings.Count(string(text), ">silent<") == count, fmt.Sprint(string(text), err)
	})
}

// TestReplicaWasAway: the only replica was cut off for a while, and comes back as the primary's host is lost.
func TestReplicaWasAway(t *testing.T) {
	hosts := newHosts(t, "a b c")
	g := hosts[0].create("shop", 2, "AutomaticFailoverEnabled=true")
	front := g.Shards[0].Primary
	first, _ := on(t, hosts, g.Primary().ID)
	replica, _ := on(t, hosts, g.Shards[0].Members[1].ID)
	first.write(front, "kettle", "39")
	replica.reads(g.Shards[0].Members[1].Endpoint, "kettle", "39")
	replica.Unplug()
	first.silent(1)
	first.reads(g.Shards[0].Reader, "kettle", "39") // which leads to the primary once the replica is out of sync
	first.vanish()
	replica.Plug()
	replica.write(front, "bread", "2")
	replica.reads(front, "kettle", "39")
}

// TestLostZone: of seven hosts, the first three are in one zone.
func TestLostZone(t *testing.T) {
	hosts := newHosts(t, "a a a b b c c")
	g := hosts[0].create("shop", 3, "AutomaticFailoverEnabled=true", "MultiAZEnabled=true")
	front := g.Shards[0].Primary
	hosts[3].write(front, "kettle", "39")
	for _, n := range g.Shards[0].Members {
		hosts[3].reads(n.Endpoint, "kettle", "39")
	}
	for _, h := range hosts[:3] {
		h.vanish()
	}
	hosts[3].silent(3)
	hosts[3].write(front, "bread", "2")
	hosts[3].reads(front, "kettle", "39")
}

// TestSecretIsRotated gives one host after the other a new secret, and restarts its service.
func TestSecretIsRotated(t *testing.T) {
	hosts := newHosts(t, "a b c")
	front := hosts[0].create("shop", 3, "AutomaticFailoverEnabled=true").Shards[0].Primary
	for i, h := range hosts {
		if err := os.WriteFile(filepath.Join(h.dir, "secret"), []byte("the next secret of the hosts\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		h.kill()
		h.start()
		h.silent(0)
		h.write(front, fmt.Sprint("from", i), "here")
	}
	for _, h := range hosts {
		harness.Eventually(t, harness.Patience, "the previous secret is retired", func() (bool, string) {
			return strings.Contains(h.log.String(), "the previous secret is refused"), ""
		})
	}
}

// TestLostQuorum: two of three hosts are lost. One of them joins again later, and keeps the only copy of a cache.
func TestLostQuorum(t *testing.T) {
	hosts := newHosts(t, "a b c")
	g := hosts[0].create("shop", 3, "AutomaticFailoverEnabled=true")
	solo := hosts[0].create("solo", 1, "PreferredCacheClusterAZs.AvailabilityZone.1="+hosts[1].zone).Shards[0].Primary
	front, left, back := g.Shards[0].Primary, hosts[2], hosts[1]
	left.write(front, "kettle", "39")
	left.write(solo, "cup", "5")
	for _, n := range g.Shards[0].Members {
		left.reads(n.Endpoint, "kettle", "39")
	}
	hosts[0].vanish()
	back.vanish()

	left.kill()
	if out, err := left.Command(harness.Bin(t), "service", "recover", "--dir="+left.dir).CombinedOutput(); err == nil || !strings.Contains(string(out), "are lost") {
		t.Fatalf("without --force: %s, %v", out, err)
	}
	if out, err := left.Command(harness.Bin(t), "service", "recover", "--force", "--dir="+left.dir).CombinedOutput(); err != nil {
		t.Fatalf("%s, %v", out, err)
	}
	left.start()
	left.write(front, "bread", "2")
	left.reads(front, "kettle", "39")

	secret, err := os.ReadFile(filepath.Join(left.dir, "secret"))
	if err := errors.Join(err, os.WriteFile(filepath.Join(back.dir, "secret"), secret, 0o600), os.RemoveAll(filepath.Join(back.dir, "hosts"))); err != nil {
		t.Fatal(err)
	}
	back.flags = []string{"--join=" + left.Address}
	back.start()
	back.reads(front, "bread", "2")
	left.reads(solo, "cup", "5")
}
