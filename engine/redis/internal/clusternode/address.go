// The addresses that a node announces to clients and to other nodes.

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

// fillAddress sets this node's announced addresses and ports in o.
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

// locate returns the host to announce: cluster-announce-ip, else the host at which other nodes reached this one before,
// else a local address, which may have changed since the last call.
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

// listen returns the bind addresses of the control port: those of the bind setting, or only loopback while protected
// mode also rejects remote clients.
func (n *Node) listen() []string {
	s := n.settings
	hosts := strings.Fields(s.Get("bind"))
	if s.Bool("protected-mode") && !n.host.HasPassword() && s.Get("group-secret") == "" && s.Get("masterauth") == "" && slices.Contains(hosts, "*") {
		return []string{"127.0.0.1", "-::1"}
	}
	return hosts
}

// hostFile stores the host at which other nodes reached this one, followed by ownHost if it was a local address at the
// time.
const (
	hostFile = "host"
	ownHost  = "own"
)

// savedHost returns the host from hostFile, or "" if there is none or it is no longer a local address.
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

// foundAt records the host at which another node reached this one. A node that listens on several addresses and has
// none configured can otherwise only guess.
func (n *Node) foundAt(host string) {
	if n.describeSelf().Alone {
		n.setHost(host)
	}
}

// setHost announces host as this node's address, unless cluster-announce-ip is set. The address may have changed since
// the last announcement.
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

// announceAddress announces this node's addresses after a change of the settings.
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

// announceTimeout is how long CONFIG SET waits for a new address to be committed.
const announceTimeout = time.Second

// AwaitAnnouncement waits until the cluster state has this node's configured addresses.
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

// linkPort returns the replication port of the node whose client address is host:port.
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

// controlOf formats the address of a node's control port.
func controlOf(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
