// The addresses at which members were last seen. They may differ from the committed ones: if a majority changes
// addresses at once, its members must find each other before they can commit the new ones.

package member

import (
	"maps"
	"net"
	"strconv"
	"sync"
)

// met maps member ids to control addresses.
type met struct {
	mu sync.Mutex // guards at
	at map[string]string
}

// note records the address at which a member has just been seen.
func (p *met) note(id, address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.at == nil {
		p.at = map[string]string{}
	}
	p.at[id] = address
}

// hear adopts another member's addresses for the members that this one has none for.
func (p *met) hear(others map[string]string) {
	for id, address := range others {
		if p.find(id, "") == "" {
			p.note(id, address)
		}
	}
}

// find returns where a member was last seen, or else should.
func (p *met) find(id, should string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at := p.at[id]; at != "" {
		return at
	}
	return should
}

// miss forgets an address at which a member is no longer reachable.
func (p *met) miss(id, address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.at[id] == address {
		delete(p.at, id)
	}
}

// all returns a copy to share while there is no Raft leader: any member may have seen one that the others are looking
// for.
func (p *met) all() map[string]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.at)
}

// welcomes records the sender of a greeting: the connection's remote host, with the control port from the greeting.
func (p *met) welcomes(conn net.Conn, g *greeting) {
	if host, _, err := net.SplitHostPort(conn.RemoteAddr().String()); err == nil && g.From != "" && g.Door != 0 {
		p.note(g.From, net.JoinHostPort(host, strconv.Itoa(g.Door)))
	}
}
