// Package sets implements the set commands of Redis.
package sets

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// Family returns the package's commands and its data type.
func Family() command.Family {
	return command.Family{
		Commands: commands(),
		Types: []*command.Type{{
			ID: core.Set, Name: "set", Number: 2, Stored: rdb.Set, Encodings: [4]string{"intset", "listpack", "hashtable"},
			Save: save, Load: load, Packed: packed, Digest: digest, Pieces: pieces,
		}},
	}
}
