// CLIENT: looking at connections, naming and ending them.

package redis

import (
	"math"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func clientCommands() []*command.Row {
	const plain = command.NoScript | command.Loading | command.Stale | command.Free
	const kill = plain | command.Admin | command.Managed
	sub := func(name string, arity int, f command.Flags, since, syntax, sum string, run func(*client) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: f, Cats: command.CatConnection, Since: since, Syntax: syntax, Cost: "O(1)", Sum: sum, Run: server(run)}
	}
	list := sub("list", -2, kill, "2.4.0", `["TYPE" normal_master_replica_pubsub:<NORMAL | MASTER | REPLICA | PUBSUB>]^5.0.0 ["ID" id:{client-id:int...}]^6.2.0 `+
		`["USER" username]^8.1.0 ["ADDR" ip:port]^8.1.0 ["LADDR" ip:port]^8.1.0 ["SKIPME" yes/no]^8.1.0 ["MAXAGE" maxage:int]^8.1.0 `+strings.Join(laterFilters(), " "),
		"Lists the connections, one per line.", cmdCLIENTLIST)
	list.Tips, list.Cost = []string{"nondeterministic_output"}, "O(N), N being the number of connections"
	list.Past = []command.Change{{Version: "2.8.12", What: "The field `id`."}, {Version: "5.0.0", What: "The filter `TYPE`."}, {Version: "6.0.0", What: "The field `user`."},
		{Version: "6.2.0", What: "The fields `argv-mem`, `tot-mem`, `laddr` and `redir`, and the filter `ID`."},
		{Version: "7.0.0", What: "The fields `resp`, `multi-mem`, `rbs` and `rbp`."}, {Version: "7.0.3", What: "The field `ssub`."}, {Version: "7.2.0", What: "The fields `lib-name` and `lib-ver`."},
		{Version: "8.1.0", What: "The filters `USER`, `ADDR`, `LADDR`, `SKIPME` and `MAXAGE`, as in Valkey."}, {Version: "9.0.0", What: "All other filters, as in Valkey."}}
	info := sub("info", 2, plain, "6.2.0", "", "Returns information about the current connection.", cmdCLIENTINFO)
	info.Tips = []string{"nondeterministic_output"}
	end := sub("kill", -3, kill, "2.4.0", `filter:<ip:port!2.8.12 | new-format:<["ID" client-id:int]^2.8.12 | `+
		`["TYPE" normal_master_slave_pubsub:<NORMAL | MASTER^3.2.0 | SLAVE | REPLICA^5.0.0 | PUBSUB>]^2.8.12 | ["USER" username] | `+
		`["ADDR" ip:port] | ["LADDR" ip:port]^6.2.0 | ["SKIPME" yes/no] | ["MAXAGE" maxage:int]^7.4.0 | `+strings.Join(laterFilters(), " | ")+`>...>`, "Closes connections.", cmdCLIENTKILL)
	end.Cost = "O(N), N being the number of connections"
	end.Past = []command.Change{{Version: "2.8.12", What: "Filters."}, {Version: "2.8.12", What: "`ID`."}, {Version: "3.2.0", What: "`TYPE` `master`."}, {Version: "5.0.0", What: "`TYPE` `replica`, of which `slave` is the old name."}, {Version: "6.2.0", What: "`LADDR`."}, {Version: "7.4.0", What: "`MAXAGE`."},
		{Version: "8.1.0", What: "Multiple IDs after `ID`, as in Valkey."}, {Version: "9.0.0", What: "All other filters, as in Valkey."}}
	pause := sub("pause", -3, kill&^command.Free, "2.9.50", "timeout:int [mode:<WRITE | ALL>]^6.2.0", "Pauses client commands for a given time.", cmdCLIENTPAUSE)
	pause.Past = []command.Change{{Version: "6.2.0", What: "`WRITE` and `ALL`."}}
	unpause := sub("unpause", 2, kill, "6.2.0", "", "Resumes clients paused by CLIENT PAUSE.", cmdCLIENTUNPAUSE)
	unpause.Cost = "O(N), N being the number of paused clients"
	setinfo := sub("setinfo", 4, plain, "7.2.0", `attr:<"LIB-NAME" libname | "LIB-VER" libver>`, "Sets the name or version of the client library.", cmdCLIENTSETINFO)
	setinfo.Tips = []string{"request_policy:all_nodes", "response_policy:all_succeeded"}
	return []*command.Row{{Name: "client", Arity: -2, Flags: command.KeepsCaching, Group: "connection", Since: "2.4.0", Cost: "Depends on the subcommand.", Sum: "Commands for connections.", Subs: append(trackingSubcommands(),
		sub("capa", -3, plain|command.AllowBusy, "8.0.0", "capability...", "Declares client capabilities: with `redirect`, a replica redirects the client to the primary; as in Valkey.", cmdCLIENTCAPA),
		sub("import-source", 3, plain, "8.1.0", "enabled:<ON | OFF>", "Makes expired keys visible to the connection while `import-mode` is on; as in Valkey.", cmdCLIENTIMPORTSOURCE),
		sub("getname", 2, plain, "2.6.9", "", "Returns the connection's name.", cmdCLIENTGETNAME),
		sub("id", 2, plain, "5.0.0", "", "Returns the connection's ID.", cmdCLIENTID),
		info, end, list,
		sub("no-evict", 3, kill, "7.0.0", "enabled:<ON | OFF>", "Exempts the connection from client eviction.", cmdCLIENTNOEVICT),
		sub("no-touch", 3, plain, "7.2.0", "enabled:<ON | OFF>", "Stops the connection's commands from updating the LRU/LFU data of keys.", cmdCLIENTNOTOUCH),
		sub("reply", 3, plain, "3.2.0", "on_off_skip:<ON | OFF | SKIP>", "Turns replies on or off.", cmdCLIENTREPLY),
		setinfo,
		sub("setname", 3, plain, "2.6.9", "connection-name", "Sets the connection's name.", cmdCLIENTSETNAME),
		unblockRow(),
		pause, unpause,
		sub("help", 2, command.Loading|command.Stale|command.Free, "5.0.0", "", "Lists the subcommands.", cmdCLIENTHELP),
	)}}
}

