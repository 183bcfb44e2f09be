// The page of commands, docs/commands-redis.md, which is made of the command table.

package redis

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/syntax"
)

var update = flag.Bool("update", false, "write docs/commands-redis.md anew")

// TestReference keeps docs/commands-redis.md current: go test ./engine/redis -run Reference -update
func TestReference(t *testing.T) {
	harness.Page(t, "commands-redis.md", reference(command.NewTable(families())), *update)
}

// reference is the text of docs/commands-redis.md.
func reference(t *command.Table) string {
	var b strings.Builder
	b.WriteString("# Redis commands\n\nThis page lists every command of the Redis engine. \"Since\" is the Redis or Valkey version that introduced the command.\n" +
		"See [compatibility](coming-from.md#compatibility) for unsupported commands. The page is generated; do not edit it.\n")
	group := ""
	for _, cmd := range byGroup(t) {
		if cmd.Group != group {
			group = cmd.Group
			b.WriteString("\n## " + upper(group[:1]) + group[1:] + "\n\n| Command | Since | Description | Complexity |\n|---|---|---|---|\n")
		}
		if cmd.Run != nil {
			referenceLine(t, &b, cmd)
		}
		for _, sub := range cmd.Subs {
			referenceLine(t, &b, sub)
		}
	}
	return b.String()
}

func referenceLine(t *command.Table, b *strings.Builder, cmd *command.Row) {
	line := upper(strings.ReplaceAll(cmd.Full, "|", " "))
	if u := syntax.Usage(cmd.ArgDoc); u != "" {
		line += " " + u
	}
	b.WriteString("| `" + strings.ReplaceAll(line, "|", `\|`) + "` | " + cmd.Since + " | " + cmd.Sum + " | " + cmd.Cost + " |\n")
}

// byGroup lists the commands by group, each group by name.
func byGroup(t *command.Table) []*command.Row {
	rows := slices.Clone(t.All)
	slices.SortFunc(rows, func(a, b *command.Row) int {
		if d := strings.Compare(a.Group, b.Group); d != 0 {
			return d
		}
		return strings.Compare(a.Name, b.Name)
	})
	return rows
}
