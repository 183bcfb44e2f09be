// Health and metrics over HTTP, as probes and scrapers see them.

package lifecycle

import (
	"io"
	"net/http"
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
