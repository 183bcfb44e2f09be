// Commands that clients of a managed cache may not run, and caches that do not serve.

package service

import (
	"fmt"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func wordsOf(command string) (words []any) {
	for w := range strings.FieldsSeq(command) {
		words = append(words, w)
	}
	return words
}

func TestClientsCannotChangeTheCluster(t *testing.T) {
	t.Parallel()
	const password = "sixteen-or-more-1"
	for name, access := range map[string][]string{
		"default": nil,
		"token":   {"TransitEncryptionEnabled=true", "AuthToken=" + password},
		"user":    {"TransitEncryptionEnabled=true", "UserGroupIds.member.1=staff"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newService(t)
			s.Must("CreateUser", "UserId=ann", "UserName=default", "Engine=redis", "Passwords.member.1="+password, "AccessString=on ~* +@all +cluster|delslots (~* +@all)")
			s.Must("CreateUserGroup", "UserGroupId=staff", "Engine=redis", "UserIds.member.1=ann")
			s.Must("CreateReplicationGroup", append(access, "ReplicationGroupId=shop", "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro",
				"ClusterMode=enabled", "NumNodeGroups=1", "ReplicasPerNodeGroup=0")...)
			options := &redis.Options{Addr: s.Available("shop").Primary().Endpoint.String(), Protocol: 2, DialTimeout: harness.Patience, ReadTimeout: harness.Patience, MaxRetries: -1}
			if access != nil {
				options.Password, options.TLSConfig = password, s.trust()
			}
			c := redis.NewClient(options)
			defer c.Close()
			for _, command := range []string{"CLUSTER DELSLOTS 0", "CLUSTER FLUSHSLOTS", "CLUSTER SETSLOT 1 STABLE", "CLUSTER FAILOVER", "CLUSTER RESET", "REPLCONF listening-port 1", "CONFIG GET dir"} {
				if err := c.Do(t.Context(), wordsOf(command)...).Err(); err == nil || !strings.HasPrefix(err.Error(), "NOPERM") {
					t.Errorf("%s: %v", command, err)
				}
			}
			if err := c.Eval(t.Context(), "return redis.call('CLUSTER', 'DELSLOTS', '2')", nil).Err(); err == nil || !strings.Contains(err.Error(), "cluster|delslots") {
				t.Errorf("CLUSTER DELSLOTS in a script: %v", err)
			}
			for _, command := range []string{"SET a 1", "CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES", "CLUSTER INFO", "READONLY", "COMMAND", "CLIENT SETNAME a", "ROLE", "CACHESRV TOP"} {
				if err := c.Do(t.Context(), wordsOf(command)...).Err(); err != nil {
					t.Errorf("%s: %v", command, err)
				}
			}
		})
	}
}

func TestClientsCannotChangeMemcached(t *testing.T) {
	t.Parallel()
	s := newService(t)
	s.Must("CreateCacheCluster", "CacheClusterId=pages", "Engine=memcached", "CacheNodeType=cache.t4g.micro", "NumCacheNodes=1")
	at := s.cluster("pages").Nodes[0].Endpoint
	for _, command := range []string{"cache_memlimit 100000", "shutdown", "group leave", "config delete cluster"} {
		if got := s.tell(at, command+"\r\n", "\r\n"); !strings.HasPrefix(got, "CLIENT_ERROR") || !strings.Contains(got, "not allowed") {
			t.Errorf("%s: %q", command, got)
		}
	}
}

func TestUnservedSlotsAreReported(t *testing.T) {
	t.Parallel()
	s := newService(t)
	s.Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "ClusterMode=enabled", "NumNodeGroups=1", "ReplicasPerNodeGroup=0")
	at := s.Available("shop").Primary().Endpoint
	s.admin("shop", at, "CLUSTER", "DELSLOTS", "0")
	harness.Eventually(s, harness.Patience, "shop is not available", func() (bool, string) {
		g, err := s.Group("shop")
		return err == nil && g.Status == "modifying", fmt.Sprint(g, err)
	})
	if events, err := s.Ask("DescribeEvents"); err != nil || !strings.Contains(string(events), "shop is impaired: 1 of 16384 slots are not served") {
		t.Errorf("events: %s, %v", events, err)
	}
	s.admin("shop", at, "CLUSTER", "ADDSLOTS", "0")
	s.Available("shop")
}
