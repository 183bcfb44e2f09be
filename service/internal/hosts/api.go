//go:build linux

// Forwarding API requests to the leader.

package hosts

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httputil"
	"strings"
	"time"
)

const (
	fromHeader     = "X-Cachesrv-From" // between hosts: the caller's address
	tlsHeader      = "X-Cachesrv-Tls"  // between hosts: the caller uses HTTPS
	maxRequestSize = 4 << 20           // of a forwarded request; above the API's own limit
	leaderTimeout  = 10 * time.Second  // for a leader to be elected
)

// ServeHTTP serves an API request, or forwards it to the leader.
func (h *Hosts) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r.Header.Del(fromHeader)
	r.Header.Del(tlsHeader)
	select { // a cache that is created right after this host's start should be able to use it
	case <-h.leased:
	case <-time.After(leaderTimeout):
	case <-r.Context().Done():
	}
	if resp := h.leaderHandler(); resp != nil {
		resp.ServeHTTP(w, r)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequestSize))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	(&httputil.ReverseProxy{
		Rewrite:   rewriteForLeader,
		Transport: toLeader{h, body},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			h.log.Warn("cannot respond to a request", "error", err)
			http.Error(w, "Cannot reach the leader of the service: "+err.Error(), http.StatusServiceUnavailable)
		},
	}).ServeHTTP(w, r)
}

// rewriteForLeader keeps what the leader needs to decide whether the caller is local. ReverseProxy removes the headers
// that show that a request came through the operator's proxy.
func rewriteForLeader(p *httputil.ProxyRequest) {
	p.Out.Host, p.Out.URL.Scheme, p.Out.URL.Host = p.In.Host, "http", "leader"
	p.Out.Header.Set(fromHeader, p.In.RemoteAddr)
	if p.In.TLS != nil {
		p.Out.Header.Set(tlsHeader, "yes")
	}
	for name, values := range p.In.Header {
		if name == "Forwarded" || strings.HasPrefix(name, "X-Forwarded-") {
			p.Out.Header[name] = values
		}
	}
}

func (h *Hosts) leaderHandler() http.Handler {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.handler
}

// serveForwarded serves a request that another host has forwarded.
func (h *Hosts) serveForwarded(w http.ResponseWriter, r *http.Request) {
	resp := h.leaderHandler()
	if resp == nil {
		http.Error(w, errNotLeading.Error(), http.StatusMisdirectedRequest)
		return
	}
	r.RemoteAddr = r.Header.Get(fromHeader)
	r.Header.Del(fromHeader)
	if r.Header.Get(tlsHeader) != "" { // the console marks its cookie as secure
		r.TLS = &tls.ConnectionState{}
	}
	resp.ServeHTTP(w, r)
}

// toLeader sends a request to the current leader. It retries only if no host has started to execute the request.
type toLeader struct {
	h    *Hosts
	body []byte
}

func (t toLeader) RoundTrip(r *http.Request) (*http.Response, error) {
	err := errNotLeading
	for end := time.Now().Add(leaderTimeout); time.Now().Before(end) && r.Context().Err() == nil; t.h.pause(leadPeriod) {
		id := t.h.member.Leader()
		if id == "" {
			continue
		}
		conn, failed := t.h.member.Stream(id, streamAPI, time.Second)
		if failed != nil {
			err = failed
			continue
		}
		conn.Close()
		ctx, stop := t.h.untilLost(r.Context(), t.h.replaced(id))
		one := r.Clone(ctx)
		one.URL.Host, one.Body = id, io.NopCloser(bytes.NewReader(t.body))
		resp, failed := t.h.api.RoundTrip(one)
		if failed != nil {
			stop()
			return nil, failed
		}
		resp.Body = watched{resp.Body, stop}
		if resp.StatusCode != http.StatusMisdirectedRequest {
			return resp, nil
		}
		resp.Body.Close()
	}
	return nil, err
}

// replaced returns a function that reports whether a host other than id has become the leader.
func (h *Hosts) replaced(id string) func() bool {
	return func() bool {
		now := h.member.Leader()
		return now != "" && now != id
	}
}

// watched is a response body that is canceled when its host is no longer the leader, since a partitioned host never
// completes it.
type watched struct {
	io.ReadCloser
	stop context.CancelFunc
}

func (w watched) Close() error {
	w.stop()
	return w.ReadCloser.Close()
}
