// The connection commands: who a client is, which protocol and database it uses.

package redis

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func connectionCommands() []*command.Row {
	const first = command.NoScript | command.Loading | command.Stale | command.Fast | command.NoAuth | command.AllowBusy | command.Free
	return []*command.Row{
		{Name: "auth", Arity: -2, Flags: first, Cats: command.CatConnection, Run: server(cmdAUTH),
			Group: "connection", Since: "1.0.0", Syntax: "[username]^6.0.0 password", Cost: "O(1)",
			Past: []command.Change{{Version: "6.0.0", What: "The form with a user name."}}, Sum: "Authenticates the connection."},
		{Name: "echo", Arity: 2, Flags: command.Loading | command.Stale | command.Fast | command.Free, Runs: command.AnyNode, Cats: command.CatConnection, Run: server(cmdECHO),
			Group: "connection", Since: "1.0.0", Syntax: "message", Cost: "O(1)", Sum: "Returns its argument."},
		{Name: "hello", Arity: -1, Flags: first, Cats: command.CatConnection, Run: server(cmdHELLO),
			Group: "connection", Since: "6.0.0", Syntax: `[arguments:{protover:int ["AUTH" username_password:{username password}] ["SETNAME" clientname]}]`,
			Cost: "O(1)", Past: []command.Change{{Version: "6.2.0", What: "Without arguments it returns information about the connection."}}, Sum: "Selects the protocol version and returns server information."},
		{Name: "ping", Arity: -1, Flags: command.Listener | command.Fast | command.Free | command.DenyUnsaved | command.Heartbeat, Runs: command.AnyNode, Cats: command.CatConnection, Run: server(cmdPING),
			Tips:  []string{"request_policy:all_shards", "response_policy:all_succeeded"},
			Group: "connection", Since: "1.0.0", Syntax: "[message]", Cost: "O(1)", Sum: "Checks that the server responds."},
		{Name: "quit", Arity: -1, Flags: command.Listener | first | command.Immediate, Cats: command.CatConnection, Run: server(cmdQUIT),
			Group: "connection", Since: "1.0.0", Cost: "O(1)", Sum: "Closes the connection."},
		{Name: "reset", Arity: 1, Flags: command.Listener | first | command.Immediate, Cats: command.CatConnection, Run: server(cmdRESET),
			Group: "connection", Since: "6.2.0", Cost: "O(1)", Sum: "Resets the connection to its initial state."},
		{Name: "select", Arity: 2, Flags: command.Loading | command.Stale | command.Fast | command.Free | command.Applied | command.MustApply | command.Selects, Runs: command.AnyNode, DBs: []command.DBSpec{{At: 1}}, Cats: command.CatConnection, Run: server(cmdSELECT),
			Group: "connection", Since: "1.0.0", Syntax: "index:int", Cost: "O(1)", Sum: "Selects the database."},
	}
}

// PING [message]
func cmdPING(c *client) error {
	listening := !c.V3 && c.listens()
	switch {
	case listening && len(c.Args) < 3:
		c.Array(2)
		c.BulkString("pong")
		c.Bulk(append(c.Args[1:], nil)[0])
	case len(c.Args) == 1:
		c.W.Out = append(c.W.Out, "+PONG\r\n"...)
	case len(c.Args) == 2:
		c.Bulk(c.Args[1])
	default:
		return command.ErrArity(c.Cmd)
	}
	return nil
}

// ECHO message
func cmdECHO(c *client) error {
	c.Bulk(c.Args[1])
	return nil
}

// QUIT
func cmdQUIT(c *client) error {
	c.OK()
	c.close("QUIT")
	return nil
}

// SELECT index
func cmdSELECT(c *client) error {
	db, err := c.DbIndex(c.Args[1], command.ErrNotInt)
	switch {
	case errors.Is(err, command.ErrDBRange) && c.Tx.Replays():
		return command.Errorf("ERR the data has keys in database %s, but this server has %d databases (set databases, or cluster-databases in cluster mode)", c.Args[1], c.e.store.Databases())
	case errors.Is(err, command.ErrDBRange) && c.Server.OneDatabase():
		return errClusterSelect
	}
	if err != nil {
		return err
	}
	c.selectDB(db)
	c.OK()
	return nil
}

func (c *client) selectDB(db int) {
	c.DB = db
	c.public.db.Store(int32(db))
}

