// Package zsets implements the sorted set commands of Redis.
package zsets

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// Family returns the package's commands and its data type.
func Family() command.Family {
	return command.Family{
		Commands: slices.Concat(zsetCommands(), zrangeCommands(), zalgebraCommands(), zpopCommands(), blockCommands()),
		Types: []*command.Type{{
			ID: core.SortedSet, Name: "zset", Number: 3, Stored: rdb.SortedSet, Encodings: [4]string{"listpack", "", "skiplist"},
			Save: save, Load: load, Packed: packed, Digest: digest, Pieces: pieces,
		}},
	}
}
