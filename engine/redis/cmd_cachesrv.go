// CACHESRV: commands that Redis does not have.

package redis

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/insight"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/iam"
	"github.com/cachesrv/cachesrv/engine/redis/internal/introspect"
	"github.com/cachesrv/cachesrv/engine/redis/internal/keyevents"
	"github.com/cachesrv/cachesrv/engine/redis/internal/tags"
	"github.com/cachesrv/cachesrv/engine/redis/internal/tenants"
)

func cachesrvCommands() []*command.Row {
	return []*command.Row{{Name: "cachesrv", Arity: -2, Group: "server", Since: "7.2.0", Cost: "Depends on the subcommand.", Sum: "Commands specific to cachesrv.", Subs: slices.Concat(tags.Subcommands(), keyevents.Subcommands(), introspect.StateRows(), iam.Subcommands(server(cmdCACHESRVVERIFY), server(cmdCACHESRVASSUME)), []*command.Row{
		{Name: "top", Arity: -2, Flags: command.Admin | command.NoScript | command.NoMulti | command.Loading | command.Stale | command.Managed, Run: server(cmdCACHESRVTOP), Since: "7.2.0",
			Syntax: `[section:<PREFIXES | BIGKEYS | HOTKEYS | TYPES>] ["COUNT" count:int]`, Cost: "O(N) with up to 16,384 keys, else O(1)",
			Tips: []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
			Sum:  "Reports memory by prefix and type, the largest keys and the hottest keys."},
		tenants.QuotaRow(),
		tenants.LimitRow(),
		{Name: "advise", Arity: 2, Flags: command.Admin | command.NoScript | command.Loading | command.Stale | command.Free | command.Managed, Run: server(cmdCACHESRVADVISE), Since: "7.2.0", Cost: "O(1)",
			Tips: []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
			Sum:  "Estimates the hit rate with half and double the memory, and with other policies."},
		{Name: "watch-memory", Arity: 2, Flags: command.Admin | command.NoScript | command.NoMulti | command.Loading | command.Stale | command.Free | command.Managed, Run: server(cmdCACHESRVWATCHMEMORY), Since: "7.2.0", Cost: "O(1)",
			Sum: "Makes this the connection that receives an integer, the bytes needed, while a write waits because of maxmemory-wait."},
		{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Since: "7.2.0", Cost: "O(1)", Sum: "Lists the subcommands.", Run: server(cmdCACHESRVHELP)},
	})}}
}

// keyNames returns the names that key reports use.
func (e *Engine) keyNames() insight.Names {
	return insight.Names{Databases: true, Type: func(t core.Type) string { return e.table.Types.Of(t).Name }}
}

// topCount is the default number of lines per section; topMost is the number that is tracked.
const (
	topCount = 10
	topMost  = 10_000
)

// CACHESRV TOP [PREFIXES|BIGKEYS|HOTKEYS|TYPES] [COUNT count]
func cmdCACHESRVTOP(c *client) error {
	wanted, count := []insight.Section{insight.Prefixes, insight.BigKeys, insight.HotKeys, insight.Types}, int64(topCount)
	s := command.Scanner{Args: c.Args[2:]}
	for s.More() {
		if v, ok := s.Option("count"); ok {
			if count = s.Integer(v, command.ErrNotInt); s.Err == nil && count < 1 {
				s.Fail(command.ErrSyntax)
			}
			continue
		}
		found := false
		for i, name := range insight.Sections {
			if name != "" && s.Word(name) {
				wanted, found = []insight.Section{insight.Section(i)}, true
				break
			}
		}
		if !found {
			return command.ErrSyntax
		}
	}
	if s.Err != nil {
		return s.Err
	}
	lines := c.e.insight.Top(c.Tx, wanted, int(min(count, topMost)), c.e.keyNames())
	if about, quotas := c.e.shared.Quotas.Report(); len(quotas) > 0 && len(wanted) > 1 {
		lines = append(lines, insight.Line{Section: insight.NoSection, About: true, Figures: "quotas: " + about})
		for _, q := range quotas {
			lines = append(lines, insight.Line{Figures: q})
		}
	}
	c.report(lines)
	return nil
}

// report replies with one string per line. Header lines start with #.
func (c *client) report(lines []insight.Line) {
	c.Array(len(lines))
	for i := range lines {
		switch l := &lines[i]; {
		case !l.About:
			c.BulkString(l.Figures + l.Name)
		case l.Section == insight.NoSection:
			c.BulkString("# " + l.Figures)
		default:
			c.BulkString("# " + insight.Sections[l.Section] + ": " + l.Figures)
		}
	}
}

// CACHESRV ADVISE
func cmdCACHESRVADVISE(c *client) error {
	c.report(c.e.insight.Advise())
	return nil
}

// CACHESRV HELP
func cmdCACHESRVHELP(c *client) error {
	c.Help(
		"ADVISE", "    Estimate the hit rate with half and double the memory, and with other policies.",
		"ASSUME <user> <credential>", "    For gateways: become the user of a credential from VERIFY.",
		"VERIFY <user> <password>", "    For gateways: check a login, and return a credential and its lifetime.",
		"EVENTS SET <stream> [PREFIX <prefix>] [ON <event> ...] [WITHVALUE] [MAXLEN <length>] | DEL <stream> | LIST",
		"    Append the events expired, evicted and deleted to a stream.",
		"INVALIDATE <tag> [<tag> ...]", "    Delete the keys that have one of the tags.",
		"INVALIDATE-PREFIX <prefix>", "    Delete the keys with the prefix in the background.",
		"KEY-STATE <key>", "    Export the state of a key other than its value, such as its tags, as commands.",
		"STATE LIST | TYPES | EXPORT <state> <cursor> [COUNT <count>]", "    List the kinds of state or the data types, or export one kind of state as commands.",
		"TAG <key> <tag> [<tag> ...]", "    Add tags to a key.",
		"TAGS <key>", "    List the tags of a key.",
		"LIMIT SET <user> [COMMANDS <n>] [BYTES <n>] [CONNECTIONS <n>] [VALUE-SIZE <bytes>] | DEL <user> | LIST", "    Limit a user; rates are per second.",
		"QUOTA SET <name> PREFIX <prefix> MAXMEMORY <bytes> [MAXKEYS <n>] [POLICY evict|reject] | DEL <name> | LIST", "    Limit the keys with a prefix.",
		"TOP [PREFIXES|BIGKEYS|HOTKEYS|TYPES] [COUNT <count>]", "    Report memory use and hot keys, <count> lines per section (default: 10). A line with # describes",
		"    the section's source data. In other lines the name comes last and extends to the end of the line.",
		"WATCH-MEMORY", "    Receive the bytes that a write needs while it waits because of maxmemory-wait.")
	return nil
}
