//go:build linux

package hosts

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// counted counts the bytes of successful responses.
type counted struct {
	http.ResponseWriter
	bytes   *int
	refused bool
}

func (c *counted) WriteHeader(status int) {
	c.refused = status >= http.StatusBadRequest
	c.ResponseWriter.WriteHeader(status)
}

func (c *counted) Write(b []byte) (int, error) {
	if !c.refused {
		*c.bytes += len(b)
	}
	return c.ResponseWriter.Write(b)
}

// TestMirrorJournals: an appended file is copied incrementally, and a rewritten one completely.
func TestMirrorJournals(t *testing.T) {
	there, here, sent := t.TempDir(), t.TempDir(), 0
	routes := newAgent(machine.NewLocal(there, "", hclog.NewNullLogger())).routes()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			w = &counted{ResponseWriter: w, bytes: &sent}
		}
		routes.ServeHTTP(w, r)
	}))
	defer server.Close()
	h := &Hosts{o: state.Options{Dir: here}, log: hclog.NewNullLogger(), rpc: &http.Transport{}}
	from := &remoteHost{h: h, ctx: t.Context(), id: server.Listener.Addr().String()}
	const day = "metrics/shop-001.0001/20270101"
	for _, step := range []struct {
		name, text string
		more       bool // append to the file
		sent       int
	}{
		{day, "minute 1, minute 2, ", false, 20},
		{day, "minute 3, ", true, 10},
		{day, "", true, 0},
		{"events", "a\nb\n", false, 4},
		{"events", "b\nc\nd\n", false, 6}, // old events have expired
		{"events", "e\n", true, 2},
		{"alarms", "[1]", false, 3},
		{"alarms", "[2]", false, 3},
		{"alarms", "[]", false, 2},
		{"alarms", "", false, 0},
	} {
		path := filepath.Join(there, step.name)
		old, _ := os.ReadFile(path) // there may be none
		text := step.text
		if step.more {
			text = string(old) + text
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		sent = 0
		if _, err := h.copyJournals(from, datadir.MetricsDir, "events", "alarms"); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(filepath.Join(here, step.name))
		if err != nil || string(got) != text || sent != step.sent {
			t.Errorf("%s with %q: %d bytes came, and here is %q, %v", step.name, text, sent, got, err)
		}
	}
	h.journals.Lock() // this host becomes the leader
	if err := os.WriteFile(filepath.Join(there, "events"), []byte("another one"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := h.copyJournals(from, "events"); !errors.Is(err, errIsLeader) {
		t.Errorf("while this host leads: %v", err)
	}
	if text, err := os.ReadFile(filepath.Join(here, "events")); err != nil || string(text) != "b\nc\nd\ne\n" {
		t.Errorf("the events of the host that leads are now %q, %v", text, err)
	}
}

// TestStalledTransfer: a stalled transfer fails before TCP would time out.
func TestStalledTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		go func() {
			_, _ = theirs.Read(make([]byte, 1000))
			_, _ = io.WriteString(theirs, "HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nhalf of it")
		}()
		h := &Hosts{log: hclog.NewNullLogger(), rpc: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return ours, nil }}}
		to, requested := filepath.Join(t.TempDir(), "shop.rdb"), time.Now()
		if err := (&remoteHost{h: h, ctx: t.Context(), id: "lost"}).copy("backups/shop.rdb", to); err == nil || time.Since(requested) > time.Minute {
			t.Errorf("after %v: %v", time.Since(requested), err)
		}
		if datadir.Exists(to) {
			t.Error("half a file is there")
		}
		if list, _ := os.ReadDir(filepath.Dir(to)); len(list) > 0 && strings.HasPrefix(list[0].Name(), ".coming") {
			t.Error("and what has come is left beside it")
		}
	})
}
