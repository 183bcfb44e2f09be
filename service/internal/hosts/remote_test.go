//go:build linux

package hosts

import (
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// TestRemovalFromALostHost: a removal fails as soon as the host is lost, not at its timeout.
func TestRemovalFromALostHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		go func() { _, _ = theirs.Read(make([]byte, 1000)) }()
		requested := time.Now()
		h := &Hosts{log: hclog.NewNullLogger(), rpc: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return ours, nil }}}
		on := &remoteHost{h: h, ctx: t.Context(), id: "lost", lost: func() bool { return time.Since(requested) > hostLease }}
		if err := on.Remove("shop-002"); err == nil || time.Since(requested) > 2*hostLease {
			t.Errorf("after %v: %v", time.Since(requested), err)
		}
	})
}
