//go:build linux

// The names of the zone and their addresses, as derived from the records.

package zone

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// table maps fully qualified, lower-case names to addresses. It is immutable once it is built.
type table map[string][]netip.Addr

// newTable returns the zone as the host self sees it. In a single-host service, hosts has one entry with the ID "".
func newTable(domain, self string, hosts map[string]*records.Host, caches []*records.Cache) table {
	apex := domain + "."
	t := table{apex: nil}
	add := func(name string, at netip.Addr) {
		if at.IsValid() && !slices.Contains(t[name], at) {
			t[name] = append(t[name], at)
		}
	}
	// Every host serves the API and DNS. This one comes first, since it is known to be up.
	for _, id := range append([]string{self}, slices.Sorted(maps.Keys(hosts))...) {
		add(apex, addressOf(hosts[id]))
	}
	for _, c := range caches {
		if c.Public.Domain != domain {
			continue
		}
		for _, e := range c.ClientEndpoints() {
			if c.Public.Names[e.Address] == "" { // it shares the name of another endpoint
				continue
			}
			name := c.Public.Names[e.Address] + "." + apex
			// NXDOMAIN for a parent would deny the names below it, so it exists without addresses.
			for parent := name; parent != apex; _, parent, _ = strings.Cut(parent, ".") {
				if _, exists := t[parent]; !exists {
					t[parent] = nil
				}
			}
			switch {
			case c.Public.Advertise == "": // the address itself moves in a failover
				at, _ := netip.ParseAddr(e.Address)
				add(name, at)
			case len(e.Nodes) == 0: // this host proxies the connection if it has no node
				add(name, addressOf(hosts[self]))
			default:
				for _, n := range e.Nodes {
					add(name, addressOf(hosts[n.Host]))
				}
			}
		}
	}
	return t
}

// addressOf returns the address at which clients reach a host. It is invalid if there is none. h may be nil.
func addressOf(h *records.Host) netip.Addr {
	if h == nil {
		return netip.Addr{}
	}
	if at, err := netip.ParseAddr(h.Advertise); err == nil {
		return at
	}
	at, _ := netip.ParseAddrPort(h.Address)
	return at.Addr().Unmap()
}