// AUTH [username] password
func cmdAUTH(c *client) error {
	c.redactFrom(1)
	switch len(c.Args) {
	case 2:
		if c.e.users.Default.User().NoPass && !c.e.settings.Bool("auth-optional") {
			return errNoPassSet
		}
		return c.auth(wordDefault, c.Args[1])
	case 3:
		return c.auth(c.Args[1], c.Args[2])
	}
	return command.ErrSyntax
}

func (c *client) auth(user, password []byte) error {
	if err := c.login(user, password); err != nil {
		return err
	}
	c.OK()
	return nil
}

// HELLO [protover [AUTH username password] [SETNAME clientname]]
func cmdHELLO(c *client) error {
	c.redactFrom(2) // until the options are parsed, any of them may be a secret
	v3 := c.V3
	s := command.Scanner{Args: c.Args[1:]}
	if s.More() {
		n, ok := resp.ParseInt(s.Args[0])
		switch {
		case !ok:
			return errProtoInt
		case n != 2 && n != 3:
			return errNoProto
		}
		v3 = n == 3
		s.Args = s.Args[1:]
	}
	var user, password, name []byte
	var secrets uint64
	for len(s.Args) > 0 {
		switch {
		case command.EqualFold(s.Args[0], "auth") && len(s.Args) > 2:
			user, password = s.Args[1], s.Args[2]
			at := len(c.Args) - len(s.Args)
			secrets |= 1<<min(at+1, lastBit) | 1<<min(at+2, lastBit)
			s.Args = s.Args[3:]
		case command.EqualFold(s.Args[0], "setname") && len(s.Args) > 1:
			name = s.Args[1]
			if !plainName(name) {
				return errClientName
			}
			s.Args = s.Args[2:]
		default:
			return command.Errorf("ERR Syntax error in HELLO option '%s'", command.CString(s.Args[0], len(s.Args[0])))
		}
	}
	if c.redacted = secrets; user != nil {
		if err := c.login(user, password); err != nil {
			return err
		}
	}
	if c.needsAuth() {
		return errNoAuthHello
	}
	if name != nil {
		setText(&c.public.name, name)
	}
	c.V3 = v3
	c.setBit(bitV3, v3)
	c.hello()
	return nil
}

// hello tells about the server and the connection.
func (c *client) hello() {
	zone := c.e.settings.Get("availability-zone")
	if zone == "" {
		c.Mapping(7)
	} else {
		c.Mapping(8)
	}
	c.BulkString("server")
	c.BulkString("redis")
	c.BulkString("version")
	c.BulkString(Version)
	c.BulkString("proto")
	c.Integer(int64(c.protocol()))
	c.BulkString("id")
	c.Integer(int64(c.conn.ID))
	c.BulkString("mode")
	if c.e.cluster.On {
		c.BulkString("cluster")
	} else {
		c.BulkString("standalone")
	}
	c.BulkString("role")
	if !c.e.repl.Replica.Leads() {
		c.BulkString("replica")
	} else {
		c.BulkString("master")
	}
	c.BulkString("modules")
	c.listModules()
	if zone != "" {
		c.BulkString("availability_zone")
		c.BulkString(zone)
	}
}

func (c *client) protocol() int {
	if c.V3 {
		return 3
	}
	return 2
}

// plainName reports a name without spaces and control bytes, so that CLIENT LIST stays readable.
func plainName(b []byte) bool {
	for _, ch := range b {
		if ch < '!' || ch > '~' {
			return false
		}
	}
	return true
}

// RESET
func cmdRESET(c *client) error {
	c.discard()
	c.forsake()
	if c.monitor {
		c.endMonitor()
		c.conn.Collect(c.W) // what was shown before comes before the reply
		c.conn.SetIdleExempt(false)
	}
	c.untrack()
	c.selectDB(0)
	c.route.Asking, c.route.ReadOnly, c.gateway.On = false, false, false
	c.V3, c.noTouch, c.replies = false, false, c.replies&replySkip
	c.setBit(bitV3|bitNoEvict|bitNoTouch|bitRedirects|bitImporting, false)
	c.logOut()
	setText(&c.public.name, nil)
	if !c.authed {
		c.conn.SetLimits(&unsettled)
	}
	c.Status("RESET")
	return nil
}
