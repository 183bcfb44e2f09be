// Package generic implements the commands of Redis that work on keys of any type.
package generic

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Family returns the package's commands.
func Family() command.Family {
	return command.Family{
		Commands: slices.Concat(keyCommands(), expireCommands(), sortCommands(), objectCommands(), dumpCommands()),
	}
}
