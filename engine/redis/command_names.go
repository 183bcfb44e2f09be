// The names of all commands, for programs that write ACL rules.

package redis

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/syntax"
)

// CommandNames maps each command to its subcommands, in lower case as ACL rules name them: "config" to "config|get" and
// the others. SENTINEL is missing: only a server with the setting group has it.
func CommandNames() map[string][]string {
	names := map[string][]string{}
	for _, cmd := range command.NewTable(families()).All {
		var subs []string
		for _, sub := range cmd.Subs {
			subs = append(subs, sub.Full)
		}
		names[cmd.Full] = subs
	}
	return names
}

// Commands implements engine.Engine.
func (e *Engine) Commands() []engine.Usage { return usageOf(e.table) }

// Usage returns the usage of all commands, under their original names.
func Usage() []engine.Usage { return usageOf(command.NewTable(families())) }

func usageOf(table *command.Table) (list []engine.Usage) {
	tell := func(cmd *command.Row) {
		if cmd.Run != nil && cmd.Called != "" {
			list = append(list, engine.Usage{Name: upper(strings.ReplaceAll(cmd.Full, "|", " ")), Syntax: syntax.Usage(cmd.ArgDoc), About: cmd.Sum})
		}
	}
	for _, cmd := range table.Offered() {
		tell(cmd)
		for _, sub := range cmd.Subs {
			tell(sub)
		}
	}
	slices.SortFunc(list, func(a, b engine.Usage) int { return strings.Compare(a.Name, b.Name) })
	return list
}
