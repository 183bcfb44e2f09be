// Detecting requests from this host.

package page

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// FromHere reports whether a request comes from a browser on this host. The Host header has to name this host too, or
// DNS rebinding would let another site's scripts read the pages. A proxied request is never local.
func FromHere(r *http.Request) bool {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil || !peer.Addr().Unmap().IsLoopback() {
		return false
	}
	if Proxied(r) {
		return false
	}
	host, _, err := net.SplitHostPort(r.Host)
	if err != nil {
		host = r.Host
	}
	at, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && at.IsLoopback()
}

// Proxied reports whether a reverse proxy has forwarded the request, in which case the peer's address is not the client's.
func Proxied(r *http.Request) bool {
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Forwarded-") || slices.Contains([]string{"Forwarded", "Via", "X-Real-Ip", "True-Client-Ip", "Cf-Connecting-Ip"}, name) {
			return true
		}
	}
	return false
}
