//go:build linux && campaign

// Advertised endpoints of every kind of cache, and DNS names that are delegated through dnsmasq.

package hosts

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func (h *host) createGroup(id string, members ...string) *harness.ReplicationGroup {
	h.Helper()
	h.Must("CreateReplicationGroup", append(members, "ReplicationGroupId="+id, "ReplicationGroupDescription=d", "Engine=redis", "CacheNodeType=cache.t4g.micro")...)
	return h.Available(id)
}

func TestAdvertisedCaches(t *testing.T) {
	plug := harness.NewNetwork(t)
	server, app := newHost(t, plug, "a", nil), newHost(t, plug, "a", nil)
	server.advertise("--advertise=" + server.Address)
	ctx := context.Background()

	// Failover, security groups, and the ports of removed nodes and caches.
	g := server.createGroup("shop", "NumCacheClusters=3", "AutomaticFailoverEnabled=true")
	primary, reader := g.Shards[0].Primary, g.Shards[0].Reader
	app.write(primary, "k", "before")
	app.reads(reader, "k", "before")
	server.Must("ModifyReplicationGroup", "ReplicationGroupId=shop", "PrimaryClusterId=shop-002", "ApplyImmediately=true")
	server.Available("shop")
	app.write(primary, "k", "planned")
	server.Must("TestFailover", "ReplicationGroupId=shop", "NodeGroupId=0001")
	server.Available("shop")
	app.write(primary, "k", "after")
	for _, m := range g.Shards[0].Members {
		app.reads(m.Endpoint, "k", "after")
	}
	server.Must("ModifyReplicationGroup", "ReplicationGroupId=shop", "ClusterMode=compatible", "ApplyImmediately=true")
	g = server.Available("shop")
	var replica harness.Member
	for _, m := range g.Shards[0].Members {
		if m.Role == "replica" {
			replica = m
		}
	}
	if err := app.client(replica.Endpoint).Set(ctx, "a", "v", 0).Err(); fmt.Sprint(err) != "MOVED 15495 "+g.Primary().Endpoint.String() {
		t.Errorf("a write to a replica in compatible mode: %v", err)
	}
	server.Must("DecreaseReplicaCount", "ReplicationGroupId=shop", "ReplicasToRemove.member.1="+replica.ID, "ApplyImmediately=true")
	server.Available("shop")
	app.refused(replica.Endpoint)
	server.Must("AllowNetworks", "Name=sg-here", "Networks.member.1="+server.Address)
	server.Must("ModifyReplicationGroup", "ReplicationGroupId=shop", "SecurityGroupIds.SecurityGroupId.1=sg-here", "ApplyImmediately=true")
	server.Available("shop")
	server.reads(primary, "k", "after")
	if err := app.client(primary).Ping(ctx).Err(); err == nil {
		t.Error("a client outside the security group is served")
	}
	server.Must("DeleteReplicationGroup", "ReplicationGroupId=shop")
	server.Deleted("shop")
	app.refused(primary)

	// Cluster mode, with a change of the shards.
	g = server.createGroup("wide", "NumNodeGroups=2", "ReplicasPerNodeGroup=0", "CacheParameterGroupName=default.redis7.cluster.on")
	if g.Front.Port == primary.Port {
		t.Errorf("another cache got the port of a deleted one: %s", g.Front)
	}
	cluster := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{g.Front.String()}, Dialer: app.Dial})
	defer cluster.Close()
	for _, shards := range []string{"3", ""} {
		for i := range 50 {
			if err := cluster.Incr(ctx, strconv.Itoa(i)).Err(); err != nil {
				t.Fatal(err)
			}
		}
		if shards != "" {
			server.Must("ModifyReplicationGroupShardConfiguration", "ReplicationGroupId=wide", "NodeGroupCount="+shards, "ApplyImmediately=true")
			server.Available("wide")
		}
	}
	if nodes := cluster.ClusterNodes(ctx).Val(); strings.Count(nodes, " "+server.Address+":200") != 3 {
		t.Errorf("CLUSTER NODES:\n%s", nodes)
	}
	if again := server.createGroup("shop", "NumCacheClusters=1").Shards[0].Primary; again != primary {
		t.Errorf("the name had the endpoint %s, and now has %s", primary, again)
	}

	// Auto discovery.
	at := strings.Fields(run(t, server.aws("create-cache-cluster --cache-cluster-id rows --engine memcached --cache-node-type cache.t4g.micro --num-cache-nodes 2 "+
		"--query CacheCluster.ConfigurationEndpoint --output text")))
	nodes := strings.Fields(app.memcached(strings.Join(at, ":"), "config get cluster\r\n", 3))
	for _, node := range nodes {
		port, is := strings.CutPrefix(node, server.Address+"|"+server.Address+"|")
		if !is || len(nodes) != 2 || app.memcached(server.Address+":"+port, "set k 0 0 1\r\nv\r\n", 1) != "STORED\r\n" {
			t.Errorf("%q of %q", node, nodes)
		}
	}
}

