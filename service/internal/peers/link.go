//go:build linux

// Link: calls between regions, as their users see them.

package peers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
)

// Link makes and serves calls. It is safe for concurrent use.
type Link interface {
	// Call runs a method on the leader of a region, once. It must not be called in a transaction. An *api.Error of the
	// handler is returned as such, and any other as its text.
	Call(ctx context.Context, region, method string, request []byte) ([]byte, error)
	// Handle registers the handler of a method. It panics if there is one already.
	Handle(method string, h Handler)
}

// Handler serves a call from an authenticated region. It must return soon after ctx is canceled.
type Handler func(ctx context.Context, from string, request []byte) ([]byte, error)

var (
	// ErrNotPaired means that the request was not sent.
	ErrNotPaired = errors.New("the region is not paired with this service")
	// ErrUnreachable means that the request may or may not be executed, possibly after later ones.
	ErrUnreachable = errors.New("the region is unreachable")
)

// Method is the name of a call whose request and response are JSON.
type Method[In, Out any] string

// Call runs the method in a region.
func (m Method[In, Out]) Call(ctx context.Context, l Link, region string, in *In) (*Out, error) {
	request, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	response, err := l.Call(ctx, region, string(m), request)
	if err != nil {
		return nil, err
	}
	out := new(Out)
	if err := json.Unmarshal(response, out); err != nil {
		return nil, fmt.Errorf("invalid response to %s from region %s: %w", string(m), region, err)
	}
	return out, nil
}

// Handle registers f as the method's handler.
func (m Method[In, Out]) Handle(l Link, f func(ctx context.Context, from string, in *In) (*Out, error)) {
	l.Handle(string(m), func(ctx context.Context, from string, request []byte) ([]byte, error) {
		in := new(In)
		if err := json.Unmarshal(request, in); err != nil {
			return nil, fmt.Errorf("invalid request for %s: %w", string(m), err)
		}
		out, err := f(ctx, from, in)
		if err != nil {
			return nil, err
		}
		return json.Marshal(out)
	})
}
