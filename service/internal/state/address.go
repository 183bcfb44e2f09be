//go:build linux

// Allocating the addresses of nodes and endpoints.

package state

import (
	"errors"
	"fmt"
	"iter"
	"net"
	"net/netip"
	"strconv"
	"syscall"
)

// pool gives each endpoint an address of its own, so that all can use the default port.
type pool struct {
	all  netip.Prefix
	last netip.Addr // the last one allocated; allocation is round-robin

	Offered map[string]bool // allocated, but not in a record yet
}

func NewPool(text string) (*pool, error) {
	all, err := netip.ParsePrefix(text)
	if err != nil || all.Bits() > all.Addr().BitLen()-4 {
		return nil, fmt.Errorf("%q is not a valid address range: expected a CIDR block of at least 16 addresses, such as 127.10.0.0/16", text)
	}
	return &pool{all: all.Masked(), last: all.Masked().Addr(), Offered: map[string]bool{}}, nil
}

var errNoAddress = errors.New("no address is free")

// AllocateAddresses returns n addresses that have no listener on the port. Those that other caches have released come
// last. It must be called in a transaction.
func (s *State) AllocateAddresses(n, port int) (list []string, err error) {
	if err := s.checkOwnPort(port); err != nil {
		return nil, err
	}
	used, reserved := s.addressesInUse(), map[string]bool{}
	for _, r := range s.Released().Rows {
		for address := range r.Roles {
			reserved[address] = true
		}
	}
	for _, reuse := range []bool{false, true} {
		for at := range s.Pool.round() {
			if len(list) == n {
				break
			}
			address := at.String()
			if used[address] || s.Pool.Offered[address] || reserved[address] != reuse {
				continue
			}
			l, err := net.Listen("tcp", net.JoinHostPort(address, strconv.Itoa(port)))
			if errors.Is(err, syscall.EADDRINUSE) {
				continue
			}
			if err != nil { // other addresses would fail too
				return nil, fmt.Errorf("cannot listen on %s port %d: %w", at, port, errors.Unwrap(err))
			}
			l.Close()
			list, s.Pool.last, s.Pool.Offered[address] = append(list, address), at, true
		}
	}
	if len(list) < n {
		for _, address := range list {
			delete(s.Pool.Offered, address)
		}
		return nil, fmt.Errorf("address range %s: %w", s.Pool.all, errNoAddress)
	}
	return list, nil
}

// round yields each address once, starting after the last one allocated. It skips the network and broadcast addresses.
func (p *pool) round() iter.Seq[netip.Addr] {
	return func(yield func(netip.Addr) bool) {
		last := p.last
		for at := last.Next(); p.all.Contains(at.Next()); at = at.Next() {
			if !yield(at) {
				return
			}
		}
		for at := p.all.Addr().Next(); at.Compare(last) <= 0; at = at.Next() {
			if !yield(at) {
				return
			}
		}
	}
}
