// Package hyperloglog implements the HyperLogLog commands of Redis, which keep their registers in strings.
package hyperloglog

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// Family returns the package's commands.
func Family() command.Family {
	return command.Family{
		Commands: commands(),
	}
}
