// What a write replaces of a string, which needs no new memory.

package strs

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// replacedRange is the command.Replacer of SETRANGE.
func replacedRange(_ *command.Context, it core.Item, args [][]byte) int64 {
	offset, err := command.Integer(args[1])
	if err != nil || offset < 0 || offset >= int64(it.ValueLen()) {
		return 0
	}
	return int64(len(args[0])+len(args[1])) + min(int64(len(args[2])), int64(it.ValueLen())-offset)
}
