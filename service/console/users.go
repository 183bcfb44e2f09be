// The pages of users and user groups.

package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

// builtInUser cannot be modified or deleted. It has no password and all permissions.
const builtInUser = "default"

const (
	iamType  = "iam"
	iamAbout = "It logs in with tokens that are signed with an access key, instead of a password."
)

func accessField(value string) field {
	return input("AccessString", "Access string").with(value).help("ACL rules, such as: on ~orders:* +@read")
}

func userEngineField() field { return choice("Engine", "Engine", optionsOf("valkey", "redis")...) }

func (v *visit) users() (*screen, error) {
	out, err := ask[api.DescribeUsersOutput](v, "", "DescribeUsers")
	if err != nil {
		return nil, err
	}
	t := userTable(out.Users, func(u *api.User) []form {
		if u.UserId == builtInUser {
			return nil
		}
		return []form{removal("", "DeleteUser", "the user "+u.UserId+" and end its access to all caches", "UserId", u.UserId)}
	})
	create := form{Title: "Create a user", Action: "CreateUser", Button: "Create user", Fields: []field{
		input("UserId", "User ID"), input("UserName", "User name").help("The name with which clients log in"),
		password("Passwords.member.1", "Password"), accessField("on ~* +@all"), userEngineField(),
	}}
	createIAM := form{Title: "Create an IAM user", About: iamAbout, Action: "CreateUser", Hidden: []string{"AuthenticationMode.Type", iamType}, Button: "Create IAM user", Fields: []field{
		input("UserId", "User ID").help("Also the name with which clients log in"), accessField("on ~* +@all"), userEngineField(),
	}}
	return &screen{Title: "Users", About: "Users of Redis and Valkey caches. A cache admits the users of its user group.", Search: true, Sections: []section{{Table: t}, forms(create, createIAM)}}, nil
}

// nameIAMUser gives a new IAM user its ID as its name.
func nameIAMUser(form url.Values) {
	if form.Get("Action") == "CreateUser" && form.Get("AuthenticationMode.Type") == iamType {
		form.Set("UserName", form.Get("UserId"))
	}
}

func userTable(users []api.User, actions func(*api.User) []form) *table {
	t := &table{Columns: []string{"User ID", "User name", "Authentication", "Access string", "User groups"}, Empty: "No users."}
	for i := range users {
		u := &users[i]
		t.add(linked(u.UserId, link("user", "id", u.UserId)), text(u.UserName), authentication(u), code(u.AccessString), listed(u.UserGroupIds)).Actions = actions(u)
	}
	return t
}

func authentication(u *api.User) cell {
	if kind := orZero(u.Authentication).Type; kind != "no-password-required" && kind != "no-password" {
		return text(kind)
	}
	return cell{Text: "no password", Class: "short busy"}
}

func (v *visit) user() (*screen, error) {
	out, err := ask[api.DescribeUsersOutput](v, "", "DescribeUsers", "UserId", v.query.Get("id"))
	if err != nil || len(out.Users) != 1 {
		return nil, cmp.Or(err, errNoPage)
	}
	u := &out.Users[0]
	part := section{Facts: []fact{
		{"User name", text(u.UserName)}, {"Engine", text(u.Engine)}, {"Authentication", authentication(u)}, {"User groups", listed(u.UserGroupIds)}, {"Access string", code(u.AccessString)},
	}}
	if u.UserId == builtInUser {
		part.About = "This user is built in and cannot be modified. To restrict it, create a user with the user name “default” and use that instead."
		return detail(u.UserId, "Users", "users", part), nil
	}
	id := []string{"UserId", u.UserId}
	part.Forms = []form{
		{Title: "Permissions", Action: "ModifyUser", Hidden: id, Fields: []field{accessField(u.AccessString)}, Button: "Save permissions"},
		{
			Title: "Passwords", About: "These replace the current passwords. To rotate without locking clients out, enter the current one as the second.", Action: "ModifyUser", Hidden: id,
			Fields: []field{password("Passwords.member.1", "Password"), password("Passwords.member.2", "Second password").optional("none")},
			Button: "Replace passwords", Confirm: "Replace the passwords of " + u.UserId + "?",
		},
	}
	if authentication(u).Text == iamType {
		passwords := &part.Forms[1]
		passwords.About, passwords.Button, passwords.Confirm = "A password ends IAM authentication for this user.", "Use passwords", "Close the connections of "+u.UserId+" and use passwords?"
		part.Snippets = []snippet{
			{"Allow an access key, in the file access-keys of each host", "KEY SECRET connect-only connect=" + u.UserId + "@CACHE"},
			{"Print a token, which is the password for 15 minutes", "cachesrv service token " + u.UserName + " CACHE"},
		}
	} else if strings.EqualFold(u.UserId, u.UserName) {
		part.Forms = append(part.Forms, form{Title: "IAM authentication", About: iamAbout, Action: "ModifyUser", Hidden: []string{"UserId", u.UserId, "AuthenticationMode.Type", iamType},
			Button: "Use IAM authentication", Confirm: "Remove the passwords of " + u.UserId + " and close its connections?"})
	}
	return detail(u.UserId, "Users", "users", part), nil
}

