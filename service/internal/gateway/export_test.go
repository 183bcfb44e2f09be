//go:build linux

// What the external tests need from inside the package.

package gateway

import "time"

// SetTimes shortens the limits. It must be called before a client connects.
func (g *Gateway) SetTimes(hold, quiet time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.holdLimit, g.quietTime = hold, quiet
}
