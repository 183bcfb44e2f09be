// Package strs implements the string commands of Redis.
package strs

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
			ID: core.String, Name: "string", Number: 0, Stored: rdb.String,
			Save: save, Digest: digest, Pieces: pieces,
		}},
	}
}
