//go:build linux

// User groups: the access control lists of caches are made of them.

package service

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

type userGroup struct {
	ID, Engine string
	Users      []string          // by their ids
	Tags       map[string]string `json:",omitempty"`
}

func (g *userGroup) setTags(tags map[string]string) { g.Tags = tags }

func userGroupNotFound(id string) error {
	return api.UserGroupNotFoundFault.New("User Group %s not found.", id)
}

func (s *Service) createUserGroup(_ context.Context, in *api.CreateUserGroupInput) (*api.CreateUserGroupOutput, error) {
	id, err := nameOf("UserGroupId", in.UserGroupId, 40)
	if err != nil {
		return nil, err
	}
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.userGroups.rows[id] != nil {
		return nil, api.UserGroupAlreadyExistsFault.New("User Group %s already exists.", id)
	}
	g := &userGroup{ID: id, Engine: strings.ToLower(in.Engine), Users: in.UserIds, Tags: tags}
	if err := checkUserEngine(g.Engine); err != nil {
		return nil, err
	}
	if err := s.checkMembers(g); err != nil {
		return nil, err
	}
	if err := s.userGroups.put(id, g); err != nil {
		return nil, err
	}
	return s.userGroupAs(g), nil
}

func (s *Service) modifyUserGroup(_ context.Context, in *api.ModifyUserGroupInput) (*api.ModifyUserGroupOutput, error) {
	id := strings.ToLower(in.UserGroupId)
	s.mu.Lock()
	defer s.mu.Unlock()
	g, err := s.userGroups.change(id, func(g *userGroup) error {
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
		return s.checkMembers(g)
	})
	if err != nil {
		return nil, err
	}
	if g == nil {
		return nil, userGroupNotFound(id)
	}
	s.stirUsersOf(func(changed *userGroup) bool { return changed.ID == id })
	return s.userGroupAs(g), nil
}

func (s *Service) deleteUserGroup(_ context.Context, in *api.DeleteUserGroupInput) (*api.DeleteUserGroupOutput, error) {
	id := strings.ToLower(in.UserGroupId)
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.userGroups.rows[id]
	if g == nil {
		return nil, userGroupNotFound(id)
	}
	out := s.userGroupAs(g)
	if len(out.ReplicationGroups) > 0 {
		return nil, api.InvalidUserGroupStateFault.New("User group %s is used by %s.", id, strings.Join(out.ReplicationGroups, ", "))
	}
	out.Status = statusDeleting
	return out, s.userGroups.remove(id)
}

func (s *Service) describeUserGroups(_ context.Context, in *api.DescribeUserGroupsInput) (*api.DescribeUserGroupsOutput, error) {
	id := strings.ToLower(in.UserGroupId)
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &api.DescribeUserGroupsOutput{}
	for _, g := range s.userGroups.all() {
		if id == "" || id == g.ID {
			out.UserGroups = append(out.UserGroups, *s.userGroupAs(g))
		}
	}
	if id != "" && len(out.UserGroups) == 0 {
		return nil, userGroupNotFound(id)
	}
	return out, nil
}

func (s *Service) userGroupAs(g *userGroup) *api.UserGroup {
	out := &api.UserGroup{UserGroupId: g.ID, Status: statusActive, Engine: g.Engine, UserIds: g.Users, MinimumEngineVersion: aclSince, ReplicationGroups: []string{}, PendingChanges: &api.UserGroupPendingChanges{},
		ARN: s.arn("usergroup", g.ID)}
	for _, c := range s.groups.all() {
		if slices.Contains(c.Users, g.ID) {
			out.ReplicationGroups = append(out.ReplicationGroups, c.ID)
		}
	}
	return out
}

// checkMembers refuses a group of redis without a default user, and one with two users of a name. s.mu is held.
func (s *Service) checkMembers(g *userGroup) error {
	names := map[string]bool{}
	for i, id := range g.Users {
		g.Users[i] = strings.ToLower(id)
		u := s.findUser(g.Users[i])
		if u == nil {
			return userNotFound(id)
		}
		if names[u.Name] {
			return api.DuplicateUserNameFault.New("The user group has two users named %s.", u.Name)
		}
		names[u.Name] = true
	}
	if !names[defaultUser] && g.Engine != engineValkey {
		return api.DefaultUserRequired.New("User group needs to contain a user with the user name default.")
	}
	return nil
}

// membersOf are the lines of the access control list that a cache's user groups make. s.mu is held.
func (s *Service) membersOf(c *cache) (lines []string) {
	allChannels, hasDefault := s.parameterOf(c, parameterNamed(c.Engine, pubsubDefault)) == "allchannels", false
	for _, id := range c.Users {
		g := s.userGroups.rows[id]
		if g == nil {
			continue
		}
		for _, id := range g.Users {
			u := s.findUser(id)
			if u == nil {
				continue
			}
			rule := u.rule()
			if allChannels && !u.namesChannels() {
				rule = "allchannels " + rule
			}
			lines, hasDefault = append(lines, fmt.Sprintf("user %s %s", u.Name, rule)), hasDefault || u.Name == defaultUser
		}
	}
	if !hasDefault { // a list without that user would let everybody in
		lines = append(lines, "user "+defaultUser+" off")
	}
	return lines
}
