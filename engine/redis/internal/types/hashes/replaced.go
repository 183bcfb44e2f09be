// What a write replaces of a hash, which needs no new memory.

package hashes

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// replacedFields is the command.Replacer of HSET.
func replacedFields(c *command.Context, it core.Item, args [][]byte) int64 {
	return replacedPairs(c, it, args[0], args[1:])
}

// replacedAfterFIELDS is the command.Replacer of HSETEX.
func replacedAfterFIELDS(c *command.Context, it core.Item, args [][]byte) int64 {
	at := 1 + slices.IndexFunc(args[1:], func(word []byte) bool { return command.EqualFold(word, "fields") })
	return replacedPairs(c, it, args[0], args[min(at+2, len(args)):])
}

// replacedPairs counts no more of a value than its new one has, since a field may be named twice.
func replacedPairs(c *command.Context, it core.Item, key []byte, pairs [][]byte) int64 {
	if it.Type() != core.Hash {
		return 0
	}
	h, n := value.OpenHash(value.At(c.Tx, c.Server.Limits, c.DB, c.Server.Store.Key(key), it)), 0
	for ; len(pairs) >= 2; pairs = pairs[2:] {
		if old, ok := h.Get(pairs[0]); ok {
			n += len(pairs[0]) + min(old.Len(), len(pairs[1]))
		}
	}
	if n > 0 {
		n += len(key)
	}
	return int64(n)
}
