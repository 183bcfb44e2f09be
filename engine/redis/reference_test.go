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
	harness.Page(t, "commands-redis.md", newTable(families()).reference(), *update)
}

// reference is the text of docs/commands-redis.md.
func (t *table) reference() string {
	var b strings.Builder
	b.WriteString("# Redis commands\n\nThis page lists every command of the Redis engine. \"Since\" is the Redis or Valkey version that introduced the command.\n" +
		"See [compatibility](coming-from.md#compatibility) for unsupported commands. The page is generated; do not edit it.\n")
	group := ""
	for _, cmd := range t.byGroup() {
		if cmd.Group != group {
			group = cmd.Group
			b.WriteString("\n## " + upper(group[:1]) + group[1:] + "\n\n| Command | Since | Description | Complexity |\n|---|---|---|---|\n")
		}
		if cmd.Run != nil {
			t.referenceLine(&b, cmd)
		}
		for _, sub := range cmd.Subs {
			t.referenceLine(&b, sub)
		}
	}
	return b.String()
}

func (t *table) referenceLine(b *strings.Builder, cmd *command.Row) {
	line := upper(strings.ReplaceAll(cmd.Full, "|", " "))
	if u := syntax.Usage(cmd.ArgDoc); u != "" {
		line += " " + u
	}
	b.WriteString("| `" + strings.ReplaceAll(line, "|", `\|`) + "` | " + cmd.Since + " | " + cmd.Sum + " | " + cmd.Cost + " |\n")
}

// byGroup lists the commands by group, each group by name.
func (t *table) byGroup() []*command.Row {
	rows := slices.Clone(t.all)
	slices.SortFunc(rows, func(a, b *command.Row) int {
		if d := strings.Compare(a.Group, b.Group); d != 0 {
			return d
		}
		return strings.Compare(a.Name, b.Name)
	})
	return rows
}
