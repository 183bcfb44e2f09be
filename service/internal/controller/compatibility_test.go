//go:build linux

// Settings of caches that an earlier release has created.

package controller

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/actions"
	"github.com/cachesrv/cachesrv/service/internal/machine"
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

func TestPasswordFileOfMemcached(t *testing.T) {
	c := &records.Cache{CacheSpec: records.CacheSpec{Secret: "secret", SASLPassword: "token"}}
	if got := saslUsers(c); got != machine.ServiceUser+":secret\ndefault:token\n" {
		t.Errorf("%q", got)
	}
}
