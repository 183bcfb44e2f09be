// The tab of a cache for encryption, passwords, users and networks.

package console

import (
	"cmp"
	"slices"
	"strings"
)

func (v *visit) security(c *cache) ([]section, error) {
	networks, err := v.securityGroupOptions()
	if err != nil {
		return nil, err
	}
	userGroups, err := v.userGroupOptions()
	if err != nil {
		return nil, err
	}
	var attached, names []string
	for _, g := range c.settings.SecurityGroups {
		id := strings.ToLower(g.SecurityGroupId)
		i := slices.IndexFunc(networks, func(o option) bool { return o.Value == id })
		if i < 0 { // a named network that is not listed as a security group; saving the form must keep it
			i, networks = len(networks), append(networks, option{id, id})
		}
		attached, names = append(attached, id), append(names, networks[i].Label)
	}
	var list []form
	if c.group != nil {
		list = append(list, c.encryptionForm())
	}
	if c.TLS && (c.persistent() || c.Password) {
		list = append(list, c.passwordForm())
	}
	if c.TLS && c.group != nil && len(userGroups) > 0 {
		list = append(list, c.userGroupForm(userGroups))
	}
	if len(networks) > 0 {
		f := c.modification("Security groups", "Save security groups", checkboxes("SecurityGroupIds", "Admit clients from", networks, attached...))
		f.Hidden, f.About = append(f.Hidden, "_list", "SecurityGroupIds"), "Without a security group, the subnet group decides. By default it admits all networks."
		f.Confirm = "Change the security groups of " + c.ID + "? Clients that no longer match are disconnected."
		list = append(list, f)
	}
	return []section{{Facts: c.securityFacts(names), Live: 3}, forms(list...)}, nil
}

func (c *cache) securityFacts(securityGroups []string) []fact {
	login, atRest := text("none"), "off"
	if len(c.UserGroups) > 0 {
		login = linked("user group "+c.UserGroups[0], link("user-group", "id", c.UserGroups[0]))
	} else if c.Password {
		login = text("password")
	}
	if orZero(c.settings.AtRestEncryptionEnabled) {
		atRest = "on"
	}
	return []fact{
		{"Encryption in transit", text(c.encryptionMode())}, {"Encryption at rest", text(atRest)}, {"Authentication", login},
		{"Security groups", prose(cmp.Or(strings.Join(securityGroups, ", "), "none"))}, {"Subnet group", prose(c.settings.CacheSubnetGroupName)},
	}
}

// encryptionMode returns off, preferred or required.
func (c *cache) encryptionMode() string {
	if c.group != nil {
		return cmp.Or(c.group.TransitEncryptionMode, "off")
	}
	return cmp.Or(c.settings.TransitEncryptionMode, "off")
}

// encryptionForm offers the next step, because the API allows only one at a time.
func (c *cache) encryptionForm() form {
	f := c.modification("Encryption in transit", "Accept TLS and plaintext")
	f.Hidden = append(f.Hidden, "TransitEncryptionEnabled", "true")
	switch c.encryptionMode() {
	case "off":
		f.About = "Passwords and users need TLS. First accept both TLS and plaintext, and require TLS once all clients use it."
		f.Hidden = append(f.Hidden, "TransitEncryptionMode", "preferred")
	case "preferred":
		f.About, f.Button, f.Confirm = "The cache accepts both TLS and plaintext.", "Require TLS", "Require TLS? Clients without it can no longer connect."
		f.Hidden = append(f.Hidden, "TransitEncryptionMode", "required")
	default:
		f.About, f.Confirm, f.Danger = "All clients must use TLS.", "Accept plaintext connections? Their passwords and data are not encrypted.", true
		f.Hidden = append(f.Hidden, "TransitEncryptionMode", "preferred")
	}
	return f
}

func (c *cache) passwordForm() form {
	f := c.modification("Password", "Set password", password("AuthToken", "New password"))
	f.Confirm = "Change the password of " + c.ID + "?"
	if c.Password && c.persistent() {
		f.Fields = append(f.Fields, choice("AuthTokenUpdateStrategy", "Previous password", option{"SET", "stops working now"}, option{"ROTATE", "works until the next change"}))
		return f
	}
	f.Hidden = append(f.Hidden, "AuthTokenUpdateStrategy", "SET")
	if f.About = "Clients need the new password to connect."; len(c.UserGroups) > 0 {
		f.About, f.Hidden = "A password replaces the user group.", append(f.Hidden, "RemoveUserGroups", "true")
	}
	return f
}

func (c *cache) userGroupForm(userGroups []option) form {
	f := c.modification("Users", "Use this user group", choice("UserGroupIdsToAdd.member.1", "User group", userGroups...))
	f.Hidden, f.Confirm = append(f.Hidden, "RemoveUserGroups", "true"), "Admit only the users of this group to "+c.ID+"?"
	if c.Password {
		f.About, f.Hidden = "A user group replaces the password.", append(f.Hidden, "AuthTokenUpdateStrategy", "DELETE")
	} else if len(c.UserGroups) > 0 {
		f.Fields[0].Value = c.UserGroups[0]
	}
	return f
}
