// ACL: users and their rights, as clients with the right to them see and change them.

package redis

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"math"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func aclCommands() []*command.Row {
	const open, own = command.NoScript | command.Loading | command.Stale | command.Free, command.Admin | command.NoScript | command.Loading | command.Stale | command.Free
	const shows = own | command.Managed
	const users = "O(N), N being the number of users"
	sub := func(name string, arity int, f command.Flags, since, syntax, cost, sum string, run func(*client) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: f, Since: since, Syntax: syntax, Cost: cost, Sum: sum, Run: server(run)}
	}
	get := sub("getuser", 3, shows, "6.0.0", "username", "O(N), N being the number of the user's rules", "Shows a user.", cmdACLGETUSER)
	get.Past = []command.Change{{Version: "6.2.0", What: "Channels."}, {Version: "7.0.0", What: "Selectors; keys and channels are returned as rules instead of lists."}}
	set := sub("setuser", -3, own, "6.0.0", "username [rule...]", "O(N), N being the number of rules", "Creates or modifies a user.", cmdACLSETUSER)
	set.Past = []command.Change{{Version: "6.2.0", What: "Channels."}, {Version: "7.0.0", What: "Selectors, and separate read and write key permissions."}, {Version: "9.1.0", What: "Databases, as in Valkey."}}
	log := sub("log", -2, shows, "6.0.0", `[operation:<count:int | RESET>]`, "O(N), N being the number of entries shown", "Lists recent ACL denials.", cmdACLLOG)
	log.Past = []command.Change{{Version: "7.2.0", What: "The entry ID and timestamps."}}
	return []*command.Row{{Name: "acl", Arity: -2, Group: "server", Since: "6.0.0", Cost: "Depends on the subcommand.", Sum: "Commands for users and their permissions.", Subs: []*command.Row{
		sub("cat", -2, open, "6.0.0", "[category:categoryname]", "O(1)", "Lists the categories, or the commands of one.", cmdACLCAT).RunsOn(command.AnyNode),
		sub("deluser", -3, own, "6.0.0", "username...", "O(N), N being the number of connections", "Deletes users.", cmdACLDELUSER),
		sub("dryrun", -4, shows, "7.0.0", "username command [arg...]", "O(N), N being the number of keys", "Checks whether a user may run a command.", cmdACLDRYRUN),
		sub("genpass", -2, open, "6.0.0", "[bits:int]", "O(1)", "Generates a random password.", cmdACLGENPASS).RunsOn(command.AnyNode),
		get,
		sub("help", 2, command.Loading|command.Stale|command.Free, "6.0.0", "", "O(1)", "Lists the subcommands.", cmdACLHELP),
		sub("list", 2, shows, "6.0.0", "", users, "Lists all users in ACL file format.", cmdACLLIST),
		sub("load", 2, own, "6.0.0", "", users, "Reloads the users from the ACL file.", cmdACLLOAD),
		log,
		sub("save", 2, own, "6.0.0", "", users, "Saves the users to the ACL file.", cmdACLSAVE),
		set,
		sub("users", 2, shows, "6.0.0", "", users, "Lists the users' names.", cmdACLUSERS),
		sub("whoami", 2, open, "6.0.0", "", "O(1)", "Returns the connection's user name.", cmdACLWHOAMI).RunsOn(command.AnyNode),
	}}}
}

// errACLWords is for subcommands with too many words.
func errACLWords(c *client) error {
	return command.Errorf("ERR unknown subcommand or wrong number of arguments for '%s'. Try ACL HELP.", command.CString(c.Args[1], 128))
}

// ACL WHOAMI
func cmdACLWHOAMI(c *client) error {
	c.BulkString(c.public.user.Load().Name)
	return nil
}

// ACL USERS
func cmdACLUSERS(c *client) error {
	c.BulkStrings(c.e.users.Names())
	return nil
}

// ACL LIST
func cmdACLLIST(c *client) error {
	users := c.e.users.Users()
	c.Array(len(users))
	for _, u := range users {
		c.BulkString(u.Line())
	}
	return nil
}

