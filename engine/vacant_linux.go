// Whether a TCP address of this host has a listener, asked of the kernel and not of the network.

package engine

import (
	"net"
	"slices"

	"golang.org/x/sys/unix"
)

// vacant binds the address without listening. With SO_REUSEADDR that fails exactly if another socket listens there,
// and it does not keep a restarting server from binding the same address.
func vacant(address string) bool {
	at, err := net.ResolveTCPAddr("tcp", address)
	if err != nil || !isLocal(at.IP) { // ip_nonlocal_bind would let any address be bound
		return false
	}
	family, to := unix.AF_INET6, unix.Sockaddr(&unix.SockaddrInet6{Port: at.Port, Addr: [16]byte(at.IP.To16())})
	if ip := at.IP.To4(); ip != nil {
		family, to = unix.AF_INET, &unix.SockaddrInet4{Port: at.Port, Addr: [4]byte(ip)}
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer closeSocket(fd)
	return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1) == nil && unix.Bind(fd, to) == nil
}

func isLocal(ip net.IP) bool {
	if ip.IsLoopback() {
		return true
	}
	own, _ := net.InterfaceAddrs() // after an error no address counts as local
	return slices.ContainsFunc(own, func(a net.Addr) bool {
		prefix, ok := a.(*net.IPNet)
		return ok && prefix.IP.Equal(ip)
	})
}
