//go:build linux

// Which servers of a cache accept at each of its endpoints.

package service

import (
	"errors"
	"slices"
)

// listeners gives the servers that are to accept at each endpoint. One that does already keeps it while it is only late with an answer.
func (k *keeper) listeners(c *cache) map[string][]*member {
	wanted := map[string][]*member{}
	add := func(address string, m *member) {
		if at := c.at(address); address != "" && m.process != nil && m.desk != nil && (m.up() || m.has[at]) {
			wanted[at] = append(wanted[at], m)
		}
	}
	for _, f := range c.Former {
		add(f.Address, k.members[c.successor().ID])
	}
	for _, sh := range c.Shards {
		first := k.members[sh.Primary]
		if c.memcached() {
			if !k.swapping(c, sh) {
				add(sh.Endpoint, first)
				add(c.Configuration, first)
			}
			continue
		}
		if !first.now.replica || c.Migration != nil {
			add(sh.Endpoint, first)
		}
		for _, n := range sh.Nodes {
			add(c.Configuration, k.members[n.ID])
			if n.ID != sh.Primary && n.Synced {
				add(sh.Reader, k.members[n.ID])
			}
		}
		if len(wanted[c.at(sh.Reader)]) == 0 {
			add(sh.Reader, first)
		}
	}
	return wanted
}

// handOut gives the socket of each endpoint to the servers that are to accept there, and takes it from the others first. Clients that connect in between wait.
func (k *keeper) handOut(c *cache) (done bool) {
	wanted := k.listeners(c)
	done = true
	for _, m := range k.members {
		for address := range m.has {
			if slices.Contains(wanted[address], m) {
				continue
			}
			err := m.desk.Leave(address)
			if errors.Is(err, errNoAnswer) {
				done = false
				continue
			}
			if err != nil {
				m.log.Error("the server did not release an address: killing it", "address", address, "error", err)
				m.process.Kill()
				m.gone()
				return false
			}
			delete(m.has, address)
		}
	}
	for address, members := range wanted {
		for _, m := range members {
			if m.has[address] {
				continue
			}
			err := m.desk.Listen(address)
			if err != nil {
				if !errors.Is(err, errNotOpen) {
					m.log.Error("the server cannot listen on an address", "address", address, "error", err)
				}
				done = false
				continue
			}
			m.has[address] = true
		}
	}
	return done
}
