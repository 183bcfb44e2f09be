// Package introspect implements COMMAND: the command table as clients see it. Every reply is derived from the rows.
package introspect

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/glob"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/syntax"
)

func Commands() []*command.Row {
	const f = command.Loading | command.Stale | command.Free
	order := []string{"nondeterministic_output_order"}
	sub := func(name string, arity int, since, syntax, cost, sum string, run func(client) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: f, Cats: command.CatConnection, Runs: command.AnyNode, Since: since, Syntax: syntax, Cost: cost, Sum: sum, Run: handler(run)}
	}
	docs := sub("docs", -2, "7.0.0", "[command-name...]", "O(N), N being the number of commands asked for", "Documents commands.", cmdCOMMANDDOCS)
	info := sub("info", -2, "2.8.13", "[command-name...]", "O(N), N being the number of commands asked for", "Describes commands.", cmdCOMMANDINFO)
	info.Past = []command.Change{{Version: "7.0.0", What: "Without a name: all commands."}}
	list := sub("list", -2, "7.0.0", `["FILTERBY" filterby:<"MODULE" module-name | "ACLCAT" category | "PATTERN" pattern:pattern>]`,
		"O(N), N being the number of commands", "Lists command names.", cmdCOMMANDLIST)
	docs.Tips, info.Tips, list.Tips = order, order, order
	return []*command.Row{{Name: "command", Arity: -1, Flags: f, Cats: command.CatConnection, Runs: command.AnyNode, Tips: order, Group: "server", Since: "2.8.13", Run: handler(cmdCOMMAND),
		Cost: "O(N), N being the number of commands", Sum: "Describes all commands.", Subs: []*command.Row{
			sub("count", 2, "2.8.13", "", "O(1)", "Counts the commands.", cmdCOMMANDCOUNT),
			docs,
			sub("getkeys", -4, "2.8.13", "", "O(N), N being the number of arguments", "Extracts the keys from a command.", cmdCOMMANDGETKEYS),
			sub("getkeysandflags", -4, "7.0.0", "", "O(N), N being the number of arguments", "Extracts the keys and their access flags from a command.", cmdCOMMANDGETKEYSANDFLAGS),
			sub("help", 2, "5.0.0", "", "O(1)", "Lists the subcommands.", cmdCOMMANDHELP),
			info, list,
		}}}
}

// COMMAND
func cmdCOMMAND(c client) error {
	rows := c.Server.Table.Offered()
	c.Array(len(rows))
	for _, cmd := range rows {
		c.commandInfo(cmd)
	}
	return nil
}

// COMMAND COUNT
func cmdCOMMANDCOUNT(c client) error {
	c.Integer(int64(len(c.Server.Table.Offered())))
	return nil
}

// COMMAND INFO [command-name …]
func cmdCOMMANDINFO(c client) error {
	if len(c.Args) == 2 {
		return cmdCOMMAND(c)
	}
	c.Array(len(c.Args) - 2)
	for _, name := range c.Args[2:] {
		if cmd := c.Server.Table.FindFull(name); cmd != nil {
			c.commandInfo(cmd)
		} else {
			c.Null()
		}
	}
	return nil
}

// commandInfo describes one row.
func (c client) commandInfo(cmd *command.Row) {
	c.Array(10)
	c.BulkString(cmd.Full)
	c.Integer(int64(cmd.Arity))
	var words []string
	for _, f := range command.FlagNames {
		if cmd.Flags&f.Flag != 0 {
			words = append(words, f.Name)
		}
	}
	if slices.ContainsFunc(cmd.Keys, func(s command.KeySpec) bool { return s.Movable() }) {
		words = append(words, "movablekeys")
	}
	c.Set(len(words))
	for _, w := range words {
		c.Status(w)
	}
	place := command.LegacyRange(cmd.Keys)
	c.Integer(int64(place.First))
	c.Integer(int64(place.Last))
	c.Integer(int64(place.Step))
	words = words[:0]
	cats := cmd.Categories()
	for _, n := range c.Server.Table.Cats {
		if cats&n.Cat != 0 {
			words = append(words, "@"+n.Name)
		}
	}
	c.Set(len(words))
	for _, w := range words {
		c.Status(w)
	}
	c.Set(len(cmd.Tips))
	for _, tip := range cmd.Tips {
		c.BulkString(tip)
	}
	c.Set(len(cmd.Keys))
	for i := range cmd.Keys {
		c.keySpec(&cmd.Keys[i])
	}
	c.Set(len(cmd.Subs))
	for _, sub := range cmd.Subs {
		c.commandInfo(sub)
	}
}

