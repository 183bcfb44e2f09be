//go:build linux

// Requests that ElastiCache and SNS accept or refuse, and what they make of a node's files.

package service

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/sns"
)

// created returns the record that CreateReplicationGroup would store.
func (p *paper) created(in api.CreateReplicationGroupInput) (*cache, error) {
	in.ReplicationGroupId, in.CacheNodeType = "shop", "cache.t4g.micro"
	c, l, err := p.groupAsked(&in)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return c, p.completeGroup(c, &in, l)
}

func TestNewDefaultsApplyToNewCachesOnly(t *testing.T) {
	s := newPaper(t)
	for name, access := range map[string]string{"any": "on ~* +@all", "one": "on ~* &orders +@all", "none": "on ~* resetchannels +@all"} {
		must[*api.CreateUserOutput](t)(s.createUser(t.Context(), &api.CreateUserInput{UserId: name, UserName: name, Engine: engineValkey, AccessString: access, NoPasswordRequired: new(true)}))
	}
	must[*api.CreateUserGroupOutput](t)(s.createUserGroup(t.Context(), &api.CreateUserGroupInput{UserGroupId: "staff", Engine: engineValkey, UserIds: []string{"any", "one", "none"}}))
	fresh := must[*cache](t)(s.created(api.CreateReplicationGroupInput{Engine: engineValkey, UserGroupIds: []string{"staff"}, NumNodeGroups: new(2)}))
	old := *fresh
	old.Defaults = 0 // as in a record of an earlier release
	for c, want := range map[*cache]string{fresh: `"no" 1`, &old: `"" 0`} {
		users := s.usersOf(c)
		if got := fmt.Sprintf("%q %d", s.settingsOf(c, c.Shards[0].Nodes[0])["cluster-require-full-coverage"], strings.Count(users, "allchannels")); got != want {
			t.Errorf("defaults %d: %s, want %s\n%s", c.Defaults, got, want, users)
		}
		if !strings.Contains(users, "user default off\n") {
			t.Errorf("a group without a default user lets everybody in:\n%s", users)
		}
	}
	if _, err := s.modifyUserGroup(t.Context(), &api.ModifyUserGroupInput{UserGroupId: "staff", Engine: engineRedis}); err == nil {
		t.Error("a user group of redis has no default user")
	}
}

