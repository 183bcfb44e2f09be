// The commands that clients may send to a node of `cachesrv service`.

package memcached

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/config"
)

const replyManaged = "CLIENT_ERROR this command is not allowed on a managed cache"

// managedCommands is an allow list, so that a new command is refused until it is added. The service owns the memory
// limit, the process and the group. config set and config delete are refused by cluster-changes.
var managedCommands = strings.Fields(`get bget gets gat gats set add replace append prepend cas incr decr delete touch mg ms md ma mn me
	flush_all version verbosity quit stats config watch slabs lru lru_crawler extstore`)

// isManaged reports whether the settings are those of a node of the service.
func isManaged(s *config.Settings) bool {
	return s.Get("sockets-from") != "" && s.Get("cluster-changes") == "no"
}

// restricted reports whether a managed node refuses a command. Only the service can reach the unix socket.
func (x *call) restricted(cmd *command) bool {
	return x.e.commands.restricted[x.e.commands.slot([]byte(cmd.name))] && !x.s.c.Unix()
}

// restrict marks the commands that are not in managedCommands.
func (t *table) restrict() {
	for i, cmd := range t.rows {
		t.restricted[i] = cmd != nil && !slices.Contains(managedCommands, cmd.name)
	}
}
