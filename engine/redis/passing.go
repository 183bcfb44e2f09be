// Passing: maps the commands of another server's replication stream to cluster slots.

package redis

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Passing knows the commands that servers replicate. It is for callers that forward a stream to a cluster.
type Passing struct{ t *command.Table }

// NewPassing returns a Passing that knows all command families.
func NewPassing() Passing { return Passing{command.NewTable(families())} }

// Slot returns the slot of a command's keys, or -1 if the command neither names nor changes keys. An error means that
// the stream cannot be forwarded.
func (p Passing) Slot(words [][]byte) (int, error) {
	if command.IsPrivate(words) { // on a client connection it would be an EXISTS with keys in several slots
		return -1, nil
	}
	cmd, err := p.t.Recorded(words)
	switch {
	case err != nil:
		return -1, fmt.Errorf("unknown command %q: %w", words[0], err)
	case cmd.Flags&command.WholeDB != 0:
		return -1, fmt.Errorf("all data was flushed or replaced (%s): restart the migration", cmd.Name)
	}
	return clusternode.ChangesSlot(cmd, words), nil
}
