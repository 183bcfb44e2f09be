//go:build linux

// Users: whom caches let in, with which password, and what they may do.

package service

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/service/api"
)

const (
	defaultUser     = "default" // who clients are that do not say
	mostPasswords   = 2
	statusActive    = "active"
	aclSince        = "6.0"
	noPassword      = "no-password-required"
	passwordsNeeded = "password"
)

type user struct {
	ID, Name, Engine string
	Access           string            // rules of an ACL, without passwords
	Passwords        []string          // SHA-256; none: the user needs none
	Tags             map[string]string `json:",omitempty"`
}

func (u *user) setTags(tags map[string]string) { u.Tags = tags }

func userNotFound(id string) error { return api.UserNotFoundFault.New("User %s not found.", id) }

// findUser gives a user by id. The one called default is there from the start, as in ElastiCache. s.mu is held.
func (s *Service) findUser(id string) *user {
	if u := s.users.rows[id]; u != nil || id != defaultUser {
		return u
	}
	return &user{ID: defaultUser, Name: defaultUser, Engine: engineRedis, Access: "on ~* +@all"}
}

// rule is the user's line in an access control list.
func (u *user) rule() string {
	password := "nopass"
	if len(u.Passwords) > 0 {
		password = "#" + strings.Join(u.Passwords, " #")
	}
	return password + " " + u.access()
}

// access is what the user may do, without what is kept from clients. Each selector in parentheses gives rights of its own, so it is kept from each.
func (u *user) access() string {
	words, open := strings.Fields(u.Access), false
	for i, word := range words {
		open = open || word[0] == '('
		if rest, ends := strings.CutSuffix(word, ")"); open && ends {
			words[i], open = rest+restrictedRules()+")", false
		}
	}
	return strings.Join(words, " ") + restrictedRules()
}

// namesChannels reports whether the access string has a rule about channels. Then no default widens it.
func (u *user) namesChannels() bool {
	return slices.ContainsFunc(strings.Fields(strings.ToLower(u.Access)), func(word string) bool {
		word = strings.Trim(word, "()")
		return strings.HasPrefix(word, "&") || word == "allchannels" || word == "resetchannels"
	})
}

// hashed gives passwords as they are kept.
func hashed(passwords []string) (list []string, err error) {
	if len(passwords) > mostPasswords {
		return nil, api.InvalidParameterValueException.New("A user can have at most %d passwords", mostPasswords)
	}
	for _, p := range passwords {
		if !secret(p) {
			return nil, api.InvalidParameterValueException.New("Passwords length must be between 16-128 characters. Only printable ASCII characters other than space are allowed.")
		}
		list = append(list, hash(p))
	}
	return list, nil
}

