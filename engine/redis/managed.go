// Behaviour that ElastiCache adds to Redis: restricted commands, and the settings rename-commands and close-on-replica-write.

package redis

import (
	"errors"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// CheckRenames validates a value of the setting rename-commands as startup does.
func CheckRenames(pairs string) error { return command.NewTable(families()).RenameAll(pairs) }

// RestrictedCommands returns the commands and subcommands that a managed cache refuses to its clients, as ACL rules name
// them. A command without any allowed subcommand is listed as a whole.
func RestrictedCommands() []string { return restrictedIn(command.NewTable(families())) }

func restrictedIn(table *command.Table) (names []string) {
	for _, cmd := range table.All {
		var subs []string
		for _, sub := range cmd.Subs {
			if sub.IsRestricted() {
				subs = append(subs, sub.Full)
			}
		}
		if len(subs) == len(cmd.Subs) && (cmd.Run == nil || cmd.IsRestricted()) {
			subs = []string{cmd.Full}
		}
		names = append(names, subs...)
	}
	slices.Sort(names)
	return names
}

// closeOnReplicaWrite is called after a command was rejected with err.
func (c *client) closeOnReplicaWrite(err error) {
	if errors.Is(err, replication.ErrReadOnly) && c.conn != nil && c.e.settings.Bool("close-on-replica-write") {
		c.close("write to a replica")
	}
}
