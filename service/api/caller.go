// Caller: who performs an action, and the warning about endpoints that the caller cannot reach.

package api

import (
	"context"
	"net/http"
	"net/netip"
	"reflect"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

// WarningHeader carries a warning about a successful response.
const WarningHeader = "X-Cachesrv-Warning"

// Caller is the authenticated origin of a request.
type Caller struct {
	Key     string // the access key; "" if the service has none
	Address string // host:port of the peer
	Via     string // "api" or "console"

	remote   bool
	readOnly bool
	warning  atomic.Pointer[string]
}

type callerKey struct{}

// WithCaller returns the context for the in-process calls of a console request, which was authenticated with key.
// It implies [WithFullOutputs].
func (s *Server) WithCaller(ctx context.Context, r *http.Request, key string) context.Context {
	return WithFullOutputs(s.withCaller(ctx, r, key, "console"))
}

func (s *Server) withCaller(ctx context.Context, r *http.Request, key, via string) context.Context {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	remote := err == nil && !peer.Addr().Unmap().IsLoopback() || page.Proxied(r)
	return context.WithValue(ctx, callerKey{}, &Caller{Key: key, Address: r.RemoteAddr, Via: via, remote: remote, readOnly: s.ReadOnly(key)})
}

// CallerOf returns the caller of a request, or nil.
func CallerOf(ctx context.Context) *Caller {
	c, _ := ctx.Value(callerKey{}).(*Caller)
	return c
}

// ReadOnly reports whether the caller's access key may only read. c may be nil.
func (c *Caller) ReadOnly() bool { return c != nil && c.readOnly }

// Warning returns the warning about the responses that the caller has received, or "". c may be nil.
func (c *Caller) Warning() string {
	if c != nil {
		if text := c.warning.Load(); text != nil {
			return *text
		}
	}
	return ""
}

// checkEndpoints sets the warning of a remote caller who cannot reach the endpoints in an output.
func (s *Server) checkEndpoints(c *Caller, out any) {
	if c == nil || !c.remote || s.options.Unreachable == nil {
		return
	}
	if list := appendEndpoints(nil, reflect.ValueOf(out)); len(list) > 0 {
		if text := s.options.Unreachable(list); text != "" {
			c.warning.Store(&text)
		}
	}
}

// appendEndpoints appends the endpoints in an output. Its depth is bounded by the API's types.
func appendEndpoints(list []Endpoint, v reflect.Value) []Endpoint {
	switch v.Kind() {
	case reflect.Pointer:
		return appendEndpoints(list, v.Elem())
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Struct {
			for i := range v.Len() {
				list = appendEndpoints(list, v.Index(i))
			}
		}
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[Endpoint]() {
			return append(list, v.Interface().(Endpoint))
		}
		for i := range v.NumField() {
			if field := v.Field(i); field.CanInterface() {
				list = appendEndpoints(list, field)
			}
		}
	}
	return list
}
