// Package hashes implements the hash commands of Redis, and the expiration of fields.
package hashes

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
			ID: core.Hash, Name: "hash", Number: 4, Stored: rdb.Hash, Encodings: [4]string{"listpack", "listpackex", "hashtable"},
			Save: save, Load: load, Packed: packed, Digest: digest, Pieces: pieces,
		}},
		Start: start,
	}
}
