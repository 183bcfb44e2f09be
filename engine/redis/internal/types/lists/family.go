// Package lists implements the list commands of Redis.
package lists

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// Family returns the package's commands and its data type.
func Family() command.Family {
	return command.Family{
		Commands: append(commands(), blockCommands()...),
		Types: []*command.Type{{
			ID: core.List, Name: "list", Number: 1, Stored: rdb.List, Encodings: [4]string{"listpack", "", "quicklist"},
			Save: save, Load: load, Packed: packed, Digest: digest, Pieces: pieces,
		}},
	}
}
