// Where a node is, for clients and for other nodes.

package clusternode

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// fillAddress says where others reach this node.
func (n *Node) fillAddress(o *member.Options) error {
	s := n.settings
	first := func(names ...string) int {
		for _, name := range names {
			if v := s.Int(name); v != 0 {
				return int(v)
			}
		}
		return 0
	}
	o.Port, o.TLSPort, o.Hostname = first("cluster-announce-port", "port"), first("cluster-announce-tls-port", "tls-port"), s.Get("cluster-announce-hostname")
	if o.TLSPort == 0 && s.Get("port-tls") != "no" {
		o.TLSPort = o.Port
	}
	if first("port") == 0 {
		o.Port = o.TLSPort
	}
	if o.Port <= 0 {
		return replication.ErrNoPort
	}
	own := first("port", "tls-port")
	if o.Door == 0 {
		o.Door = member.ControlPort(own)
	}
	if at := first("cluster-announce-bus-port"); at != 0 {
		o.Control = at
	} else if o.Door != member.ControlPort(o.Port) {
		o.Control = o.Door
	}
	o.Host, o.Machine = n.locate(o.Join), s.Get("cluster-machine")
	o.Clients = group.Front{IPv4: s.Get("cluster-announce-client-ipv4"), IPv6: s.Get("cluster-announce-client-ipv6"),
		Port: first("cluster-announce-client-port"), TLSPort: first("cluster-announce-client-tls-port")}
	return nil
}

// locate is where others reach this node: where the settings say, or where others have found it before, or an address of its own, which may be another one by now.
func (n *Node) locate(others []string) string {
	s := n.settings
	if host := s.Get("cluster-announce-ip"); host != "" {
		return host
	}
	if host := n.savedHost(); host != "" {
		return host
	}
	return member.OwnHost(n.listen(), others)
}

// listen is where the control port is open: wherever bind says, or only for this machine while protected mode lets no other one in to the data either.
func (n *Node) listen() []string {
	s := n.settings
	hosts := strings.Fields(s.Get("bind"))
	if s.Bool("protected-mode") && !n.host.HasPassword() && s.Get("group-secret") == "" && s.Get("masterauth") == "" && slices.Contains(hosts, "*") {
		return []string{"127.0.0.1", "-::1"}
	}
	return hosts
}

// hostFile says where others have found this node: the host, and ownHost if that was an address of this machine then.
const (
	hostFile = "host"
	ownHost  = "own"
)

// savedHost is where others have found this node, "" if nobody has, or the machine has another address by now.
func (n *Node) savedHost() string {
	text, _ := os.ReadFile(filepath.Join(n.dir, hostFile))
	words := strings.Fields(string(text))
	if len(words) == 0 || len(words) > 1 && words[1] == ownHost && !member.IsOwn(words[0]) {
		return ""
	}
	return words[0]
}

func (n *Node) saveHost(host string) error {
	text := host
	if member.IsOwn(host) {
		text += " " + ownHost
	}
	return errors.Join(os.MkdirAll(n.dir, 0o700), os.WriteFile(filepath.Join(n.dir, hostFile), []byte(text+"\n"), 0o600))
}

// foundAt takes note of where others find this node: it can only guess, where it listens at several addresses and nobody says so.
func (n *Node) foundAt(host string) {
	if n.describeSelf().Alone {
		n.setHost(host)
	}
}

// setHost has this node tell the others that it is at a host, unless the settings say where it is. Its address may have changed since it was last told.
func (n *Node) setHost(host string) {
	m := n.repl.Group.Present()
	if m == nil || net.ParseIP(host) == nil || n.settings.Get("cluster-announce-ip") != "" || m.Host() == host {
		return
	}
	if err := n.saveHost(host); err != nil {
		n.log.Warn("Cannot store the address at which other nodes reach this one", "error", err)
	}
	m.Move(func(o *group.Member) { o.Host = host })
}

// announceAddress tells the others of addresses that the settings have changed.
func (n *Node) announceAddress() {
	m := n.repl.Group.Present()
	if m == nil {
		return
	}
	o := &member.Options{Door: int(n.settings.Int("cluster-port"))}
	if err := n.fillAddress(o); err != nil {
		n.log.Error("Cannot announce the new address", "error", err)
		return
	}
	m.Move(func(at *group.Member) {
		at.Host, at.Port, at.TLSPort, at.Control, at.Hostname, at.Clients, at.Machine = o.Host, o.Port, o.TLSPort, o.Control, o.Hostname, o.Clients, o.Machine
	})
}

// announceTimeout is for how long CONFIG SET waits until the nodes know of another address.
const announceTimeout = time.Second

// AwaitAnnouncement waits until the nodes know this one to be where the settings say.
func (n *Node) AwaitAnnouncement() {
	o := &member.Options{Door: int(n.settings.Int("cluster-port"))}
	if n.fillAddress(o) != nil {
		return
	}
	for begin := time.Now(); time.Since(begin) < announceTimeout; time.Sleep(time.Millisecond) {
		_, m := n.state().Find(n.self())
		if m != nil && m.Host == o.Host && m.Port == o.Port && m.TLSPort == o.TLSPort && m.Control == o.Control && m.Hostname == o.Hostname && m.Clients == o.Clients {
			return
		}
	}
}

// linkPort is the port at which a node that clients reach at host:port serves its replicas.
func (n *Node) linkPort(host string, port int) int {
	if n.settings.Bool("tls-replication") {
		for _, m := range n.state().Members() {
			if m.Host == host && m.Port == port && m.TLSPort != 0 {
				return m.TLSPort
			}
		}
	}
	return port
}

// addresses of the control ports of nodes.
func controlOf(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
