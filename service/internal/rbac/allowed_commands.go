//go:build linux

// The commands that clients may send to a Redis or Valkey cache.

package rbac

import (
	"strings"
	"sync"

	"github.com/cachesrv/cachesrv/engine/redis"
)

// RestrictedRules returns the ACL rules that end every client's access string. They take away what the service owns, as
// ElastiCache does: configuration, users, persistence, replication and the cluster's topology. The access string still
// decides about all other commands.
var RestrictedRules = sync.OnceValue(func() string { return " -" + strings.Join(redis.RestrictedCommands(), " -") })
