package delivery

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

// longestWait only ends what hangs.
const longestWait = time.Minute

// eventually waits for a condition that must come true.
func eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	for end := time.Now().Add(longestWait); !is(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("in vain: %s", what)
		}
	}
}

func start(t *testing.T, destination string, json bool) *Queue {
	t.Helper()
	q, err := New(destination, json)
	if err != nil {
		t.Fatal(err)
	}
	q.Start(hclog.NewNullLogger())
	t.Cleanup(q.Close)
	return q
}

func TestFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "slow.log")
	text := func(path string) string {
		b, err := os.ReadFile(path)
		if err != nil {
			return err.Error()
		}
		return string(b)
	}
	q := start(t, path, false)
	q.Add(hclog.Info, []byte("one"))
	q.Add(hclog.Info, []byte("two\n"))
	eventually(t, "both lines", func() bool { return text(path) == "one\ntwo\n" })
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	q.Add(hclog.Info, []byte("three"))
	q.Close() // what is there is written
	<-q.stopped
	if got := text(path); got != "three\n" {
		t.Errorf("after a rotation: %q", got)
	}
}

// receiver takes what is posted, once it is open.
type receiver struct {
	*httptest.Server
	mu     sync.Mutex
	text   strings.Builder
	kind   string
	status atomic.Int64
	calls  atomic.Int64
}

func receive(t *testing.T) *receiver {
	r := &receiver{}
	r.status.Store(http.StatusOK)
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		defer r.calls.Add(1)
		body, err := io.ReadAll(q.Body)
		if status := int(r.status.Load()); status != http.StatusOK || err != nil {
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(status)
			return
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.text.Write(body)
		r.kind = q.Method + " " + q.URL.Path + " " + q.Header.Get("Content-Type")
	}))
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) got() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}

func TestWeb(t *testing.T) {
	r := receive(t)
	r.status.Store(http.StatusServiceUnavailable)
	q := start(t, r.URL+"/logs", true)
	q.Add(hclog.Warn, []byte(`{"a":1}`))
	eventually(t, "a failure", func() bool { return r.calls.Load() > 0 })
	r.status.Store(http.StatusOK)
	eventually(t, "the line, which comes again", func() bool { return r.got() == "{\"a\":1}\n" })
	r.mu.Lock()
	kind := r.kind
	r.mu.Unlock()
	if kind != "POST /logs application/x-ndjson" {
		t.Errorf("sent as %s", kind)
	}
	before, calls := Lost(), r.calls.Load()
	r.status.Store(http.StatusBadRequest)
	q.Add(hclog.Warn, []byte("refused"))
	eventually(t, "the refusal", func() bool { return Lost() == before+1 })
	r.status.Store(http.StatusFound)
	q.Add(hclog.Warn, []byte("sent elsewhere"))
	eventually(t, "the redirect", func() bool { return r.calls.Load() >= calls+2 })
	q.Close()
	if got := r.got(); got != "{\"a\":1}\n" {
		t.Errorf("a redirect was followed: %q", got)
	}
}

// While a sink blocks, lines are queued up to a limit, then dropped and counted, and Close returns promptly.
func TestBlockedSinkDropsLinesWithoutBlockingWriters(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0") // accepts, and says nothing
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	q := start(t, "http://"+l.Addr().String(), false)
	before, line := Lost(), []byte(strings.Repeat("x", 1<<20-1))
	for range 10 {
		q.Add(hclog.Info, line)
	}
	if n := Lost() - before; n != 6 {
		t.Errorf("%d lines of 10 MB are lost at once, %d bytes are kept", n, q.bytes)
	}
	q.Close()
	<-q.stopped // on a busy machine Close may not wait for it
	if n := Lost() - before; n != 10 {
		t.Errorf("%d lines are counted as lost in the end", n)
	}
}

func TestSyslog(t *testing.T) {
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	q := start(t, "syslog://"+c.LocalAddr().String(), false)
	q.Add(hclog.Error, []byte("it burns\n"))
	b := make([]byte, 2048)
	if err := c.SetReadDeadline(time.Now().Add(longestWait)); err != nil {
		t.Fatal(err)
	}
	n, _, err := c.ReadFrom(b)
	if got, end := string(b[:n]), fmt.Sprintf(" cachesrv %d - - it burns", os.Getpid()); err != nil || !strings.HasPrefix(got, "<11>1 2") || !strings.HasSuffix(got, end) {
		t.Errorf("%q, %v", got, err)
	}
	local := Syslog("redis", "local3").to.(*syslog).message(line{hclog.Info, []byte("here\n")}, "h", time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))
	if want := fmt.Sprintf("<158>Jan  2 03:04:05 redis[%d]: here", os.Getpid()); string(local) != want {
		t.Errorf("%q, want %q", local, want)
	}
}

func TestDestinations(t *testing.T) {
	if q, err := New("", false); q != nil || err != nil {
		t.Errorf("%v, %v", q, err)
	}
	var none *Queue
	none.Add(hclog.Info, []byte("x"))
	none.Start(nil)
	none.Close()
	for _, bad := range []string{"ftp://host/x", "http://", "syslog://"} {
		if _, err := New(bad, false); err == nil {
			t.Errorf("%s is taken", bad)
		}
	}
	if _, name, _ := open("https://user:secret@host/x", false); strings.Contains(name, "secret") {
		t.Error(name)
	}
}
