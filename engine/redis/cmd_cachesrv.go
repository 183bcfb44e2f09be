// CACHESRV: what the original has no command for.

package redis

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/insight"
)

func cachesrvCommands() []*command {
	return []*command{{name: "cachesrv", arity: -2, group: "server", since: "7.2.0", cost: "Depends on the subcommand.", sum: "Commands specific to cachesrv.", subs: []*command{
		{name: "top", arity: -2, flags: admin | noscript | noMulti | loading | stale, run: cmdCACHESRVTOP, since: "7.2.0",
			syntax: `[section:<PREFIXES | BIGKEYS | HOTKEYS | TYPES>] ["COUNT" count:int]`, cost: "O(N) with up to 16,384 keys, else O(1)",
			tips: []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
			sum:  "Reports memory by prefix and type, the largest keys and the hottest keys."},
		{name: "advise", arity: 2, flags: admin | noscript | loading | stale | free, run: cmdCACHESRVADVISE, since: "7.2.0", cost: "O(1)",
			tips: []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
			sum:  "Estimates the hit rate with half and double the memory, and with other policies."},
		{name: "help", arity: 2, flags: loading | stale | free, since: "7.2.0", cost: "O(1)", sum: "Lists the subcommands.", run: cmdCACHESRVHELP},
	}}}
}

// keyNames is how reports on keys call things.
var keyNames = insight.Names{Databases: true, Type: func(t core.Type) string { return types[t].name }}

// topCount is how many lines of each section there are, unless more or fewer are asked for; topMost is as many as are known.
const (
	topCount = 10
	topMost  = 10_000
)

// CACHESRV TOP [PREFIXES|BIGKEYS|HOTKEYS|TYPES] [COUNT count]
func cmdCACHESRVTOP(c *client) error {
	wanted, count := []insight.Section{insight.Prefixes, insight.BigKeys, insight.HotKeys, insight.Types}, int64(topCount)
	s := scanner{args: c.args[2:]}
	for s.more() {
		if v, ok := s.option("count"); ok {
			if count = s.integer(v, errNotInt); s.err == nil && count < 1 {
				s.fail(errSyntax)
			}
			continue
		}
		found := false
		for i, name := range insight.Sections {
			if name != "" && s.word(name) {
				wanted, found = []insight.Section{insight.Section(i)}, true
				break
			}
		}
		if !found {
			return errSyntax
		}
	}
	if s.err != nil {
		return s.err
	}
	c.report(c.e.insight.Top(c.tx, wanted, int(min(count, topMost)), keyNames))
	return nil
}

// report replies a text for each line, those that are about others behind a #.
func (c *client) report(lines []insight.Line) {
	c.array(len(lines))
	for i := range lines {
		switch l := &lines[i]; {
		case !l.About:
			c.bulkString(l.Figures + l.Name)
		case l.Section == insight.NoSection:
			c.bulkString("# " + l.Figures)
		default:
			c.bulkString("# " + insight.Sections[l.Section] + ": " + l.Figures)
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
	c.help(
		"ADVISE", "    Estimate the hit rate with half and double the memory, and with other policies.",
		"TOP [PREFIXES|BIGKEYS|HOTKEYS|TYPES] [COUNT <count>]", "    Report memory use and hot keys, <count> lines per section (default: 10). A line with # describes",
		"    the section's source data. In other lines the name comes last and extends to the end of the line.")
	return nil
}
