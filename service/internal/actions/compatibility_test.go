//go:build linux

// Compatibility with the requests that ElastiCache and SNS accept or reject.

package actions

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/sns"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// created returns the record that CreateReplicationGroup would store.
func created(p *state.State, in api.CreateReplicationGroupInput) (*records.Cache, error) {
	in.ReplicationGroupId, in.CacheNodeType = "shop", "cache.t4g.micro"
	c, l, err := groupFromRequest(p, &in)
	if err != nil {
		return nil, err
	}
	return c, completeGroup(p, c, &in, l)
}

func TestNoDowngrade(t *testing.T) {
	for _, c := range []struct {
		engine, version, toEngine, to string
		allowed                       bool
	}{
		{records.EngineRedis, "7.1", "", "6.2", false}, {records.EngineRedis, "7.1", "", "7.0", false}, {records.EngineValkey, "9.0", "", "8.2", false}, {records.EngineValkey, "8.0", records.EngineRedis, "6.2", false},
		{records.EngineRedis, "7.1", "", "7.x", true}, {records.EngineRedis, "6.2", "", "7.0", true}, {records.EngineRedis, "7.1", records.EngineValkey, "7.2", true},
		{records.EngineValkey, "8.1", "", "9.0", true}, {records.EngineValkey, "7.2", records.EngineRedis, "7.1", true},
	} {
		shop := statetest.Group(1)
		shop.Engine, shop.Version, shop.Parameters = c.engine, c.version, parameters.DefaultPrefix+statetest.Must[*parameters.Version](t)(parameters.VersionOf(c.engine, c.version)).Family
		_, err := modifyReplicationGroup(t.Context(), statetest.New(t, shop), &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", Engine: c.toEngine, EngineVersion: c.to})
		if c.allowed != (err == nil) || err != nil && !strings.Contains(err.Error(), "downgrade") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestDefaultSubnetGroup(t *testing.T) {
	s := statetest.New(t)
	if _, err := created(s, api.CreateReplicationGroupInput{CacheSubnetGroupName: "default"}); err != nil {
		t.Error(err)
	}
	if out, err := describeCacheSubnetGroups(t.Context(), s, &api.DescribeCacheSubnetGroupsInput{CacheSubnetGroupName: "default"}); err != nil || len(out.CacheSubnetGroups) != 1 {
		t.Errorf("%+v, %v", out, err)
	}
	if _, err := deleteCacheSubnetGroup(t.Context(), s, &api.DeleteCacheSubnetGroupInput{CacheSubnetGroupName: "default"}); err == nil {
		t.Error("it was deleted")
	}
}

func TestOwnNodeGroupIds(t *testing.T) {
	for requested, want := range map[string]string{
		"7,0003": "0007 0003 0020 0008", ",1": "0002 0001 0020 0003", "9999,1": "9999 0001 0020 0002",
		"7,07": "Two node groups", "20,1": "Two node groups", "a,1": "digits", "00001,2": "digits", "+1,2": "digits",
	} {
		s, in := statetest.New(t), api.CreateReplicationGroupInput{}
		for id := range strings.SplitSeq(requested, ",") {
			in.NodeGroupConfiguration = append(in.NodeGroupConfiguration, api.NodeGroupConfiguration{NodeGroupId: id})
		}
		c, err := created(s, in)
		if err == nil {
			err = appendShards(s, c, 2, []api.ReshardingConfiguration{{NodeGroupId: "20"}})
		}
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%s %s %s %s", c.Shards[0].ID, c.Shards[1].ID, c.Shards[2].ID, c.Shards[3].ID)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s", requested, got)
		}
	}
}

func TestTopicAttributesOfTerraform(t *testing.T) {
	s := statetest.New(t)
	arn := statetest.Must[*sns.CreateTopicOutput](t)(createTopic(t.Context(), s, &sns.CreateTopicInput{Name: "alarms", Attributes: map[string]string{"HTTPSuccessFeedbackSampleRate": "0"}})).TopicArn
	get := func(name string) string {
		return statetest.Must[*sns.GetTopicAttributesOutput](t)(getTopicAttributes(t.Context(), s, &sns.GetTopicAttributesInput{TopicArn: arn})).Attributes[name]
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
		_, err := setTopicAttributes(t.Context(), s, &sns.SetTopicAttributesInput{TopicArn: arn, AttributeName: c.name, AttributeValue: c.value})
		if (err == nil) != c.accepted || (get(c.name) == c.value) != c.accepted {
			t.Errorf("%+v: %v, and it is %q", c, err, get(c.name))
		}
	}
}

func TestTokenOfMemcached(t *testing.T) {
	const token = "token-of-16-letters"
	c := &records.Cache{CacheSpec: records.CacheSpec{Engine: records.EngineMemcached, TLS: true}}
	if err := setToken(c, "token:of-16-letters", tokenSet); err == nil {
		t.Error("the password file would cut the token at its colon")
	}
	if err := setToken(c, token, tokenSet); err != nil || c.SASLPassword != token {
		t.Fatalf("%q, %v", c.SASLPassword, err)
	}
	c.Created = c.TokenSet
	open := &records.Cache{Created: c.Created, CacheSpec: records.CacheSpec{Engine: records.EngineMemcached, TLS: true}}
	if setToken(c, "", "DELETE") == nil || setToken(c, token+"2", "ROTATE") == nil || setToken(open, token, tokenSet) == nil {
		t.Error("a change was accepted that a running server cannot follow")
	}
}
