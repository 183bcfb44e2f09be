// Settings that may change while the server runs.

package engine

import (
	"net/netip"
	"time"
)

// SetMaxClients changes the limit of connections; those already there stay. The number of files the system allows bounds it.
func (s *Server) SetMaxClients(n int) {
	s.maxClients.Store(int64(s.fitClients(n)))
}

// MaxClients is the limit in force, which the system's limit of files may have lowered.
func (s *Server) MaxClients() int { return int(s.maxClients.Load()) }

// SetIdleTimeout changes the idle timeout for all connections, 0 ends it.
func (s *Server) SetIdleTimeout(d time.Duration) {
	s.idleTimeout.Store(int64(d))
	s.eachConn(func(c *Conn) { c.mail() }) // every owner sets its timer again
}

// SetKeepAlive changes TCP keepalive for connections accepted from now on.
func (s *Server) SetKeepAlive(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.opts.KeepAlive = d
	for _, l := range s.listeners {
		s.backend.keepAlive(l)
	}
}

// Admits tells whether a peer may ask anything of the server: it is in a network that may connect, and protected mode lets it in.
func (s *Server) Admits(peer netip.Addr) bool { return s.allows(peer) && s.trusts(peer) }

// trusts is protected mode: without a password only this machine may ask.
func (s *Server) trusts(peer netip.Addr) bool {
	return !s.protected.Load() || peer.Unmap().IsLoopback() || s.engine.HasPassword()
}

// SetProtected switches protected mode for connections accepted from now on.
func (s *Server) SetProtected(on bool) { s.protected.Store(on) }

// SetLimits changes the limits of connections that have none of their own.
func (s *Server) SetLimits(settled ClassLimits, before Limits) {
	s.limits.Store(&limitSet{settled: settled, before: before})
}

// fitClients raises the open file limit for n clients and the files of the disk tier, and returns how many clients fit.
func (s *Server) fitClients(n int) int {
	files := 0
	if s.store != nil && s.store.Tiered() {
		tier := s.store.TierStats()
		files = int(2 * tier.Size / tier.SegmentBytes) // large values leave segments half empty
	}
	return max(raiseFileLimit(n+files, s.log)-files, min(n, 1))
}
