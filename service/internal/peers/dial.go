//go:build linux

// Connecting to whichever host of a region answers first.

package peers

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// dialStagger is how long one address gets before the next is tried too.
const dialStagger = 300 * time.Millisecond

// urlOf names a region by its fingerprint and by the addresses that the operator has fixed, so that an established
// connection is not used after either has changed.
func urlOf(r *records.Region, path string) string {
	var fixed uint32
	if r.FixedAddresses {
		fixed = crc32.ChecksumIEEE([]byte(strings.Join(r.Addresses, " ")))
	}
	return fmt.Sprintf("https://%s.%x%s", r.Fingerprint, fixed, path)
}

// connect opens a new connection for a request to a URL from urlOf.
func (m *Mesh) connect(r *http.Request) (*http.ClientConn, error) {
	return m.transport.NewClientConn(r.Context(), "https", net.JoinHostPort(r.URL.Host, "443"))
}

// dial connects to the region in a host:port from urlOf. A completed handshake proves that its leader was reached.
func (m *Mesh) dial(ctx context.Context, _, host string) (net.Conn, error) {
	key, _, _ := strings.Cut(host, ".")
	to := m.regionWithKey(key)
	if to == nil {
		return nil, ErrNotPaired
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()

	type result struct {
		address string
		conn    net.Conn
		err     error
	}
	results, finished := make(chan result), make(chan struct{})
	defer close(finished)
	dialer := tls.Dialer{Config: m.clientTLS(to)}
	err := errors.New("it has no address")
	for waiting, pending := m.dialOrder(to), 0; len(waiting)+pending > 0; {
		var stagger <-chan time.Time
		if len(waiting) > 0 {
			address := waiting[0]
			waiting, pending, stagger = waiting[1:], pending+1, time.After(dialStagger)
			engine.Go("connection to a region", m.Log, func() {
				conn, err := dialer.DialContext(ctx, "tcp", address)
				select {
				case results <- result{address, conn, err}:
				case <-finished:
					if err == nil {
						conn.Close()
					}
				}
			})
		}
		select {
		case <-stagger:
		case r := <-results:
			if pending--; r.err == nil {
				m.mu.Lock()
				m.preferred[to.Name] = r.address
				m.mu.Unlock()
				return r.conn, nil
			}
			err = fmt.Errorf("%s: %w", r.address, r.err)
		}
	}
	return nil, err
}

// dialOrder returns the addresses of a region, starting with the one that worked last.
func (m *Mesh) dialOrder(r *records.Region) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	first := max(0, slices.Index(r.Addresses, m.preferred[r.Name]))
	return slices.Concat(r.Addresses[first:], r.Addresses[:first])
}
