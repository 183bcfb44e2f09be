//go:build linux

// Users, with their passwords and access strings.

package actions

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/rbac"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	maxPasswords    = 2
	statusActive    = "active"
	aclSince        = "6.0"
	noPassword      = "no-password-required"
	passwordsNeeded = "password"
)

func userNotFound(id string) error { return api.UserNotFoundFault.New("User %s not found.", id) }

// hashed validates passwords and returns their hashes.
func hashed(passwords []string) (list []string, err error) {
	if len(passwords) > maxPasswords {
		return nil, api.InvalidParameterValueException.New("A user can have at most %d passwords", maxPasswords)
	}
	for _, p := range passwords {
		if !validPassword(p) {
			return nil, api.InvalidParameterValueException.New("Passwords length must be between 16-128 characters. Only printable ASCII characters other than space are allowed.")
		}
		list = append(list, hash(p))
	}
	return list, nil
}

// secretOf parses the two alternative ways to specify passwords. given is false if the request uses neither.
func secretOf(passwords []string, none *bool, mode *api.AuthenticationMode) (list []string, given bool, err error) {
	if mode != nil {
		if len(passwords) > 0 || value(none, false) { // Terraform sends false with it
			return nil, false, api.InvalidParameterCombinationException.New("Use AuthenticationMode, or Passwords and NoPasswordRequired, not both")
		}
		if mode.Type == iamType {
			if len(mode.Passwords) > 0 {
				return nil, false, api.InvalidParameterCombinationException.New("Password field is not allowed with authentication type: iam")
			}
			return []string{records.IAMPassword}, true, nil
		}
		passwords, none = mode.Passwords, new(mode.Type == noPassword)
	}
	if value(none, false) == (len(passwords) > 0) {
		if none == nil {
			return nil, false, nil
		}
		if len(passwords) > 0 {
			return nil, false, api.InvalidParameterCombinationException.New("Use Passwords or NoPasswordRequired, not both")
		}
		return nil, false, noPasswords()
	}
	list, err = hashed(passwords)
	return list, true, err
}

func noPasswords() error {
	return api.InvalidParameterValueException.New("No password was provided. If you want to create/update the user without password, please use the NoPasswordRequired flag.")
}

// checkUserEngine rejects an engine without ACLs.
func checkUserEngine(engine string) error {
	if engine != records.EngineRedis && engine != records.EngineValkey {
		return api.InvalidParameterValueException.New("The engine of a user must be redis or valkey, not %q", engine)
	}
	return nil
}

// check validates and normalizes an access string with the server's ACL parser.
func check(u *records.User) error {
	if err := checkUserEngine(u.Engine); err != nil {
		return err
	}
	if err := checkIAMName(u); err != nil {
		return err
	}
	if strings.ContainsRune(u.Access, 0) { // in a selector it would end the rules
		return api.InvalidParameterValueException.New("An access string must not contain null characters")
	}
	for word := range strings.FieldsSeq(u.Access) {
		if strings.ContainsRune("><#!", rune(word[0])) || slices.Contains([]string{"nopass", "resetpass", "reset"}, strings.ToLower(word)) {
			return api.InvalidParameterValueException.New("An access string must not contain password rules: %s", word[:1]+"…")
		}
	}
	u.Access = strings.Join(strings.Fields(u.Access), " ") // it becomes part of one line of the ACL file
	if u.Name == machine.ServiceUser || u.Name == machine.LinkUser {
		return api.InvalidParameterValueException.New("The user name %s is reserved for the service", u.Name)
	}
	if err := redis.CheckUser(u.Name, strings.Fields(rbac.Rule(u))...); err != nil {
		return api.InvalidParameterValueException.New("Invalid user %s: %v", u.Name, err)
	}
	return nil
}

func renderUser(s *state.State, u *records.User) *api.User {
	out := &api.User{UserId: u.ID, UserName: u.Name, Status: statusActive, Engine: u.Engine, MinimumEngineVersion: minimumVersion(s, u.ID), AccessString: u.Access, UserGroupIds: []string{}, ARN: s.ARN("user", u.ID),
		Authentication: &api.Authentication{Type: noPassword, PasswordCount: new(len(u.Passwords))}}
	if u.IAM() {
		out.Authentication = &api.Authentication{Type: iamType}
	} else if len(u.Passwords) > 0 {
		out.Authentication.Type = passwordsNeeded
	}
	for _, g := range s.UserGroups().All() {
		if slices.Contains(g.Users, u.ID) {
			out.UserGroupIds = append(out.UserGroupIds, g.ID)
		}
	}
	return out
}

