//go:build linux && campaign

// A host is lost at every step of what the service does for longer than a moment.

package hosts

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/xml"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// errand is something that a service is asked for, and takes a while for.
type errand struct {
	name   string
	begins []string // what its cache is made with; none: the errand makes it
	ask    func(h *host, id string)
	after  func(h *host, id string) // what holds besides in the end; nil: nothing
}

var (
	pair     = []string{"NumCacheClusters=2", "AutomaticFailoverEnabled=true", "SnapshotRetentionLimit=1"}
	triple   = []string{"NumCacheClusters=3", "AutomaticFailoverEnabled=true"}
	sharded  = []string{"NumNodeGroups=2", "ReplicasPerNodeGroup=1", "ClusterMode=enabled"}
	restored = "SnapshotName=saved"
)

// makes asks for a new group.
func makes(words ...string) func(h *host, id string) {
	return func(h *host, id string) {
		h.Helper()
		h.Must("CreateReplicationGroup", append([]string{"ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "ReplicationGroupId=" + id}, words...)...)
	}
}

// does asks for something that concerns a group.
func does(action string, words ...string) func(h *host, id string) {
	return func(h *host, id string) {
		h.Helper()
		h.Must(action, append([]string{"ReplicationGroupId=" + id}, words...)...)
	}
}

var errands = []errand{
	{name: "new group", ask: makes(pair...), after: (*host).fills},
	{name: "new cluster", ask: makes(sharded...), after: (*host).fills},
	{name: "restored group", ask: makes(append(pair, restored)...)},
	{name: "restored cluster", ask: makes(append(sharded, restored)...)},
	{name: "more replicas", begins: pair, ask: does("IncreaseReplicaCount", "NewReplicaCount=2", "ApplyImmediately=true")},
	{name: "fewer replicas", begins: triple, ask: does("DecreaseReplicaCount", "NewReplicaCount=1", "ApplyImmediately=true")},
	{name: "more replicas of shards", begins: sharded, ask: does("IncreaseReplicaCount", "NewReplicaCount=2", "ApplyImmediately=true")},
	{name: "more shards", begins: sharded, ask: does("ModifyReplicationGroupShardConfiguration", "NodeGroupCount=3", "ApplyImmediately=true")},
	{name: "fewer shards", begins: []string{"NumNodeGroups=3", "ReplicasPerNodeGroup=1", "ClusterMode=enabled"}, ask: does("ModifyReplicationGroupShardConfiguration", "NodeGroupCount=2", "NodeGroupsToRemove.NodeGroupToRemove.1=0001", "ApplyImmediately=true")},
	{name: "larger nodes", begins: pair, ask: does("ModifyReplicationGroup", "CacheNodeType=cache.t4g.small", "ApplyImmediately=true")},
	{name: "snapshot", begins: pair, ask: func(h *host, id string) {
		h.Must("CreateSnapshot", "ReplicationGroupId="+id, "SnapshotName=of-"+id)
	}, after: func(h *host, id string) { h.saved("of-" + id) }},
	{name: "snapshot of shards", begins: sharded, ask: func(h *host, id string) {
		h.Must("CreateSnapshot", "ReplicationGroupId="+id, "SnapshotName=of-"+id)
	}, after: func(h *host, id string) { h.saved("of-" + id) }},
	{name: "failover", begins: triple, ask: does("TestFailover", "NodeGroupId=0001")},
	{name: "failover of a shard", begins: []string{"NumNodeGroups=2", "ReplicasPerNodeGroup=2", "ClusterMode=enabled"}, ask: does("TestFailover", "NodeGroupId=0002")},
	{name: "another moment", begins: pair, ask: func(h *host, id string) {
		at := time.Now().Truncate(time.Second)
		harness.Eventually(h, harness.Patience, "the second is over", func() (bool, string) { return time.Since(at) > time.Second, "" })
		h.Must("RestoreReplicationGroupToPointInTime", "ReplicationGroupId="+id, "TargetReplicationGroupId="+id+"-then", "Time="+at.UTC().Format(time.RFC3339))
	}, after: func(h *host, id string) { h.keeps(id + "-then"); h.ends(id + "-then") }},
	{name: "restart", begins: pair, ask: func(h *host, id string) {
		h.Must("RebootCacheCluster", "CacheClusterId="+id+"-001", "CacheNodeIdsToReboot.CacheNodeId.1=0001")
	}},
	{name: "parameters", begins: pair, ask: func(h *host, id string) {
		h.Must("CreateCacheParameterGroup", "CacheParameterGroupName=of-"+id, "CacheParameterGroupFamily=redis7", "Description=for a test")
		h.Must("ModifyCacheParameterGroup", "CacheParameterGroupName=of-"+id, "ParameterNameValues.ParameterNameValue.1.ParameterName=maxmemory-policy", "ParameterNameValues.ParameterNameValue.1.ParameterValue=allkeys-lfu")
		h.Must("ModifyReplicationGroup", "ReplicationGroupId="+id, "CacheParameterGroupName=of-"+id, "ApplyImmediately=true")
	}, after: func(h *host, id string) {
		c := h.client(h.Available(id).Shards[0].Primary)
		harness.Eventually(h, harness.Patience, "the primary has the parameter", func() (bool, string) {
			text, err := c.Info(context.Background(), "memory").Result()
			return strings.Contains(text, "maxmemory_policy:allkeys-lfu"), fmt.Sprint(text, err)
		})
	}},
	{name: "rights", ask: func(h *host, id string) {
		h.Must("CreateUser", "UserId=all-"+id, "UserName=default", "Engine=redis", "AccessString=on ~* -@all +ping", "NoPasswordRequired=true")
		h.Must("CreateUserGroup", "UserGroupId=of-"+id, "Engine=redis", "UserIds.member.1=all-"+id)
		makes(append(pair, "TransitEncryptionEnabled=true", "UserGroupIds.member.1=of-"+id)...)(h, id)
		h.Available(id)
		h.Must("ModifyUser", "UserId=all-"+id, "AccessString=on ~* +@all")
	}, after: func(h *host, id string) {
		c := redis.NewClient(&redis.Options{Addr: h.Available(id).Shards[0].Primary.String(), Protocol: 2, MaxRetries: -1, Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := h.Dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return tls.Client(conn, &tls.Config{InsecureSkipVerify: true}), nil // another test looks at certificates
		}})
		defer c.Close()
		harness.Eventually(h, harness.Patience, "the user has the right", func() (bool, string) {
			err := c.Set(context.Background(), "key", "here", 0).Err()
			return err == nil, fmt.Sprint(err)
		})
		h.ends(id)
		h.Must("DeleteUserGroup", "UserGroupId=of-"+id)
	}},
	{name: "migration", begins: pair, ask: func(h *host, id string) {
		from := harness.Redis(h, "--bind=0.0.0.0", "--protected-mode=no")
		c := redis.NewClient(&redis.Options{Addr: from.Addr, DialTimeout: harness.Patience, ReadTimeout: harness.Patience})
		defer c.Close()
		for i := range 20 {
			if err := c.Set(context.Background(), fmt.Sprint("key", i), "here", 0).Err(); err != nil {
				h.Fatal(err)
			}
		}
		h.Must("StartMigration", "ReplicationGroupId="+id, "CustomerNodeEndpointList.member.1.Address="+harness.Here, fmt.Sprintf("CustomerNodeEndpointList.member.1.Port=%d", from.Port))
	}, after: func(h *host, id string) {
		h.Available(id)
		h.Must("CompleteMigration", "ReplicationGroupId="+id)
		h.fills(id)
	}},
	{name: "end", begins: pair, ask: does("DeleteReplicationGroup", "FinalSnapshotIdentifier=last-of-it"), after: func(h *host, id string) {
		h.Deleted(id)
		h.saved("last-of-it")
		h.Must("DeleteSnapshot", "SnapshotName=last-of-it")
	}},
	{name: "end of shards", begins: sharded, ask: does("DeleteReplicationGroup"), after: (*host).gone},
}

func (h *host) gone(id string) {
	h.Helper()
	h.Deleted(id)
}

// saved waits for a snapshot.
func (h *host) saved(name string) {
	h.Helper()
	harness.Eventually(h, harness.Patience, name+" is available", func() (bool, string) {
		text, err := h.Ask("DescribeSnapshots", "SnapshotName="+name)
		return strings.Contains(string(text), "<SnapshotStatus>available"), fmt.Sprint(string(text), err)
	})
}

// ends deletes a group.
func (h *host) ends(id string) {
	h.Helper()
	h.Must("DeleteReplicationGroup", "ReplicationGroupId="+id)
	h.Deleted(id)
}

// each does something with each key of saveSource until that succeeds, whichever mode the group is in. After an error a client begins anew, as it may know a lost node only.
func (h *host) each(id string, do func(c redis.UniversalClient, key string) error) {
	h.Helper()
	g := h.Available(id)
	o := &redis.UniversalOptions{Addrs: []string{g.Front.String()}, Dialer: h.Dial, Protocol: 2, IsClusterMode: g.Front.Address != ""}
	if !o.IsClusterMode {
		o.Addrs[0] = g.Shards[0].Primary.String()
	}
	c := redis.NewUniversalClient(o)
	defer func() { _ = c.Close() }()
	for i := range 20 {
		harness.Eventually(h, harness.Patience, id+" has its data", func() (bool, string) {
			err := do(c, fmt.Sprint("key", i))
			if err != nil {
				_ = c.Close()
				c = redis.NewUniversalClient(o)
			}
			return err == nil, fmt.Sprint(i, err)
		})
	}
}

// fills stores the keys of saveSource.
func (h *host) fills(id string) {
	h.Helper()
	h.each(id, func(c redis.UniversalClient, key string) error {
		return c.Set(context.Background(), key, "here", 0).Err()
	})
}

// copied waits until all replicas have the data.
func (h *host) copied(id string) {
	h.Helper()
	for _, sh := range h.Available(id).Shards {
		for _, n := range sh.Members {
			one := h.client(n.Endpoint)
			harness.Eventually(h, harness.Patience, "all nodes have the keys", func() (bool, string) {
				text, err := one.Info(context.Background(), "replication").Result()
				return strings.Contains(text, "role:master") || strings.Contains(text, "master_link_status:up") && strings.Contains(text, "master_sync_in_progress:0"), fmt.Sprint(text, err)
			})
		}
	}
}

// keeps waits until a group is available, and wants all keys.
func (h *host) keeps(id string) {
	h.Helper()
	h.each(id, func(c redis.UniversalClient, key string) error {
		got, err := c.Get(context.Background(), key).Result()
		if err == nil && got != "here" {
			err = fmt.Errorf("%s is %q", key, got)
		}
		return err
	})
}

// clean waits until hosts have the nodes that are on record, and nothing else of any cache.
func clean(t *testing.T, hosts []*host) {
	t.Helper()
	harness.Eventually(t, harness.Patience, "nothing is left over", func() (bool, string) {
		text, err := hosts[0].Ask("DescribeCacheClusters")
		if err != nil {
			return false, err.Error()
		}
		var known, there []string
		for part := range strings.SplitSeq(string(text), "<CacheClusterId>") {
			if id, _, is := strings.Cut(part, "</CacheClusterId>"); is {
				known = append(known, id)
			}
		}
		for _, h := range hosts {
			for _, dir := range []string{"nodes", "moments", "outgoing"} {
				list, _ := os.ReadDir(filepath.Join(h.dir, dir))
				for _, d := range list {
					there = append(there, d.Name())
				}
			}
		}
		servers := 0
		list, _ := filepath.Glob("/proc/[0-9]*/cmdline")
		for _, path := range list {
			if text, _ := os.ReadFile(path); strings.Contains(string(text), "\x00--config=") {
				servers++
			}
		}
		slices.Sort(known)
		slices.Sort(there)
		return slices.Equal(known, there) && servers == len(known), fmt.Sprintf("on record are %q, on the hosts %q, and %d servers run", known, there, servers)
	})
}

// losses are the ways in which a host is lost, and how it comes back.
var losses = []struct {
	name       string
	lose, back func(h *host)
}{
	{"its service is killed", (*host).kill, (*host).start},
	{"it loses its power", (*host).vanish, (*host).start},
	{"its cable is pulled", func(h *host) { h.Unplug() }, func(h *host) { h.Plug() }},
	{"its service stands still", func(h *host) { _ = h.service.Process.Signal(syscall.SIGSTOP) }, func(h *host) { _ = h.service.Process.Signal(syscall.SIGCONT) }},
}

// howOften is how many losses each errand meets.
func howOften(t *testing.T) int {
	t.Helper()
	times, err := strconv.Atoi(cmp.Or(os.Getenv("CACHESRV_LOSSES"), "4"))
	if err != nil {
		t.Fatal(err)
	}
	return times
}

// loseOne loses a host at some moment of what takes so long, most often the one that leads.
func loseOne(t *testing.T, hosts []*host, r *rand.Rand, took time.Duration) (lost *host, back func(*host)) {
	t.Helper()
	lost = leading(t, hosts)
	if r.IntN(4) == 0 {
		lost = hosts[r.IntN(len(hosts))]
	}
	how, at := losses[r.IntN(len(losses))], time.Duration(r.Float64()*float64(took))
	time.Sleep(at) // any moment will do
	t.Logf("host %d is lost after %s of %s: %s", lost.Number, at.Round(time.Millisecond), took.Round(time.Millisecond), how.name)
	how.lose(lost)
	return lost, how.back
}

// TestLosses has each errand done once, to see how long that takes, and then again while a host is lost. The errand ends without that host.
func TestLosses(t *testing.T) {
	for _, e := range errands {
		t.Run(strings.ReplaceAll(e.name, " ", "-"), func(t *testing.T) {
			r := rand.New(rand.NewPCG(harness.Seed(t), 0))
			hosts := newHosts(t, "a b c")
			saveSource(t, hosts)
			took := e.run(t, hosts, "first", nil)
			for i := range howOften(t) {
				e.run(t, hosts, fmt.Sprint("again", i), func() (*host, func(*host)) { return loseOne(t, hosts, r, took) })
			}
		})
	}
}

// run has the errand done, and looks at everything afterwards.
func (e *errand) run(t *testing.T, hosts []*host, id string, lose func() (lost *host, back func(*host))) (took time.Duration) {
	t.Helper()
	if e.begins != nil {
		makes(e.begins...)(hosts[0], id)
		hosts[0].fills(id)
		hosts[0].copied(id)
	}
	begin := time.Now()
	e.ask(leading(t, hosts), id)
	other, after := hosts[0], e.after
	var lost *host
	back := func(*host) {}
	if lose != nil {
		if lost, back = lose(); lost == other {
			other = hosts[1]
		}
	}
	if after == nil {
		after = (*host).keeps
	}
	after(other, id)
	took = time.Since(begin)
	t.Logf("%s: done after %s", id, took.Round(time.Millisecond))
	if lost != nil {
		back(lost)
		lost.answers()
		// It forwards requests before it has a lease again, and gets no new nodes until then.
		harness.Eventually(t, harness.Patience, "no host is silent", func() (bool, string) {
			text, err := other.Ask("DescribeHosts")
			return err == nil && !strings.Contains(string(text), ">silent<"), fmt.Sprint(string(text), err)
		})
	}
	if _, err := other.Group(id); err == nil {
		for _, h := range hosts {
			h.keeps(id)
		}
		other.ends(id)
	}
	clean(t, hosts)
	return took
}

// shelf waits until a memcached cluster is available with so many nodes, each of which takes an item, or all but those of a lost host.
func (h *host) shelf(id string, nodes int, lost bool) {
	h.Helper()
	harness.Eventually(h, harness.Patience, id+" is available", func() (bool, string) {
		text, err := h.Ask("DescribeCacheClusters", "CacheClusterId="+id, "ShowCacheNodeInfo=true")
		var out struct {
			Status string     `xml:"DescribeCacheClustersResult>CacheClusters>CacheCluster>CacheClusterStatus"`
			At     []endpoint `xml:"DescribeCacheClustersResult>CacheClusters>CacheCluster>CacheNodes>CacheNode>Endpoint"`
		}
		if err == nil {
			err = xml.Unmarshal(text, &out)
		}
		if err != nil || len(out.At) != nodes || out.Status != "available" && !lost {
			return false, fmt.Sprint(out, err)
		}
		for _, at := range out.At {
			if got := h.item(at, "set a 0 0 1\r\n1\r\n"); got != "STORED" && !lost {
				return false, fmt.Sprint(at, got)
			}
		}
		return true, ""
	})
}

// TestLossesOfMemcached does the same with a cluster that is made, grows, gets standbys, shrinks and goes.
func TestLossesOfMemcached(t *testing.T) {
	r := rand.New(rand.NewPCG(harness.Seed(t), 0))
	hosts := newHosts(t, "a b c")
	for i := range 1 + howOften(t) {
		id, is := fmt.Sprint("pages", i), "CacheClusterId=pages"+fmt.Sprint(i)
		for _, step := range []struct {
			nodes  int
			action string
			words  []string
		}{
			{2, "CreateCacheCluster", []string{"Engine=memcached", "CacheNodeType=cache.t4g.micro", "NumCacheNodes=2"}},
			{3, "ModifyCacheCluster", []string{"NumCacheNodes=3", "ApplyImmediately=true"}},
			{3, "ModifyCacheCluster", []string{"WarmStandbyEnabled=true", "ApplyImmediately=true"}},
			{2, "ModifyCacheCluster", []string{"NumCacheNodes=2", "CacheNodeIdsToRemove.CacheNodeId.1=0001", "ApplyImmediately=true"}},
			{0, "DeleteCacheCluster", nil},
		} {
			leading(t, hosts).Must(step.action, append(step.words, is)...)
			if i > 0 {
				lost, back := loseOne(t, hosts, r, time.Second/2)
				if step.nodes > 0 {
					hosts[lost.Number%len(hosts)].shelf(id, step.nodes, true)
				}
				back(lost)
				lost.answers()
			}
			if step.nodes > 0 {
				hosts[0].shelf(id, step.nodes, false)
				continue
			}
			harness.Eventually(t, harness.Patience, id+" is deleted", func() (bool, string) {
				text, err := hosts[0].Ask("DescribeCacheClusters", is)
				return err != nil && strings.Contains(err.Error(), "CacheClusterNotFound"), fmt.Sprint(string(text), err)
			})
		}
	}
	harness.Eventually(t, harness.Patience, "nothing is left over", func() (bool, string) {
		for _, h := range hosts {
			if list, _ := os.ReadDir(filepath.Join(h.dir, "nodes")); len(list) > 0 {
				return false, fmt.Sprint(h.Number, list)
			}
		}
		return true, ""
	})
}
