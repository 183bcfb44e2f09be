//go:build linux

// Settings of caches that an earlier release has created.

package controller

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/actions"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestNewDefaultsApplyToNewCachesOnly(t *testing.T) {
	s := statetest.New(t)
	for name, access := range map[string]string{"any": "on ~* +@all", "one": "on ~* &orders +@all", "none": "on ~* resetchannels +@all"} {
		call(t, s, "CreateUser", &api.CreateUserInput{UserId: name, UserName: name, Engine: records.EngineValkey, AccessString: access, NoPasswordRequired: new(true)})
	}
	call(t, s, "CreateUserGroup", &api.CreateUserGroupInput{UserGroupId: "staff", Engine: records.EngineValkey, UserIds: []string{"any", "one", "none"}})
	call(t, s, "CreateReplicationGroup", &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro", Engine: records.EngineValkey,
		TransitEncryptionEnabled: new(true), UserGroupIds: []string{"staff"}, NumNodeGroups: new(2)})
	fresh := s.Groups().Rows["shop"]
	old := *fresh
	old.Defaults = 0 // as in a record of an earlier release
	for c, want := range map[*records.Cache]string{fresh: `"no" 1`, &old: `"" 0`} {
		users := renderACL(s, c)
		if got := fmt.Sprintf("%q %d", nodeSettings(s, c, c.Shards[0].Nodes[0])["cluster-require-full-coverage"], strings.Count(users, "allchannels")); got != want {
			t.Errorf("defaults %d: %s, want %s\n%s", c.Defaults, got, want, users)
		}
		if !strings.Contains(users, "user default off\n") {
			t.Errorf("a group without a default user lets everybody in:\n%s", users)
		}
	}
	if _, err := api.NewServer(actions.ElastiCache(s), api.Options{}).Call(t.Context(), "", "ModifyUserGroup", &api.ModifyUserGroupInput{UserGroupId: "staff", Engine: records.EngineRedis}); err == nil {
		t.Error("a user group of redis has no default user")
	}
}

func TestTokenOfMemcached(t *testing.T) {
	const token = "token-of-16-letters"
	c := &records.Cache{CacheSpec: records.CacheSpec{Engine: records.EngineMemcached, TLS: true}}
	if err := actions.SetToken(c, "token:of-16-letters", actions.TokenSet); err == nil {
		t.Error("the password file would cut the token at its colon")
	}
	if err := actions.SetToken(c, token, actions.TokenSet); err != nil || !strings.HasSuffix(saslUsers(c), "\ndefault:"+token+"\n") {
		t.Fatalf("%q, %v", saslUsers(c), err)
	}
	c.Created = c.TokenSet
	open := &records.Cache{Created: c.Created, CacheSpec: records.CacheSpec{Engine: records.EngineMemcached, TLS: true}}
	if actions.SetToken(c, "", "DELETE") == nil || actions.SetToken(c, token+"2", "ROTATE") == nil || actions.SetToken(open, token, actions.TokenSet) == nil {
		t.Error("a change was accepted that a running server cannot follow")
	}
}
