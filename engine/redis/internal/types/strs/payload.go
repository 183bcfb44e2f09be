// Strings as serialized values.

package strs

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func digest(c *command.Context, d *command.Digest, it core.Item) { d.Mix(it.Value()) }

func save(c *command.Context, w *rdb.Writer, it core.Item) {
	w.Kind(rdb.KindString)
	w.Text(it.Value())
}