func (v *visit) userGroups() (*screen, error) {
	out, err := ask[api.DescribeUserGroupsOutput](v, "", "DescribeUserGroups")
	if err != nil {
		return nil, err
	}
	users, err := ask[api.DescribeUsersOutput](v, "", "DescribeUsers")
	if err != nil {
		return nil, err
	}
	t := &table{Columns: []string{"User group", "Engine", "Users", "Used by"}, Empty: "No user groups."}
	for _, g := range out.UserGroups {
		t.add(linked(g.UserGroupId, link("user-group", "id", g.UserGroupId)), text(g.Engine), listed(g.UserIds), listed(slices.Concat(g.ReplicationGroups, g.ServerlessCaches))).Actions = []form{
			removal("", "DeleteUserGroup", "the user group "+g.UserGroupId, "UserGroupId", g.UserGroupId),
		}
	}
	create := form{Title: "Create a user group", Action: "CreateUserGroup", Button: "Create user group", Fields: []field{
		input("UserGroupId", "User group ID"), userEngineField().help("For redis, one user must be named “default”."), checkboxes("UserIds", "Users", userOptions(users.Users)),
	}}
	return &screen{Title: "User groups", About: "Attach a user group to a cache when you create it, or on its Security tab.", Search: true, Sections: []section{{Table: t}, forms(create)}}, nil
}

// userOptions points out users without a password, which would open a cache to all clients.
func userOptions(users []api.User) (list []option) {
	for i := range users {
		o := option{users[i].UserId, users[i].UserId}
		if kind := authentication(&users[i]).Text; kind != "password" {
			o.Label += " (" + kind + ")"
		}
		list = append(list, o)
	}
	return list
}

func (v *visit) userGroup() (*screen, error) {
	out, err := ask[api.DescribeUserGroupsOutput](v, "", "DescribeUserGroups", "UserGroupId", v.query.Get("id"))
	if err != nil || len(out.UserGroups) != 1 {
		return nil, cmp.Or(err, errNoPage)
	}
	users, err := ask[api.DescribeUsersOutput](v, "", "DescribeUsers")
	if err != nil {
		return nil, err
	}
	g := &out.UserGroups[0]
	var members, others []api.User
	for _, u := range users.Users {
		if slices.Contains(g.UserIds, u.UserId) {
			members = append(members, u)
		} else {
			others = append(others, u)
		}
	}
	part := section{Facts: []fact{{"Engine", text(g.Engine)}, {"Used by", listed(slices.Concat(g.ReplicationGroups, g.ServerlessCaches))}}, Table: userTable(members, func(u *api.User) []form {
		return []form{{Action: "ModifyUserGroup", Hidden: []string{"UserGroupId", g.UserGroupId, "UserIdsToRemove.member.1", u.UserId}, Button: "Remove", Danger: true,
			Confirm: "Remove " + u.UserId + " from " + g.UserGroupId + "? It loses access to the group's caches."}}
	})}
	if len(others) > 0 {
		pick := choice("UserIdsToAdd.member.1", "User", append([]option{{"", "Select a user"}}, userOptions(others)...)...)
		pick.Required = true
		part.Forms = []form{{Title: "Add a user", Action: "ModifyUserGroup", Hidden: []string{"UserGroupId", g.UserGroupId}, Fields: []field{pick}, Button: "Add user"}}
	}
	return detail(g.UserGroupId, "User groups", "user-groups", part), nil
}

func (v *visit) userGroupOptions() (list []option, err error) {
	out, err := ask[api.DescribeUserGroupsOutput](v, "", "DescribeUserGroups")
	for _, g := range orZero(out).UserGroups {
		list = append(list, option{g.UserGroupId, g.UserGroupId})
	}
	return list, err
}
