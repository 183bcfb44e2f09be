// Package geos implements the geospatial commands of Redis, which keep their points in sorted sets.
package geos

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// Family returns the package's commands.
func Family() command.Family {
	return command.Family{
		Commands: append(geoCommands(), geoSearchCommands()...),
	}
}
