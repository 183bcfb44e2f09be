// Strings as serialized values.

package strs

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func digest(c *command.Context, d *command.Digest, it core.Item) { d.Mix(it.Value()) }

func save(c *command.Context, w *rdb.Writer, it core.Item) {
	w.Kind(rdb.KindString)
	w.Text(it.Value())
}

// pieces writes the last piece first, so that the target allocates the value once, without spare capacity. APPEND would
// have an earlier release copy the value for every piece.
func pieces(c *command.Context, p *command.Pieces, it core.Item) {
	const piece = 64 << 10
	value, name := it.Value(), []byte("SETRANGE")
	if len(value) <= piece {
		p.Command([]byte("SET"), p.Key, value)
		return
	}
	var digits [20]byte
	for end := len(value); end > 0; end -= piece {
		at := max(end-piece, 0)
		p.Command(name, p.Key, strconv.AppendInt(digits[:0], int64(at), 10), value[at:end])
	}
}
