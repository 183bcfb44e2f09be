// Detection of a member's address when none is configured.

package member

import (
	"net"
	"strings"
)

// Local reports whether all bind addresses are loopback addresses.
func Local(listen []string) bool {
	for _, host := range listen {
		host = strings.Trim(strings.TrimPrefix(host, "-"), "[]")
		if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return false
		}
	}
	return true
}

// OwnHost returns the address at which others reach this machine: the first specific bind address or, with a wildcard
// bind, the source address of the route to the others.
func OwnHost(listen, others []string) string {
	for _, host := range listen {
		host = strings.Trim(strings.TrimPrefix(host, "-"), "[]")
		if ip := net.ParseIP(host); host != "*" && host != "::*" && (ip == nil || !ip.IsUnspecified()) {
			return host
		}
	}
	for _, at := range others {
		if conn, err := net.Dial("udp", at); err == nil { // sends nothing
			defer conn.Close()
			return conn.LocalAddr().(*net.UDPAddr).IP.String()
		}
	}
	addresses, _ := net.InterfaceAddrs()
	for _, a := range addresses {
		if own, is := a.(*net.IPNet); is && own.IP.IsGlobalUnicast() {
			return own.IP.String()
		}
	}
	return "127.0.0.1"
}

// IsOwn reports whether an address belongs to one of this machine's interfaces.
func IsOwn(host string) bool {
	addresses, _ := net.InterfaceAddrs()
	for _, a := range addresses {
		if own, is := a.(*net.IPNet); is && own.IP.Equal(net.ParseIP(host)) {
			return true
		}
	}
	return false
}
