//go:build linux

// Assigning the listening sockets of endpoints to nodes.

package controller

import (
	"errors"
	"slices"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// routes maps the address of each endpoint to the nodes that are to accept connections there.
type routes map[string][]*member

// add routes an endpoint to a node if that is up. A node that has the socket keeps it while it is only slow to respond.
func (r routes) add(c *records.Cache, address string, m *member) {
	if at := c.HostPort(address); address != "" && m.process != nil && m.control != nil && (m.up() || m.sockets[at]) {
		r[at] = append(r[at], m)
	}
}

// listeners returns the desired routes of a cache.
func (ctl *controller) listeners(c *records.Cache) routes {
	wanted := routes{}
	for _, f := range c.RetiredAddresses {
		wanted.add(c, f.Address, ctl.members[c.FallbackNode().ID])
	}
	for _, sh := range c.Shards {
		driverOf(c).route(ctl, c, sh, wanted)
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
		}
	}
	return done
}
