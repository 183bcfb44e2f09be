//go:build linux

// Access keys, with which remote callers sign API requests.

package service

import (
	"maps"
	"net/http"
	"sync"

	"github.com/cachesrv/cachesrv/service/internal/access"
)

// Keys returns the secrets of the access keys that have full access. Without the file it returns none, and only local
// requests are allowed.
func Keys(dir string) (map[string]string, error) {
	keys, err := access.Read(dir)
	if err != nil {
		return nil, err
	}
	return keys.Full, nil
}

// ReadOnlyKeys returns the secrets of the access keys that may change nothing.
func ReadOnlyKeys(dir string) (map[string]string, error) {
	keys, err := access.Read(dir)
	if err != nil {
		return nil, err
	}
	return keys.ReadOnly, nil
}

// WithKeys returns a handler that follows the edits of the access keys. It calls build for the current keys, and again
// after each change. build must not modify the maps.
func (s *Service) WithKeys(build func(full, readOnly map[string]string) http.Handler) http.Handler {
	var mu sync.Mutex // guards the two variables below
	version := s.state.Local.Access.Current()
	handler := build(version.Full, version.ReadOnly)
	current := func() http.Handler {
		mu.Lock()
		defer mu.Unlock()
		if now := s.state.Local.Access.Current(); now != version {
			if !maps.Equal(now.Full, version.Full) || !maps.Equal(now.ReadOnly, version.ReadOnly) {
				handler = build(now.Full, now.ReadOnly)
			}
			version = now
		}
		return handler
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { current().ServeHTTP(w, r) })
}
