// MODULE: this server loads none. It lists those whose commands are built in, since clients check for them.

package redis

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/stat"
)

func moduleCommands() []*command.Row {
	const change = command.Admin | command.NoScript | command.NoAsyncLoading | command.Guarded | command.Free
	return []*command.Row{{Name: "module", Arity: -2, Flags: command.Restricted, Group: "server", Since: "4.0.0", Cost: "Depends on the subcommand.", Sum: "Commands for modules.", Subs: []*command.Row{
		{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Since: "5.0.0", Cost: "O(1)", Sum: "Lists the subcommands.", Run: server(cmdMODULEHELP)},
		{Name: "list", Arity: 2, Flags: command.Admin | command.NoScript | command.Free, Since: "4.0.0", Cost: "O(N), N being the number of modules", Tips: []string{"nondeterministic_output_order"},
			Sum: "Lists the modules loaded.", Run: server(cmdMODULELIST)},
		{Name: "load", Arity: -3, Flags: change, Since: "4.0.0", Syntax: "path [arg...]", Cost: "O(1)", Sum: "Loads a module.", Run: server(cmdMODULELOAD)},
		{Name: "loadex", Arity: -3, Flags: change, Since: "7.0.0", Syntax: `path ["CONFIG" configs:{name value}+...] ["ARGS" args:{arg}...]`, Cost: "O(1)",
			Sum: "Loads a module with settings.", Run: server(cmdMODULELOAD)},
		{Name: "unload", Arity: 3, Flags: change, Since: "4.0.0", Syntax: "name", Cost: "O(1)", Sum: "Unloads a module.", Run: server(cmdMODULEUNLOAD)},
	}}}
}

// MODULE LIST
func cmdMODULELIST(c *client) error {
	c.listModules()
	return nil
}

func (c *client) listModules() {
	c.Array(len(c.e.table.Modules))
	for _, m := range c.e.table.Modules {
		c.Mapping(4)
		c.BulkString("name")
		c.BulkString(m.Name)
		c.BulkString("ver")
		c.Integer(int64(m.Version))
		c.BulkString("path")
		c.BulkString("")
		c.BulkString("args")
		c.Array(0)
	}
}

// moduleRows is the Modules section of INFO.
type moduleRows struct{}

func (moduleRows) lines(r *reading, out *infoText) {
	for _, m := range r.e.table.Modules {
		out.add("module", fmt.Sprintf("name=%s,ver=%d,api=1,filters=0,usedby=[],using=[],options=[]", m.Name, m.Version))
	}
}

func (moduleRows) samples(*reading, func(stat.Sample)) {}

// MODULE LOAD path [arg …]; MODULE LOADEX path [CONFIG name value …] [ARGS arg …]
func cmdMODULELOAD(c *client) error {
	c.e.log.Warn("MODULE: this server cannot load modules", "path", string(c.Args[2]))
	return command.ReplyError("ERR Error loading the extension. Please check the server logs.")
}

// MODULE UNLOAD name
func cmdMODULEUNLOAD(*client) error {
	return command.ReplyError("ERR Error unloading module: no such module with that name")
}

// MODULE HELP
func cmdMODULEHELP(c *client) error {
	c.Help(
		"LIST", "    List the built-in modules.",
		"LOAD <path> [<arg> ...]", "    Load the module at <path>. Not supported by this server.",
		"LOADEX <path> [[CONFIG NAME VALUE] [CONFIG NAME VALUE]] [ARGS ...]", "    Load a module with settings. Not supported by this server.",
		"UNLOAD <name>", "    Unload a module.")
	return nil
}
