//go:build linux

// The API at a host that does not lead: the request goes on to the one that does.

package hosts

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httputil"
	"strings"
	"time"
)

const (
	fromHeader     = "X-Cachesrv-From" // between hosts: the caller's address
	maxRequestSize = 4 << 20           // of a request that goes on, which is more than the API takes
	leaderTimeout  = 10 * time.Second  // for somebody to lead
)

// ServeHTTP answers callers.
func (h *Hosts) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r.Header.Del(fromHeader)
	select { // who asks for a cache right after a host's start expects it to be used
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

// serveForwarded answers what came to another host.
func (h *Hosts) serveForwarded(w http.ResponseWriter, r *http.Request) {
	resp := h.leaderHandler()
	if resp == nil {
		http.Error(w, errNotLeading.Error(), http.StatusMisdirectedRequest)
		return
	}
	r.RemoteAddr = r.Header.Get(fromHeader)
	r.Header.Del(fromHeader)
	resp.ServeHTTP(w, r)
}

// toLeader finds the host that leads. A request is sent again only if nobody has begun to answer it.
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

// replaced tells whether another host leads than the one with an id, which is most likely lost.
func (h *Hosts) replaced(id string) func() bool {
	return func() bool {
		now := h.member.Leader()
		return now != "" && now != id
	}
}

// watched is an answer that is waited for as long as its host leads: one that has lost its cable never sends the rest.
type watched struct {
	io.ReadCloser
	stop context.CancelFunc
}

func (w watched) Close() error {
	w.stop()
	return w.ReadCloser.Close()
}
