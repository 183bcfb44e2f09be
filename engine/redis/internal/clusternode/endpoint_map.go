// cluster-endpoint-map: the endpoints at which clients reach the nodes, if those are not the nodes' own addresses.

package clusternode

import (
	"net"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/group"
)

type hostPort struct {
	host string
	port int
}

// parseHostPort parses an address that the setting has validated.
func parseHostPort(address string) (at hostPort) {
	host, port, _ := net.SplitHostPort(address)
	at.host = host
	at.port, _ = strconv.Atoi(port)
	return at
}

func (n *Node) followEndpointMap(list string) {
	mapped := map[hostPort]hostPort{}
	for word := range strings.FieldsSeq(list) {
		own, endpoint, _ := strings.Cut(word, "=")
		mapped[parseHostPort(own)] = parseHostPort(endpoint)
	}
	n.endpointMap.Store(&mapped)
}

// mapped returns the endpoint of the node at an address for this client. The replication user gets none, because tools
// that manage the cluster pass the addresses that they read on to other nodes.
func (c Request) mapped(host string, port int) (to hostPort, is bool) {
	if to, is = (*c.node.endpointMap.Load())[hostPort{host, port}]; !is {
		return to, false
	}
	return to, c.client().UserName() != c.node.settings.Get("masteruser")
}

// clientEndpoint returns how this client reaches a node.
func (c Request) clientEndpoint(m *group.Member) group.Front {
	if to, is := c.mapped(m.Host, m.Port); is {
		return group.Front{IPv4: to.host, IPv6: to.host, Port: to.port, TLSPort: to.port}
	}
	return m.Clients
}
