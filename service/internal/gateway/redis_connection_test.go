//go:build linux

// Tests of IAM logins, and of the permissions of links.

package gateway_test

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/access"
	"github.com/cachesrv/cachesrv/service/internal/gateway"
	"github.com/cachesrv/cachesrv/service/internal/gateway/gatewaytest"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

func TestIAMLoginsExpire(t *testing.T) {
	now, path := time.Now(), filepath.Join(t.TempDir(), "users.acl")
	grant := access.Grant{Key: "WEB", Secret: "secret"}.Line("app", access.Target{Name: "shop", Region: "us-east-1", Serverless: true}, now)
	if err := errors.Join(os.WriteFile(path, []byte("user app on #"+records.IAMPassword+" ~* +@all\n"), 0o600), os.WriteFile(path+".iam", []byte(grant), 0o600)); err != nil {
		t.Fatal(err)
	}
	cache := gatewaytest.Start(t, gateway.Redis(), "aclfile", path)
	token := api.Login{Cache: "shop", Serverless: true, User: "app", Region: "us-east-1"}.Token(api.Key{ID: "WEB", Secret: "secret"}, now)
	idle, blocked, other := dial(t, cache), dial(t, cache), dial(t, cache)
	for _, c := range []*client{idle, blocked, other} {
		c.talk("AUTH app " + token + " => OK")
	}
	other.talk("RESET => RESET\nPING => PONG")
	for _, c := range []*client{idle, other} {
		c.talk("PING => PONG") // a later request locks the client, which orders its login before ExpireLogins
	}
	blocked.send("BLPOP queue 0", "SET late 1")
	awaitInfo(t, cache.Primary, "blocked_clients:1")

	cache.ExpireLogins()
	idle.expectClosed()
	if _, err := io.Copy(io.Discard, blocked); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the blocked client is still connected")
	}
	other.talk("GET late => nil")
	if n := cache.Stats().IAMExpirations; n != 2 {
		t.Errorf("%d logins have expired", n)
	}
}

// TestScanPermission: SCAN needs the same permission before and after a cache gets cluster mode.
func TestScanPermission(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	clustered := gatewaytest.StartNode(t, harness.FreeNodePort(t), "cluster-enabled", "yes")
	retry(t, clustered, "CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	for _, n := range []*gatewaytest.Node{cache.Primary, clustered} {
		n.Do(t, "ACL", "SETUSER", "with", "on", ">pw", "~*", "+scan")
		n.Do(t, "ACL", "SETUSER", "without", "on", ">pw", "~*", "+@all", "-scan")
		list(t, cache, n)
		dial(t, cache).talk(`
			AUTH with pw => OK
			SCAN 0 => [...
			AUTH without pw => OK
			SCAN 0 => -NOPERM User without has no permissions to run the 'scan' command`)
	}
}
