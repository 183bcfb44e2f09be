// Networks from which clients may connect.

package engine

import (
	"net/netip"
	"slices"
	"sync/atomic"
	"time"
)

// SetAllowed changes the networks whose clients may connect; none is all. Who is connected from elsewhere is disconnected. list is the server's from then on.
func (s *Server) SetAllowed(list []netip.Prefix) {
	s.allowed.Store(&list)
	s.eachConn(func(c *Conn) {
		if !c.allowed() && !c.has(flagKilled) {
			c.kill(notAllowed)
		}
	})
}

const notAllowed = "its address is not in allow-from"

// allows tells whether a peer is in one of the networks that may connect, and logs who is not. It runs for every connection: without networks it costs a load,
// else about 3 ns for each.
func (s *Server) allows(peer netip.Addr) bool {
	if s.within(peer) {
		return true
	}
	if more, now := s.strangers.now(s.now()); now {
		s.log.Warn("a client was refused: "+notAllowed, "remote", peer.String(), "more since the last message", more)
	}
	return false
}

func (s *Server) within(peer netip.Addr) bool {
	list := s.allowed.Load()
	if list == nil || len(*list) == 0 {
		return true
	}
	peer = peer.Unmap().WithZone("")
	return slices.ContainsFunc(*list, func(p netip.Prefix) bool { return p.Contains(peer) })
}

// allowed tells whether the connection may be there. Those that the server has made itself, and those of unix sockets, always may.
func (c *Conn) allowed() bool {
	return c.from == nil || c.from.path != "" || c.srv.within(c.peer.Addr())
}

// complaint is a message that the log gets once a second at most, since clients can cause it as often as they like.
type complaint struct {
	last   atomic.Int64 // when it was logged, 0: never
	silent atomic.Int64 // how many were left out since then
}

// now tells whether it may be logged, and how many were not before. at is the time by Server.now.
func (c *complaint) now(at int64) (silent int64, yes bool) {
	at = max(at, 1)
	last := c.last.Load()
	if last != 0 && at-last < int64(time.Second) || !c.last.CompareAndSwap(last, at) {
		c.silent.Add(1)
		return 0, false
	}
	return c.silent.Swap(0), true
}
