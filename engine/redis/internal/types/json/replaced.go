// What a write replaces of a document, which needs no new memory.

package json

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

// replacedMatches is the command.Replacer of JSON.SET and JSON.MSET. Matches may contain each other, so only the largest
// counts.
func replacedMatches(c *command.Context, it core.Item, args [][]byte) (bytes int64) {
	if it.Type() != Type || len(args) < 3 {
		return 0
	}
	r := requests.Get().(*request)
	r.Context = c
	defer r.release()
	matches, err := r.matches(jsondoc.Read(c.Tx, it.Value(), it.Owns()), args[1])
	if err != nil || len(matches) == 0 {
		return 0
	}
	for _, v := range matches {
		bytes = max(bytes, v.Bytes())
	}
	return bytes + int64(len(args[0])+len(args[1]))
}
