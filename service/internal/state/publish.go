//go:build linux

// Assigning ports and DNS names to endpoints, as --advertise and --domain request.

package state

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// DefaultPorts lies below the ephemeral ports, and above the control ports of clusters on the usual client ports.
const DefaultPorts = "20000-21999"

type portRange struct{ first, last int }

func parsePorts(text string) (portRange, error) {
	from, to, _ := strings.Cut(cmp.Or(text, DefaultPorts), "-")
	first, err := strconv.ParseUint(from, 10, 16)
	last, other := strconv.ParseUint(to, 10, 16)
	if err != nil || other != nil || first == 0 || last < first {
		return portRange{}, fmt.Errorf("--advertise-ports: %q is not a range of ports such as %s", text, DefaultPorts)
	}
	return portRange{int(first), int(last)}, nil
}

// Normalize validates the options that name endpoints, and returns them in the form in which they are stored.
func (o Options) Normalize() (Options, error) {
	o.Domain = strings.ToLower(strings.TrimSuffix(o.Domain, "."))
	ip, notIP := netip.ParseAddr(strings.Trim(o.Advertise, "[]"))
	if o.Advertise = strings.ToLower(strings.TrimSuffix(o.Advertise, ".")); notIP == nil {
		o.Advertise = ip.Unmap().String()
	}
	const maxDomain = 180 // leaves room for the longest name of an endpoint
	switch {
	case o.Domain != "" && (!isHostName(o.Domain) || len(o.Domain) > maxDomain):
		return o, fmt.Errorf("--domain: %q is not a DNS name of up to %d characters, such as cache.example", o.Domain, maxDomain)
	case o.Advertise == "":
	case notIP != nil && !isHostName(o.Advertise), ip.Unmap().IsUnspecified(), ip.IsMulticast(), ip.Zone() != "":
		return o, fmt.Errorf("--advertise: %q is not a host name or an IP address that clients can connect to; omit any port", o.Advertise)
	case notIP != nil && o.Domain != "":
		return o, fmt.Errorf("--advertise: with --domain it must be the IP address that the names resolve to, not %q", o.Advertise)
	}
	if _, _, ok := peers.SplitAddress(o.PeerListen); !ok && o.PeerListen != "" {
		return o, fmt.Errorf("--peer-listen: %q is not a listen address with a fixed port, such as :4568", o.PeerListen)
	}
	_, err := parsePorts(o.Ports)
	return o, err
}

func isHostName(name string) bool {
	labels := strings.Split(name, ".")
	numeric := strings.Trim(labels[len(labels)-1], "0123456789") == "" // a mistyped IP address
	return len(name) <= 253 && !numeric && !slices.ContainsFunc(labels, func(label string) bool {
		return label == "" || len(label) > 63 || strings.Trim(label, "-") != label || strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-") != ""
	})
}

// wantedPublication returns p with the advertised host and the domain that apply now. With several hosts it considers
// the flags of all, and keeps a value as long as any host has it, so that a new leader changes no endpoint.
func (s *State) wantedPublication(p records.Publication) records.Publication {
	if s.Fleet == nil {
		p.Advertise, p.Domain = s.Options.Advertise, s.Options.Domain
		return p
	}
	hosts := s.Hosts().All()
	choose := func(current string, flag func(*records.Host) string) (chosen string) {
		for _, h := range hosts {
			if value := flag(h); value != "" && (chosen == "" || value == current) {
				chosen = value
			}
		}
		return chosen
	}
	p.Advertise = choose(p.Advertise, func(h *records.Host) string { return h.Advertise })
	p.Domain = choose(p.Domain, func(h *records.Host) string { return h.Domain })
	return p
}

// assignEndpoints gives the new endpoints of a record their ports and names, and drops those of former ones. It must be
// called in a transaction, and cannot fail for a record without new endpoints.
func (s *State) assignEndpoints(c *records.Cache) error {
	old := c.Public
	if !c.Published() && old.Ports == nil && old.Names == nil {
		return nil
	}
	usedPorts, usedNames := map[int]bool{}, map[string]bool{}
	for _, other := range append(s.Caches(), c) {
		usedPorts[other.Port] = true
		for port := range maps.Values(other.Public.Ports) {
			usedPorts[port] = true
		}
		for name := range maps.Values(other.Public.Names) {
			usedNames[name] = true
		}
	}
	c.Public.Ports, c.Public.Names = map[string]int{}, map[string]string{} // the old maps may belong to another record
	for _, e := range c.ClientEndpoints() {
		port, name := old.Ports[e.Address], old.Names[e.Address]
		if port == 0 && old.Advertise != "" {
			var err error
			if port, err = s.freePort(e.Address, usedPorts); err != nil {
				return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate a port for %s: %v", c.ID, err)
			}
		}
		if name == "" && e.Name != "" && old.Domain != "" {
			name = e.Name
			for i := 2; usedNames[name]; i++ {
				name = e.Name + "-" + strconv.Itoa(i)
			}
		}
		if port != 0 {
			c.Public.Ports[e.Address], usedPorts[port] = port, true
		}
		if name != "" {
			c.Public.Names[e.Address], usedNames[name] = name, true
		}
	}
	return nil
}