// laterFilters are the filters that came with Valkey 9, in the notation of package syntax.
func laterFilters() (list []string) {
	for _, f := range []string{"NAME name", "IDLE idle:int", "FLAGS flags", "LIB-NAME lib-name", "LIB-VER lib-version", "DB db-id:int", "CAPA capa", "IP ip",
		"NOT-TYPE type", "NOT-ID id:{client-id:int...}", "NOT-USER username", "NOT-ADDR ip:port", "NOT-LADDR ip:port", "NOT-NAME name", "NOT-FLAGS flags", "NOT-LIB-NAME lib-name",
		"NOT-LIB-VER lib-version", "NOT-DB db-id:int", "NOT-CAPA capa", "NOT-IP ip"} {
		word, value, _ := strings.Cut(f, " ")
		list = append(list, `["`+word+`" `+value+`]^9.0.0`)
	}
	return list
}

// CLIENT ID
func cmdCLIENTID(c *client) error {
	c.Integer(int64(c.conn.ID))
	return nil
}

// CLIENT GETNAME
func cmdCLIENTGETNAME(c *client) error {
	if name := text(&c.public.name); name != "" {
		c.BulkString(name)
	} else {
		c.Null()
	}
	return nil
}

// CLIENT SETNAME connection-name
func cmdCLIENTSETNAME(c *client) error {
	if !plainName(c.Args[2]) {
		return errClientName
	}
	setText(&c.public.name, c.Args[2])
	c.OK()
	return nil
}

// CLIENT SETINFO LIB-NAME libname | LIB-VER libver
func cmdCLIENTSETINFO(c *client) error {
	attr, value := c.Args[2], c.Args[3]
	field := &c.public.lib
	switch {
	case command.EqualFold(attr, "lib-name"):
	case command.EqualFold(attr, "lib-ver"):
		field = &c.public.libVersion
	default:
		return command.Errorf("ERR Unrecognized option '%s'", command.CString(attr, len(attr)))
	}
	if !plainName(value) {
		return command.Errorf("ERR %s cannot contain spaces, newlines or special characters.", command.CString(attr, len(attr)))
	}
	setText(field, value)
	c.OK()
	return nil
}

// onOff reads ON or OFF.
func onOff(b []byte) (on, ok bool) {
	on = command.EqualFold(b, "on")
	return on, on || command.EqualFold(b, "off")
}

// turn is a subcommand with ON or OFF: it sets one of the client's bits.
func (c *client) turn(bit uint32) error {
	on, ok := onOff(c.Args[2])
	if !ok {
		return command.ErrSyntax
	}
	c.setBit(bit, on)
	c.OK()
	return nil
}

// CLIENT NO-EVICT ON | OFF
func cmdCLIENTNOEVICT(c *client) error { return c.turn(bitNoEvict) }

// CLIENT NO-TOUCH ON | OFF
func cmdCLIENTNOTOUCH(c *client) error {
	err := c.turn(bitNoTouch)
	c.noTouch = c.hasBit(bitNoTouch)
	return err
}

