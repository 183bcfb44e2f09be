package monitoring

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/stat"
)

// ask gives the answer of a server that stands as the subject says to a peer.
func ask(t *testing.T, s Subject, peer, path string) (int, string) {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, path, nil)
	r.RemoteAddr = peer
	w := httptest.NewRecorder()
	New(s, hclog.NewNullLogger()).http.Handler.ServeHTTP(w, r)
	body, err := io.ReadAll(w.Result().Body)
	if err != nil {
		t.Fatal(err)
	}
	return w.Code, string(body)
}

// serving is a server to which nothing is wrong.
func serving() Subject {
	return Subject{
		Name:    "redis",
		Samples: func(func(stat.Sample)) {},
		Answers: func(context.Context) bool { return true },
		Waits:   func() string { return "" },
		Admits:  netip.Addr.IsLoopback,
	}
}

const local, remote = "127.0.0.1:5000", "192.0.2.1:5000"

func TestHealth(t *testing.T) {
	stuck, loading := serving(), serving()
	stuck.Answers = func(ctx context.Context) bool { return false }
	loading.Waits = func() string { return "loading the data" }
	for _, test := range []struct {
		of         Subject
		peer, path string
		status     int
		text       string
	}{
		{serving(), local, "/healthz", 200, "ok\n"}, {serving(), local, "/readyz", 200, "ok\n"}, {serving(), "[::1]:5000", "/readyz", 200, "ok\n"},
		{stuck, local, "/healthz", 503, "the server is not processing requests\n"}, {loading, local, "/healthz", 200, "ok\n"}, {loading, local, "/readyz", 503, "loading the data\n"},
		{serving(), local, "/nosuch", 404, "available endpoints: /metrics, /healthz and /readyz\n"},
	} {
		if status, text := ask(t, test.of, test.peer, test.path); status != test.status || text != test.text {
			t.Errorf("%s: %d %q, want %d %q", test.path, status, text, test.status, test.text)
		}
	}
	for _, path := range []string{"/metrics", "/healthz", "/readyz", "/"} {
		if status, text := ask(t, serving(), remote, path); status != 403 || !strings.Contains(text, "protected mode") {
			t.Errorf("%s from another machine: %d %q", path, status, text)
		}
	}
}

func TestMetrics(t *testing.T) {
	s := serving()
	s.Samples = func(give func(stat.Sample)) {
		give(stat.Sample{Name: "up", Help: "1.", Kind: stat.KindGauge, Value: 1})
		for _, db := range []string{"db0", "db1"} {
			give(stat.Sample{Name: "db_keys", Help: "Keys of " + db + ".", Kind: stat.KindGauge, Labels: []stat.Label{{Name: "db", Value: db}}, Value: 5})
		}
		give(stat.Sample{Name: "errors_total", Help: "Errors.", Kind: stat.KindCounter, Labels: []stat.Label{{Name: "err", Value: "A\"B\n\xff"}}, Value: 2}) // no UTF-8: left out
		give(stat.Sample{Name: "errors_total", Help: "Errors.", Kind: stat.KindCounter, Labels: []stat.Label{{Name: "err", Value: "A\"B\n"}}, Value: 3})
	}
	want := `# HELP redis_db_keys Keys of db0.
# TYPE redis_db_keys gauge
redis_db_keys{db="db0"} 5
redis_db_keys{db="db1"} 5
# HELP redis_errors_total Errors.
# TYPE redis_errors_total counter
redis_errors_total{err="A\"B\n"} 3
# HELP redis_up 1.
# TYPE redis_up gauge
redis_up 1
`
	if status, got := ask(t, s, local, "/metrics"); status != 200 || got != want {
		t.Errorf("%d\n%s", status, got)
	}
}
