//go:build linux && campaign

// What takes longer than every run of the tests can afford: the task campaign:hosts.

package hosts

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// create makes a replication group by the API of this host.
func (h *host) create(id string, nodes int, more ...string) *harness.ReplicationGroup {
	h.Helper()
	h.Must("CreateReplicationGroup", append([]string{"ReplicationGroupId=" + id, "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", fmt.Sprintf("NumCacheClusters=%d", nodes)}, more...)...)
	return h.Available(id)
}

// wide makes one in cluster mode.
func (h *host) wide(id string, shards, replicas int) *harness.ReplicationGroup {
	h.Helper()
	h.Must("CreateReplicationGroup", "ReplicationGroupId="+id, "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", fmt.Sprintf("NumNodeGroups=%d", shards),
		fmt.Sprintf("ReplicasPerNodeGroup=%d", replicas), "ClusterMode=enabled", "AutomaticFailoverEnabled=true")
	return h.Available(id)
}

// apart waits until the nodes of a group are on different hosts.
func apart(t *testing.T, hosts []*host, g *harness.ReplicationGroup) {
	t.Helper()
	harness.Eventually(t, harness.Patience, "each node is on a host of its own", func() (bool, string) {
		seen := ""
		for _, n := range g.Shards[0].Members {
			for _, h := range hosts {
				if h.has(n.ID) {
					seen += fmt.Sprint(h.Number)
				}
			}
		}
		for _, c := range seen {
			if strings.Count(seen, string(c)) > 1 {
				return false, seen
			}
		}
		return len(seen) == len(g.Shards[0].Members), seen
	})
}

