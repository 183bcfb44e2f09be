//go:build linux

// Tunnels: POST /tunnel/DATASTORE/SHARD, whose bodies carry a replication link in both directions.

package peers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	// tunnelWindow is what the primary region may send ahead. It allows 40 MB/s per shard at a round trip of 100 ms.
	tunnelWindow = 4 << 20
	tunnelBuffer = 64 << 10
	// tunnelWarningPeriod limits the log to one failure per group, because its nodes retry several times a second.
	tunnelWarningPeriod = time.Minute
)

// connKey is the context key of the connection on which a request has arrived.
type connKey struct{}

// cancelWhen calls cancel when outdated becomes true, which it checks after each commit until ctx is canceled.
func (m *Mesh) cancelWhen(ctx context.Context, cancel func(), outdated func() bool) {
	m.start("route of a tunnel", func() {
		defer cancel()
		for {
			changed := m.Records.Changed()
			if outdated() {
				return
			}
			select {
			case <-changed:
			case <-ctx.Done():
				return
			}
		}
	})
}

// upstreamURL returns where a shard of a secondary replicates from, or "".
func (m *Mesh) upstreamURL(group, shard string) string {
	v := m.Records.Pin()
	c := v.Groups().Rows[group]
	if c == nil || !c.Membership.Secondary() || c.Shard(shard) == nil || v.Regions().Rows[c.Membership.Upstream] == nil {
		return ""
	}
	return urlOf(v.Regions().Rows[c.Membership.Upstream], "/tunnel/"+url.PathEscape(c.Membership.Datastore)+"/"+url.PathEscape(shard))
}

// serveUpstream carries the connection of a local node to the primary region.
func (m *Mesh) serveUpstream(group, shard string, node net.Conn) {
	to := m.upstreamURL(group, shard)
	if to == "" {
		return
	}
	ctx, cancel := context.WithCancel(m.ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { node.Close() })
	m.cancelWhen(ctx, cancel, func() bool { return m.upstreamURL(group, shard) != to })
	if err := m.openTunnel(ctx, to, node); err != nil && ctx.Err() == nil {
		m.mu.Lock()
		due := time.Since(m.warned[group]) > tunnelWarningPeriod
		if due {
			m.warned[group] = time.Now()
		}
		m.mu.Unlock()
		if due {
			m.Log.Warn("cannot connect to the primary region: retrying", "group", group, "shard", shard, "error", err)
		}
	}
}

// openTunnel returns when the tunnel has ended, or an error if there was none. Each tunnel has a connection of its own,
// so that a full sync delays neither calls nor other shards.
func (m *Mesh) openTunnel(ctx context.Context, to string, node net.Conn) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, to, node)
	if err != nil {
		return err
	}
	link, err := m.connect(r)
	if err != nil {
		return err
	}
	defer link.Close()
	response, err := link.RoundTrip(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	defer node.Close() // first, because closing the response waits for the reader of the request
	if response.StatusCode != http.StatusOK {
		text, _ := readMessage(response.Body) // the status suffices
		return fmt.Errorf("%s: %s", response.Status, strings.TrimSpace(string(text)))
	}
	_, _ = io.CopyBuffer(struct{ io.Writer }{node}, response.Body, make([]byte, tunnelBuffer)) // the node reports a broken link
	return nil
}

// primaryNode is where a tunnel ends.
type primaryNode struct{ host, id string }

// tunnelEnd returns the primary of a shard, if a region is still paired and is a member of the datastore.
func (m *Mesh) tunnelEnd(from *records.Region, datastore, shard string) (primaryNode, error) {
	v := m.Records.Pin()
	g, paired := v.GlobalNamed(datastore), v.Regions().Rows[from.Name]
	if g == nil || g.Member(from.Name) == nil || g.Member(m.Region) == nil || paired == nil || paired.Fingerprint != from.Fingerprint {
		return primaryNode{}, fmt.Errorf("%s shares no global datastore %s with %s", m.Region, datastore, from.Name)
	}
	c := v.Groups().Rows[g.Member(m.Region).Group]
	if c == nil || c.Shard(shard) == nil {
		return primaryNode{}, fmt.Errorf("%s has no shard %s in %s", datastore, shard, m.Region)
	}
	sh := c.Shard(shard)
	n := sh.Node(sh.Primary)
	if n == nil {
		return primaryNode{}, errors.New("the shard has no primary")
	}
	return primaryNode{n.Host, n.ID}, nil
}

// serveTunnel connects a tunnel from a secondary region to a local primary.
func (m *Mesh) serveTunnel(w http.ResponseWriter, r *http.Request, from *records.Region) {
	datastore, shard := r.PathValue("datastore"), r.PathValue("shard")
	end, err := m.tunnelEnd(from, datastore, shard)
	if err != nil {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	node, err := m.DialNode(end.host, end.id)
	if err != nil {
		http.Error(w, "the node "+end.id+" does not respond", http.StatusServiceUnavailable)
		return
	}
	defer node.Close()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	link := ctx.Value(connKey{}).(net.Conn)
	// Closing the link interrupts a write that waits for the window. After a regular end, the other side closes it.
	defer context.AfterFunc(ctx, func() {
		node.Close()
		link.Close()
	})()
	m.cancelWhen(ctx, cancel, func() bool {
		now, _ := m.tunnelEnd(from, datastore, shard)
		return now != end
	})
	m.start("requests of a secondary region", func() {
		defer node.Close()
		_, _ = io.Copy(node, r.Body) // any end is the end of the tunnel
	})
	out, buffer := http.NewResponseController(w), make([]byte, tunnelBuffer)
	for out.Flush() == nil {
		n, err := node.Read(buffer)
		if _, failed := w.Write(buffer[:n]); err != nil || failed != nil {
			return
		}
	}
}
