//go:build linux

// Calls on the wire: POST /call/METHOD.

package peers

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"runtime/debug"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	// CallTimeout limits a call on both sides.
	CallTimeout = 10 * time.Second
	// maxMessage limits a request and a response.
	maxMessage = 1 << 20
	// statusFailed means that the body is an api.Error, which has only a message if the handler returned another type.
	statusFailed = http.StatusUnprocessableEntity
)

var errTooLarge = fmt.Errorf("a message between regions can have at most %d bytes", maxMessage)

// Handle implements Link.
func (m *Mesh) Handle(method string, h Handler) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.handlers[method] != nil {
		panic("peers: two handlers for " + method)
	}
	m.handlers[method] = h
}

// Call implements Link.
func (m *Mesh) Call(ctx context.Context, region, method string, request []byte) ([]byte, error) {
	to := m.Records.Regions().Rows[region]
	if to == nil {
		return nil, fmt.Errorf("%s: %w", region, ErrNotPaired)
	}
	if len(request) > maxMessage {
		return nil, errTooLarge
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, urlOf(to, "/call/"+url.PathEscape(method)), bytes.NewReader(request))
	if err != nil {
		return nil, err
	}
	link := m.reserve(r.URL.Host)
	fresh := link == nil
	if fresh {
		if link, err = m.connect(r); err != nil {
			return nil, unreachable(region, err)
		}
	}
	response, err := link.RoundTrip(r)
	if fresh {
		defer m.keep(r.URL.Host, link, err == nil)
	}
	if err != nil {
		return nil, unreachable(region, err)
	}
	defer response.Body.Close()
	body, err := readMessage(response.Body)
	switch {
	case err != nil:
		return nil, unreachable(region, err)
	case response.StatusCode == http.StatusOK:
		return body, nil
	case response.StatusCode != statusFailed:
		return nil, unreachable(region, errors.New(strings.TrimSpace(string(body))))
	}
	failure := &api.Error{}
	if err := json.Unmarshal(body, failure); err != nil {
		return nil, unreachable(region, err)
	}
	if failure.Code == "" {
		return nil, errors.New(failure.Message)
	}
	return nil, failure
}

// reserve returns the established connection to a host from urlOf, or nil.
func (m *Mesh) reserve(host string) *http.ClientConn {
	m.mu.Lock()
	link := m.links[host]
	m.mu.Unlock()
	if link == nil || link.Reserve() != nil {
		return nil
	}
	return link
}

// keep stores a new connection for later calls, or closes it. Only a response shows that the other side has accepted this
// service's key, so the pool of http.Transport would let later calls fail for a refusal that is no longer current.
func (m *Mesh) keep(host string, link *http.ClientConn, answered bool) {
	m.mu.Lock()
	maps.DeleteFunc(m.links, func(_ string, old *http.ClientConn) bool { return old.Err() != nil })
	kept := answered && !m.stopped && m.links[host] == nil
	if kept {
		m.links[host] = link
	}
	m.mu.Unlock()
	if !kept {
		link.Close()
	}
}

func unreachable(region string, cause error) error {
	if alert := (*net.OpError)(nil); errors.As(cause, &alert) && alert.Op == "remote error" {
		cause = fmt.Errorf("it is not paired with this service, or has another name (%w)", alert.Err)
	}
	return fmt.Errorf("%s: %w: %w", region, ErrUnreachable, cause)
}

func readMessage(from io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(from, maxMessage+1))
	if err == nil && len(text) > maxMessage {
		return nil, errTooLarge
	}
	return text, err
}

func (m *Mesh) serveCall(w http.ResponseWriter, r *http.Request, from *records.Region) {
	response, err := m.runHandler(r, from.Name)
	if err == nil && len(response) > maxMessage {
		err = errTooLarge
	}
	switch {
	case err == nil:
		_, _ = w.Write(response) // the caller may have disconnected
	case m.ctx.Err() != nil || errors.Is(err, records.ErrDeposed): // the next leader may complete what the handler began
		http.Error(w, "its leader is changing", http.StatusServiceUnavailable)
	default:
		failure := &api.Error{Message: err.Error()}
		errors.As(err, &failure)
		w.WriteHeader(statusFailed)
		_ = json.NewEncoder(w).Encode(failure)
	}
}

// runHandler turns a panic into the failure of this call.
func (m *Mesh) runHandler(r *http.Request, from string) (response []byte, err error) {
	method := r.PathValue("method")
	m.mu.Lock()
	h := m.handlers[method]
	m.mu.Unlock()
	if h == nil {
		return nil, fmt.Errorf("region %s does not support the call %q: it may run an earlier release", m.Region, method)
	}
	request, err := readMessage(r.Body)
	if err != nil {
		return nil, err
	}
	defer func() {
		if reason := recover(); reason != nil {
			m.Log.Error("internal error in a call from another region", "method", method, "panic", reason, "stack", string(debug.Stack()))
			response, err = nil, fmt.Errorf("%s failed with an internal error: see the log of region %s", method, m.Region)
		}
	}()
	ctx, cancel := context.WithTimeout(r.Context(), CallTimeout)
	defer cancel()
	return h(ctx, from, request)
}
