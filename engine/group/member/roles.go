// Roles: the server becomes the primary or a replica, as the group has decided.

package member

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/group"
)

// roles is the goroutine that applies committed role changes to the server, in order.
func (m *Member) roles() {
	var seen Agreement
	role := ""
	for {
		select {
		case <-m.quit:
			return
		case <-m.turn:
		}
		m.mu.Lock()
		index := m.index.Load()
		a, s, leads, joined, again := m.agreed, m.node.State(), m.node.Leads(), m.node.Joined(), m.again
		m.again = false
		m.mu.Unlock()
		if a == seen && !again {
			m.markApplied(index)
			continue
		}
		if m.o.Changed != nil {
			m.o.Changed(a)
		}
		if m.o.Server != nil && joined {
			next := role
			p := s.Find(s.Primary)
			if leads {
				next = fmt.Sprint("primary in term ", s.Term) // it may have been replaced and re-elected in between
			} else if p != nil && p.ID != m.id {
				next = p.Address() + " " + p.Boot // another process may get the same address
			}
			if next != role {
				role = next
				m.take(p, leads)
			}
		}
		seen = a
		m.markApplied(index)
	}
}

// markApplied records the index that the server has applied, and wakes the waiters.
func (m *Member) markApplied(index uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.applied.Swap(index) != index {
		close(m.next)
		m.next = make(chan struct{})
	}
}

// joined reports whether the group knows this process.
func (m *Member) joined() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.node.Joined()
}

// take changes the server's role.
func (m *Member) take(p *group.Member, leads bool) {
	if leads {
		m.log.Info("This server is the primary of its group", "group", m.o.Group)
		m.o.Server.Lead()
		return
	}
	m.log.Info("This server follows the primary of its group", "group", m.o.Group, "primary", p.Address())
	m.o.Server.Follow(p.Host, p.Port)
}
