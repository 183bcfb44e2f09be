// Behaviour that ElastiCache adds to Redis: the settings rename-commands and close-on-replica-write.

package redis

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// renameAll applies the setting rename-commands. No command may take the original name of another one, because the
// append-only file and the replication stream use the original names.
func (t *table) renameAll(pairs string) error {
	for words := strings.Fields(strings.ToLower(pairs)); len(words) >= 2; words = words[2:] {
		name, called := words[0], words[1]
		if called == "blocked" {
			called = ""
		}
		if t.own[called] != nil {
			return fmt.Errorf("%s: %s is the name of another command", name, called)
		}
		if err := t.rename(name, called); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// CheckRenames checks a value of the setting rename-commands as a start would.
func CheckRenames(pairs string) error { return newTable(families()).renameAll(pairs) }

// original finds a command by its own name, also if it is renamed.
func (t *table) original(name string) *command.Row {
	if t.own != nil {
		return t.own[name]
	}
	return t.find([]byte(name))
}

// closeOnReplicaWrite is called after a command was rejected with err.
func (c *client) closeOnReplicaWrite(err error) {
	if errors.Is(err, errReadOnly) && c.conn != nil && c.e.settings.Bool("close-on-replica-write") {
		c.close("write to a replica")
	}
}