// ACL CAT [category]
func cmdACLCAT(c *client) error {
	switch len(c.Args) {
	case 2:
		c.BulkStrings(c.e.users.Commands().Categories)
		return nil
	case 3:
	default:
		return errACLWords(c)
	}
	i := c.e.users.Commands().Category(string(c.Args[2]))
	if i < 0 {
		return command.Errorf("ERR Unknown category '%s'", command.CString(c.Args[2], 128))
	}
	var names []string
	for _, cmd := range c.e.table.Rows {
		if cmd.Categories()&c.e.table.Cats[i].Cat != 0 {
			names = append(names, cmd.Full)
		}
	}
	c.BulkStrings(names)
	return nil
}

// ACL GENPASS [bits]
func cmdACLGENPASS(c *client) error {
	bits := int64(256)
	switch len(c.Args) {
	case 2:
	case 3:
		n, ok := resp.ParseInt(c.Args[2])
		if !ok {
			return command.ErrNotInt
		}
		if n < 1 || n > 4096 {
			return command.ReplyError("ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096")
		}
		bits = n
	default:
		return errACLWords(c)
	}
	digits := (bits + 3) / 4
	b := make([]byte, (digits+1)/2)
	if _, err := rand.Read(b); err != nil {
		return command.Errorf("ERR %v", err)
	}
	c.BulkString(hex.EncodeToString(b)[:digits])
	return nil
}

// ACL GETUSER username
func cmdACLGETUSER(c *client) error {
	c.redact(2)
	a := c.e.users.Find(c.Args[2])
	if a == nil {
		c.Null()
		return nil
	}
	u := a.User()
	flags, selectors := u.Flags(), u.Selectors()
	c.Mapping(6 + command.FlagOf(selectors[0].Limited))
	c.BulkString("flags")
	c.Set(len(flags))
	for _, f := range flags {
		c.BulkString(f)
	}
	c.BulkString("passwords")
	c.BulkStrings(u.Passwords())
	c.rules(selectors[0])
	c.BulkString("selectors")
	c.Array(len(selectors) - 1)
	for _, s := range selectors[1:] {
		c.Mapping(3 + command.FlagOf(s.Limited))
		c.rules(s)
	}
	return nil
}

func (c *client) rules(r acl.Rules) {
	for _, part := range [...][2]string{{"commands", r.Commands}, {"keys", r.Keys}, {"channels", r.Channels}} {
		c.BulkString(part[0])
		c.BulkString(part[1])
	}
	if r.Limited { // clients of Redis know no such part, and few users have it
		c.BulkString("databases")
		c.BulkString(r.Databases)
	}
}

// ACL SETUSER username [rule …]
func cmdACLSETUSER(c *client) error {
	c.redactFrom(2)
	name := string(c.Args[2])
	if !acl.ValidName(name) {
		return command.ReplyError("ERR Usernames can't contain spaces or null characters")
	}
	a, old, now, err := c.e.users.Set(name, c.Args[3:])
	var rule *acl.RuleError
	switch {
	case errors.As(err, &rule):
		return command.Errorf("ERR Error in ACL SETUSER modifier '%s': %v", command.CString([]byte(rule.Rule), len(rule.Rule)), rule.Why)
	case err != nil:
		return command.Errorf("ERR %v", err)
	}
	c.userChanged(a, old, now)
	c.OK()
	return nil
}

// ACL DELUSER username [username …]
func cmdACLDELUSER(c *client) error {
	c.redactFrom(2)
	for _, name := range c.Args[2:] {
		if string(name) == acl.DefaultName {
			return command.ReplyError("ERR The 'default' user cannot be removed")
		}
	}
	var ended []*acl.Account
	for _, name := range c.Args[2:] {
		if a := c.e.users.Delete(string(name)); a != nil {
			ended = append(ended, a)
		}
	}
	c.endSessions(ended...)
	c.Integer(int64(len(ended)))
	return nil
}

