//go:build linux

// The console's access to the nodes.

package service

import (
	"net"

	"github.com/cachesrv/cachesrv/service/internal/actions"
)

// NodeTypes returns the memory of each node type in bytes, including the operator's own types.
func (s *Service) NodeTypes() (map[string]int64, error) { return actions.NodeTypes(s.state) }

// DialNode connects to a node with the permissions of a client that has not logged in.
func (s *Service) DialNode(clusterID, nodeID string) (net.Conn, error) {
	return actions.DialAsClient(s.state, clusterID, nodeID)
}
