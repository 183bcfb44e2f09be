//go:build linux

// The name of this region, and its links to paired ones.

package state

import (
	"net"

	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// openMesh creates the links to paired regions. While there are any, the name under which they know this service
// overrides the flag. Refusing to start instead would leave the caches without failover.
func (s *State) openMesh() {
	id := s.Identities().Rows[records.IdentityID]
	if id != nil && id.Region != "" && id.Region != s.Options.Region && len(s.Regions().Rows) > 0 {
		s.Log.Warn("ignoring --region, because the service is paired under another name", "flag", s.Options.Region, "region", id.Region)
		s.Options.Region = id.Region
	}
	o := peers.Options{Region: s.Options.Region, Records: s.View, Log: s.Log}
	o.DialNode = func(host, node string) (net.Conn, error) { return s.MachineOf(host).Dial(node) }
	if s.Fleet == nil {
		o.Address = peers.AdvertisedAddress(s.Options.PeerListen, s.Options.Advertise)
	}
	s.Mesh = peers.New(s.Ctx, o)
	s.Peers = s.Mesh
}
