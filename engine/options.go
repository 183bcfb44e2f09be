// Options of a Server and their defaults.

package engine

import (
	"net/netip"
	"runtime"
	"time"

	"github.com/hashicorp/go-hclog"
)

// Options configures a Server.
type Options struct {
	Threads       int            // upper bound of loops; 0: max(1, CPUs-1)
	MaxClients    int            // 0: 10000
	Backlog       int            // 0: 511
	KeepAlive     time.Duration  // TCP keepalive, 0 off
	IdleTimeout   time.Duration  // 0 none
	FirstDeadline time.Duration  // for authentication, and for a first command that stands still half sent; 0 none
	Handshake     time.Duration  // for a TLS handshake; 0: 10 s
	Handshakes    int            // TLS connections in their handshake at most; 0: 1024
	Protected     bool           // refuse remote peers while the engine has no password
	Allowed       []netip.Prefix // networks whose clients may connect; none: all
	Limits        Limits         // of a settled connection, until Server.SetLimits
	Unsettled     Limits         // before Settled, likewise
	Unread        time.Duration  // a client that took nothing of its replies for so long does not take them; 0: 5 s. See Limits.WaitAt
	Portable      bool           // use net.Conn and a goroutine per connection
	HandOver      time.Duration  // a command running longer than this loses its loop to a spare thread; 0: 20 ms
	System        System         // nil: the real host; any other implies Portable
	Log           hclog.Logger
}

// withDefaults fills in what was left zero.
func (o Options) withDefaults() Options {
	if o.Threads <= 0 {
		o.Threads = max(1, runtime.GOMAXPROCS(0)-1)
	}
	if o.MaxClients <= 0 {
		o.MaxClients = 10000
	}
	if o.Backlog <= 0 {
		o.Backlog = 511
	}
	if o.Handshake <= 0 {
		o.Handshake = 10 * time.Second
	}
	if o.Handshakes <= 0 {
		o.Handshakes = 1024
	}
	if o.Unread <= 0 {
		o.Unread = 5 * time.Second
	}
	if o.HandOver <= 0 {
		o.HandOver = 20 * time.Millisecond
	}
	if o.Log == nil {
		o.Log = hclog.NewNullLogger()
	}
	return o
}
