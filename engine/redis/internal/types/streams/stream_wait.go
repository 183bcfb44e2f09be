// XREAD and XREADGROUP BLOCK: what ends the wait.

package streams

import (
	"bytes"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// hasEntries tells that a stream has entries behind the id from which a blocked XREAD reads.
func hasEntries(c *command.Context, b *command.Waiter, k core.Key, it core.Item) bool {
	if !it.Ok() || it.Type() != core.Stream {
		return false
	}
	s := value.OpenStream(value.At(c.Tx, c.Server.Limits, b.DB, k, it))
	if s.Length == 0 {
		return false
	}
	top := s.Edge(true)
	for i := range b.Streams {
		if !namesKey(b, i, k) {
			continue
		}
		if id, err := parseID(awaitedID(b, i), 0); err == nil && id.Less(top) {
			return true
		}
	}
	return false
}

// hasNews tells that a stream has entries that a blocked XREADGROUP's group has not given to anybody, or that there is something wrong
// with the stream or the group, which ends the wait by an error.
func hasNews(c *command.Context, b *command.Waiter, k core.Key, it core.Item) bool {
	if !it.Ok() || it.Type() != core.Stream {
		return true
	}
	s := value.OpenStream(value.At(c.Tx, c.Server.Limits, b.DB, k, it))
	g, ok := s.Group(b.Args[b.GroupAt])
	if !ok || s.Length > 0 && g.Last().Less(s.Edge(true)) {
		return true
	}
	if b.MinIdle < 0 {
		return false
	}
	idle, soon := claimable(c, &s, g, b.MinIdle, 1)
	if before := b.Soon.Load(); soon != 0 && (before == 0 || soon < before) {
		b.Soon.Store(soon)
	}
	return len(idle) > 0
}

// namesKey tells that the i-th stream is this key; awaitedID is the id given for it.
func namesKey(b *command.Waiter, i int, k core.Key) bool {
	return bytes.Equal(b.Args[len(b.Args)-2*b.Streams+i], k.Name)
}
func awaitedID(b *command.Waiter, i int) []byte { return b.Args[len(b.Args)-b.Streams+i] }