// ACL DRYRUN username command [arg …]
func cmdACLDRYRUN(c *client) error {
	a := c.e.users.Find(c.Args[2])
	if a == nil {
		return command.Errorf("ERR User '%s' not found", command.CString(c.Args[2], len(c.Args[2])))
	}
	args := c.Args[3:]
	cmd := resolve(c.e.table, args)
	if cmd == nil {
		return command.Errorf("ERR Command '%s' not found", command.CString(args[0], len(args[0])))
	}
	if !cmd.ArityOK(len(args)) {
		return command.ErrArity(cmd)
	}
	u := a.User()
	r := c.claim(u, cmd, args, nil, nil)
	switch reason, at := u.Check(&r); reason {
	case acl.Allowed:
		c.OK()
	case acl.DeniedCommand:
		c.BulkString(refusal(reason, u, cmd))
	case acl.DeniedDatabase:
		c.BulkString("User " + u.Name + " has no permissions to access database " + command.CString(args[at], len(args[at])))
	default:
		c.BulkString("User " + u.Name + " has no permissions to access the '" + command.CString(args[at], len(args[at])) + "' " + reason.String())
	}
	return nil
}

// resolve finds the row of a command line, subcommands included; nil if there is none.
func resolve(t *command.Table, args [][]byte) *command.Row {
	cmd := t.Find(args[0])
	if cmd != nil && len(cmd.Subs) > 0 && len(args) > 1 {
		return cmd.Sub(args[1])
	}
	return cmd
}

var errNoACLFile error = command.ReplyError("ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store users in the Redis configuration.")

// ACL LOAD
func cmdACLLOAD(c *client) error {
	path := c.e.settings.Get("aclfile")
	if path == "" {
		return errNoACLFile
	}
	ended, before, after, err := c.e.users.Load(path)
	if err != nil {
		return command.Errorf("ERR %v", err)
	}
	c.e.logins.Load(path)
	c.userChanged(c.e.users.Default, before, after)
	c.endSessions(ended...)
	c.OK()
	return nil
}

// ACL SAVE
func cmdACLSAVE(c *client) error {
	path := c.e.settings.Get("aclfile")
	if path == "" {
		return errNoACLFile
	}
	if err := c.e.users.Save(path); err != nil {
		c.e.log.Warn("ACL SAVE failed", "error", err)
		return command.ReplyError("ERR There was an error trying to save the ACLs. Please check the server logs for more information")
	}
	c.OK()
	return nil
}

// ACL LOG [count | RESET]
func cmdACLLOG(c *client) error {
	count := int64(10)
	switch len(c.Args) {
	case 2:
	case 3:
		if command.EqualFold(c.Args[2], "reset") {
			c.e.denials.Reset()
			c.OK()
			return nil
		}
		n, ok := resp.ParseInt(c.Args[2])
		if !ok {
			return command.ErrNotInt
		}
		count = n
	default:
		return errACLWords(c)
	}
	entries := c.e.denials.Latest(count)
	now := time.Now()
	c.Array(len(entries))
	for i := range entries {
		c.denial(&entries[i], now)
	}
	return nil
}

func (c *client) denial(e *acl.Entry, now time.Time) {
	c.Mapping(10)
	c.BulkString("count")
	c.Integer(e.Count)
	for _, part := range [...][2]string{{"reason", e.Reason.String()}, {"context", e.Context.String()}, {"object", e.Object}, {"username", e.Username}} {
		c.BulkString(part[0])
		c.BulkString(part[1])
	}
	c.BulkString("age-seconds")
	c.Double(math.Max(float64(now.Sub(e.Updated).Milliseconds())/1000, 0))
	c.BulkString("client-info")
	c.BulkString(e.Client)
	c.BulkString("entry-id")
	c.Integer(e.ID)
	c.BulkString("timestamp-created")
	c.Integer(e.Created.UnixMilli())
	c.BulkString("timestamp-last-updated")
	c.Integer(e.Updated.UnixMilli())
}

// ACL HELP
func cmdACLHELP(c *client) error {
	c.Help(strings.Split(`CAT [<category>]
    List the categories, or the commands in one category.
DELUSER <username> [<username> ...]
    Delete users and close their connections.
DRYRUN <username> <command> [<arg> ...]
    Check whether the user may run the command, without running it.
GETUSER <username>
    Return the user's rules.
GENPASS [<bits>]
    Generate a random hexadecimal password (default: 256 bits).
LIST
    List all users in ACL file format.
LOAD
    Reload the ACL file. If it contains an error, nothing changes.
LOG [<count> | RESET]
    Return or clear the log of recent denials.
SAVE
    Save the users to the ACL file.
SETUSER <username> <attribute> [<attribute> ...]
    Create or modify a user.
USERS
    List all user names.
WHOAMI
    Return the user name of this connection.`, "\n")...)
	return nil
}