func createUser(_ context.Context, s *state.State, in *api.CreateUserInput) (_ *api.CreateUserOutput, err error) {
	id, err := nameOf("UserId", in.UserId, 40)
	if err != nil {
		return nil, err
	}
	passwords, given, err := secretOf(in.Passwords, in.NoPasswordRequired, in.AuthenticationMode)
	if err != nil {
		return nil, err
	}
	if !given {
		return nil, noPasswords()
	}
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	u := &records.User{ID: id, Name: in.UserName, Engine: strings.ToLower(in.Engine), Access: in.AccessString, Passwords: passwords, Tags: tags}
	if err := check(u); err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	if s.FindUser(id) != nil {
		return nil, api.UserAlreadyExistsFault.New("User %s already exists.", id)
	}
	if err := s.Users().Put(id, u); err != nil {
		return nil, err
	}
	return renderUser(s, u), nil
}

func modifyUser(_ context.Context, s *state.State, in *api.ModifyUserInput) (_ *api.ModifyUserOutput, err error) {
	passwords, given, err := secretOf(in.Passwords, in.NoPasswordRequired, in.AuthenticationMode)
	if err != nil {
		return nil, err
	}
	id := strings.ToLower(in.UserId)
	s = s.Begin()
	defer s.End(&err)
	u, err := s.Users().Change(id, func(u *records.User) error {
		u.Access, u.Engine = strings.TrimSpace(cmp.Or(in.AccessString, u.Access)+" "+in.AppendAccessString), cmp.Or(strings.ToLower(in.Engine), u.Engine)
		if given {
			u.Passwords = passwords
		}
		return check(u)
	})
	if err != nil {
		return nil, err
	}
	if u == nil {
		if id == rbac.DefaultUser {
			return nil, api.InvalidParameterValueException.New("The default user cannot be modified: create a user with UserName default and use it instead")
		}
		return nil, userNotFound(id)
	}
	out := renderUser(s, u)
	return out, checkCachesOf(s, out.UserGroupIds...)
}

func deleteUser(_ context.Context, s *state.State, in *api.DeleteUserInput) (_ *api.DeleteUserOutput, err error) {
	id := strings.ToLower(in.UserId)
	s = s.Begin()
	defer s.End(&err)
	u := s.Users().Rows[id]
	if u == nil {
		if id == rbac.DefaultUser {
			return nil, api.InvalidParameterValueException.New("The default user cannot be deleted")
		}
		return nil, userNotFound(id)
	}
	groups := slices.DeleteFunc(s.UserGroups().All(), func(g *records.UserGroup) bool { return !slices.Contains(g.Users, id) })
	for _, g := range groups { // validate all groups first
		if u.Name == rbac.DefaultUser && g.Engine != records.EngineValkey {
			return nil, api.DefaultUserAssociatedToUserGroupFault.New("User %s is the default user of user group %s.", id, g.ID)
		}
	}
	for _, g := range groups {
		if _, err := s.UserGroups().Change(g.ID, func(g *records.UserGroup) error {
			g.Users = slices.DeleteFunc(g.Users, func(other string) bool { return other == id })
			return nil
		}); err != nil {
			return nil, err
		}
	}
	out := renderUser(s, u)
	out.Status = records.StatusDeleting
	return out, s.Users().Remove(id)
}

// userProperties are the properties by which DescribeUsers can filter.
var userProperties = map[string]func(u *api.User) []string{
	"user-id":       func(u *api.User) []string { return []string{u.UserId} },
	"user-name":     func(u *api.User) []string { return []string{u.UserName} },
	"engine":        func(u *api.User) []string { return []string{u.Engine} },
	"status":        func(u *api.User) []string { return []string{u.Status} },
	"user-group-id": func(u *api.User) []string { return u.UserGroupIds },
}

// propertyOf normalizes a filter name, which may be spelled UserId or user-id.
func propertyOf(name string) string {
	for property := range userProperties {
		if strings.EqualFold(strings.ReplaceAll(property, "-", ""), strings.ReplaceAll(name, "-", "")) {
			return property
		}
	}
	return name
}

// passes reports whether a user matches every filter.
func passes(u *api.User, filters []api.Filter) bool {
	for _, f := range filters {
		if !slices.ContainsFunc(userProperties[propertyOf(f.Name)](u), func(has string) bool { return slices.Contains(f.Values, has) }) {
			return false
		}
	}
	return true
}

func describeUsers(_ context.Context, s *state.State, in *api.DescribeUsersInput) (*api.DescribeUsersOutput, error) {
	for _, f := range in.Filters {
		if userProperties[propertyOf(f.Name)] == nil {
			return nil, api.InvalidParameterValueException.New("The filter name must be one of %s, not %q", strings.Join(slices.Sorted(maps.Keys(userProperties)), ", "), f.Name)
		}
	}
	id := strings.ToLower(in.UserId)
	s = s.Pin()
	out := &api.DescribeUsersOutput{}
	for _, u := range append(s.Users().All(), s.FindUser(rbac.DefaultUser)) {
		if (id == "" || id == u.ID) && (in.Engine == "" || strings.EqualFold(in.Engine, u.Engine)) {
			if a := renderUser(s, u); passes(a, in.Filters) {
				out.Users = append(out.Users, *a)
			}
		}
	}
	if id != "" && len(out.Users) == 0 {
		return nil, userNotFound(id)
	}
	return out, nil
}
