//go:build linux

// What users may do, and what is kept from all of them.

package service

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
)

func TestKeptFromUsers(t *testing.T) {
	u := &user{Name: "ann", Engine: engineRedis, Access: "on  ~user(1) +get (~a* +@all) (+config|get)"}
	if err := u.check(); err != nil {
		t.Fatal(err)
	}
	if got, want := u.rule(), "nopass on ~user(1) +get (~a* +@all"+restrictedRules()+") (+config|get"+restrictedRules()+")"+restrictedRules(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// TestUsersAreOneLine: neither a name nor an access string can add to the list of users, or end a rule early.
func TestUsersAreOneLine(t *testing.T) {
	for _, u := range []*user{{Name: "ann\nuser eve on"}, {Name: "ann on"}, {Name: "ann", Access: "on (+@all ~*\x00)"}} {
		if u.Engine = engineRedis; u.check() == nil {
			t.Errorf("%+v was taken", u)
		}
	}
	u := &user{Name: "ann", Engine: engineRedis, Access: "on\nuser eve"}
	if err := u.check(); err == nil || strings.Contains(u.Access, "\n") {
		t.Errorf("%+v, %v", u, err)
	}
}

// TestTokenOrUsers: a token that would let nobody in is refused, and none is told of.
func TestTokenOrUsers(t *testing.T) {
	c := sharded(1)
	c.TLS, c.Tokens = true, []string{"hash"}
	s := newPaper(t, c)
	if err := s.userGroups.put("staff", &userGroup{ID: "staff"}); err != nil {
		t.Fatal(err)
	}
	revise := func(in api.ModifyReplicationGroupInput) (enabled bool, err error) {
		in.ReplicationGroupId, in.ApplyImmediately = "shop", true
		out, err := s.modifyReplicationGroup(t.Context(), &in)
		if err != nil {
			return false, err
		}
		_, err = s.groups.change("shop", func(c *cache) error {
			c.Status = statusAvailable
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

// TestUsersGoOver: users and their group follow a cache from redis to valkey.
func TestUsersGoOver(t *testing.T) {
	s := newPaper(t)
	if _, err := s.createUser(t.Context(), &api.CreateUserInput{UserId: "ann", UserName: "default", Engine: engineRedis, AccessString: "on ~* +@all", NoPasswordRequired: new(true)}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.createUserGroup(t.Context(), &api.CreateUserGroupInput{UserGroupId: "staff", Engine: engineRedis, UserIds: []string{"ann"}}); err != nil {
		t.Fatal(err)
	}
	u, err := s.modifyUser(t.Context(), &api.ModifyUserInput{UserId: "ann", Engine: "Valkey"})
	if err != nil || u.Engine != engineValkey || u.AccessString != "on ~* +@all" {
		t.Errorf("%+v, %v", u, err)
	}
	if g, err := s.modifyUserGroup(t.Context(), &api.ModifyUserGroupInput{UserGroupId: "staff", Engine: engineValkey}); err != nil || g.Engine != engineValkey {
		t.Errorf("%+v, %v", g, err)
	}
	if _, err := s.modifyUserGroup(t.Context(), &api.ModifyUserGroupInput{UserGroupId: "staff", Engine: engineMemcached}); err == nil {
		t.Error("a memcached has users")
	}
}