// keySpec describes where keys stand and what is done with them.
func (c client) keySpec(s *command.KeySpec) {
	n := 3
	if s.Notes != "" {
		n++
	}
	c.Mapping(n)
	if s.Notes != "" {
		c.BulkString("notes")
		c.BulkString(s.Notes)
	}
	c.BulkString("flags")
	c.accessWords(s.Access)
	switch {
	case s.Find != nil && s.Step == 0:
		c.specPart("begin_search", "unknown")
		c.specPart("find_keys", "unknown")
		return
	case s.Keyword != "":
		c.specPart("begin_search", "keyword", "keyword", strings.ToUpper(s.Keyword), "startfrom", s.First)
	default:
		c.specPart("begin_search", "index", "index", s.First)
	}
	if s.Counted {
		c.specPart("find_keys", "keynum", "keynumidx", 0, "firstkey", 1, "keystep", s.Step)
	} else {
		c.specPart("find_keys", "range", "lastkey", s.Last, "keystep", s.Step, "limit", s.Limit)
	}
}

// specPart describes one half of a key spec: its kind, and names with their texts or numbers.
func (c client) specPart(name, kind string, fields ...any) {
	c.BulkString(name)
	c.Mapping(2)
	c.BulkString("type")
	c.BulkString(kind)
	c.BulkString("spec")
	c.Mapping(len(fields) / 2)
	for _, f := range fields {
		switch f := f.(type) {
		case string:
			c.BulkString(f)
		case int:
			c.Integer(int64(f))
		}
	}
}

func (c client) accessWords(a command.Access) {
	n := 0
	for _, w := range command.AccessNames {
		if a&w.Flag != 0 {
			n++
		}
	}
	c.Set(n)
	for _, w := range command.AccessNames {
		if a&w.Flag != 0 {
			c.Status(w.Name)
		}
	}
}

// COMMAND DOCS [command-name …]
func cmdCOMMANDDOCS(c client) error {
	rows := c.Server.Table.Offered()
	if len(c.Args) > 2 {
		rows = nil
		for _, name := range c.Args[2:] {
			if cmd := c.Server.Table.FindFull(name); cmd != nil {
				rows = append(rows, cmd)
			}
		}
	}
	c.Mapping(len(rows))
	for _, cmd := range rows {
		c.BulkString(cmd.Full)
		c.commandDocs(cmd)
	}
	return nil
}

// commandDocs documents one row.
func (c client) commandDocs(cmd *command.Row) {
	n := 3
	for _, there := range []bool{cmd.Cost != "", cmd.Gone.Since != "" || cmd.Flags&(command.OwnSubs|command.System) != 0, cmd.Gone.Since != "", cmd.Gone.Instead != "",
		len(cmd.Past) > 0, len(cmd.ArgDoc) > 0, len(cmd.Subs) > 0} {
		if there {
			n++
		}
	}
	c.Mapping(n)
	c.docField("summary", cmd.Sum)
	c.docField("since", cmd.Since)
	c.docField("group", cmd.Group)
	if cmd.Cost != "" {
		c.docField("complexity", cmd.Cost)
	}
	if cmd.Gone.Since != "" {
		c.BulkString("doc_flags")
		c.Set(1)
		c.Status("deprecated")
		c.docField("deprecated_since", cmd.Gone.Since)
	} else if cmd.Flags&(command.OwnSubs|command.System) != 0 {
		c.BulkString("doc_flags")
		c.Set(1)
		c.Status("syscmd")
	}
	if cmd.Gone.Instead != "" {
		c.docField("replaced_by", cmd.Gone.Instead)
	}
	if len(cmd.Past) > 0 {
		c.BulkString("history")
		c.Set(len(cmd.Past))
		for _, p := range cmd.Past {
			c.Array(2)
			c.BulkString(p.Version)
			c.BulkString(p.What)
		}
	}
	if len(cmd.ArgDoc) > 0 {
		c.BulkString("arguments")
		c.argumentDocs(cmd.ArgDoc)
	}
	if len(cmd.Subs) > 0 {
		c.BulkString("subcommands")
		c.Mapping(len(cmd.Subs))
		for _, sub := range cmd.Subs {
			c.BulkString(sub.Full)
			c.commandDocs(sub)
		}
	}
}

func (c client) docField(name, value string) {
	c.BulkString(name)
	c.BulkString(value)
}

