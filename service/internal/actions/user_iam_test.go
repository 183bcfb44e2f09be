//go:build linux

// The validation of IAM users.

package actions

import (
	"errors"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/rbac"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func wantCombination(t *testing.T, err error, text string) {
	t.Helper()
	var refusal *api.Error
	if !errors.As(err, &refusal) || refusal.Code != "InvalidParameterCombination" || !strings.Contains(refusal.Message, text) {
		t.Errorf("got %v, want an invalid combination about %q", err, text)
	}
}

func TestIAMUser(t *testing.T) {
	s, iam := statetest.New(t), &api.AuthenticationMode{Type: iamType}
	create := func(id, name string, mode *api.AuthenticationMode) (*api.User, error) {
		return createUser(t.Context(), s, &api.CreateUserInput{UserId: id, UserName: name, Engine: "redis", AccessString: "on ~* +@all", AuthenticationMode: mode})
	}
	_, err := create("app", "ann", iam)
	wantCombination(t, err, "must be same")
	_, err = create("app", "app", &api.AuthenticationMode{Type: iamType, Passwords: []string{"sixteen-or-more-1"}})
	wantCombination(t, err, "Password")
	must := statetest.Must[*api.User](t)
	must(create("ann", "other", &api.AuthenticationMode{Type: noPassword}))
	_, err = modifyUser(t.Context(), s, &api.ModifyUserInput{UserId: "ann", AuthenticationMode: iam})
	wantCombination(t, err, "must be same")

	must(create("app", "app", iam))
	u := must(modifyUser(t.Context(), s, &api.ModifyUserInput{UserId: "app", AccessString: "on ~* +get"}))
	if u.Authentication.Type != iamType || u.Authentication.PasswordCount != nil || u.MinimumEngineVersion != "7.0" {
		t.Errorf("%+v, %+v", u, u.Authentication)
	}
	if rule := rbac.Rule(s.FindUser("app")); strings.Contains(rule, "nopass") { // earlier releases render it in the same way
		t.Errorf("the user needs no password: %s", rule)
	}
	if u := must(modifyUser(t.Context(), s, &api.ModifyUserInput{UserId: "app", Passwords: []string{"sixteen-or-more-1"}})); u.Authentication.Type != passwordsNeeded {
		t.Errorf("%+v", u.Authentication)
	}
}

func TestCachesThatCannotHaveIAMUsers(t *testing.T) {
	for problem, change := range map[string]func(c *records.Cache){
		"Redis 7.0 or later":    func(c *records.Cache) { c.Version = "6.2" },
		"encryption in transit": func(c *records.Cache) { c.TLS = false }, // an earlier release allowed user groups without it
	} {
		c := statetest.Sharded(1)
		c.TLS, c.Version, c.Users = true, "7.1", []string{"staff"}
		change(c)
		s := statetest.New(t, c)
		if err := errors.Join(
			s.Users().Put("app", &records.User{ID: "app", Name: "app", Engine: "redis", Passwords: []string{records.IAMPassword}}),
			s.Users().Put("ann", &records.User{ID: "ann", Name: "ann", Engine: "redis"}),
			s.UserGroups().Put("staff", &records.UserGroup{ID: "staff", Engine: "valkey", Users: []string{"ann"}}),
			s.UserGroups().Put("apps", &records.UserGroup{ID: "apps", Engine: "valkey", Users: []string{"app"}}),
		); err != nil {
			t.Fatal(err)
		}
		_, err := modifyUserGroup(t.Context(), s, &api.ModifyUserGroupInput{UserGroupId: "staff", UserIdsToAdd: []string{"app"}})
		wantCombination(t, err, problem)
		_, err = modifyUser(t.Context(), s, &api.ModifyUserInput{UserId: "ann", AuthenticationMode: &api.AuthenticationMode{Type: iamType}})
		wantCombination(t, err, problem)
		_, err = modifyReplicationGroup(t.Context(), s, &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", UserGroupIdsToRemove: []string{"staff"}, UserGroupIdsToAdd: []string{"apps"}})
		if err == nil || c.TLS && !strings.Contains(err.Error(), problem) {
			t.Errorf("%s: attaching a user group: %v", problem, err)
		}
		if users := s.IAMUsers(s.Groups().Rows["shop"]); len(users) > 0 {
			t.Errorf("%s: a refused request took effect", problem)
		}
	}
}
