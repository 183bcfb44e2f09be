//go:build linux

// The addresses of peer listeners: their syntax, and how regions keep each other informed of them.

package peers

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	pingMethod     Method[struct{}, struct{}]         = "peers.ping"
	announceMethod Method[announcement, announcement] = "peers.announce"

	announceRetry = 5 * time.Second
	maxAddresses  = 256
)

// announcement has the current addresses of its sender.
type announcement struct{ Addresses []string }

// SplitAddress returns the parts of a host:port whose port is a number other than 0.
func SplitAddress(address string) (host, port string, ok bool) {
	host, port, err := net.SplitHostPort(address)
	number, invalid := strconv.ParseUint(port, 10, 16)
	return host, port, err == nil && invalid == nil && number != 0
}

func isWildcard(host string) bool {
	ip, _ := netip.ParseAddr(host)
	return host == "" || ip.IsUnspecified()
}

// CheckAddresses validates the addresses of another region.
func CheckAddresses(list []string) error {
	if len(list) == 0 || len(list) > maxAddresses {
		return fmt.Errorf("a region must have 1 to %d addresses", maxAddresses)
	}
	for _, address := range list {
		if host, _, ok := SplitAddress(address); !ok || isWildcard(host) || len(host) > 253 {
			return fmt.Errorf("%q is not a host and port to connect to, such as eu.example:4568", address)
		}
	}
	return nil
}

// AdvertisedAddress returns where peers reach a listen address, or "" if that is empty. A listener on all interfaces is
// reached at name, or else at the name of this machine.
func AdvertisedAddress(listen, name string) string {
	host, port, ok := SplitAddress(listen)
	if !ok {
		return ""
	}
	if isWildcard(host) {
		machine, _ := os.Hostname() // if it is unknown, the operator gives the address when pairing
		host = cmp.Or(name, machine, "localhost")
	}
	return net.JoinHostPort(host, port)
}

// Ping makes an empty call, and returns how long that took on an established connection.
func (m *Mesh) Ping(ctx context.Context, region string) (roundTrip time.Duration, err error) {
	for range 2 { // the first call may include a handshake
		begun := time.Now()
		if _, err := pingMethod.Call(ctx, m, region, &struct{}{}); err != nil {
			return 0, err
		}
		roundTrip = time.Since(begun)
	}
	return roundTrip, nil
}

// announce exchanges addresses with a region when it is paired, and when those of this service change, so that hosts can
// be added and replaced without pairing again. It returns when the mesh stops.
func (m *Mesh) announce() {
	type exchange struct {
		with *records.Region
		sent []string
	}
	last := map[string]exchange{}
	for m.ctx.Err() == nil {
		changed, addresses := m.Records.Changed(), m.Addresses()
		var retry <-chan time.Time
		m.Prepare()
		for name, r := range m.Records.Regions().Rows {
			if last[name].with == r && slices.Equal(last[name].sent, addresses) {
				continue
			}
			theirs, err := announceMethod.Call(m.ctx, m, name, &announcement{addresses})
			if err == nil {
				_, err = m.storeAddresses(m.ctx, name, theirs)
			}
			if err == nil {
				last[name] = exchange{r, addresses}
			} else {
				changed, retry = nil, time.After(announceRetry) // commits may be much more frequent than retries should be
			}
		}
		select {
		case <-changed:
		case <-retry:
		case <-m.ctx.Done():
		}
	}
}

// storeAddresses records the addresses of a region, and returns those of this service.
func (m *Mesh) storeAddresses(_ context.Context, from string, in *announcement) (_ *announcement, err error) {
	v := m.Records.Begin()
	defer v.End(&err)
	r := v.Regions().Rows[from]
	// A service that was started without its listener has no addresses, and may get the former ones back.
	if r != nil && !r.FixedAddresses && CheckAddresses(in.Addresses) == nil && !slices.Equal(r.Addresses, in.Addresses) {
		_, err = v.Regions().Change(from, func(r *records.Region) error {
			r.Addresses = in.Addresses
			return nil
		})
	}
	return &announcement{m.Addresses()}, err
}
