//go:build linux

package hosts

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"testing"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

// forwardedRequest records the request that would go to the leader.
type forwardedRequest struct{ *http.Request }

func (f *forwardedRequest) RoundTrip(r *http.Request) (*http.Response, error) {
	f.Request = r
	return nil, errors.New("there is no leader")
}

func TestLeaderSeesThatARequestWasProxied(t *testing.T) {
	for header, want := range map[string]bool{"X-Forwarded-For": true, "Forwarded": true, "Accept": false} {
		r, leader := httptest.NewRequest(http.MethodPost, "http://localhost:4566/", nil), &forwardedRequest{}
		r.Header.Set(header, "192.0.2.1")
		proxy := &httputil.ReverseProxy{Rewrite: rewriteForLeader, Transport: leader, ErrorHandler: func(http.ResponseWriter, *http.Request, error) {}}
		if proxy.ServeHTTP(httptest.NewRecorder(), r); page.Proxied(leader.Request) != want {
			t.Errorf("with %s the leader gets %v", header, leader.Header)
		}
	}
}
