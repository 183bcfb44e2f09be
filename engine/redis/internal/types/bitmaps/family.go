// Package bitmaps implements the bitmap commands of Redis, which work on strings.
package bitmaps

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// Family returns the package's commands.
func Family() command.Family {
	return command.Family{
		Commands: commands(),
	}
}
