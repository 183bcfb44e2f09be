//go:build linux

// An access key that one host revokes stops working on all.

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

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/service/api"
)

func TestOneHostRevokesAKey(t *testing.T) {
	t.Parallel()
	all := newHosts(t, "a b")
	writeKeys := func(h *host, content string) {
		if err := os.WriteFile(filepath.Join(h.dir, "access-keys"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const keys = "WEB secret connect-only connect=app@shop"
	for _, h := range all {
		writeKeys(h, keys)
	}
	first := all[0]
	first.Must("CreateUser", "UserId=app", "UserName=app", "Engine=valkey", "AuthenticationMode.Type=iam", "AccessString=on ~* +@all")
	first.Must("CreateUserGroup", "UserGroupId=apps", "Engine=valkey", "UserIds.member.1=app")
	first.Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=for a test", "Engine=valkey", "CacheNodeType=cache.t4g.micro",
		"NumCacheClusters=2", "TransitEncryptionEnabled=true", "UserGroupIds.member.1=apps")
	group := first.Available("shop")
	pem, err := os.ReadFile(filepath.Join(first.dir, "ca.crt"))
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	token := api.Login{Cache: "shop", User: "app", Region: "us-east-1"}.Token(api.Key{ID: "WEB", Secret: "secret"}, time.Now())

	var connections []*redis.Conn
	for _, member := range group.Shards[0].Members {
		c := redis.NewClient(&redis.Options{Addr: member.Endpoint.String(), Username: "app", Password: token, ReadTimeout: harness.Patience, MaxRetries: -1,
			Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := first.Dial(ctx, network, address)
				if err != nil {
					return nil, err
				}
				return tls.Client(conn, &tls.Config{RootCAs: roots, ServerName: member.Endpoint.Address, MinVersion: tls.VersionTLS12}), nil
			}})
		defer c.Close()
		harness.Eventually(t, harness.Patience, "a login", func() (bool, string) {
			conn := c.Conn()
			err := conn.Ping(t.Context()).Err()
			if err != nil {
				_ = conn.Close()
				return false, fmt.Sprint(err)
			}
			connections = append(connections, conn)
			return true, ""
		})
	}
	harness.Eventually(t, harness.Patience, "the second host has read its file", func() (bool, string) {
		return strings.Contains(all[1].log.String(), "the access keys have changed"), ""
	})
	writeKeys(all[1], "# none")
	for _, conn := range connections {
		harness.Eventually(t, harness.Patience, "the connection is closed", func() (bool, string) { return conn.Ping(t.Context()).Err() != nil, "" })
	}
}
