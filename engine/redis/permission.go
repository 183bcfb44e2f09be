// Permission: whether the client's user may do what a request asks for. Keys come from the same walk that locks them.

package redis

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// permit tells whether the client's user may run the command with these arguments: asked when a request comes, and again when a queued one
// is run. For a user without limits it costs two loads and a branch.
func (c *client) permit(cmd *command.Row) error {
	if u := c.public.user.Load().User(); !u.Free {
		return c.permitAs(u, cmd)
	}
	return nil
}

// permitAs is permit for a user with limits.
func (c *client) permitAs(u *acl.User, cmd *command.Row) error {
	cmd = c.gateway.CheckedAs(c.e.table, cmd)
	reason, arg := c.judge(u, cmd)
	if reason == acl.Allowed {
		return nil
	}
	object := cmd.Full
	if reason != acl.DeniedCommand {
		object = string(c.Args[arg])
	}
	c.e.denials.Add(acl.Event{Reason: reason, Context: c.context(), Object: object, Username: u.Name, Client: string(c.describe(nil, c.conn))},
		time.Now(), c.e.aclMax.Int())
	switch {
	case c.scripted:
		return command.Errorf("ERR ACL failure in script: %s", refusal(reason, u, cmd))
	case c.multi != nil && c.multi.Running:
		return command.Errorf("NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. "+
			"This command is no longer allowed for the following reason: %s", changedWhy[reason])
	}
	return command.Errorf("NOPERM %s", refusal(reason, u, cmd))
}

// judge checks the current request against a user. It allocates nothing for requests of up to eight keys.
func (c *client) judge(u *acl.User, cmd *command.Row) (acl.Reason, int) {
	var keys, channels [8]acl.Key
	r := c.claim(u, cmd, c.Args, keys[:0], channels[:0])
	return u.Check(&r)
}

// claim is a request of this client as the user's rules look at it. keys and channels are room.
func (c *client) claim(u *acl.User, cmd *command.Row, args [][]byte, keys, channels []acl.Key) acl.Request {
	r := acl.Request{Command: cmd.ID, Open: cmd.Flags&command.NoAuth != 0, Args: args}
	if len(cmd.Keys) > 0 && !u.AnyKey() {
		r.Keys = keyClaims(cmd, args, keys)
	}
	if cmd.Channels != command.NoChannels && !u.AnyChannel() {
		r.Channels = channelClaims(cmd, args, channels)
	}
	if !u.AnyDatabase() {
		c.databaseClaims(&r, cmd)
	}
	return r
}

// databaseClaims says which databases a request uses: the one that the client is in, if it looks at data, and those that it names. What is no number will be refused as such.
func (c *client) databaseClaims(r *acl.Request, cmd *command.Row) {
	db := c.DB
	if c.multi != nil && !c.multi.Running {
		db = c.multi.db
	}
	switch {
	case cmd.Flags&command.AllDBs != 0:
		r.All = c.e.store.Databases()
	case cmd.DBs == nil && (cmd.HasKeys() || cmd.Cats&command.CatKeyspace != 0):
		r.Uses(db, 0)
	}
	for _, spec := range cmd.DBs {
		if spec.At == 0 {
			r.Uses(db, 0)
		}
		for at := spec.Last(r.Args); at > 0; at = spec.Last(r.Args[:at]) { // the last one counts
			if n, ok := resp.ParseInt(r.Args[at]); ok {
				if spec.Keyword != "" {
					at = 0 // the ACL log then names the command
				}
				r.Uses(int(n), at)
				break
			}
		}
	}
}

// keyClaims appends the keys of a request with what is done to them.
func keyClaims(cmd *command.Row, args [][]byte, out []acl.Key) []acl.Key {
	for walk := cmd.WalkKeys(args); walk.Next(); {
		a := walk.Access(args)
		if a&command.NotKey != 0 {
			continue
		}
		k := acl.Key{Arg: walk.Arg}
		if a&command.Reads != 0 {
			k.Access = acl.Read
		}
		if a&(command.Inserts|command.Updates|command.Deletes) != 0 {
			k.Access |= acl.Write
		}
		out = append(out, k)
	}
	return out
}

func channelClaims(cmd *command.Row, args [][]byte, out []acl.Key) []acl.Key {
	for i := 1; i < len(args); i++ {
		out = append(out, acl.Key{Arg: i, Literal: cmd.Channels == command.ChannelPatterns})
		if cmd.Channels == command.OneChannel {
			break
		}
	}
	return out
}

// refusal says what is denied without naming keys and channels: the client knows them.
func refusal(reason acl.Reason, u *acl.User, cmd *command.Row) string {
	switch reason {
	case acl.DeniedKey:
		return "No permissions to access a key"
	case acl.DeniedChannel:
		return "No permissions to access a channel"
	case acl.DeniedDatabase:
		return "No permissions to access database"
	}
	return "User " + u.Name + " has no permissions to run the '" + cmd.Full + "' command"
}

// changedWhy is what EXEC says of a request that was allowed when it was queued.
var changedWhy = map[acl.Reason]string{
	acl.DeniedCommand: "no permission to execute the command or subcommand",
	acl.DeniedKey:     "no permission to touch the specified keys",
	acl.DeniedChannel: "no permission to access one of the channels used as arguments to the command",

	acl.DeniedDatabase: "no permission",
}

// context is where the request came from, for the log.
func (c *client) context() acl.Context {
	switch {
	case c.scripted:
		return acl.Lua
	case c.multi != nil:
		return acl.Multi
	}
	return acl.TopLevel
}

// ReadsAnything tells whether the user may let this command read keys that the request does not name.
func (c *client) ReadsAnything() bool {
	u := c.public.user.Load().User()
	if u.Free {
		return true
	}
	var keys, channels [8]acl.Key
	r := c.claim(u, c.Cmd, c.Args, keys[:0], channels[:0])
	return u.CheckAnywhere(&r, acl.Read)
}

// aclCommands is the table as the rules see it. What a command that looks at its subcommands itself is followed by is an argument.
func forRules(t *command.Table) *acl.Commands {
	names := make([]string, len(t.Cats))
	for i, n := range t.Cats {
		names[i] = n.Name
	}
	list := make([]*acl.Command, len(t.All))
	for i, cmd := range t.All {
		list[i] = aclCommand(t, cmd)
		for _, sub := range cmd.Subs {
			list[i].Subs = append(list[i].Subs, aclCommand(t, sub))
		}
	}
	return acl.NewCommands(list, names)
}

func aclCommand(t *command.Table, cmd *command.Row) *acl.Command {
	out := &acl.Command{Name: cmd.Full, ID: cmd.ID}
	cats := cmd.Categories()
	for i, n := range t.Cats {
		if cats&n.Cat != 0 {
			out.Cats |= 1 << i
		}
	}
	return out
}
