// Strings move from redis to memcached and back.

package service

import (
	"context"
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// left is what SwitchEngine says would stay behind: "keys reason, example", a line each.
func (s *service) left(members ...string) (moving int, left string) {
	s.Helper()
	text, err := s.Ask("SwitchEngine", append(members, "DryRun=true")...)
	if err != nil {
		s.Fatal(err)
	}
	var out struct {
		Keys int `xml:"SwitchEngineResult>KeysThatMove"`
		Left []struct {
			Reason, Example string
			Keys            int
		} `xml:"SwitchEngineResult>KeysLeftBehind>KeysLeftBehind"`
	}
	if err := xml.Unmarshal(text, &out); err != nil {
		s.Fatal(err)
	}
	for _, l := range out.Left {
		left += fmt.Sprintf("%d %s, %.10q\n", l.Keys, l.Reason, l.Example)
	}
	return out.Keys, left
}

func TestSwitchEngine(t *testing.T) {
	t.Parallel()
	s := newService(t)
	create(s, "shop", "2")
	front := s.Available("shop").Shards[0].Primary
	c, ctx := s.client(front), context.Background()
	at := time.Now().Add(time.Hour).Truncate(time.Second)
	c.Set(ctx, "plain", "a\r\nEND\r\n\x00b", 0)
	c.Set(ctx, "number", "41", 0)
	c.Set(ctx, "brief", "x", 0)
	c.ExpireAt(ctx, "brief", at)
	for i := range 2000 {
		c.Set(ctx, fmt.Sprint("key", i), strings.Repeat("v", i), 0)
	}
	c.RPush(ctx, "queue", "1")
	c.Set(ctx, "a b", "1", 0)
	c.Set(ctx, strings.Repeat("k", 251), "1", 0)
	c.Set(ctx, "most", strings.Repeat("m", 1<<20-59-4), 0)
	c.Set(ctx, "long", strings.Repeat("l", 1<<20-59-3), 0)
	other := c.Conn()
	defer other.Close()
	other.Select(ctx, 1)
	if err := other.Set(ctx, "elsewhere", "1", 0).Err(); err != nil {
		t.Fatal(err)
	}
	keys, left := s.left("ReplicationGroupId=shop", "Engine=memcached")
	for _, want := range []string{`1 type list, "queue"`, `1 name empty, or with spaces or control characters, "a b"`, `1 name longer than 250 bytes, "kkkkkkkkkk"`,
		`1 value over the limit of 1048576 bytes, "long"`, `1 in a database other than 0, "db1"`} {
		if !strings.Contains(left, want+"\n") {
			t.Errorf("%s is missing in\n%s", want, left)
		}
	}
	if keys != 2004 || strings.Count(left, "\n") != 5 {
		t.Errorf("%d keys move; these do not:\n%s", keys, left)
	}
	s.Refused("InvalidParameterCombination", "SwitchEngine", "ReplicationGroupId=shop", "Engine=valkey")

	// What clients change meanwhile comes too.
	stop := s.count(front)
	s.Must("SwitchEngine", "ReplicationGroupId=shop", "Engine=memcached")
	cluster := s.cluster("shop")
	stop()
	there := cluster.Nodes[0].Endpoint
	for request, want := range map[string]string{
		"get plain\r\n":     "VALUE plain 0 10\r\na\r\nEND\r\n\x00b\r\nEND\r\n",
		"get key7\r\n":      "VALUE key7 0 7\r\nvvvvvvv\r\nEND\r\n",
		"get queue\r\n":     "END\r\n",
		"incr number 1\r\n": "42\r\n",
	} {
		if got := s.tell(there, request, want[max(0, len(want)-5):]); got != want {
			t.Errorf("%q is %q", request, got)
		}
	}
	if got := s.tell(there, "lru_crawler metadump all\r\n", "END\r\n"); !strings.Contains(got, fmt.Sprintf("key=brief exp=%d ", at.Unix())) {
		t.Errorf("brief does not expire as before: %.300q", got)
	}
	if got := s.tell(there, "mg most s\r\n", "\r\n"); !strings.HasPrefix(got, "HD s1048") {
		t.Errorf("most: %q", got)
	}
	if got := s.tell(there, "get count\r\n", "END\r\n"); !strings.HasPrefix(got, "VALUE") {
		t.Errorf("what a client wrote meanwhile is missing: %q", got)
	}

	// And back.
	s.tell(there, "set flagged 5 0 1\r\nf\r\n", "STORED\r\n")
	if _, left := s.left("CacheClusterId=shop", "Engine=redis", "TargetId=again"); left != "1 the flags of an item, whose value moves, \"flagged\"\n" {
		t.Errorf("left behind: %s", left)
	}
	s.Refused("ReplicationGroupAlreadyExists", "SwitchEngine", "CacheClusterId=shop", "Engine=redis")
	s.Must("SwitchEngine", "CacheClusterId=shop", "Engine=redis", "TargetId=again")
	again := s.client(s.Available("again").Shards[0].Primary)
	for key, want := range map[string]string{"plain": "a\r\nEND\r\n\x00b", "number": "42", "key1999": strings.Repeat("v", 1999), "flagged": "f"} {
		if got, err := again.Get(ctx, key).Result(); got != want {
			t.Errorf("%s is %.50q, %v", key, got, err)
		}
	}
	if got := again.ExpireTime(ctx, "brief").Val(); got != time.Duration(at.Unix())*time.Second {
		t.Errorf("brief expires at %v, not at %d", got, at.Unix())
	}
	s.eventually(front, "key7", "vvvvvvv") // the first one is as it was
}

func TestSwitchEngineWithoutRoom(t *testing.T) {
	t.Parallel()
	s := newService(t)
	if err := os.WriteFile(filepath.Join(s.dir, "node-types"), []byte("cache.my.small 16mb\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	create(s, "shop", "1")
	front := s.Available("shop").Shards[0].Primary
	pipe := s.client(front).Pipeline()
	for i := range 25 {
		pipe.Set(context.Background(), fmt.Sprint("key", i), strings.Repeat("v", 1_000_000), 0)
	}
	if _, err := pipe.Exec(context.Background()); err != nil {
		t.Fatal(err)
	}
	s.Must("SwitchEngine", "ReplicationGroupId=shop", "Engine=memcached", "CacheNodeType=cache.my.small")
	s.failed("shop", "does not fit into the new cache")
	s.eventually(front, "key24", strings.Repeat("v", 1_000_000))
	s.Must("DeleteCacheCluster", "CacheClusterId=shop")
	harness.Eventually(t, harness.Patience, "the cluster is gone", func() (bool, string) { return len(s.servers()) == 1, fmt.Sprint(s.servers()) })
}

// failed waits until a new cache cluster has failed, for a reason that events tell.
func (s *service) failed(id, why string) {
	s.Helper()
	harness.Eventually(s, harness.Patience, id+" fails", func() (bool, string) {
		text, err := s.Ask("DescribeCacheClusters", "CacheClusterId="+id)
		return err == nil && strings.Contains(string(text), "<CacheClusterStatus>restore-failed<"), string(text)
	})
	s.told(why)
}
