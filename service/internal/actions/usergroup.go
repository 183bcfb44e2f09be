//go:build linux

// User groups, from which the ACLs of caches are rendered.

package actions

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/rbac"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func userGroupNotFound(id string) error {
	return api.UserGroupNotFoundFault.New("User Group %s not found.", id)
}

func createUserGroup(_ context.Context, s *state.State, in *api.CreateUserGroupInput) (_ *api.CreateUserGroupOutput, err error) {
	id, err := nameOf("UserGroupId", in.UserGroupId, 40)
	if err != nil {
		return nil, err
	}
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	if s.UserGroups().Rows[id] != nil {
		return nil, api.UserGroupAlreadyExistsFault.New("User Group %s already exists.", id)
	}
	g := &records.UserGroup{ID: id, Engine: strings.ToLower(in.Engine), Users: in.UserIds, Tags: tags}
	if err := checkUserEngine(g.Engine); err != nil {
		return nil, err
	}
	if err := checkMembers(s, g); err != nil {
		return nil, err
	}
	if err := s.UserGroups().Put(id, g); err != nil {
		return nil, err
	}
	return renderUserGroup(s, g), nil
}

func modifyUserGroup(_ context.Context, s *state.State, in *api.ModifyUserGroupInput) (_ *api.ModifyUserGroupOutput, err error) {
	id := strings.ToLower(in.UserGroupId)
	s = s.Begin()
	defer s.End(&err)
	g, err := s.UserGroups().Change(id, func(g *records.UserGroup) error {
		for _, gone := range in.UserIdsToRemove {
			at := slices.Index(g.Users, strings.ToLower(gone))
			if at < 0 {
				return api.InvalidParameterValueException.New("User %s is not in user group %s", gone, id)
			}
			g.Users = slices.Delete(g.Users, at, at+1)
		}
		g.Users, g.Engine = append(g.Users, in.UserIdsToAdd...), cmp.Or(strings.ToLower(in.Engine), g.Engine)
		if err := checkUserEngine(g.Engine); err != nil {
			return err
		}
		return checkMembers(s, g)
	})
	if err != nil {
		return nil, err
	}
	if g == nil {
		return nil, userGroupNotFound(id)
	}
	return renderUserGroup(s, g), checkCachesOf(s, id)
}

func deleteUserGroup(_ context.Context, s *state.State, in *api.DeleteUserGroupInput) (_ *api.DeleteUserGroupOutput, err error) {
	id := strings.ToLower(in.UserGroupId)
	s = s.Begin()
	defer s.End(&err)
	g := s.UserGroups().Rows[id]
	if g == nil {
		return nil, userGroupNotFound(id)
	}
	out := renderUserGroup(s, g)
	if users := slices.Concat(out.ReplicationGroups, out.ServerlessCaches); len(users) > 0 {
		return nil, api.InvalidUserGroupStateFault.New("User group %s is used by %s.", id, strings.Join(users, ", "))
	}
	out.Status = records.StatusDeleting
	return out, s.UserGroups().Remove(id)
}

func describeUserGroups(_ context.Context, s *state.State, in *api.DescribeUserGroupsInput) (*api.DescribeUserGroupsOutput, error) {
	id := strings.ToLower(in.UserGroupId)
	s = s.Pin()
	out := &api.DescribeUserGroupsOutput{}
	for _, g := range s.UserGroups().All() {
		if id == "" || id == g.ID {
			out.UserGroups = append(out.UserGroups, *renderUserGroup(s, g))
		}
	}
	if id != "" && len(out.UserGroups) == 0 {
		return nil, userGroupNotFound(id)
	}
	return out, nil
}

func renderUserGroup(s *state.State, g *records.UserGroup) *api.UserGroup {
	out := &api.UserGroup{UserGroupId: g.ID, Status: statusActive, Engine: g.Engine, UserIds: g.Users, MinimumEngineVersion: minimumVersion(s, g.Users...), ReplicationGroups: []string{}, PendingChanges: &api.UserGroupPendingChanges{},
		ARN: s.ARN("usergroup", g.ID)}
	for _, c := range s.Groups().All() {
		if slices.Contains(c.Users, g.ID) {
			out.ReplicationGroups = append(out.ReplicationGroups, c.ID)
		}
	}
	for _, c := range s.ServerlessCaches().All() {
		if slices.Contains(c.Users, g.ID) {
			out.ServerlessCaches = append(out.ServerlessCaches, c.ID)
		}
	}
	return out
}

// checkMembers rejects a Redis user group without a default user, and duplicate user names.
func checkMembers(s *state.State, g *records.UserGroup) error {
	names := map[string]bool{}
	for i, id := range g.Users {
		g.Users[i] = strings.ToLower(id)
		u := s.FindUser(g.Users[i])
		if u == nil {
			return userNotFound(id)
		}
		if names[u.Name] {
			return api.DuplicateUserNameFault.New("The user group has two users named %s.", u.Name)
		}
		names[u.Name] = true
	}
	if !names[rbac.DefaultUser] && g.Engine != records.EngineValkey {
		return api.DefaultUserRequired.New("User group needs to contain a user with the user name default.")
	}
	return nil
}
