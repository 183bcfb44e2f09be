// System: the network and the wall clock of a host, as inputs of a server.

package engine

import (
	"context"
	"net"
	"time"
)

// System is what a server takes from its host to reach other servers. A simulation supplies its own, and so runs whole
// clusters in one process. Timers and monotonic time always come from package time.
type System interface {
	// Listen is net.Listen.
	Listen(network, address string) (net.Listener, error)
	// Dial is Connect.
	Dial(ctx context.Context, source, address string) (net.Conn, error)
	// Vacant reports that a TCP address belongs to this host and that no process listens on it. Unlike a refused
	// connection, which a firewall can cause, this proves that a former listener is gone.
	Vacant(address string) bool
	// Now reads the wall clock, which may step in either direction.
	Now() time.Time
}

// OS is the System of the real host.
type OS struct{}

func (OS) Listen(network, address string) (net.Listener, error) { return net.Listen(network, address) }
func (OS) Now() time.Time                                       { return time.Now() }
func (OS) Vacant(address string) bool                           { return vacant(address) }

func (OS) Dial(ctx context.Context, source, address string) (net.Conn, error) {
	return Connect(ctx, source, address)
}

// System returns the server's. An engine without a server, that is a nil receiver, uses the real host.
func (s *Server) System() System {
	if s == nil || s.opts.System == nil {
		return OS{}
	}
	return s.opts.System
}
