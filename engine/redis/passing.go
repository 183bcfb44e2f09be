// Passing: where the commands of another server's stream belong in a cluster.

package redis

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Passing knows the commands that servers record, for whoever passes a stream on to a cluster.
type Passing struct{ t *command.Table }

// NewPassing makes one.
func NewPassing() Passing { return Passing{command.NewTable(families())} }

// Slot is the slot of a command's keys. -1: it has none, and changes no keys. An error: the stream cannot be passed on.
func (p Passing) Slot(words [][]byte) (int, error) {
	cmd, err := p.t.Recorded(words)
	switch {
	case err != nil:
		return -1, fmt.Errorf("unknown command %q: %w", words[0], err)
	case cmd.Name == "flushall" || cmd.Name == "flushdb" || cmd.Name == "swapdb":
		return -1, fmt.Errorf("all data was flushed or replaced (%s): restart the migration", cmd.Name)
	}
	return clusternode.ChangesSlot(cmd, words), nil
}
