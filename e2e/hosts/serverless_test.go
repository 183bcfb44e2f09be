//go:build linux && campaign

// A serverless cache that outgrows its host, and then loses another one.

package hosts

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/config/cgroup"
	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/e2e/internal/workload"
)

// serverlessClient never retries, so that every failed request is seen.
func (h *host) serverlessClient(at endpoint) *redis.Client {
	pem, err := os.ReadFile(filepath.Join(h.dir, "ca.crt"))
	if err != nil {
		h.Fatal(err)
	}
	trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: at.Address, MinVersion: tls.VersionTLS12}
	trust.RootCAs.AppendCertsFromPEM(pem)
	c := redis.NewClient(&redis.Options{Addr: at.String(), ReadTimeout: harness.Patience, MaxRetries: -1, Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := h.Dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return tls.Client(conn, trust), nil
	}})
	h.Cleanup(func() { _ = c.Close() })
	return c
}

func TestServerlessMove(t *testing.T) {
	all := newHosts(t, "a b c")
	all[0].Must("CreateServerlessCache", "ServerlessCacheName=shop", "Engine=valkey")
	at := all[0].Serverless("shop").Endpoint
	cramped, others := on(t, all, "shop.serverless-001")

	// An idle node leaves 250 MB of the primary's host.
	for _, h := range all {
		size := cgroup.Available(os.DirFS("/")) - 250<<20
		if err := os.WriteFile(filepath.Join(h.dir, "node-types"), fmt.Appendf(nil, "cache.ballast %d\n", size), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	all[0].Must("CreateCacheCluster", "CacheClusterId=ballast", "Engine=redis", "CacheNodeType=cache.ballast", "PreferredAvailabilityZone="+cramped.zone)

	c := others[0].serverlessClient(at) // through the proxy
	stop, keys := workload.Count(t, c, "count:"), workload.Keys{Count: 40_000, ValueSize: 8 << 10}
	keys.Write(t, c)
	harness.Eventually(t, harness.Patience, "the primary has left its host", func() (bool, string) { return !cramped.has("shop.serverless-001"), "" })
	keys.Verify(t, c)
	t.Log(stop())
	if events, err := all[0].Ask("DescribeEvents", "SourceType=serverless-cache"); !strings.Contains(string(events), "is moving") || strings.Contains(string(events), "cannot grow") {
		t.Errorf("%s %v", events, err)
	}

	lost, others := on(t, all, "shop.serverless-gateway-1")
	lost.vanish()
	began, c := time.Now(), others[1].serverlessClient(at)
	harness.Eventually(t, harness.Patience, "the endpoint is back", func() (bool, string) {
		err := c.Get(context.Background(), "count:0").Err()
		return err == nil, fmt.Sprint(err)
	})
	t.Log("the endpoint is back after", time.Since(began))
	keys.Verify(t, c)
}
