//go:build linux

// The gateway of a serverless cache: a member without data, which is replaced instead of being moved or restarted for
// an upgrade.

package controller

import (
	"cmp"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/gateway"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// gatewaySettings returns the settings of a gateway. It reaches the nodes on its own host through their Unix sockets.
func gatewaySettings(s *state.State, c *records.Cache, gw *records.Node) map[string]string {
	endpoint := func(address string) string {
		host, port := c.EndpointOf(address)
		return net.JoinHostPort(host, strconv.Itoa(port))
	}
	g := gateway.Settings{AdminSocket: datadir.ServerSocket, ControlSocket: datadir.ControlSocket, LogFile: "log",
		CertFile: ca.CertFile, KeyFile: ca.CertKey, AllowFrom: s.NetworkRules().AllowFrom(c), SourceAddress: gw.Address,
		User: machine.ServiceUser, Secret: c.Secret, ECPUPerSecond: c.Serverless.MaxECPU,
		Endpoint: endpoint(gw.Address), ReaderEndpoint: endpoint(c.ReaderAddress()), ReaderListeners: c.Listeners(c.ReaderAddress())}
	if c.Serverless.Memcached {
		g.Protocol = gateway.ProtocolMemcached
	}
	for _, sh := range c.Shards {
		g.Primaries = append(g.Primaries, c.HostPort(sh.Node(sh.Primary).Address))
		for _, n := range sh.Nodes {
			socket := map[string]string{}
			if n.Host == gw.Host {
				socket["path"] = filepath.Join(s.NodeDir(n.ID), datadir.ServerSocket)
				s.TranslatePaths(n, socket)
			}
			g.Nodes = append(g.Nodes, gateway.Node{Address: c.HostPort(n.Address), Socket: socket["path"]})
		}
	}
	return g.Map()
}

// reconcileGateway takes the next steps with the gateways, and reports whether the current one is up.
func (ctl *controller) reconcileGateway(c *records.Cache) bool {
	m := ctl.members[c.Serverless.Gateway.ID]
	if c.Serverless.Draining != nil {
		ctl.drainGateway(c, m)
	}
	switch {
	case m.hostLost:
		ctl.replaceGateway(c, "the host of its endpoint does not respond")
	case m.discovered && m.process == nil:
		ctl.startGateway(c, m)
	}
	return m.up() || m.hostLost
}

// startGateway launches a gateway, subject to restartBackoff.
func (ctl *controller) startGateway(c *records.Cache, m *member) {
	if time.Now().Before(m.retry) {
		return
	}
	if m.recovering {
		m.recovering = false
		ctl.s.Event(c, "The endpoint of %s is restarting after a failure, and its clients must reconnect", c.ID)
	}
	ctl.launchMember(c, m, func() (*machine.Server, error) {
		err := os.MkdirAll(m.dir, 0o700)
		if err == nil {
			err = m.certify(ctl.s.CA, c)
		}
		if err == nil {
			err = writeSettings(ctl.s, c, c.Serverless.Gateway, m)
		}
		if err == nil {
			err = m.machine.Deliver(m.id)
		}
		if err != nil {
			return nil, err
		}
		return m.machine.Launch(m.id, "gateway")
	})
}

// replaceGateway records a new gateway. Unless the host of the current one is lost or drained, the new one starts
// beside it, and the current one drains.
func (ctl *controller) replaceGateway(c *records.Cache, why string) {
	old := c.Serverless.Gateway
	hostFor := func(s *state.State) string {
		if s.HostLost(old.Host) { // growing caches fill the hosts, and without a gateway no client is served
			return cmp.Or(s.HostForGateway(c, s.AllocatedMemory()), s.HostForGateway(c, nil))
		}
		if s.HostDrained(old.Host) {
			return s.HostForGateway(c, s.AllocatedMemory())
		}
		return old.Host
	}
	if hostFor(ctl.s.Pin()) == "" && old.Host != "" {
		return
	}
	ctl.changeUnchanged(c, func(s *state.State, c *records.Cache) error {
		host := hostFor(s)
		if c.Serverless.Draining = nil; host == old.Host {
			c.Serverless.Draining = old
		}
		c.NewGateway(old.Address, time.Now())
		c.Serverless.Gateway.Host = host
		s.Event(c, "The endpoint of %s is being replaced, and its clients must reconnect: %s", c.ID, why)
		return nil
	})
}

// drainGateway shuts the previous gateway down once the current one has taken over its sockets.
func (ctl *controller) drainGateway(c *records.Cache, current *member) {
	switch m := ctl.members[c.Serverless.Draining.ID]; {
	case m.hostLost, m.discovered && m.process == nil:
		ctl.change(func(c *records.Cache) { c.Serverless.Draining = nil })
	case m.process != nil && len(m.sockets) == 0 && len(current.sockets) > 0:
		m.stopping = m.stopping || m.process.Shutdown()
	}
}
