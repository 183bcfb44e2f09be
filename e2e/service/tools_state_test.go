// State that is not a key's value, when a cache is copied or switches its engine.

package service

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestSwitchEngineKeepsTags(t *testing.T) {
	t.Parallel()
	s, ctx := newService(t), t.Context()
	create(s, "shop", "1")
	c := s.client(s.Available("shop").Shards[0].Primary)
	s.succeeds(c.MSet(ctx, "a", "1", "b", "1", "c", "1"))
	s.succeeds(c.Do(ctx, "CACHESRV", "TAG", "a", "first", "two words"))
	s.succeeds(c.Do(ctx, "CACHESRV", "TAG", "b", "second"))
	if _, left := s.left("ReplicationGroupId=shop", "Engine=memcached"); !strings.HasPrefix(left, "1 a tag that Memcached cannot name") {
		t.Errorf("left behind: %s", left)
	}
	s.Must("SwitchEngine", "ReplicationGroupId=shop", "Engine=memcached")
	if got := s.tell(s.cluster("shop").Nodes[0].Endpoint, "invalidate first\r\n", "\r\n"); got != "1\r\n" {
		t.Errorf("invalidate: %q", got)
	}
	s.Must("SwitchEngine", "CacheClusterId=shop", "Engine=redis", "TargetId=again")
	if n, err := s.client(s.Available("again").Shards[0].Primary).Do(ctx, "CACHESRV", "INVALIDATE", "second").Int(); n != 1 {
		t.Errorf("CACHESRV INVALIDATE: %d, %v", n, err)
	}
}

func TestCopyThroughServerlessCache(t *testing.T) {
	t.Parallel()
	s, first, last := newService(t), harness.Redis(t), harness.Redis(t)
	for _, command := range []string{"HSET doc title hello", "CACHESRV TAG doc t", "FT.CREATE docs SCHEMA title TEXT", "CACHESRV EVENTS SET log"} {
		if r := first.Dial(t).Do(strings.Fields(command)...); r.IsError() {
			t.Fatalf("%s: %s", command, r.Str)
		}
	}
	s.Must("CreateServerlessCache", "ServerlessCacheName=shop", "Engine=valkey")
	cache := "rediss://" + s.Serverless("shop").Endpoint.String()
	for _, way := range [][2]string{{first.Addr, cache}, {cache, last.Addr}} {
		cmd := exec.CommandContext(t.Context(), harness.Bin(t), "copy", "--cacert="+filepath.Join(s.dir, "ca.crt"), way[0], way[1])
		cmd.Env = harness.CleanEnv()
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "tags (1), event-rules (1), indexes (1)") {
			t.Fatalf("copy %s: %v\n%s", way, err, out)
		}
	}
}
