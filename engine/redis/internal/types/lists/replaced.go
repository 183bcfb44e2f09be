// What a write replaces of a list, which needs no new memory.

package lists

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// replacedElement is the command.Replacer of LSET.
func replacedElement(c *command.Context, it core.Item, args [][]byte) int64 {
	index, err := command.Integer(args[1])
	if err != nil || it.Type() != core.List {
		return 0
	}
	var l value.List
	l.Open(value.At(c.Tx, c.Server.Limits, c.DB, c.Server.Store.Key(args[0]), it), &c.W.Scratch)
	i, ok := indexIn(index, l.Len())
	if !ok {
		return 0
	}
	return int64(len(args[0]) + len(args[1]) + l.At(i).Len())
}
