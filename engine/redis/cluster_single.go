// A server that is no node, as clients in cluster mode see it: it and its replicas are a cluster of one shard, which has all slots. So clients of both kinds use it.

package redis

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

// followNodes takes note of whether cluster-nodes names any.
func (n *clusterNode) followNodes(list string) { n.single.Store(list != "") }

// describe makes the routes that the commands of cluster mode tell of: the servers in cluster-nodes, led by the one that has no primary. All servers give them the same ids.
func (n *clusterNode) describe() {
	g := &group.State{Version: 1, Term: 1}
	for word := range strings.FieldsSeq(n.e.settings.Get("cluster-nodes")) {
		g.Members = append(g.Members, n.listed(word))
	}
	own := n.include(g, member.OwnHost([]string{n.e.settings.Get("replica-announce-ip"), n.e.settings.Get("bind")}, nil), n.e.follower.ownPort())
	g.Primary = own
	if host, port, follows := n.e.follower.primary(); follows {
		g.Primary = n.include(g, host, port)
	}
	sh := &cluster.Shard{ID: nodeID("shard " + g.Primary), Group: g}
	sh.Slots.Add(0, core.SlotCount-1)
	n.isCalled(own)
	n.routes.Store(newRoutes(&cluster.State{Version: 1, Epoch: 1, Shards: []*cluster.Shard{sh}}, own, true))
}

// listed reads a word of cluster-nodes, host|ip|port.
func (n *clusterNode) listed(word string) group.Member {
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

func (n *clusterNode) named(m group.Member) group.Member {
	if m.ID = nodeID(m.Address()); n.e.settings.Get("port-tls") != "no" {
		m.TLSPort = m.Port
	}
	return m
}

func nodeID(of string) string {
	sum := sha1.Sum([]byte(of))
	return hex.EncodeToString(sum[:])
}

// include gives the id of the server at an address, which the list may lack.
func (n *clusterNode) include(g *group.State, host string, port int) string {
	for i := range g.Members {
		if m := &g.Members[i]; m.Port == port && (m.Host == host || m.Hostname == host) {
			return m.ID
		}
	}
	m := n.named(group.Member{Host: host, Port: port, InStep: true})
	g.Members = append(g.Members, m)
	return m.ID
}

// sendOn has a client in cluster mode take a write to the primary; nil: the client is another one, or the request has no key. Who is in cluster mode connects to the addresses in
// cluster-nodes; to others, such as one that always leads to the primary, come the rest.
func (n *clusterNode) sendOn(c *client, cmd *command.Row) error {
	host, port, follows := n.e.follower.primary()
	local, tcp := c.conn.Local().(*net.TCPAddr)
	if !follows || !tcp || !n.lists(local) {
		return nil
	}
	if walk := cmd.WalkKeys(c.Args); walk.Next() {
		return redirection("MOVED " + strconv.Itoa(core.Slot(c.Args[walk.Arg])) + " " + host + ":" + strconv.Itoa(port))
	}
	return nil
}

func (n *clusterNode) lists(at *net.TCPAddr) bool {
	for word := range strings.FieldsSeq(n.e.settings.Get("cluster-nodes")) {
		if m := n.listed(word); m.Port == at.Port && m.Host == at.IP.String() {
			return true
		}
	}
	return false
}