// memcached sends a request and returns the n-th line of the reply.
func (h *host) memcached(at, request string, n int) (line string) {
	h.Helper()
	conn, err := h.Dial(context.Background(), "tcp", at)
	if err != nil {
		h.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(harness.Patience))
	_, err = conn.Write([]byte(request))
	for in := bufio.NewReader(conn); err == nil && n > 0; n-- {
		line, err = in.ReadString('\n')
	}
	if err != nil {
		h.Fatal(err)
	}
	return line
}

// resolveThrough starts dnsmasq with the configuration from the manual, and returns a function for commands whose C
// library uses it.
func (h *host) resolveThrough(servers []*host) func(words ...string) *exec.Cmd {
	h.Helper()
	words := []string{harness.Need(h, "dnsmasq"), "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--listen-address=127.0.0.1", "--bind-interfaces", "--all-servers"}
	for _, s := range servers {
		words = append(words, "--server=/cache.example/"+s.Address+"#4553")
	}
	h.service = h.Command(words...)
	h.service.Stdout, h.service.Stderr = h.log, h.log
	conf := filepath.Join(h.dir, "resolv.conf")
	if err := os.WriteFile(conf, []byte("nameserver 127.0.0.1\n"), 0o644); err != nil {
		h.Fatal(err)
	}
	if err := h.service.Start(); err != nil {
		h.Fatal(err)
	}
	command := func(words ...string) *exec.Cmd {
		return h.Command(append([]string{"unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, conf}, words...)...)
	}
	harness.Eventually(h, harness.Patience, "dnsmasq answers", func() (bool, string) {
		out, err := command("getent", "hosts", "cache.example").CombinedOutput()
		return err == nil, fmt.Sprint(err, string(out), h.log)
	})
	return command
}

// timeToWrite starts a new client every 200 ms, as an application with a short connect timeout would, and returns when
// the first one has written.
func timeToWrite(t *testing.T, since time.Time, client func() *exec.Cmd) time.Duration {
	t.Helper()
	var running sync.WaitGroup
	defer running.Wait()
	written := make(chan time.Duration, 1)
	for time.Since(since) < time.Minute {
		running.Go(func() {
			if out, _ := client().Output(); string(out) == "OK\n" {
				select {
				case written <- time.Since(since):
				default:
				}
			}
		})
		select {
		case took := <-written:
			return took
		case <-time.After(200 * time.Millisecond):
		}
	}
	t.Fatal("no write succeeded")
	return 0
}

// namedHosts starts a service with a domain on three hosts. The first one is the leader.
func namedHosts(t *testing.T) (all []*host) {
	plug := harness.NewNetwork(t)
	for i, zone := range []string{"a", "b", "c"} {
		h := newHost(t, plug, zone, nil)
		h.flags = []string{"--domain=cache.example", "--advertise=" + h.Address, "--https=:4443"}
		if i > 0 {
			h.flags = append(h.flags, "--join="+all[0].Address)
			run(t, exec.Command("cp", filepath.Join(all[0].dir, "secret"), h.dir))
		}
		h.start()
		all = append(all, h)
	}
	return all
}

func TestFailoverThroughAName(t *testing.T) {
	for _, failure := range []string{"process", "follower", "leader"} {
		t.Run(failure, func(t *testing.T) {
			all := namedHosts(t)
			app := newHost(t, all[0].plug, "a", nil)
			command := app.resolveThrough(all)
			g := all[0].createGroup("shop", "NumCacheClusters=3", "AutomaticFailoverEnabled=true", "TransitEncryptionEnabled=true", "AuthToken="+password)
			victim := all[1]
			if failure == "leader" {
				victim = all[0]
			}
			for _, m := range g.Shards[0].Members {
				if victim.has(m.ID) && m.Role != "primary" {
					all[0].Must("ModifyReplicationGroup", "ReplicationGroupId=shop", "PrimaryClusterId="+m.ID, "ApplyImmediately=true")
				}
			}
			g = all[0].Available("shop")
			at, port, ca := g.Shards[0].Primary, strconv.Itoa(g.Shards[0].Primary.Port), all[2].saveCA()
			if at.Address != "shop.cache.example" || g.Shards[0].Reader.Address != "shop-ro.cache.example" || !victim.has(g.Primary().ID) {
				t.Fatalf("%+v", g)
			}
			resolvesToVictim := func() bool {
				return strings.HasPrefix(run(t, command("getent", "hosts", at.Address)), victim.Address+" ")
			}
			harness.Eventually(t, harness.Patience, "the name points to the primary's host", func() (bool, string) { return resolvesToVictim(), "" })
			run(t, command(harness.Python(t, "redis"), "-c", verifiedWrite, at.Address, port, ca, password))
			// A client with a stale address is proxied.
			if out := run(t, command("redis-cli", "-h", all[2].Address, "-p", port, "--tls", "--cacert", ca, "-a", password, "incr", "visits")); out != "2\n" {
				t.Fatalf("through another host: %q", out)
			}

			failed := time.Now()
			if failure == "process" {
				run(t, exec.Command("kill", "-9", strconv.Itoa(victim.pid(g.Primary().ID))))
			} else {
				victim.Unplug()
			}
			took := timeToWrite(t, failed, func() *exec.Cmd {
				return command("timeout", "2", "redis-cli", "-h", at.Address, "-p", port, "--tls", "--cacert", ca, "-a", password, "set", "k", "v")
			})
			if t.Logf("first write after %v", took); took >= 5*time.Second {
				t.Error("the failover took five seconds or more")
			}
			harness.Eventually(t, harness.Patience, "the name follows the failover", func() (bool, string) { return !resolvesToVictim(), "" })
			if out := run(t, command(harness.Python(t, "redis"), "-c", verifiedWrite, at.Address, port, ca, password)); out != "3\n" {
				t.Errorf("the counter is %q", out)
			}
		})
	}
}

func TestNamesInClustersAndDiscovery(t *testing.T) {
	all := namedHosts(t)
	app := newHost(t, all[0].plug, "a", nil)
	command := app.resolveThrough(all)
	g := all[0].createGroup("wide", "NumNodeGroups=3", "ReplicasPerNodeGroup=0", "CacheParameterGroupName=default.redis7.cluster.on", "TransitEncryptionEnabled=true")
	ca := all[2].saveCA()
	const client = `
import redis, sys
r = redis.RedisCluster(sys.argv[1], int(sys.argv[2]), ssl=True, ssl_ca_certs=sys.argv[3], ssl_check_hostname=True)
print(sum(r.incr(i) for i in range(50)), *sorted(n.host for n in r.get_nodes()))`
	const want = "50 wide-0001-001.cache.example wide-0002-001.cache.example wide-0003-001.cache.example\n"
	if out := run(t, command(harness.Python(t, "redis"), "-c", client, g.Front.Address, strconv.Itoa(g.Front.Port), ca)); out != want {
		t.Errorf("the cluster client printed %q", out)
	}

	// A host that is not the leader serves HTTPS too.
	at := strings.Fields(run(t, all[2].aws("create-cache-cluster --cache-cluster-id rows --engine memcached --cache-node-type cache.t4g.micro --num-cache-nodes 1 "+
		"--query CacheCluster.ConfigurationEndpoint --output text --endpoint-url https://127.0.0.1:4443 --ca-bundle "+ca)))
	node := strings.TrimSpace(app.memcached(strings.Fields(run(t, command("getent", "hosts", at[0])))[0]+":"+at[1], "config get cluster\r\n", 3))
	name, port, _ := strings.Cut(node, "||")
	if at[0] != "rows.cfg.cache.example" || name != "rows.0001.cache.example" {
		t.Fatalf("%q lists %q", at, node)
	}
	if got := app.memcached(strings.Fields(run(t, command("getent", "hosts", name)))[0]+":"+port, "set k 0 0 1\r\nv\r\n", 1); got != "STORED\r\n" {
		t.Errorf("%q", got)
	}
	harness.Eventually(t, harness.Patience, "the audit log is copied to other hosts", func() (bool, string) {
		out, _ := exec.Command("grep", "-r", "CreateCacheCluster.*succeeded", filepath.Join(all[1].dir, "audit")).CombinedOutput()
		return strings.Contains(string(out), `"rows"`), string(out)
	})
}
