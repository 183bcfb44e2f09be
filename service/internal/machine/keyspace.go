//go:build linux

// Whether the keys of a server are compatible with cluster mode.

package machine

import "strings"

const OnlyDatabaseZero = "databases other than 0 contain keys, and cluster mode supports only database 0"

// UsesOtherDatabases reports whether the keyspace section of INFO lists a database other than 0.
func UsesOtherDatabases(keyspace string) bool {
	for line := range strings.Lines(keyspace) {
		if strings.HasPrefix(line, "db") && !strings.HasPrefix(line, "db0:") {
			return true
		}
	}
	return false
}