// CLIENT REPLY ON | OFF | SKIP
func cmdCLIENTREPLY(c *client) error {
	switch mode := c.Args[2]; {
	case command.EqualFold(mode, "on"):
		c.replies &^= replyOff | replySkip
		c.OK()
	case command.EqualFold(mode, "off"):
		c.replies |= replyOff
	case command.EqualFold(mode, "skip"):
		if c.replies&replyOff == 0 {
			c.replies |= replySkipNext
		}
	default:
		return command.ErrSyntax
	}
	return nil
}

// CLIENT PAUSE timeout [WRITE | ALL]
func cmdCLIENTPAUSE(c *client) error {
	all := len(c.Args) == 3 || command.EqualFold(c.Args[3], "all")
	switch {
	case len(c.Args) > 4:
		return errSubSyntax(c)
	case !all && !command.EqualFold(c.Args[3], "write"):
		return command.ReplyError("ERR CLIENT PAUSE mode must be WRITE or ALL")
	}
	ms, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		return command.ReplyError("ERR timeout is not an integer or out of range")
	case ms < 0:
		return command.ReplyError("ERR timeout is negative")
	case ms > math.MaxInt64-time.Now().UnixMilli():
		return command.ReplyError("ERR timeout is out of range")
	}
	if c.e.scripts.busy.Load() > 0 {
		return errHeld
	}
	c.e.pauseClients(command.Milliseconds(ms), all)
	c.Tx.Exclusive(func() {}) // the changes under way come before the reply, and no others after it
	c.OK()
	return nil
}

// CLIENT UNPAUSE
func cmdCLIENTUNPAUSE(c *client) error {
	c.e.unpause()
	c.OK()
	return nil
}

// CLIENT HELP
func cmdCLIENTHELP(c *client) error {
	c.Help(
		"CAPA <option> [options...]", "    Declare a client capability. REDIRECT: the client follows -REDIRECT from a replica to the primary.",
		"IMPORT-SOURCE (ON|OFF)", "    Make expired keys visible to this connection while import-mode is on.",
		"CACHING (YES|NO)", "    Enable or disable tracking of the next command's keys in the OPTIN and OPTOUT modes.",
		"GETREDIR", "    Return the ID of the client that receives this connection's invalidations.",
		"GETNAME", "    Return the name of this connection.",
		"ID", "    Return the ID of this connection.",
		"INFO", "    Return information about this connection.",
		"KILL <ip:port>", "    Close the connection from <ip:port>.",
		"KILL <option> <value> [<option> <value> [...]]", "    Close the connections that match all filters:",
		"    * ADDR (<ip:port>|<unixsocket>:0)", "      Remote address.",
		"    * LADDR (<ip:port>|<unixsocket>:0)", "      Local address.",
		"    * ID <number> [...]", "      Client IDs.",
		"    * MAXAGE <seconds>", "      Minimum connection age.",
		"    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)", "      Client type.",
		"    * USER <username>", "      Authenticated user.",
		"    * IP <address>, DB <number>, NAME <name>, LIB-NAME <name>, LIB-VER <version>", "      Values as shown by CLIENT LIST.",
		"    * FLAGS <letters>, CAPA <letters>", "      All of these letters must be present.",
		"    * IDLE <seconds>", "      Minimum idle time.",
		"    * SKIPME (YES|NO)", "      Whether to skip this connection (default: yes).",
		"    All filters except IDLE, MAXAGE and SKIPME can be negated with the prefix NOT-.",
		"LIST [options ...]", "    List all connections, or those that match the filters of KILL.",
		"UNPAUSE", "    Resume clients paused by PAUSE.",
		"PAUSE <timeout> [WRITE|ALL]", "    Pause all commands, or only writes, for <timeout> milliseconds.",
		"REPLY (ON|OFF|SKIP)", "    Enable replies, disable them, or skip the next one.",
		"SETNAME <name>", "    Set the name of this connection.",
		"SETINFO <option> <value>", "    Set information about the client library:",
		"    * LIB-NAME", "      Its name.",
		"    * LIB-VER", "      Its version.",
		"UNBLOCK <clientid> [TIMEOUT|ERROR]", "    Unblock a blocked client, as if it had timed out or with an error.",
		"TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]", "         [OPTIN] [OPTOUT] [NOLOOP]", "    Send invalidations for keys that this connection has read, to it or to another connection.",
		"TRACKINGINFO", "    Return the tracking settings of this connection.",
		"NO-EVICT (ON|OFF)", "    Exempt this connection from client eviction.",
		"NO-TOUCH (ON|OFF)", "    Do not update the LRU/LFU data of keys that this connection accesses.")
	return nil
}