// TestFromOneHost has a service with one host become one with three. Its caches go on.
func TestFromOneHost(t *testing.T) {
	hosts := newHosts(t, "a")
	one := hosts[0]
	one.stop()
	if err := os.RemoveAll(one.dir); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(one.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	one.alone = true
	one.start()
	g := one.create("shop", 3, "AutomaticFailoverEnabled=true")
	front := g.Shards[0].Primary
	one.write(front, "kettle", "39")
	pid := one.pid(g.Primary().ID)
	one.stop()
	one.alone = false
	one.start()
	one.reads(front, "kettle", "39")
	if now := one.pid(g.Primary().ID); now != pid {
		t.Errorf("the primary was started anew: %d, %d", pid, now)
	}
	hosts = append(hosts, one.with("b"), one.with("c"))
	apart(t, hosts, g)
	for _, h := range hosts {
		h.reads(front, "kettle", "39")
	}
	on(t, hosts, g.Primary().ID)
	one.vanish()
	hosts[1].write(front, "kettle", "40")
}

// TestGoneForGood has other hosts get the replicas of one that stays away. When it comes back, nothing of them is left there.
func TestGoneForGood(t *testing.T) {
	hosts := newHosts(t, "a b c a", "--replace-after=2s")
	g := hosts[0].create("shop", 3, "AutomaticFailoverEnabled=true")
	front := g.Shards[0].Primary
	hosts[0].write(front, "kettle", "39")
	w := hosts[0].wide("wide", 1, 2)
	lost, left := on(t, hosts, g.Shards[0].Members[1].ID)
	lost.vanish()
	apart(t, left, g)
	apart(t, left, w)
	for _, n := range g.Shards[0].Members {
		left[0].reads(n.Endpoint, "kettle", "39")
	}
	lost.start()
	harness.Eventually(t, harness.Patience, "the old replica is gone", func() (bool, string) {
		list, _ := os.ReadDir(filepath.Join(lost.dir, "nodes"))
		return len(list) == 0, fmt.Sprint(list)
	})
	lost.reads(front, "kettle", "39")
	for _, h := range left { // all nodes of the cluster answer, and say the same
		harness.Eventually(t, harness.Patience, "the cluster is whole", func() (bool, string) {
			text, err := h.client(w.Front).ClusterNodes(context.Background()).Result()
			return err == nil && strings.Count(text, "connected") == 3 && strings.Count(text, "slave") == 2 && !strings.Contains(text, "fail") && !strings.Contains(text, "disconnected"), fmt.Sprint(text, err)
		})
	}
}

// TestNameOfADeletedCache: a cache gets the name of one that was deleted while its host was away, just when that is back. It does not meet the old server.
func TestNameOfADeletedCache(t *testing.T) {
	hosts := newHosts(t, "a b c")
	old := hosts[0].create("shop", 1)
	hosts[0].write(old.Shards[0].Primary, "kettle", "39")
	lost, left := on(t, hosts, old.Primary().ID)
	lost.Unplug()
	does := func(what, action string, members ...string) {
		t.Helper()
		harness.Eventually(t, harness.Patience, what, func() (bool, string) {
			_, err := left[0].Ask(action, append(members, "ReplicationGroupId=shop")...)
			return err == nil, fmt.Sprint(err)
		})
	}
	does("the cache is being deleted", "DeleteReplicationGroup")
	left[0].Deleted("shop")
	lost.Plug()
	does("three hosts have room", "CreateReplicationGroup", "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "NumCacheClusters=3", "PreferredCacheClusterAZs.AvailabilityZone.1="+lost.zone)
	if got, err := left[0].client(left[0].Available("shop").Shards[0].Primary).Get(context.Background(), "kettle").Result(); !errors.Is(err, redis.Nil) {
		t.Errorf("a new cache has %q, %v", got, err)
	}
}

// TestOtherMachines has caches in a range of the network, which each host has for its own. A program on a machine that is no host comes there by any of them.
func TestOtherMachines(t *testing.T) {
	hosts := newHosts(t, "a b c", "--addresses=10.20.0.0/16")
	outside := newHost(t, hosts[0].plug, "a", nil)
	for _, h := range hosts {
		h.Exec("ip route add local 10.20.0.0/16 dev lo")
	}
	g := hosts[0].create("shop", 3, "AutomaticFailoverEnabled=true")
	front := g.Shards[0].Primary
	for i, h := range hosts {
		outside.Exec("ip route replace 10.20.0.0/16 via " + h.Address)
		outside.write(front, fmt.Sprint("by", i), "here")
		outside.reads(g.Shards[0].Reader, fmt.Sprint("by", i), "here")
	}
	hosts[1].Must("AllowNetworks", "Name=office", "Networks.member.1=10.99.0.0/16")
	hosts[1].Must("ModifyReplicationGroup", "ReplicationGroupId=shop", "SecurityGroupIds.SecurityGroupId.1=office", "ApplyImmediately=true")
	hosts[1].Available("shop")
	for _, h := range hosts {
		outside.Exec("ip route replace 10.20.0.0/16 via " + h.Address)
		harness.Eventually(t, harness.Patience, fmt.Sprint("nobody is let in at host ", h.Number), func() (bool, string) {
			err := outside.client(front).Ping(context.Background()).Err()
			return err != nil, ""
		})
	}
}

// TestPowerCut ends all hosts at once. Everything is there when they are back, in whichever order they come.
func TestPowerCut(t *testing.T) {
	hosts := newHosts(t, "a b c")
	g := hosts[0].create("shop", 3, "AutomaticFailoverEnabled=true")
	w := hosts[0].wide("wide", 1, 2)
	front := g.Shards[0].Primary
	hosts[0].write(front, "kettle", "39")
	hosts[0].write(w.Primary().Endpoint, "kettle", "39") // the configuration endpoint may lead to a replica
	for _, n := range g.Shards[0].Members {
		hosts[1].reads(n.Endpoint, "kettle", "39")
	}
	time.Sleep(time.Second) // until the disks have it: appendfsync everysec
	for _, h := range hosts {
		h.vanish()
	}
	hosts[2].begin()
	hosts[1].begin()
	hosts[1].answers()
	hosts[1].write(front, "bread", "2")
	hosts[0].start()
	for _, h := range hosts {
		h.reads(front, "kettle", "39")
		h.reads(front, "bread", "2")
	}
	hosts[0].Available("shop")
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{w.Front.String()}, Dialer: hosts[0].Dial, Protocol: 2})
	defer c.Close()
	harness.Eventually(t, harness.Patience, "the cluster has its data", func() (bool, string) {
		got, err := c.Get(context.Background(), "kettle").Result()
		return got == "39", fmt.Sprint(got, err)
	})
}

