//go:build linux

// Assigning the listening sockets of endpoints to nodes.

package controller

import (
	"errors"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// routes maps the address of each endpoint to the nodes that are to accept connections there.
type routes map[string][]*member

// add routes an endpoint to a node if that is up. A node that has the socket keeps it while it is only slow to respond.
func (r routes) add(c *records.Cache, address string, m *member) {
	if address != "" {
		for _, at := range c.Listeners(address) {
			r.addListener(at, m)
		}
	}
}

func (r routes) addListener(at string, m *member) {
	if m.process != nil && m.control != nil && (m.up() || m.sockets[at]) {
		r[at] = append(r[at], m)
	}
}

// listeners returns the desired routes of a cache.
func (ctl *controller) listeners(c *records.Cache) routes {
	wanted := routes{}
	for _, f := range c.RetiredAddresses {
		wanted.add(c, f.Address, ctl.members[c.FallbackNode().ID])
	}
	driverOf(c).route(ctl, c, wanted)
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes { // a server binds its own address itself, but not its advertised port
			if at := c.AdvertisedListener(n.Address); at != "" {
				wanted.addListener(at, ctl.members[n.ID])
			}
		}
	}
	return wanted
}

// assignEndpoints takes each endpoint's socket from the nodes that must not have it, and then passes it to those that
// must. Clients that connect in between wait in the backlog.
func (ctl *controller) assignEndpoints(c *records.Cache) (done bool) {
	wanted := ctl.listeners(c)
	done = true
	for _, m := range ctl.members {
		for address := range m.sockets {
			ctl.noteHolder(address, m)
			if slices.Contains(wanted[address], m) {
				continue
			}
			err := m.control.Leave(address)
			if errors.Is(err, machine.ErrUnreachable) {
				done = false
				continue
			}
			if err != nil {
				m.log.Error("the server did not release an address: killing it", "address", address, "error", err)
				m.process.Kill()
				m.detach()
				return false
			}
			delete(m.sockets, address)
		}
	}
	for address, members := range wanted {
		for _, m := range members {
			if m.sockets[address] {
				continue
			}
			err := m.control.Listen(address)
			if err != nil {
				if !errors.Is(err, machine.ErrNotOpen) {
					ctl.failed("the server cannot listen on "+address, m.id, err)
				}
				done = false
				continue
			}
			m.sockets[address] = true
			ctl.noteHolder(address, m)
		}
	}
	ctl.closeUnusedPorts(c)
	return done
}

// noteHolder remembers which node has the socket of an advertised port.
func (ctl *controller) noteHolder(address string, m *member) {
	if strings.HasPrefix(address, ":") {
		ctl.portHolders[address] = m
	}
}

// closeUnusedPorts closes the advertised ports that no longer exist, and those of nodes that are down, whose clients
// should be refused and try another node. The ports of other endpoints stay open, so that clients wait for a failover.
func (ctl *controller) closeUnusedPorts(c *records.Cache) {
	for at, m := range ctl.portHolders {
		if m.sockets[at] {
			continue
		}
		delete(ctl.portHolders, at)
		_, n := c.Find(m.id)
		own := n != nil && n.Host == m.host && c.AdvertisedListener(n.Address) == at
		exists := slices.ContainsFunc(c.Addresses(), func(address string) bool { return c.AdvertisedListener(address) == at })
		if (own || !exists) && !m.hostLost && !ctl.s.HostLate(m.host) {
			m.machine.CloseEndpoints([]string{at})
		}
	}
}
