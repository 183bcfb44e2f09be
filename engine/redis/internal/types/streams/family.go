// Package streams implements the stream commands of Redis.
package streams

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
			ID: core.Stream, Name: "stream", Number: 6, Stored: rdb.Stream, Encodings: [4]string{"stream", "stream", "stream"},
			Save: save, Load: load, Digest: digest,
			Copied: func(c *command.Context, _ int, _ core.Key) { claimsOf(c).forgetAll() },
		}},
		Start: start,
	}
}