// freePort starts its search at the position of the address in the pool. Ports thereby follow the reservations of
// addresses: a name that is used again gets its ports back, and other caches get them only after the range has wrapped.
func (s *State) freePort(address string, used map[int]bool) (int, error) {
	low := func(a netip.Addr) uint32 {
		b := a.As16()
		return binary.BigEndian.Uint32(b[12:])
	}
	if ip, _, err := net.SplitHostPort(address); err == nil { // see Cache.ReaderAddress
		address = ip
	}
	at, err := netip.ParseAddr(address)
	if err != nil {
		return 0, err
	}
	size := s.ports.last - s.ports.first + 1
	start := int((low(at) - low(s.Pool.all.Addr()) - 1) % uint32(size))
	for i := range size {
		port := s.ports.first + (start+i)%size
		if used[port] {
			continue
		}
		l, err := net.Listen("tcp", ":"+strconv.Itoa(port))
		if err == nil {
			return port, l.Close()
		}
		if !errors.Is(err, syscall.EADDRINUSE) {
			return 0, err
		}
	}
	return 0, fmt.Errorf("all of --advertise-ports=%d-%d are in use", s.ports.first, s.ports.last)
}

// checkOwnPort rejects a port of a cache on which an advertised endpoint listens, which it does on all addresses.
func (s *State) checkOwnPort(port int) error {
	for _, c := range s.Caches() {
		if c.Public.Advertise != "" && slices.Contains(slices.Collect(maps.Values(c.Public.Ports)), port) {
			return fmt.Errorf("port %d is an advertised endpoint of %s: choose a port outside --advertise-ports", port, c.ID)
		}
	}
	return nil
}

// PublishEndpoints applies changed flags to the existing caches, and creates the CA if remote clients may need it. A
// cache for which that fails keeps its endpoints.
func (s *State) PublishEndpoints() (err error) {
	for _, c := range s.Caches() {
		if p := s.wantedPublication(c.Public); p.Advertise == c.Public.Advertise && p.Domain == c.Public.Domain {
			continue
		}
		err = errors.Join(err, s.Update(func(s *State) error {
			now, err := s.ChangeCacheAt(records.KeyOf(c), func(c *records.Cache) error {
				c.Public = s.wantedPublication(c.Public)
				return nil
			})
			if now != nil {
				s.Event(now, "The endpoints of %s have changed, because --advertise or --domain of the service has", c.ID)
			}
			return err
		}))
	}
	p := s.wantedPublication(records.Publication{})
	https := s.Options.IssueCertificate || slices.ContainsFunc(s.Hosts().All(), func(h *records.Host) bool { return h.IssueCertificate })
	if (https || p.Advertise != "" || p.Domain != "") && !datadir.Exists(s.CA.Path()) {
		err = errors.Join(err, s.CA.Create())
	}
	return err
}

// Follow calls f now and after commits, until the service stops.
func (s *State) Follow(f func()) {
	for s.Ctx.Err() == nil {
		changed := s.Changed()
		f()
		select {
		case <-changed:
		case <-s.Ctx.Done():
		}
	}
}

// WatchEndpoints calls PublishEndpoints after commits, which may add a host with other flags or release ports.
func (s *State) WatchEndpoints() {
	reported := ""
	s.Follow(func() {
		if err := s.PublishEndpoints(); err == nil {
			reported = ""
		} else if err.Error() != reported && s.Ctx.Err() == nil {
			reported = err.Error()
			s.Log.Error("cannot apply --advertise, --domain or --https", "error", err)
		}
	})
}

// LoopbackWarning returns a warning if some of the endpoints for a remote caller lead to a loopback address. AWS
// clients cannot show it, so it is also logged and recorded as an event, once per cache.
func (s *State) LoopbackWarning(endpoints []api.Endpoint) (text string) {
	given := map[api.Endpoint]bool{}
	for _, e := range endpoints {
		given[e] = true
	}
	for _, c := range s.Caches() {
		if c.Public.Advertise != "" || !slices.ContainsFunc(c.ClientEndpoints(), func(e records.ClientEndpoint) bool {
			host, port := c.EndpointOf(e.Address)
			return given[api.Endpoint{Address: host, Port: port}] && net.ParseIP(e.Address).IsLoopback()
		}) {
			continue
		}
		text = fmt.Sprintf("The endpoints of %s are loopback addresses, which other machines cannot reach. Start the service with --advertise=HOST.", c.ID)
		if s.Observed.FirstWarning(records.KeyOf(c)) {
			s.Log.Warn(text)
			s.RecordEvent(c.SourceType(), c.ID, "%s", text)
		}
	}
	return text
}
