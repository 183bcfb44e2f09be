// IAM logins and the identities of gateways, over connections.

package redis

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

var iamUsers = "user app on #" + strings.Repeat("0", 64) + " ~* &* +@all -config\nuser ann on >pw ~* &* +@all -config\nuser default on nopass ~* &* +@all\n"

// iamRig returns a server that admits a token as app, and the path of its ACL file.
func iamRig(t *testing.T) (r *rig, token, path string) {
	t.Helper()
	now := time.Now().UTC()
	day, key := now.Format("20060102"), []byte("AWS4secret")
	for _, part := range []string{day, "us-east-1", "elasticache", "aws4_request"} {
		h := hmac.New(sha256.New, key)
		h.Write([]byte(part))
		key = h.Sum(nil)
	}
	path = filepath.Join(t.TempDir(), "users.acl")
	if err := errors.Join(os.WriteFile(path, []byte(iamUsers), 0o600), os.WriteFile(path+".iam", fmt.Appendf(nil, "iam-grant app AKID shop - us-east-1 c1 %s=%x\n", day, key), 0o600)); err != nil {
		t.Fatal(err)
	}
	r, err := configured(t, "aclfile "+path+"\n")
	if err != nil {
		t.Fatal(err)
	}
	get, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://shop/?Action=connect&User=app&X-Amz-Expires=900", nil)
	if err != nil {
		t.Fatal(err)
	}
	url, _, err := v4.NewSigner().PresignHTTP(t.Context(), aws.Credentials{AccessKeyID: "AKID", SecretAccessKey: "secret"}, get, fmt.Sprintf("%x", sha256.Sum256(nil)), "elasticache", "us-east-1", now)
	if err != nil {
		t.Fatal(err)
	}
	return r, strings.TrimPrefix(url, "http://"), path
}

func TestIAMLogin(t *testing.T) {
	r, token, path := iamRig(t)
	address := r.listen()
	admin, app, gateway, reset, other := dial(t, address), dial(t, address), dial(t, address), dial(t, address), dial(t, address)
	admin.expect("+OK\r\n", "acl", "load")
	app.expect(wrongPass, "auth", "app", "")
	app.expect(wrongPass, "auth", "ann", token)
	app.expect("+OK\r\n", "multi")
	app.expect("+QUEUED\r\n", "auth", "app", token)
	app.expect("*1\r\n-ERR IAM authentication is not allowed inside MULTI\r\n", "exec")
	for _, w := range []*wire{app, reset, other} {
		w.expect("+OK\r\n", "auth", "app", token)
	}
	reset.expect("+RESET\r\n", "reset")
	other.expect("+OK\r\n", "auth", "ann", "pw")
	gateway.expect("*2\r\n"+bulk("key:AKID/c1")+":43200000\r\n", "cachesrv", "verify", "app", token)
	gateway.expect(bulk("default"), "acl", "whoami")
	gateway.expect("+OK\r\n", "cachesrv", "assume", "app", "key:AKID/c1")
	gateway.expect(bulk("app"), "acl", "whoami")

	if err := os.Remove(path + ".iam"); err != nil {
		t.Fatal(err)
	}
	admin.expect("+OK\r\n", "acl", "load")
	app.closed()
	gateway.closed()
	reset.expect(bulk("default"), "acl", "whoami")
	other.expect(bulk("ann"), "acl", "whoami")
	other.expect(wrongPass, "auth", "app", token)
}

func TestOnlyGatewaysActForOthers(t *testing.T) {
	r, _, _ := iamRig(t)
	address := r.listen()
	ann, gateway := dial(t, address), dial(t, address)
	ann.expect("+OK\r\n", "auth", "ann", "pw")
	for _, sub := range []string{"verify", "assume"} {
		ann.expect("-NOPERM Only a user without any restriction may act for other users\r\n", "cachesrv", sub, "default", "nopass")
	}
	gateway.expect(wrongPass, "cachesrv", "verify", "ann", "wrong")
	if _, err := io.WriteString(gateway, request("cachesrv", "assume", "ann", "nopass")+request("set", "a", "1")); err != nil {
		t.Fatal(err)
	}
	gateway.expect(wrongPass)
	gateway.closed()
	ann.expect(":0\r\n", "exists", "a")
}

func TestTokensAreNeverShown(t *testing.T) {
	r, token, _ := iamRig(t)
	address := r.listen()
	r.client().must("config", "set", "slowlog-log-slower-than", "0")
	monitor := dial(t, address)
	monitor.expect("+OK\r\n", "monitor")
	for _, line := range []string{"auth app TOKEN", "auth ann TOKEN", "auth TOKEN", "auth app TOKEN more", "hello 3 auth app TOKEN", "hello 4 auth app TOKEN", "hello 3 auth TOKEN", "cachesrv verify app TOKEN"} {
		r.client().do(strings.Fields(strings.Replace(line, "TOKEN", token, 1))...)
	}
	c := r.client()
	c.do("echo", "last")
	var shown []byte
	for buffer := make([]byte, 4096); !strings.Contains(string(shown), `"last"`); {
		n, err := monitor.Read(buffer)
		if err != nil {
			t.Fatal(err)
		}
		shown = append(shown, buffer[:n]...)
	}
	slow := c.do("slowlog", "get", "100")
	if text := string(shown) + slow + c.do("acl", "log") + c.do("acl", "list"); strings.Contains(text, "X-Amz") || strings.Contains(text, "AKID") || !strings.Contains(slow, "(redacted)") {
		t.Error(text)
	}
}

func TestDelayedIAMLoginsAreCounted(t *testing.T) {
	r, token, _ := iamRig(t)
	r.e.delayLocal = true
	for range 30 { // in the future, so that the delay outlasts the test
		r.e.penalties.Failed(netip.MustParseAddr("127.0.0.1"), r.e.clock()+time.Hour, time.Hour)
	}
	if err := r.set.Set("auth-delay-max", "1"); err != nil {
		t.Fatal(err)
	}
	w := dial(t, r.listen())
	w.expect("+OK\r\n", "auth", "ann", "pw")
	w.expect("+OK\r\n", "auth", "app", token)
	if info := w.text("info", "stats"); !strings.Contains(info, "iam_authentication_throttled:1\r\n") {
		t.Error(info)
	}
}