func TestElastiCacheParameters(t *testing.T) {
	for _, c := range []struct{ engine, name, value, want string }{
		{engineRedis, "rename-commands", "FLUSHALL blocked keys listkeys", "map[rename-commands:FLUSHALL blocked keys listkeys]"},
		{engineRedis, "rename-commands", "flushall", "pairs"}, {engineRedis, "rename-commands", "info blocked", "the service needs it"},
		{engineRedis, "rename-commands", "nosuch x", "No such command"}, {engineRedis, "rename-commands", "get x set get", "another command"},
		{engineRedis, "acl-pubsub-default", "resetchannels", "map[]"}, {engineRedis, "acl-pubsub-default", "some", "one of"},
		{engineRedis, "close-on-slave-write", "yes", "map[close-on-replica-write:yes]"},
		{engineRedis, "cluster-preferred-endpoint-type", "tls-dynamic", "map[]"}, {engineRedis, "cluster-preferred-endpoint-type", "hostname", "one of"},
		{engineRedis, "client-query-buffer-limit", "2097152", "map[client-query-buffer-limit:2097152]"},
		{engineMemcached, "error_on_memory_exhausted", "1", "map[maxmemory-policy:noeviction]"}, {engineMemcached, "error_on_memory_exhausted", "0", "map[]"},
		{engineMemcached, "lru_maintainer", "1", "map[maxmemory-policy:memcached-lru]"}, {engineMemcached, "expirezero_does_not_evict", "1", "map[maxmemory-policy:volatile-lru]"},
		{engineMemcached, "track_sizes", "1", "map[track-sizes:yes]"}, {engineMemcached, "maximize_core_file_limit", "1", "map[core-dumps:yes]"},
		{engineMemcached, "watcher_logbuf_size", "512", "map[watcher-buffer:512kb]"}, {engineMemcached, "watcher_logbuf_size", "1", "between"},
		{engineMemcached, "hash_algorithm", "jenkins", "map[]"}, {engineMemcached, "lru_crawler", "1", "map[]"}, {engineMemcached, "maxconns_fast", "2", "one of"},
		{engineMemcached, "slab_reassign", "1", "map[]"}, {engineMemcached, "slab_chunk_max", "16384", "map[]"}, {engineMemcached, "worker_logbuf_size", "128", "map[]"},
	} {
		g := &parameterGroup{Name: "mine", Family: newest(c.engine, "").family}
		s := &Service{parameterGroups: &table[parameterGroup]{rows: map[string]*parameterGroup{"mine": g}}}
		of, before, after := &cache{Engine: c.engine, Parameters: "mine", Memory: 1}, map[string]string{}, map[string]string{}
		s.applyParameters(of, before)
		err := g.set(map[string]string{c.name: c.value})
		s.applyParameters(of, after)
		maps.DeleteFunc(after, func(name, value string) bool { return before[name] == value })
		got := fmt.Sprint(after)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestNoDowngrade(t *testing.T) {
	for _, c := range []struct {
		engine, version, toEngine, to string
		allowed                       bool
	}{
		{engineRedis, "7.1", "", "6.2", false}, {engineRedis, "7.1", "", "7.0", false}, {engineValkey, "9.0", "", "8.2", false}, {engineValkey, "8.0", engineRedis, "6.2", false},
		{engineRedis, "7.1", "", "7.x", true}, {engineRedis, "6.2", "", "7.0", true}, {engineRedis, "7.1", engineValkey, "7.2", true},
		{engineValkey, "8.1", "", "9.0", true}, {engineValkey, "7.2", engineRedis, "7.1", true},
	} {
		shop := shopOf(1)
		shop.Engine, shop.Version, shop.Parameters = c.engine, c.version, defaultPrefix+must[*version](t)(versionOf(c.engine, c.version)).family
		_, err := newPaper(t, shop).modifyReplicationGroup(t.Context(), &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", Engine: c.toEngine, EngineVersion: c.to})
		if c.allowed != (err == nil) || err != nil && !strings.Contains(err.Error(), "downgrade") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestDefaultSubnetGroup(t *testing.T) {
	s := newPaper(t)
	if _, err := s.created(api.CreateReplicationGroupInput{CacheSubnetGroupName: "default"}); err != nil {
		t.Error(err)
	}
	if out, err := s.describeCacheSubnetGroups(t.Context(), &api.DescribeCacheSubnetGroupsInput{CacheSubnetGroupName: "default"}); err != nil || len(out.CacheSubnetGroups) != 1 {
		t.Errorf("%+v, %v", out, err)
	}
	if _, err := s.deleteCacheSubnetGroup(t.Context(), &api.DeleteCacheSubnetGroupInput{CacheSubnetGroupName: "default"}); err == nil {
		t.Error("it was deleted")
	}
}

func TestOwnNodeGroupIds(t *testing.T) {
	for asked, want := range map[string]string{
		"7,0003": "0007 0003 0020 0008", ",1": "0002 0001 0020 0003", "9999,1": "9999 0001 0020 0002",
		"7,07": "Two node groups", "20,1": "Two node groups", "a,1": "digits", "00001,2": "digits", "+1,2": "digits",
	} {
		s, in := newPaper(t), api.CreateReplicationGroupInput{}
		for id := range strings.SplitSeq(asked, ",") {
			in.NodeGroupConfiguration = append(in.NodeGroupConfiguration, api.NodeGroupConfiguration{NodeGroupId: id})
		}
		c, err := s.created(in)
		if err == nil {
			err = s.moreShards(c, 2, []api.ReshardingConfiguration{{NodeGroupId: "20"}})
		}
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%s %s %s %s", c.Shards[0].ID, c.Shards[1].ID, c.Shards[2].ID, c.Shards[3].ID)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s", asked, got)
		}
	}
}

func TestTopicAttributesOfTerraform(t *testing.T) {
	s := newPaper(t)
	arn := must[*sns.CreateTopicOutput](t)(s.createTopic(t.Context(), &sns.CreateTopicInput{Name: "alarms", Attributes: map[string]string{"HTTPSuccessFeedbackSampleRate": "0"}})).TopicArn
	get := func(name string) string {
		return must[*sns.GetTopicAttributesOutput](t)(s.getTopicAttributes(t.Context(), &sns.GetTopicAttributesInput{TopicArn: arn})).Attributes[name]
	}
	if policy := get("Policy"); !json.Valid([]byte(policy)) || !strings.Contains(policy, arn) {
		t.Errorf("the policy is %q", policy)
	}
	for _, c := range []struct {
		name, value string
		accepted    bool
	}{
		{"SQSSuccessFeedbackSampleRate", "0", true}, {"Policy", `{"Statement":[]}`, true}, {"FifoTopic", "false", true}, {"KmsMasterKeyId", "", true},
		{"SQSSuccessFeedbackSampleRate", "101", false}, {"Policy", "{", false}, {"FifoTopic", "true", false}, {"KmsMasterKeyId", "alias/a", false}, {"HTTPFailureFeedbackRoleArn", "arn", false},
	} {
		_, err := s.setTopicAttributes(t.Context(), &sns.SetTopicAttributesInput{TopicArn: arn, AttributeName: c.name, AttributeValue: c.value})
		if (err == nil) != c.accepted || (get(c.name) == c.value) != c.accepted {
			t.Errorf("%+v: %v, and it is %q", c, err, get(c.name))
		}
	}
}

func TestTokenOfMemcached(t *testing.T) {
	const token = "token-of-16-letters"
	c := &cache{Engine: engineMemcached, TLS: true}
	if err := c.setToken("token:of-16-letters", tokenSet); err == nil {
		t.Error("the password file would cut the token at its colon")
	}
	if err := c.setToken(token, tokenSet); err != nil || !strings.HasSuffix(c.saslUsers(), "\ndefault:"+token+"\n") {
		t.Fatalf("%q, %v", c.saslUsers(), err)
	}
	c.Created = c.TokenSet
	open := &cache{Engine: engineMemcached, TLS: true, Created: c.Created}
	if c.setToken("", "DELETE") == nil || c.setToken(token+"2", "ROTATE") == nil || open.setToken(token, tokenSet) == nil {
		t.Error("a change was accepted that a running server cannot follow")
	}
}
