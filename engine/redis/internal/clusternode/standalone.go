// Cluster emulation on a standalone server: it and its replicas appear as one shard that owns all slots, so that both
// cluster and standalone clients can use it.

package clusternode

import (
	"crypto/sha1"
	"encoding/hex"
	"net"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// followNodes records whether cluster-nodes is set.
func (n *Node) followNodes(list string) { n.Standalone.Store(list != "") }

// describe builds the routes that the cluster commands report: the servers in cluster-nodes, with the one that
// replicates no other as primary. All servers derive the same node ids.
func (n *Node) describe() {
	g := &group.State{Version: 1, Term: 1}
	for word := range strings.FieldsSeq(n.settings.Get("cluster-nodes")) {
		g.Members = append(g.Members, n.listed(word))
	}
	own := n.include(g, member.OwnHost([]string{n.settings.Get("replica-announce-ip"), n.settings.Get("bind")}, nil), n.repl.Replica.AnnouncedPort())
	g.Primary = own
	if host, port, follows := n.repl.Replica.PrimaryAddr(); follows {
		g.Primary = n.include(g, host, port)
	}
	sh := &cluster.Shard{ID: NodeID("shard " + g.Primary), Group: g}
	sh.Slots.Add(0, core.SlotCount-1)
	n.setID(own)
	n.Routes.Store(NewRoutes(&cluster.State{Version: 1, Epoch: 1, Shards: []*cluster.Shard{sh}}, own, true))
}

// listed parses an entry of cluster-nodes, host|ip|port.
func (n *Node) listed(word string) group.Member {
	parts := strings.Split(word, "|")
	port, _ := strconv.Atoi(parts[2])
	m := group.Member{Host: parts[1], Port: port, InStep: true}
	if m.Host == "" {
		m.Host = parts[0]
	} else if parts[0] != parts[1] {
		m.Hostname = parts[0]
	}
	return n.named(m)
}

func (n *Node) named(m group.Member) group.Member {
	if m.ID = NodeID(m.Address()); n.settings.Get("port-tls") != "no" {
		m.TLSPort = m.Port
	}
	return m
}

func NodeID(of string) string {
	sum := sha1.Sum([]byte(of))
	return hex.EncodeToString(sum[:])
}

// include returns the id of the server at an address, and adds the server to g if it is missing.
func (n *Node) include(g *group.State, host string, port int) string {
	for i := range g.Members {
		if m := &g.Members[i]; m.Port == port && (m.Host == host || m.Hostname == host) {
			return m.ID
		}
	}
	m := n.named(group.Member{Host: host, Port: port, InStep: true})
	g.Members = append(g.Members, m)
	return m.ID
}

// RedirectWrite redirects a cluster client's write to the primary. It returns nil for other clients and for requests
// without keys. Cluster clients connect to the addresses in cluster-nodes; other clients use other addresses, such as a
// primary endpoint.
func (n *Node) RedirectWrite(c Request, cmd *command.Row) error {
	host, port, follows := n.repl.Replica.PrimaryAddr()
	local, tcp := c.Conn.Local().(*net.TCPAddr)
	if !follows || !tcp || !n.lists(local) {
		return nil
	}
	if walk := cmd.WalkKeys(c.Args); walk.Next() {
		if to, is := c.mapped(host, port); is {
			host, port = to.host, to.port
		}
		return command.Redirection("MOVED " + strconv.Itoa(core.Slot(c.Args[walk.Arg])) + " " + host + ":" + strconv.Itoa(port))
	}
	return nil
}

func (n *Node) lists(at *net.TCPAddr) bool {
	for word := range strings.FieldsSeq(n.settings.Get("cluster-nodes")) {
		// Only the port of a mapped endpoint is compared, because its host may be a name or a translated address.
		m := n.listed(word)
		if m.Port == at.Port && m.Host == at.IP.String() || (*n.endpointMap.Load())[hostPort{m.Host, m.Port}].port == at.Port {
			return true
		}
	}
	return false
}
