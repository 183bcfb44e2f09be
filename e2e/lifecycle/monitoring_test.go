// Health and metrics over HTTP, as probes and scrapers see them.

package lifecycle

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestHTTPPort(t *testing.T) {
	for _, start := range []func(testing.TB, ...string) *harness.Server{harness.Redis, harness.Memcached} {
		_, port := port(t)
		s := start(t, "--http-port="+port, "--http-bind=127.0.0.1")
		for path, want := range map[string]string{"healthz": "ok\n", "readyz": "ok\n", "metrics": "\n" + s.Kind + "_up 1\n", "": "available endpoints: /metrics, /healthz and /readyz\n"} {
			reply, err := http.Get("http://127.0.0.1:" + port + "/" + path)
			if err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(reply.Body)
			reply.Body.Close()
			if err != nil || !strings.Contains(string(got), want) {
				t.Errorf("%s: /%s: %.300q %v", s.Kind, path, got, err)
			}
		}
		code, out := run(t, harness.Bin(t), "--engine="+s.Kind, "--port=0", "--unixsocket=s", "--http-port="+port, "--http-bind=127.0.0.1")
		if code != 1 || !strings.Contains(out, "http-port") || !strings.Contains(out, port) {
			t.Errorf("%s on a taken http-port: status %d\n%s", s.Kind, code, out)
		}
	}
}

func TestHTTPSPort(t *testing.T) {
	dir := t.TempDir()
	cert, key := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	if code, out := run(t, harness.Need(t, "openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=console",
		"-addext", "subjectAltName=IP:127.0.0.1", "-out", cert, "-keyout", key); code != 0 {
		t.Fatal(out)
	}
	for _, start := range []func(testing.TB, ...string) *harness.Server{harness.Redis, harness.Memcached} {
		_, port := port(t)
		s := start(t, "--http-port="+port, "--http-bind=127.0.0.1", "--http-console=yes", "--http-tls-cert-file="+cert, "--http-tls-key-file="+key)
		for scheme, served := range map[string]bool{"https": true, "http": false} {
			code, out := run(t, harness.Need(t, "curl"), "-sSf", "--noproxy", "*", "--cacert", cert, scheme+"://127.0.0.1:"+port+"/console/")
			if (code == 0 && strings.Contains(out, "<title>")) != served {
				t.Errorf("%s over %s: status %d\n%.300s", s.Kind, scheme, code, out)
			}
		}
	}
}