// TestEverythingElse goes through what else a cache can be, with its servers on several hosts.
func TestEverythingElse(t *testing.T) {
	hosts := newHosts(t, "a b c")
	t.Run("cluster", func(t *testing.T) {
		g := hosts[1].wide("wide", 3, 1)
		for _, h := range hosts {
			c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{g.Front.String()}, Dialer: h.Dial, Protocol: 2, ReadTimeout: harness.Patience})
			defer c.Close()
			for i := range 100 {
				if err := c.Set(context.Background(), fmt.Sprint(h.Number, "-", i), i, 0).Err(); err != nil {
					t.Fatal(h.Number, err)
				}
			}
		}
	})
	t.Run("memcached", func(t *testing.T) {
		hosts[0].Must("CreateCacheCluster", "CacheClusterId=shelf", "Engine=memcached", "CacheNodeType=cache.t4g.micro", "NumCacheNodes=3", "AZMode=cross-az")
		text := ""
		harness.Eventually(t, harness.Patience, "shelf is available", func() (bool, string) {
			out, err := hosts[0].Ask("DescribeCacheClusters", "CacheClusterId=shelf", "ShowCacheNodeInfo=true")
			text = string(out)
			return strings.Contains(text, "<CacheClusterStatus>available"), fmt.Sprint(text, err)
		})
		_, at, _ := strings.Cut(text, "<ConfigurationEndpoint><Address>")
		at, _, _ = strings.Cut(at, "<")
		for _, h := range hosts {
			conn, err := h.Dial(context.Background(), "tcp", at+":11211")
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			fmt.Fprint(conn, "config get cluster\r\n")
			in := bufio.NewReader(conn)
			var lines []string
			for range 3 {
				line, err := in.ReadString('\n')
				if err != nil {
					t.Fatal(err)
				}
				lines = append(lines, line)
			}
			for node := range strings.FieldsSeq(lines[2]) {
				conn, err := h.Dial(context.Background(), "tcp", strings.Split(node, "|")[1]+":11211")
				if err != nil {
					t.Fatal(err)
				}
				fmt.Fprint(conn, "set kettle 0 0 2\r\n39\r\n")
				if line, err := bufio.NewReader(conn).ReadString('\n'); err != nil || line != "STORED\r\n" {
					t.Errorf("%s at host %d: %q, %v", node, h.Number, line, err)
				}
				conn.Close()
			}
		}
	})
	t.Run("encrypted", func(t *testing.T) {
		g := hosts[2].create("safe", 2, "TransitEncryptionEnabled=true", "AtRestEncryptionEnabled=true", "AuthToken=a-token-of-16-characters", "AutomaticFailoverEnabled=true")
		for _, h := range hosts {
			ca, err := os.ReadFile(filepath.Join(h.dir, "ca.crt"))
			if err != nil {
				t.Fatal(err)
			}
			pool := x509.NewCertPool()
			pool.AppendCertsFromPEM(ca)
			c := redis.NewClient(&redis.Options{Addr: g.Shards[0].Primary.String(), Password: "a-token-of-16-characters", Protocol: 2, ReadTimeout: harness.Patience, Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := h.Dial(ctx, network, address)
				if err != nil {
					return nil, err
				}
				return tls.Client(conn, &tls.Config{RootCAs: pool, ServerName: g.Shards[0].Primary.Address, MinVersion: tls.VersionTLS12}), nil
			}})
			defer c.Close()
			if err := c.Set(context.Background(), "kettle", "39", 0).Err(); err != nil {
				t.Errorf("host %d: %v", h.Number, err)
			}
		}
	})
	t.Run("snapshot", func(t *testing.T) {
		g := hosts[0].create("source", 2, "SnapshotRetentionLimit=1")
		hosts[0].write(g.Shards[0].Primary, "kettle", "39")
		hosts[0].Must("CreateSnapshot", "SnapshotName=saved", "ReplicationGroupId=source")
		hosts[0].Available("source")
		for _, h := range hosts { // each of them may be the next to lead
			harness.Eventually(t, harness.Patience, "all hosts have the snapshot", func() (bool, string) {
				_, err := os.Stat(filepath.Join(h.dir, "backups", "saved", "0001.rdb"))
				return err == nil, fmt.Sprint(err)
			})
		}
		for i, h := range hosts {
			id := fmt.Sprint("copy", i)
			h.Must("CreateReplicationGroup", "ReplicationGroupId="+id, "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "SnapshotName=saved")
			h.reads(h.Available(id).Shards[0].Primary, "kettle", "39")
		}
		at := time.Now().Add(time.Second).Truncate(time.Second)
		harness.Eventually(t, harness.Patience, "the second is over", func() (bool, string) { return time.Since(at) > time.Second, "" })
		hosts[1].write(g.Shards[0].Primary, "kettle", "40")
		hosts[1].Must("RestoreReplicationGroupToPointInTime", "ReplicationGroupId=source", "TargetReplicationGroupId=before", "Time="+at.UTC().Format(time.RFC3339))
		hosts[1].reads(hosts[1].Available("before").Shards[0].Primary, "kettle", "39")
	})
	t.Run("service killed", func(t *testing.T) {
		g := hosts[0].create("busy", 3, "AutomaticFailoverEnabled=true")
		front := g.Shards[0].Primary
		for i, h := range hosts { // one of them leads
			h.kill()
			others := append(append([]*host{}, hosts[:i]...), hosts[i+1:]...)
			others[0].write(front, "round", fmt.Sprint(i))
			others[1].Available("busy")
			h.start()
			h.reads(front, "round", fmt.Sprint(i))
		}
	})
	for _, h := range hosts {
		if text, err := h.Ask("DescribeEvents", "Duration=60"); err != nil || !strings.Contains(string(text), "created") {
			t.Errorf("host %d: %s, %v", h.Number, text, err)
		}
	}
}

// stop ends the service in order; its caches go on.
func (h *host) stop() {
	_ = h.service.Process.Signal(syscall.SIGTERM)
	_ = h.service.Wait()
	h.service = nil
}

// kill ends the service as kill -9 does.
func (h *host) kill() {
	_ = h.service.Process.Kill()
	_ = h.service.Wait()
	h.service = nil
}
