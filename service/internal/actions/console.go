//go:build linux

// What the console needs besides the actions.

package actions

import (
	"net"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// NodeTypes returns the memory of every node type in bytes.
func NodeTypes(s *state.State) (map[string]int64, error) { return loadNodeTypes(s) }

// DialAsClient connects to a node, which is named as in the API, with the permissions of a client that has not logged in.
func DialAsClient(s *state.State, clusterID, nodeID string) (net.Conn, error) {
	c, n := clusterNamed(s.Pin(), clusterID)
	if c == nil {
		return nil, clusterNotFound(clusterID)
	}
	if n == nil {
		sh := c.Shard(nodeID)
		if sh == nil {
			return nil, api.InvalidParameterValueException.New("%s has no node %s", clusterID, nodeID)
		}
		n = sh.Node(sh.Primary)
	}
	return machine.ConnectAsClient(s.MachineOf(n.Host), c, n.ID)
}