// secretOf reads the two ways to give passwords. given: one of them was used.
func secretOf(passwords []string, none *bool, mode *api.AuthenticationMode) (list []string, given bool, err error) {
	if mode != nil {
		if len(passwords) > 0 || value(none, false) { // Terraform sends false with it
			return nil, false, api.InvalidParameterCombinationException.New("Use AuthenticationMode, or Passwords and NoPasswordRequired, not both")
		}
		if mode.Type == "iam" {
			return nil, false, notYet("IAM authentication")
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

// checkUserEngine refuses users of an engine that has none.
func checkUserEngine(engine string) error {
	if engine != engineRedis && engine != engineValkey {
		return api.InvalidParameterValueException.New("The engine of a user must be redis or valkey, not %q", engine)
	}
	return nil
}

// check has the server's own rules judge an access string.
func (u *user) check() error {
	if err := checkUserEngine(u.Engine); err != nil {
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
	u.Access = strings.Join(strings.Fields(u.Access), " ") // it becomes part of a line
	if u.Name == serviceUser {
		return api.InvalidParameterValueException.New("The user name %s is reserved for the service", serviceUser)
	}
	if err := redis.CheckUser(u.Name, strings.Fields(u.rule())...); err != nil {
		return api.InvalidParameterValueException.New("Invalid user %s: %v", u.Name, err)
	}
	return nil
}

func (s *Service) userAs(u *user) *api.User {
	out := &api.User{UserId: u.ID, UserName: u.Name, Status: statusActive, Engine: u.Engine, MinimumEngineVersion: aclSince, AccessString: u.Access, UserGroupIds: []string{}, ARN: s.arn("user", u.ID),
		Authentication: &api.Authentication{Type: noPassword, PasswordCount: new(len(u.Passwords))}}
	if len(u.Passwords) > 0 {
		out.Authentication.Type = passwordsNeeded
	}
	for _, g := range s.userGroups.all() {
		if slices.Contains(g.Users, u.ID) {
			out.UserGroupIds = append(out.UserGroupIds, g.ID)
		}
	}
	return out
}

func (s *Service) createUser(_ context.Context, in *api.CreateUserInput) (*api.CreateUserOutput, error) {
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
	u := &user{ID: id, Name: in.UserName, Engine: strings.ToLower(in.Engine), Access: in.AccessString, Passwords: passwords, Tags: tags}
	if err := u.check(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.findUser(id) != nil {
		return nil, api.UserAlreadyExistsFault.New("User %s already exists.", id)
	}
	if err := s.users.put(id, u); err != nil {
		return nil, err
	}
	return s.userAs(u), nil
}

func (s *Service) modifyUser(_ context.Context, in *api.ModifyUserInput) (*api.ModifyUserOutput, error) {
	passwords, given, err := secretOf(in.Passwords, in.NoPasswordRequired, in.AuthenticationMode)
	if err != nil {
		return nil, err
	}
	id := strings.ToLower(in.UserId)
	s.mu.Lock()
	defer s.mu.Unlock()
	u, err := s.users.change(id, func(u *user) error {
		u.Access, u.Engine = strings.TrimSpace(cmp.Or(in.AccessString, u.Access)+" "+in.AppendAccessString), cmp.Or(strings.ToLower(in.Engine), u.Engine)
		if given {
			u.Passwords = passwords
		}
		return u.check()
	})
	if err != nil {
		return nil, err
	}
	if u == nil {
		if id == defaultUser {
			return nil, api.InvalidParameterValueException.New("The default user cannot be modified: create a user with UserName default and use it instead")
		}
		return nil, userNotFound(id)
	}
	s.stirUsersOf(func(g *userGroup) bool { return slices.Contains(g.Users, id) })
	return s.userAs(u), nil
}

// stirUsersOf has the caches look whose users have changed. s.mu is held.
func (s *Service) stirUsersOf(changed func(g *userGroup) bool) {
	s.shared++
	for place, k := range s.keepers {
		c := s.tableOf(place.group).rows[place.id]
		if c != nil && slices.ContainsFunc(c.Users, func(id string) bool { g := s.userGroups.rows[id]; return g != nil && changed(g) }) {
			k.stir()
		}
	}
}

func (s *Service) deleteUser(_ context.Context, in *api.DeleteUserInput) (*api.DeleteUserOutput, error) {
	id := strings.ToLower(in.UserId)
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.users.rows[id]
	if u == nil {
		if id == defaultUser {
			return nil, api.InvalidParameterValueException.New("The default user cannot be deleted")
		}
		return nil, userNotFound(id)
	}
	groups := slices.DeleteFunc(s.userGroups.all(), func(g *userGroup) bool { return !slices.Contains(g.Users, id) })
	for _, g := range groups { // before any of them is changed
		if u.Name == defaultUser && g.Engine != engineValkey {
			return nil, api.DefaultUserAssociatedToUserGroupFault.New("User %s is the default user of user group %s.", id, g.ID)
		}
	}
	for _, g := range groups {
		if _, err := s.userGroups.change(g.ID, func(g *userGroup) error {
			g.Users = slices.DeleteFunc(g.Users, func(other string) bool { return other == id })
			return nil
		}); err != nil {
			return nil, err
		}
		s.stirUsersOf(func(changed *userGroup) bool { return changed.ID == g.ID })
	}
	out := s.userAs(u)
	out.Status = statusDeleting
	return out, s.users.remove(id)
}

// userProperties are those by which callers can filter users.
var userProperties = map[string]func(u *api.User) []string{
	"user-id":       func(u *api.User) []string { return []string{u.UserId} },
	"user-name":     func(u *api.User) []string { return []string{u.UserName} },
	"engine":        func(u *api.User) []string { return []string{u.Engine} },
	"status":        func(u *api.User) []string { return []string{u.Status} },
	"user-group-id": func(u *api.User) []string { return u.UserGroupIds },
}

// propertyOf reads a filter's name, which some write as UserId and others as user-id.
func propertyOf(name string) string {
	for property := range userProperties {
		if strings.EqualFold(strings.ReplaceAll(property, "-", ""), strings.ReplaceAll(name, "-", "")) {
			return property
		}
	}
	return name
}

// passes tells whether a user has one of the values of each filter.
func passes(u *api.User, filters []api.Filter) bool {
	for _, f := range filters {
		if !slices.ContainsFunc(userProperties[propertyOf(f.Name)](u), func(has string) bool { return slices.Contains(f.Values, has) }) {
			return false
		}
	}
	return true
}

func (s *Service) describeUsers(_ context.Context, in *api.DescribeUsersInput) (*api.DescribeUsersOutput, error) {
	for _, f := range in.Filters {
		if userProperties[propertyOf(f.Name)] == nil {
			return nil, api.InvalidParameterValueException.New("The filter name must be one of %s, not %q", strings.Join(slices.Sorted(maps.Keys(userProperties)), ", "), f.Name)
		}
	}
	id := strings.ToLower(in.UserId)
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &api.DescribeUsersOutput{}
	for _, u := range append(s.users.all(), s.findUser(defaultUser)) {
		if (id == "" || id == u.ID) && (in.Engine == "" || strings.EqualFold(in.Engine, u.Engine)) {
			if a := s.userAs(u); passes(a, in.Filters) {
				out.Users = append(out.Users, *a)
			}
		}
	}
	if id != "" && len(out.Users) == 0 {
		return nil, userNotFound(id)
	}
	return out, nil
}
