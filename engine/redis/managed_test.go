package redis

import (
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func TestNewAdminCommandsAreRestricted(t *testing.T) {
	row := func(name string, f command.Flags, subs ...*command.Row) *command.Row {
		cmd := &command.Row{Name: name, Arity: -1, Flags: f, Subs: subs, Group: "server", Since: "1.0.0", Sum: name}
		if subs == nil {
			cmd.Run = server(cmdPING)
		}
		return cmd
	}
	got := restrictedIn(command.NewTable([]command.Family{{Commands: []*command.Row{
		row("plain", 0), row("later", command.Admin), row("allowed", command.Admin|command.Managed), row("marked", command.Restricted),
		row("some", 0, row("top", 0), row("later", command.Admin)),
		row("all", 0, row("get", command.Admin)),
		row("parent", command.Restricted, row("help", 0)),
	}}}))
	if want := []string{"all", "later", "marked", "parent", "some|later"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
