// A cluster of redis-server is taken over while clients write to it.

package cluster

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// TestImport: after the change-over the new cluster has every change that was acknowledged by the old one, once.
func TestImport(t *testing.T) {
	s := newTrio(t)
	var old []string
	var nodes []*harness.Server
	for range 3 {
		n := harness.Redis7.Start(t, harness.FreeNodePort(t), "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0")
		old, nodes = append(old, n.Addr), append(nodes, n)
	}
	(&six{t: t}).cli(append(append([]string{"--cluster", "create"}, old...), "--cluster-yes")...)
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: old, MaxRetries: -1, ReadTimeout: harness.Patience})
	t.Cleanup(func() { _ = c.Close() })
	ctx := t.Context()
	for _, n := range nodes {
		harness.Eventually(t, harness.Patience, "the old cluster serves", func() (bool, string) {
			info, err := ask(n, "CLUSTER", "INFO")
			return strings.Contains(fmt.Sprint(info), "cluster_state:ok"), fmt.Sprint(info, err)
		})
	}
	if err := c.Set(ctx, "text", strings.Repeat("long ", 1000), 0).Err(); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Pipelined(ctx, func(p redis.Pipeliner) error {
		for i := range 2000 {
			p.HSet(ctx, fmt.Sprint("hash:", i), "field", i, "other", "text")
			p.Expire(ctx, fmt.Sprint("hash:", i), time.Hour)
		}
		p.RPush(ctx, "list", 1, "two", 3)
		p.ZAdd(ctx, "scores", redis.Z{Score: 1.5, Member: "m"})
		p.XAdd(ctx, &redis.XAddArgs{Stream: "stream", Values: []string{"a", "b"}})
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	// Clients count. From some moment on their writes wait, and the test ends before they go on.
	const counters = 12
	var acked [counters]atomic.Int64
	writing, stop := context.WithCancel(ctx)
	var all sync.WaitGroup
	for i := range counters {
		all.Go(func() {
			for key := fmt.Sprintf("{%d}counter", i); writing.Err() == nil; {
				if _, err := c.TxPipelined(writing, func(p redis.Pipeliner) error {
					p.Incr(writing, key)
					p.RPush(writing, key+"s", "x")
					return nil
				}); err != nil {
					return
				}
				acked[i].Add(1)
				time.Sleep(5 * time.Millisecond)
			}
		})
	}
	limit, cancel := context.WithTimeout(ctx, harness.Patience)
	defer cancel()
	cmd := exec.CommandContext(limit, harness.Bin(t), "cluster", "import", old[1], "--addr="+s.nodes[0].Addr, "--finish", "--pause=10m", "--check=500")
	cmd.Env = harness.CleanEnv()
	out, err := cmd.CombinedOutput()
	stop()
	if err != nil || !strings.Contains(string(out), "Both have the same data") {
		t.Fatalf("cachesrv cluster import: %v\n%s", err, out)
	}
	for i := range counters {
		key := fmt.Sprintf("{%d}counter", i)
		n, err := s.c.Get(ctx, key).Int64()
		list, wrong := s.c.LLen(ctx, key+"s").Result()
		if want := acked[i].Load(); n != want || list != want || err != nil || wrong != nil || n == 0 {
			t.Errorf("%s is %d and its list %d long, %d were acknowledged: %v, %v", key, n, list, want, err, wrong)
		}
	}
	if ttl := s.c.TTL(ctx, "hash:7").Val(); ttl < 30*time.Minute || ttl > time.Hour {
		t.Errorf("a key that expires in an hour does so in %v", ttl)
	}
	_ = c.Close() // its requests wait
	all.Wait()
}
