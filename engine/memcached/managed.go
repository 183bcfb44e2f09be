// The commands that clients may send to a node of `cachesrv service`.

package memcached

import (
	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
)

const replyManaged = "CLIENT_ERROR this command is not allowed on a managed cache"

// isManaged reports whether the settings are those of a node of the service.
func isManaged(s *config.Settings) bool {
	return s.Get("sockets-from") != "" && s.Get("cluster-changes") == "no"
}

// restricted reports whether a managed node refuses a command. The service owns the memory limit, the process and the
// group, and only it can reach the unix socket. config set and config delete are refused by cluster-changes.
func (x *call) restricted(cmd *command) bool {
	return !cmd.has(flagManaged) && (!x.s.c.Unix() || x.s.asClient)
}

// actAsClient turns a connection of the service into one of a client, for its console. Like an in-process connection, it
// speaks the text protocol and logs in with a token even if SASL is on.
func (s *session) actAsClient() { s.state, s.asClient, s.authed = atLine, true, false }

// internalConnections counts the connections of the service and of standbys. Only a managed node has the statistic.
func internalConnections(r *reading) any {
	server := r.e.server.Load()
	if !r.e.set.managed || server == nil {
		return nil
	}
	n := r.e.replicas.connected()
	server.Conns(func(c *engine.Conn) bool {
		if c.Unix() {
			n++
		}
		return true
	})
	return n
}
