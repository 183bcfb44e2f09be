//go:build linux

// What the external tests need from inside the package.

package gateway

import "time"

// SetTimes changes the time limits. It must be called before a client connects.
func (g *Gateway) SetTimes(probe, hold, quiet time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.probeTimeout, g.holdLimit, g.quietTime = probe, hold, quiet
}

// ExpireLogins makes the time limits of all logins end now. No client may be changing its login.
func (g *Gateway) ExpireLogins() {
	g.eachClient(func(c *Client) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if timer := c.hooks.(*redisSession).login.timer; timer != nil {
			timer.Reset(0)
		}
	})
}
