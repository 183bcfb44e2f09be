//go:build linux

// Delaying requests that cannot be refused.

package gateway

import "time"

// maxAdmissionSleep is how often a waiting request checks whether its connection has ended or the limit has changed.
const maxAdmissionSleep = 100 * time.Millisecond

// AwaitAdmission follows a call of Admit that has returned false, for a request that has no reply in which to report
// that. It waits until the limit admits the request. The batch should be empty, since it is delayed too.
func (c *Client) AwaitAdmission() {
	c.flush()
	for m := &c.g.meter; !c.ending.Load(); {
		c.received = time.Now()
		now, limit := c.received.Sub(c.g.started), c.g.settings.Load().ECPUPerSecond
		if limit == 0 || m.spend(now, ecpuBytes, limit, true) {
			return
		}
		time.Sleep(min(time.Duration(m.paidUntil.Load())-now-burst+time.Millisecond, maxAdmissionSleep))
	}
}