// argumentDocs describes a list of arguments.
func (c client) argumentDocs(args []syntax.Argument) {
	c.Array(len(args))
	for i := range args {
		a := &args[i]
		var flags []string
		if a.Optional {
			flags = append(flags, "optional")
		}
		if a.Many {
			flags = append(flags, "multiple")
		}
		if a.ManyTokens {
			flags = append(flags, "multiple_token")
		}
		n := 2
		for _, there := range []bool{a.Key >= 0, a.Token != "", a.Since != "", a.Gone != "", flags != nil, a.Parts != nil} {
			if there {
				n++
			}
		}
		c.Mapping(n)
		c.docField("name", a.Name)
		c.docField("type", a.Kind)
		if a.Key >= 0 {
			c.BulkString("key_spec_index")
			c.Integer(int64(a.Key))
		}
		if a.Token != "" {
			c.docField("token", a.Token)
		}
		if a.Since != "" {
			c.docField("since", a.Since)
		}
		if a.Gone != "" {
			c.docField("deprecated_since", a.Gone)
		}
		if flags != nil {
			c.BulkString("flags")
			c.Set(len(flags))
			for _, f := range flags {
				c.Status(f)
			}
		}
		if a.Parts != nil {
			c.BulkString("arguments")
			c.argumentDocs(a.Parts)
		}
	}
}

// COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN pattern]
func cmdCOMMANDLIST(c client) error {
	wanted := func(*command.Row) bool { return true }
	switch args := c.Args[2:]; {
	case len(args) == 0:
	case len(args) != 3 || !command.EqualFold(args[0], "filterby"):
		return command.ErrSyntax
	case command.EqualFold(args[1], "module"):
		wanted = func(cmd *command.Row) bool { return cmd.Module != "" && command.SameName(args[2], cmd.Module) }
	case command.EqualFold(args[1], "aclcat"):
		var cat command.Category
		for _, n := range c.Server.Table.Cats {
			if command.EqualFold(args[2], n.Name) {
				cat = n.Cat
			}
		}
		wanted = func(cmd *command.Row) bool { return cmd.Categories()&cat != 0 }
	case command.EqualFold(args[1], "pattern"):
		wanted = func(cmd *command.Row) bool { return glob.MatchFold(args[2], []byte(cmd.Full)) }
	default:
		return command.ErrSyntax
	}
	var names []string
	for _, cmd := range c.Server.Table.Rows {
		if cmd.Offered() && wanted(cmd) {
			names = append(names, cmd.Full)
		}
	}
	c.Array(len(names))
	for _, n := range names {
		c.BulkString(n)
	}
	return nil
}

// COMMAND GETKEYS command [arg …]
func cmdCOMMANDGETKEYS(c client) error { return keysOf(c, false) }

// COMMAND GETKEYSANDFLAGS command [arg …]
func cmdCOMMANDGETKEYSANDFLAGS(c client) error { return keysOf(c, true) }

func keysOf(c client, flags bool) error {
	args := c.Args[2:]
	cmd := c.Server.Table.Find(args[0])
	if cmd != nil && len(cmd.Subs) > 0 && len(args) > 1 {
		if sub := cmd.Sub(args[1]); sub != nil || cmd.Flags&command.OwnSubs == 0 {
			cmd = sub
		}
	}
	switch {
	case cmd == nil:
		return errBadCommand
	case !cmd.HasKeys():
		return errKeyNoArgs
	case !cmd.ArityOK(len(args)):
		return errBadArgCount
	}
	n := 0
	walk := cmd.WalkKeys(args)
	for walk.Next() {
		n++
	}
	if (n == 0 || walk.Bad) && cmd.Flags&command.SomeKeys == 0 {
		return errBadArguments
	}
	c.Array(n)
	for walk := cmd.WalkKeys(args); walk.Next(); {
		if flags {
			c.Array(2)
		}
		c.Bulk(args[walk.Arg])
		if flags {
			c.accessWords(walk.Access(args))
		}
	}
	return nil
}

// COMMAND HELP
func cmdCOMMANDHELP(c client) error {
	c.Help(
		"(no subcommand)", "    Describe all commands.",
		"COUNT", "    Number of commands.",
		"LIST", "    List command names, optionally with FILTERBY (MODULE <name>|ACLCAT <category>|PATTERN <pattern>).",
		"INFO [<command-name> ...]", "    Return details of the given commands (default: all).",
		"DOCS [<command-name> ...]", "    Return documentation of the given commands (default: all).",
		"GETKEYS <full-command>", "    Extract the keys from a command.",
		"GETKEYSANDFLAGS <full-command>", "    Extract the keys and their access flags from a command.")
	return nil
}

var (
	errKeyNoArgs    error = command.ReplyError("ERR The command has no key arguments")
	errBadCommand   error = command.ReplyError("ERR Invalid command specified")
	errBadArgCount  error = command.ReplyError("ERR Invalid number of arguments specified for command")
	errBadArguments error = command.ReplyError("ERR Invalid arguments specified for command")
)

// client gives a Context the methods that describe rows.
type client struct{ *command.Context }

func handler(run func(client) error) func(*command.Context) error {
	return func(c *command.Context) error { return run(client{c}) }
}
