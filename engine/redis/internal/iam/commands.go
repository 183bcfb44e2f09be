// CACHESRV VERIFY and CACHESRV ASSUME, with which a gateway acts for its clients.

package iam

import (
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Subcommands returns the rows for the engine's handlers.
func Subcommands(verify, assume func(*command.Context) error) []*command.Row {
	// Managed, because nodes of earlier releases reject a rule that names them. They refuse every restricted user anyway.
	const flags = command.Admin | command.Managed | command.NoScript | command.NoMulti | command.Loading | command.Stale | command.Free
	return []*command.Row{
		{Name: "verify", Arity: 4, Flags: flags, Run: verify, Since: "7.2.0", Syntax: "username password", Cost: "O(1)",
			Sum: "Checks a login on behalf of a gateway's client, and returns a credential and its lifetime."},
		{Name: "assume", Arity: 4, Flags: flags, Run: assume, Since: "7.2.0", Syntax: "username credential", Cost: "O(1)",
			Sum: "Makes the connection the user of a credential, or closes it."},
	}
}

var errRestricted error = command.ReplyError("NOPERM Only a user without any restriction may act for other users")

// MayActForOthers refuses a user with restrictions. Permission for the two commands is not enough: ACL LIST shows the
// hashes that credentials consist of, and VERIFY is exempt from the delay of failed logins.
func MayActForOthers(a *acl.Account) error {
	if !a.User().Free {
		return errRestricted
	}
	return nil
}

// Reply writes the reply of VERIFY: the credential, and the lifetime in milliseconds.
func (id Identity) Reply(c *command.Context, password []byte) {
	c.Array(2)
	c.BulkString(id.credential(password))
	c.Integer(id.lifetime.Milliseconds())
}
