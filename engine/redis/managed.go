// Behaviour that ElastiCache adds to Redis: the settings rename-commands and close-on-replica-write.

package redis

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// CheckRenames validates a value of the setting rename-commands as startup does.
func CheckRenames(pairs string) error { return command.NewTable(families()).RenameAll(pairs) }

// closeOnReplicaWrite is called after a command was rejected with err.
func (c *client) closeOnReplicaWrite(err error) {
	if errors.Is(err, replication.ErrReadOnly) && c.conn != nil && c.e.settings.Bool("close-on-replica-write") {
		c.close("write to a replica")
	}
}
