//go:build linux

// Access strings, restricted commands and AUTH tokens.

package actions

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/rbac"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestRestrictedCommandsInSelectors(t *testing.T) {
	u := &records.User{Name: "ann", Engine: records.EngineRedis, Access: "on  ~user(1) +get (~a* +@all) (+config|get)"}
	if err := check(u); err != nil {
		t.Fatal(err)
	}
	if got, want := rbac.Rule(u), "nopass on ~user(1) +get (~a* +@all"+rbac.RestrictedRules()+") (+config|get"+rbac.RestrictedRules()+")"+rbac.RestrictedRules(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// TestUsersAreOneLine: neither a name nor an access string can add to the list of users, or end a rule early.
func TestUsersAreOneLine(t *testing.T) {
	for _, u := range []*records.User{{Name: "ann\nuser eve on"}, {Name: "ann on"}, {Name: "ann", Access: "on (+@all ~*\x00)"}} {
		if u.Engine = records.EngineRedis; check(u) == nil {
			t.Errorf("%+v was taken", u)
		}
	}
	u := &records.User{Name: "ann", Engine: records.EngineRedis, Access: "on\nuser eve"}
	if err := check(u); err == nil || strings.Contains(u.Access, "\n") {
		t.Errorf("%+v, %v", u, err)
	}
}

// TestTokenOrUsers: a token is rejected together with user groups, and is not reported as enabled.
func TestTokenOrUsers(t *testing.T) {
	c := statetest.Sharded(1)
	c.TLS, c.Tokens = true, []string{"hash"}
	s := statetest.New(t, c)
	if err := s.UserGroups().Put("staff", &records.UserGroup{ID: "staff"}); err != nil {
		t.Fatal(err)
	}
	revise := func(in api.ModifyReplicationGroupInput) (enabled bool, err error) {
		in.ReplicationGroupId, in.ApplyImmediately = "shop", true
		out, err := modifyReplicationGroup(t.Context(), s, &in)
		if err != nil {
			return false, err
		}
		_, err = s.Groups().Change("shop", func(c *records.Cache) error {
			c.Status = records.StatusAvailable
			return nil
		})
		return *out.ReplicationGroup.AuthTokenEnabled, err
	}
	if enabled, err := revise(api.ModifyReplicationGroupInput{UserGroupIdsToAdd: []string{"staff"}}); enabled || err != nil {
		t.Errorf("with users, the token is told as %t, %v", enabled, err)
	}
	if _, err := revise(api.ModifyReplicationGroupInput{AuthToken: "token-of-16-letters", AuthTokenUpdateStrategy: tokenSet}); err == nil {
		t.Error("a token was taken beside users")
	}
	if enabled, err := revise(api.ModifyReplicationGroupInput{AuthToken: "token-of-16-letters", AuthTokenUpdateStrategy: tokenSet, RemoveUserGroups: new(true)}); !enabled || err != nil {
		t.Errorf("instead of users, the token is told as %t, %v", enabled, err)
	}
}

// TestChangeUserEngine: users and their group follow a cache from redis to valkey.
func TestChangeUserEngine(t *testing.T) {
	s := statetest.New(t)
	if _, err := createUser(t.Context(), s, &api.CreateUserInput{UserId: "ann", UserName: "default", Engine: records.EngineRedis, AccessString: "on ~* +@all", NoPasswordRequired: new(true)}); err != nil {
		t.Fatal(err)
	}
	if _, err := createUserGroup(t.Context(), s, &api.CreateUserGroupInput{UserGroupId: "staff", Engine: records.EngineRedis, UserIds: []string{"ann"}}); err != nil {
		t.Fatal(err)
	}
	u, err := modifyUser(t.Context(), s, &api.ModifyUserInput{UserId: "ann", Engine: "Valkey"})
	if err != nil || u.Engine != records.EngineValkey || u.AccessString != "on ~* +@all" {
		t.Errorf("%+v, %v", u, err)
	}
	if g, err := modifyUserGroup(t.Context(), s, &api.ModifyUserGroupInput{UserGroupId: "staff", Engine: records.EngineValkey}); err != nil || g.Engine != records.EngineValkey {
		t.Errorf("%+v, %v", g, err)
	}
	if _, err := modifyUserGroup(t.Context(), s, &api.ModifyUserGroupInput{UserGroupId: "staff", Engine: records.EngineMemcached}); err == nil {
		t.Error("a memcached has users")
	}
}
