//go:build linux

// The names of files in the service's directory and in a node's, and the lock on the former.

package datadir

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/cachesrv/cachesrv/core/vfs"
)

// LeaseFile is in the service's directory. Nodes read it.
const LeaseFile = "lease"

const (
	ServerSocket  = "server.sock"
	ControlSocket = "desk.sock"
)

const MetricsDir = "metrics"

// AuditDir holds the audit log. In a multi-host service it has a subdirectory for each host that has been the leader.
const AuditDir = "audit"

// OutgoingDir holds the files for nodes on other hosts until they are delivered.
const OutgoingDir = "outgoing"

func Lock(dir string) (io.Closer, error) {
	lock, err := vfs.OS.Lock(filepath.Join(dir, "lock"))
	if errors.Is(err, vfs.ErrLocked) {
		return nil, fmt.Errorf("another service is using %s", dir)
	}
	return lock, err
}

const (
	SettingsFile = "settings.yaml"
	UsersFile    = "users.acl"
	GrantsFile   = UsersFile + ".iam" // the engine loads it with the users
	BehindFile   = "behind.json"      // see machine.Behind
)

const DumpFile = "dump.rdb"
