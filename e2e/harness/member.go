// What tests of groups and of clusters both do with a member.

package harness

import (
	"io"
	"net/http"
	"os"
	"strconv"
	"testing"
)

// ReleasedBin returns the program of the release that upgrades start from.
func ReleasedBin(t testing.TB) string {
	t.Helper()
	bin := os.Getenv("CACHESRV_RELEASED_BIN")
	if bin == "" {
		t.Fatal("CACHESRV_RELEASED_BIN must name the released program; task campaign:upgrade builds it")
	}
	return bin
}

// AwaitInfo waits until a field of INFO has a value.
func (s *Server) AwaitInfo(t testing.TB, name, want string) {
	t.Helper()
	Eventually(t, Patience, s.Addr+" reports "+name+":"+want, func() (bool, string) {
		got := s.Info(name)
		return got == want, got + "\n" + tail(s.Output())
	})
}

// Probe returns the status and the body of a path, such as /readyz, on a local http-port.
func Probe(t testing.TB, port int, path string) (status int, body string) {
	t.Helper()
	client := http.Client{Timeout: Patience, Transport: &http.Transport{DisableKeepAlives: true}}
	r, err := client.Get("http://127.0.0.1:" + strconv.Itoa(port) + path)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r.StatusCode, string(text)
}

// AwaitReadyz waits until /readyz returns 200.
func AwaitReadyz(t testing.TB, port int) {
	t.Helper()
	Eventually(t, Patience, "/readyz returns 200", func() (bool, string) {
		status, body := Probe(t, port, "/readyz")
		return status == http.StatusOK, body
	})
}
