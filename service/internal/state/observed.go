//go:build linux

// Observed: the health of nodes and caches, which is reported by the API but not stored.

package state

import (
	"sync"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// Observed is safe for concurrent use. Its zero value reports that everything is healthy.
type Observed struct {
	mu        sync.Mutex // guards the maps; no other lock is taken while it is held
	down      map[string]bool
	impaired  map[records.Key]bool
	warned    map[records.Key]bool
	logErrors map[records.Key]string
	members   map[string]records.MemberState
}

func setFlag[K comparable](flags *map[K]bool, key K, on bool) {
	switch {
	case !on:
		delete(*flags, key)
	case *flags == nil:
		*flags = map[K]bool{key: true}
	default:
		(*flags)[key] = true
	}
}

// SetDown records whether a node is out of service.
func (o *Observed) SetDown(node string, down bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	setFlag(&o.down, node, down)
}

// Down reports whether a node is out of service.
func (o *Observed) Down(node string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.down[node]
}

// SetImpaired records whether a cache fails to serve some of its keys.
func (o *Observed) SetImpaired(key records.Key, impaired bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	setFlag(&o.impaired, key, impaired)
}

// Impaired reports whether a cache fails to serve some of its keys.
func (o *Observed) Impaired(key records.Key) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.impaired[key]
}

// SetLogErrors replaces the errors of log delivery. The caller must not modify the map afterwards.
func (o *Observed) SetLogErrors(all map[records.Key]string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.logErrors = all
}

// LogError returns why the logs of a cache cannot be delivered, or "".
func (o *Observed) LogError(key records.Key) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.logErrors[key]
}

// FirstWarning reports whether it is called for a cache for the first time.
func (o *Observed) FirstWarning(key records.Key) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	first := !o.warned[key]
	setFlag(&o.warned, key, true)
	return first
}
